/** Causes faults at random times, and ends all of them. */

import type { Prng } from "../prng.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { soundDisk } from "../disk/disk_faults.ts";
import type { Death } from "../life.ts";
import { DISK_BYTES } from "../machine.ts";
import { type Link, type LinkConduct, soundLink } from "../network/link.ts";
import type { ScheduledEvent } from "../scheduler.ts";
import type { NodeState, SimNode } from "../cluster/sim_node.ts";
import { type Promised, promises, type World } from "../world.ts";
import { ClusterFaults } from "./cluster_faults.ts";
import { CorruptionFaults } from "./corruption_faults.ts";
import { type FaultKind, faultKinds, meanIntervalMs, type StoreKind } from "./fault_kinds.ts";
import { MessageFaults } from "./message_faults.ts";
import { loseObjects } from "./missing_objects.ts";
import { RestoredCopies } from "./restored_copies.ts";
import { isStoreKind, troubleStore } from "./store_faults.ts";

/** Parts of the names of rarely written files: otherwise no crash would hit the middle of such a write. */
const RARE_FILES = [".cleaned", ".swap", ".snapshot", "checkpoint", "journal"] as const;

export class FaultInjector {
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #nodes: readonly SimNode[];
  /** Every kind has its own random numbers, so that leaving one out changes little else. */
  readonly #prngs: ReadonlyMap<FaultKind, Prng>;
  readonly #pending = new Set<ScheduledEvent>();
  readonly #ofClusters: ClusterFaults;
  readonly #ofMessages: MessageFaults;
  readonly #ofCopies: RestoredCopies;
  readonly #ofFiles: CorruptionFaults;
  #haste = 1;
  #over = false;

  constructor(world: World, cluster: SimCluster, prng: Prng) {
    this.#world = world;
    this.#cluster = cluster;
    this.#nodes = cluster.nodes;
    this.#prngs = new Map(faultKinds.map((kind) => [kind, prng.fork()]));
    this.#ofClusters = new ClusterFaults(world, cluster, this);
    this.#ofCopies = new RestoredCopies(world, cluster, this);
    this.#ofFiles = new CorruptionFaults(world, cluster, this);
    this.#ofMessages = new MessageFaults(world, cluster, this);
  }

  /** Causes faults of these kinds from now on, `haste` times as often as usual. */
  begin(kinds: readonly FaultKind[], haste: number): void {
    this.#haste = haste;
    for (const kind of kinds) this.#arm(kind);
  }

