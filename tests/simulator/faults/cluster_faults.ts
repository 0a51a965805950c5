/** Faults between several nodes. */

import type { Prng } from "../prng.ts";
import { SHORT_IDLE_MS } from "../cluster/node_config.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { Death } from "../life.ts";
import { type Link, soundLink } from "../network/link.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";
import type { FaultInjector } from "./fault_injector.ts";

/** How long nodes are disconnected, in milliseconds: shorter and longer than their timeouts. */
const CUTS_MS = [200, 1500, 4000, 12_000] as const;

/** A rolling restart goes on after so many checks, even if the last node is not up. */
const MAX_START_CHECKS = 20;

export class ClusterFaults {
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #injector: FaultInjector;
  #wipedVoters = 0;

  constructor(world: World, cluster: SimCluster, injector: FaultInjector) {
    this.#world = world;
    this.#cluster = cluster;
    this.#injector = injector;
  }

  /** Divides all machines, including clients, into two parts without a connection. */
  split(prng: Prng): void {
    const left = new Set<string>();
    for (const { host } of this.#world.machines) if (prng.chance(0.5)) left.add(host);
    const links = this.#world.fabric.links.filter(({ from, to }) => left.has(from) !== left.has(to));
    this.#injector.cutLinks(links, prng.pick(CUTS_MS));
  }

  /** Cuts a link between two nodes, one way or both ways. */
  cutLink(prng: Prng): void {
    const one = prng.pick(this.#cluster.nodes).machine.host;
    const other = prng.pick(this.#cluster.nodes).machine.host;
    const isOneWay = prng.chance(0.5);
    const links = this.#world.fabric.linksBetween(one, other).filter(({ from }) => !isOneWay || from === one);
    this.#injector.cutLinks(links, prng.pick(CUTS_MS));
  }

  /** Cuts off a leader from the other nodes, while clients still reach it. */
  cutLeader(prng: Prng): void {
    const leader = this.#leader(prng);
    if (leader === null) return;
    const { host } = leader.machine;
    const direction = prng.below(4);
    const isWanted = ({ from, to }: Link) =>
      (from === host && direction !== 1) || (to === host && direction !== 0);
    this.#injector.cutLinks(this.#cluster.links.filter(isWanted), prng.pick(CUTS_MS));
  }

  killLeader(prng: Prng): void {
    const leader = this.#leader(prng);
    if (leader !== null) this.#injector.crash(leader, prng.pick(["process", "power"]), prng);
  }

  /** The node that leads the quorum, or one that leads a partition. */
  #leader(prng: Prng): SimNode | null {
    const { activeController, newestImage } = this.#cluster;
    if (activeController !== undefined && prng.chance(0.5)) return activeController;
    const topics = [...newestImage?.topics.byName.values() ?? []];
    if (topics.length === 0) return activeController ?? null;
    return this.#cluster.node(prng.pick(prng.pick(topics).partitions).leader) ?? null;
  }

  /**
   * The active controller ends, the others reach each other so slowly that several become candidates at the same time,
   * and some of them crash while they persist their votes.
   */
  electionRace(prng: Prng): void {
    const { nodes, activeController: active } = this.#cluster;
    if (active === undefined) return;
    const latencyUs = prng.pick([[20_000, 60_000], [50_000, 300_000]] as const);
    const links = this.#cluster.links;
    this.#injector.slowLinks(links, { ...soundLink, latencyUs }, 3000 + prng.below(3000));
    const { life } = active.machine;
    if (prng.chance(0.5)) this.#injector.crash(active, "process", prng);
    else if (life !== null) life.pauseUntil(this.#world.scheduler.nowUs + 1000 * prng.pick([1500, 4000]));
    for (const node of nodes) {
      const isVoter = node !== active && node.plan.roles.includes("controller");
      if (isVoter && prng.chance(0.7)) this.#crashInVote(node, prng);
    }
  }

  #crashInVote(node: SimNode, prng: Prng): void {
    const { faults } = node.machine;
    let left = 1 + prng.below(14);
    const how = prng.pick(["process", "power"] as const);
    faults.onOperation = (_, path) => {
      if (!path.includes("quorum-state") || --left > 0) return;
      faults.onOperation = () => {};
      if (!this.#cluster.mayEnd(node, how)) return;
      node.crash(how);
      this.#injector.startLater(node, prng.pick([1, 20, 100]));
    };
  }

  /**
   * A leader ends while one of its followers is behind, and the next leader ends soon afterwards. Records that only one
   * of the two had must not have been shown to any client.
   */
  leaderAfterLeader(prng: Prng): void {
    const topics = [...this.#cluster.newestImage?.topics.byName.values() ?? []];
    if (topics.length === 0) return;
    const { name, partitions } = prng.pick(topics);
    const index = prng.below(partitions.length);
    const { leader, replicas } = partitions[index]!;
    const [from, to] = [this.#cluster.node(leader), this.#cluster.node(prng.pick(replicas))];
    if (from === undefined || to === undefined || from === to) return;
    const latencyUs = prng.pick([[5_000, 40_000], [50_000, 300_000]] as const);
    this.#injector.slowLinks(
      this.#world.fabric.linksOf(to.machine.host),
      { ...soundLink, latencyUs },
      5000,
    );
    const next = () => {
      const now = this.#cluster.newestImage?.topics.byName.get(name)?.partitions[index]?.leader ?? -1;
      return now === leader ? undefined : this.#cluster.node(now);
    };
    this.#injector.later(prng.below(1000), () => {
      this.#injector.crash(from, "process", prng);
      this.#injector.when(() => next() !== undefined, { everyMs: 10, tries: 400 }, () => {
        const node = next()!;
        this.#injector.later(
          prng.below(prng.pick([60, 500])),
          () => this.#injector.crash(node, "process", prng),
        );
      });
    });
  }

  /**
   * One node is paused until it is out of sync, a second one loses data, and as soon as the second one is back the
   * other nodes end: now no node that has lost data may lead.
   */
  relapse(node: SimNode, prng: Prng): void {
    const others = this.#cluster.staying.filter((each) => each !== node);
    if (others.length === 0) return;
    const still = prng.pick(others);
    const { life } = still.machine;
    if (life !== null) life.pauseUntil(this.#world.scheduler.nowUs + 6_000_000);
    this.#injector.later(3200 + prng.below(1500), () => {
      if (node.state !== "up" || !this.#cluster.mayEnd(node, "power")) return;
      node.crash("power");
      this.#injector.startLater(node, 10);
      const isBack = () => node.state !== "down" && this.#cluster.isRegistered(node);
      this.#injector.when(isBack, { everyMs: 2, tries: 500 }, () => {
        for (const each of others) if (each !== still) this.#injector.crash(each, "process", prng);
      });
    });
  }

  /**
   * A node loses power and returns before it is fenced, and another node stops cleanly in that moment. The stopping node
   * may then hand its partitions to a node that has lost their last records.
   */
  stopAtPowerCut(node: SimNode, prng: Prng): void {
    const others = this.#cluster.nodes.filter((each) => each !== node && each.state === "up");
    if (others.length === 0) return;
    this.#injector.onceTold("produced", 1, () => {
      if (node.state !== "up" || !this.#cluster.mayEnd(node, "power")) return;
      node.crash("power");
      this.#injector.startLater(node, prng.pick([10, 100, 500]));
      this.#injector.restart(prng.pick(others));
    });
  }

  /** All processes end within a moment, perhaps as soon as a client was told that its records are safe. */
  killAll(prng: Prng): void {
    const how = prng.pick(["process", "power"] as const);
    if (prng.chance(0.5)) this.#injector.onceTold("produced", 1, () => this.#endAll(how, prng));
    else this.#endAll(how, prng);
  }

  #endAll(how: Death, prng: Prng): void {
    for (const node of this.#cluster.nodes) {
      this.#injector.later(prng.below(prng.pick([1, 200])), () => this.#injector.crash(node, how, prng));
    }
  }

  /**
   * Followers lag a little, so that leaders have acknowledged records of their own when the balancer moves them.
   * Sometimes a node of a cluster without other trouble is restarted as well.
   */
  plannedMove(node: SimNode, prng: Prng): void {
    const { links, mayLack, areUp, isWhole, observers } = this.#cluster;
    if (prng.chance(0.5)) {
      this.#injector.slowLinks(links, { ...soundLink, latencyUs: [10_000, 40_000] }, 2000);
    } else {
      // The news of a move then reaches a successor before the last records of this node.
      const outgoing = links.filter(({ from }) => from === node.machine.host);
      this.#injector.slowLinks(outgoing, { ...soundLink, latencyUs: [80_000, 160_000] }, 4000);
    }
    const isSafe = mayLack && areUp && isWhole && observers.length === 0 && this.#cluster.voters.length > 2;
    if (isSafe && prng.chance(0.5)) this.#injector.restart(node);
  }

  /** A node stays away for longer than tombstones are kept, while the others go on. */
  longAbsence(node: SimNode, prng: Prng): void {
    if (this.#cluster.areUp) this.#injector.whileStopped(node, () => {}, prng.pick([4000, 10_000]));
  }

  /** All clients rest for so long that the nodes close the idle connections among themselves. */
  idleConnections(): void {
    const untilUs = this.#world.scheduler.nowUs + 1500 * SHORT_IDLE_MS;
    for (const machine of this.#world.machines) {
      if (!this.#cluster.nodes.some((node) => node.machine === machine)) machine.life?.pauseUntil(untilUs);
    }
  }

  /** Restarts one node after the other, as for an upgrade. */
  rollingRestart(): void {
    const left = [...this.#cluster.nodes];
    const next = () => {
      const node = left.shift();
      if (node === undefined) return;
      if (node.state !== "up") return next();
      let checks = 0;
      const isDone = () => node.state === "up" || ++checks > MAX_START_CHECKS;
      this.#injector.restart(node, () => this.#injector.when(isDone, { everyMs: 500 }, next));
    };
    next();
  }

  /**
   * A node returns with an empty disk. This excludes configured voters, because the loss of their votes could not be
   * detected. It also excludes one of only two voters, as while a cluster grows, because the other has no majority
   * alone.
   */
  wipe(node: SimNode, prng: Prng): void {
    const { plan, loses, nodes } = this.#cluster;
    const isVoter = node.plan.roles.includes("controller");
    const isSpare = this.#cluster.voters.length > 2 && this.#wipedVoters === 0;
    const mayVote = isSpare && (plan.quorum === "named" || plan.quorum === "joined" && node !== nodes[0]);
    if (loses.together || nodes.length === 1 || (isVoter && !mayVote)) return;
    if (!this.#cluster.mayEnd(node, "power")) return;
    if (isVoter) this.#wipedVoters++;
    if (node.state !== "down") node.crash("power");
    node.wipe();
    this.#injector.revive(node, prng);
  }
}