  #arm(kind: FaultKind): void {
    const mean = meanIntervalMs[kind] / this.#haste;
    this.later(mean / 4 + this.#prngs.get(kind)!.below(Math.ceil(mean * 1.5)), () => {
      this.#strike(kind);
      this.#arm(kind);
    });
  }

  /** Schedules a task, unless all faults end before. */
  later(ms: number, task: () => void): void {
    const event = this.#world.scheduler.after(Math.ceil(ms * 1000), "fault", null, () => {
      this.#pending.delete(event);
      task();
    });
    this.#pending.add(event);
  }

  /** Runs a task once a condition holds, which is checked from time to time, after the first interval. */
  when(
    isMet: () => boolean,
    { everyMs, tries = Infinity }: { readonly everyMs: number; readonly tries?: number },
    task: () => void,
  ): void {
    this.later(everyMs, () => {
      if (isMet()) task();
      else if (tries > 0) this.when(isMet, { everyMs, tries: tries - 1 }, task);
    });
  }

  /** Starts a node some time later if it is down by then. */
  startLater(node: SimNode, ms: number): void {
    this.later(ms, () => {
      if (node.state === "down") node.start();
    });
  }

  #strike(kind: FaultKind): void {
    const prng = this.#prngs.get(kind)!;
    const node = prng.pick(this.#nodes);
    this.#world.scheduler.note("fault", kind, node.machine.host);
    if (isStoreKind(kind)) troubleStore(this.#cluster.bucket, kind, { injector: this, prng });
    else this.#faults[kind](node, prng);
  }

  readonly #faults: Readonly<Record<Exclude<FaultKind, StoreKind>, (node: SimNode, prng: Prng) => void>> = {
    "kill": (node, prng) => this.crash(node, "process", prng),
    "power-cut": (node, prng) => this.crash(node, "power", prng),
    "crash-in-operation": (node, prng) => this.#crashInOperation(node, prng),
    "crash-after-answer": (node, prng) => this.#crashAfterAnswer(node, prng),
    "restart": (node, prng) => this.#restartAndCrash(node, prng),
    "partition": (node, prng) => this.#partition(node, prng),
    "reset": (_, prng) => this.#reset(prng),
    "slow-network": (_, prng) => this.#slowNetwork(prng),
    "slow-disk": (node, prng) => this.#slowDisk(node, prng),
    "disk-errors": (node, prng) => this.#diskErrors(node, prng),
    "disk-full": (node, prng) => this.#diskFull(node, prng),
    "no-inodes": (node, prng) => this.#useUpInodes(prng.chance(0.5) ? [node] : this.#nodes, prng),
    "clock-jump": (node, prng) => node.machine.clock.jump(prng.below(20_000) - 10_000),
    "pause": (_, prng) => this.#pause(prng),
    "forgotten-sync": (node, prng) => this.#forgottenSync(node, prng),
    "split": (_, prng) => this.#ofClusters.split(prng),
    "cut-link": (_, prng) => this.#ofClusters.cutLink(prng),
    "cut-leader": (_, prng) => this.#ofClusters.cutLeader(prng),
    "kill-leader": (_, prng) => this.#ofClusters.killLeader(prng),
    "kill-all": (_, prng) => this.#ofClusters.killAll(prng),
    "rolling-restart": () => this.#ofClusters.rollingRestart(),
    "wipe": (node, prng) => this.#ofClusters.wipe(node, prng),
    "leader-after-leader": (_, prng) => this.#ofClusters.leaderAfterLeader(prng),
    "relapse": (node, prng) => this.#ofClusters.relapse(node, prng),
    "stop-at-power-cut": (node, prng) => this.#ofClusters.stopAtPowerCut(node, prng),
    "election-race": (_, prng) => this.#ofClusters.electionRace(prng),
    "restored-node": (node, prng) => this.#ofCopies.restoreNode(node, prng),
    "restored-backup": (node, prng) => this.#ofCopies.restoreBackup(node, prng),
    "long-absence": (node, prng) => this.#ofClusters.longAbsence(node, prng),
    "restored-cluster": (_, prng) => this.#ofCopies.restoreCluster(prng),
    "other-history": (_, prng) => this.#ofCopies.addOtherHistory(prng),
    "missing-objects": (_, prng) => loseObjects(this.#cluster, this, prng),
    "bit-rot": (node, prng) => this.#ofFiles.flipBit(node, prng),
    "lost-file": (node, prng) => this.#ofFiles.loseFile(node, prng),
    "rivals": (_, prng) => this.#ofMessages.rivals(prng),
    "late-request": (node, prng) => this.#ofMessages.lateRequest(node, prng),
    "lost-answer": (node, prng) => this.#ofMessages.lostAnswer(node, prng),
    "out-of-turn": (node, prng) => this.#ofMessages.outOfTurn(node, prng),
    "planned-move": (node, prng) => this.#ofClusters.plannedMove(node, prng),
    "idle-connections": () => this.#ofClusters.idleConnections(),
    "lost-datagrams": (node, prng) => this.#loseDatagrams(node, prng),
  };

  /** Ends a process at once. Also cuts the machine's power, if no guarantee covers the data that this loses. */
  crash(node: SimNode, how: Death, prng: Prng): void {
    if (this.#end(node, how)) this.revive(node, prng);
  }

  /** Crashes a process, and starts the next one at once. */
  bounce(node: SimNode, prng: Prng): void {
    if (this.#end(node, prng.pick(["process", "power"]))) this.startLater(node, prng.pick([1, 10, 50]));
  }

  /** Returns whether this call ended the process: false if it had already ended, or if none of its data may be lost. */
  #end(node: SimNode, how: Death): boolean {
    if (node.state === "down") return false;
    const possible = how === "power" && this.#cluster.mayEnd(node, "power") ? "power" : "process";
    if (possible === "process" && !this.#cluster.mayEnd(node, "process")) return false;
    node.crash(possible);
    return true;
  }

  /** Starts a node again some time later. */
  revive(node: SimNode, prng: Prng): void {
    this.later(prng.pick([10, 300, 3000, 3000]), () => {
      if (node.state !== "down") return;
      node.start();
      // The next crash tests a recovery in progress, or one that has just ended.
      const dice = prng.next();
      if (dice < 0.2) this.later(prng.below(prng.pick([50, 300])), () => this.crash(node, "power", prng));
      else if (dice < 0.4) this.#crashAfterAnswer(node, prng, prng.pick(["produced", "committed"]));
    });
  }

  /** Crashes during an operation of the node, perhaps of a single write. */
  #crashInOperation(node: SimNode, prng: Prng): void {
    const rare = prng.chance(0.5) ? prng.pick(RARE_FILES) : "";
    let left = 1 + prng.below(prng.pick(rare === "" ? [5, 50, 300] : [2, 10]));
    const how = prng.pick(["process", "power"] as const);
    const { faults } = node.machine;
    faults.onOperation = (_, path) => {
      if (!path.includes(rare) || --left > 0) return;
      faults.onOperation = () => {};
      this.crash(node, how, prng);
    };
  }

  /** Crashes as soon as a client gets a confirmation: the confirmed work must be done by then. */
  #crashAfterAnswer(node: SimNode, prng: Prng, what: Promised = prng.pick(promises)): void {
    const count = 1 + prng.below(prng.pick([1, 3]));
    const how = prng.pick(["process", "power", "power", "power"] as const);
    this.onceTold(what, count, () => this.crash(node, how, prng));
  }

  /** Runs `task` as soon as clients have received this number of confirmations. */
  onceTold(what: Promised, count: number, task: () => void): void {
    const world = this.#world;
    let left = count;
    world.onTold = (told) => {
      if (told !== what || --left > 0) return;
      world.onTold = () => {};
      task();
    };
  }

  /** The marker of a clean stop must not vouch for what the node does after it. */
  #restartAndCrash(node: SimNode, prng: Prng): void {
    this.restart(node, () => {
      if (prng.chance(0.3)) {
        this.later(prng.below(prng.pick([300, 3000])), () => this.crash(node, "power", prng));
      }
    });
  }

  /** Stops a node in the usual way and starts it again. */
  restart(node: SimNode, onStarted: () => void = () => {}): void {
    if (node.state !== "up") return;
    node.stop();
    this.#startAfter("stopping", node, onStarted);
  }

  /** Stops a node in the usual way, runs `task` while it is down, and starts it `awayMs` later. */
  whileStopped(node: SimNode, task: () => void, awayMs = 1): void {
    if (node.state !== "up") return;
    node.stop();
    this.when(() => node.state !== "stopping", { everyMs: 100 }, () => {
      if (node.state !== "down") return;
      task();
      this.startLater(node, awayMs);
    });
  }

  /** Once a node has left a state, starts the node if it is down. */
  #startAfter(state: NodeState, node: SimNode, onStarted: () => void = () => {}): void {
    this.when(() => node.state !== state, { everyMs: 500 }, () => {
      if (node.state === "down") node.start();
      onStarted();
    });
  }

  /** Cuts some links of a node, in one direction or both. */
  #partition(node: SimNode, prng: Prng): void {
    const { host } = node.machine;
    const direction = prng.below(3);
    const ms = prng.pick([200, 2000, 10_000]);
    const links = this.#world.fabric.links
      .filter(({ from, to }) => (from === host && direction !== 1) || (to === host && direction !== 0));
    this.cutLinks(links.filter(() => !prng.chance(0.3)), ms);
  }

  /** Cuts links for a while. */
  cutLinks(links: readonly Link[], ms: number): void {
    for (const link of links) link.cut = true;
    this.later(ms, () => {
      for (const link of links) link.cut = false;
    });
  }

  #reset(prng: Prng): void {
    const pairs = [...this.#world.fabric.pairs];
    if (pairs.length === 0) return;
    const pair = prng.pick(pairs);
    if (prng.chance(0.5)) pair.reset({ keepArrived: prng.chance(0.5) });
    else pair.resetWithin({ toServer: prng.chance(0.5), share: prng.next() });
  }

  #slowNetwork(prng: Prng): void {
    const conduct = {
      latencyUs: prng.pick([[50, 2000], [1000, 30_000], [20_000, 200_000]] as const),
      slowChance: prng.pick([0, 0.05]),
      slowUs: 1_000_000,
      bytesPerUs: prng.pick([1000, 10, 0.1]),
      splitChance: prng.pick([0, 0.5]),
      lossChance: prng.pick([0.01, 0.05, 0.3]),
    };
    const share = prng.pick([0.7, 0.2]);
    const links = this.#world.fabric.links.filter(() => prng.chance(share));
    this.slowLinks(links, conduct, 500 + prng.below(5000));
  }

  /** Some or all datagrams of a node are lost, as behind a firewall; connections are only a little slower. */
  #loseDatagrams({ machine: { host } }: SimNode, prng: Prng): void {
    const lossChance = prng.pick([0.05, 0.5, 1]);
    const { fabric } = this.#world;
    const links = lossChance < 0.1 ? fabric.links : fabric.linksOf(host);
    const conduct = { ...soundLink, latencyUs: [200, 20_000] as const, lossChance };
    this.slowLinks(links, conduct, prng.pick([2000, 10_000]));
  }

  /** Changes the behaviour of some links for a while. */
  slowLinks(links: readonly Link[], conduct: LinkConduct, ms: number): void {
    for (const link of links) link.conduct = conduct;
    this.later(ms, () => {
      for (const link of links) link.conduct = soundLink;
    });
  }

  #slowDisk({ machine: { faults } }: SimNode, prng: Prng): void {
    faults.conduct = {
      ...soundDisk,
      syncUs: prng.pick([[5000, 30_000], [50_000, 500_000]] as const),
      readUs: [1000, 20_000],
      stallChance: prng.pick([0, 0.02]),
      stallUs: 2_000_000,
    };
    this.later(500 + prng.below(5000), () => faults.conduct = soundDisk);
  }

  /** A log that has met a disk error stays offline until the node is started again. */
  #diskErrors(node: SimNode, prng: Prng): void {
    if (!this.#cluster.mayFail(node)) return;
    const { faults } = node.machine;
    const chance = prng.pick([0.002, 0.05]);
    faults.conduct = {
      ...soundDisk,
      readErrorChance: prng.pick([0, chance]),
      writeErrorChance: prng.pick([0, chance]),
      syncErrorChance: prng.pick([0, chance]),
    };
    this.#endDiskErrors(node, prng);
  }

  #endDiskErrors(node: SimNode, prng: Prng): void {
    const { faults } = node.machine;
    this.later(100 + prng.below(prng.pick([500, 3000])), () => {
      faults.conduct = soundDisk;
      this.#crashIfTroubled(node, prng);
    });
  }

  #crashIfTroubled(node: SimNode, prng: Prng): void {
    if (node.machine.faults.errors === 0) return;
    const how = prng.pick(["process", "power", "power"] as const);
    if (node.state === "down") return this.revive(node, prng);
    // A failed log stays offline until the process restarts.
    if (!this.#cluster.mayEnd(node, "process")) {
      return this.later(500, () => this.#crashIfTroubled(node, prng));
    }
    this.crash(node, how, prng);
  }

  #forgottenSync(node: SimNode, prng: Prng): void {
    if (!this.#cluster.mayFail(node)) return;
    node.machine.faults.conduct = { ...soundDisk, syncErrorChance: 0.02, forgetChance: 1 };
    this.#endDiskErrors(node, prng);
  }

  #useUpInodes(nodes: readonly SimNode[], prng: Prng): void {
    for (const { state, machine: { life } } of nodes) {
      if (state !== "up" || life === null || life.lacksInodes) continue;
      life.lacksInodes = true;
      this.later(prng.pick([500, 4000, 20_000]), () => life.lacksInodes = false);
    }
  }

  #diskFull(node: SimNode, prng: Prng): void {
    if (!this.#cluster.mayFail(node)) return;
    const { medium } = node.machine;
    medium.capacityBytes = medium.usedBytes + prng.below(30_000);
    this.later(500 + prng.below(3000), () => {
      medium.capacityBytes = DISK_BYTES;
      this.#crashIfTroubled(node, prng);
    });
  }

  /** Pauses a machine, which may be a client's machine. */
  #pause(prng: Prng): void {
    const { life } = prng.pick(this.#world.machines);
    if (life === null) return;
    life.pauseUntil(this.#world.scheduler.nowUs + 1000 * prng.pick([50, 300, 1000, 4000, 12_000]));
  }

  /** Ends all faults permanently, and starts all nodes. */
  heal(): void {
    if (this.#over) return;
    this.#over = true;
    for (const event of this.#pending) event.cancel();
    this.#pending.clear();
    this.#ofMessages.end();
    for (const link of this.#world.fabric.links) {
      link.cut = false;
      link.conduct = soundLink;
    }
    this.#world.onTold = () => {};
    this.#cluster.bucket?.heal();
    for (const node of this.#nodes) this.#healNode(node);
  }

  #healNode(node: SimNode): void {
    const { faults, medium, life } = node.machine;
    if (life !== null) life.lacksInodes = false;
    faults.conduct = soundDisk;
    faults.onOperation = () => {};
    medium.capacityBytes = DISK_BYTES;
    if (faults.errors > 0 && node.state !== "down") node.crash("process");
    // A node that finds no cluster to join gives up after a while, perhaps only now.
    if (node.state === "starting" || node.state === "stopping") this.#startAfter(node.state, node);
    if (node.state === "down") node.start();
  }
}
