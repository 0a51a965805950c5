/** Faults that are triggered by a message: delayed messages, and voters that end right after their vote. */

import { SHUTDOWN_TIMEOUT_MS } from "../../../src/engine/broker/controller_link/lifecycle.ts";
import type { Prng } from "../prng.ts";
import type { AlterPartitionRequest } from "../../../src/common/protocol/messages/56_alter_partition.ts";
import type { BrokerHeartbeatRequest } from "../../../src/common/protocol/messages/63_broker_heartbeat.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import { soundLink } from "../network/link.ts";
import type { ConnectionPair } from "../network/connection_pair.ts";
import type { Eavesdropper } from "../network/wiretap.ts";
import type { SimNode } from "../cluster/sim_node.ts";
import type { World } from "../world.ts";
import type { FaultInjector } from "./fault_injector.ts";

/** How long a fault waits for its trigger, in microseconds. */
const TRIGGER_TIMEOUT_US = 5e6;

/** How long a leader does not learn of the decision: longer than its timeout, and longer than followers may lag. */
const SILENCE_MS = 12_000;

/** A fault that waits for its trigger. */
interface Ambush {
  readonly prng: Prng;
  readonly untilUs: number;
  left: number;
}

/** A leader's request to add a replica to the ISR. */
interface Expansion {
  readonly joining: SimNode;
  /** The machines of the replicas that are already in sync. */
  readonly inSync: readonly string[];
}

export class MessageFaults implements Eavesdropper {
  readonly #world: World;
  readonly #cluster: SimCluster;
  readonly #injector: FaultInjector;
  #vote: Ambush | null = null;
  #join: Ambush | null = null;
  #decision: Ambush | null = null;
  #farewell: Ambush | null = null;
  /** Until this time, the other nodes must stay undisturbed for a delayed request. */
  #lateUntilUs = 0;

  constructor(world: World, cluster: SimCluster, injector: FaultInjector) {
    this.#world = world;
    this.#cluster = cluster;
    this.#injector = injector;
    world.wiretap.add(this);
  }

  #ambush(prng: Prng, left = 1): Ambush {
    return { prng, untilUs: this.#world.scheduler.nowUs + TRIGGER_TIMEOUT_US, left };
  }

  /** Whether the trigger of a fault has come. */
  #isTriggered(ambush: Ambush | null): ambush is Ambush {
    if (ambush === null || ambush.left <= 0 || ambush.untilUs < this.#world.scheduler.nowUs) return false;
    ambush.left--;
    return true;
  }

  /** Ends these faults. */
  end(): void {
    this.#vote = this.#join = null;
    this.#decision = this.#farewell = null;
  }

  /**
   * The active controller restarts while two other voters cannot reach each other, so that both request votes in the
   * same epoch. A node may end right after its vote, and then get another vote request.
   */
  rivals(prng: Prng): void {
    const { nodes, activeController: active } = this.#cluster;
    const others = nodes.filter((node) => node !== active && node.plan.roles.includes("controller"));
    if (active === undefined || others.length < 2) return;
    const one = others.splice(prng.below(others.length), 1)[0]!.machine.host;
    const other = prng.pick(others).machine.host;
    const ms = 1500 + prng.below(2500);
    this.#part(one, other, ms);
    const latencyUs = prng.pick([[1000, 10_000], [20_000, 60_000]] as const);
    this.#injector.slowLinks(this.#cluster.links, { ...soundLink, latencyUs }, ms);
    this.#vote = this.#ambush(prng, 2);
    this.#injector.bounce(active, prng);
  }

  onVoteGranted(host: string): void {
    const node = this.#cluster.nodes.find(({ machine }) => machine.host === host);
    if (node === undefined || !this.#isTriggered(this.#vote)) return;
    const { prng } = this.#vote;
    if (prng.chance(0.2)) return;
    this.#injector.later(prng.below(prng.pick([1, 20])), () => this.#injector.bounce(node, prng));
  }

  /**
   * A request to the controller is delayed until the situation has changed: the leader has retried it, and the replica
   * that was to join an ISR is out of it again or has lost its data; or a broker that wanted to stop is back.
   */
  lateRequest(node: SimNode, prng: Prng): void {
    if (this.#world.scheduler.nowUs < this.#lateUntilUs) return;
    if (prng.chance(0.3)) {
      this.#farewell = this.#ambush(prng);
      this.#injector.restart(node);
    } else {
      // A broker that comes back joins the ISRs again.
      this.#join = this.#ambush(prng);
      this.#injector.crash(node, "process", prng);
    }
  }

  onHeartbeat(_: string, { wantShutDown }: BrokerHeartbeatRequest, pair: ConnectionPair): void {
    if (!wantShutDown || !this.#isTriggered(this.#farewell)) return;
    // The heartbeat must arrive after the broker has given up waiting, and its next process has registered.
    const lateUs = 1000 * (SHUTDOWN_TIMEOUT_MS + 1000 + this.#farewell.prng.below(3000));
    pair.client.outgoing.stall(lateUs);
    this.#lateUntilUs = this.#world.scheduler.nowUs + lateUs + 1e6;
  }

  /**
   * The controller adds a replica to an ISR, but the old members receive nothing from the other nodes any more, not
   * even this decision. Until the leader learns the decision it must wait for the new member, which may be the leader
   * by now.
   */
  lostAnswer(node: SimNode, prng: Prng): void {
    // A broker that comes back joins the ISRs again.
    this.#decision = this.#ambush(prng);
    this.#injector.crash(node, "process", prng);
  }

  onAlterPartition(host: string, request: AlterPartitionRequest, pair: ConnectionPair): void {
    const expansions = this.#expansions(request);
    const controller = pair.server.local.host;
    const unheard = expansions.find(({ inSync }) => inSync.length > 1 && !inSync.includes(controller));
    if (unheard !== undefined && this.#isTriggered(this.#decision)) return this.#isolate(unheard.inSync);
    const joining = expansions[0]?.joining;
    if (joining === undefined || !this.#isTriggered(this.#join)) return;
    this.#delay(pair, { leader: host, joining, prng: this.#join.prng });
  }

  /** Some nodes receive nothing from the others, which still receive from them. */
  #isolate(hosts: readonly string[]): void {
    const links = this.#cluster.links.filter(({ from, to }) => !hosts.includes(from) && hosts.includes(to));
    this.#injector.cutLinks(links, SILENCE_MS);
  }

  /** Delays a leader's request to add a replica to the ISR. */
  #delay(
    { client: { outgoing } }: ConnectionPair,
    { leader: host, joining, prng }: {
      readonly leader: string;
      readonly joining: SimNode;
      readonly prng: Prng;
    },
  ): void {
    if (prng.chance(0.5)) {
      // Longer than the heartbeat timeout, so that the heartbeat is retried, and longer than a follower may lag.
      const lateUs = 1000 * (5000 + prng.below(3000));
      outgoing.stall(lateUs);
      this.#lateUntilUs = this.#world.scheduler.nowUs + lateUs + 1e6;
      this.#injector.later(1050 + prng.below(400), () => this.#part(host, joining.machine.host, 8000));
    } else {
      outgoing.stall(1000 * (300 + prng.below(prng.pick([700, 3000]))));
      const leader = this.#cluster.nodes.find(({ machine }) => machine.host === host);
      const victim = prng.chance(0.5) ? joining : leader;
      if (victim !== undefined) {
        this.#injector.later(prng.below(30), () => this.#injector.bounce(victim, prng));
      }
    }
  }

  /** Two machines do not reach each other. */
  #part(one: string, other: string, ms: number): void {
    this.#injector.cutLinks(this.#world.fabric.linksBetween(one, other), ms);
  }

  /** The replicas that the request would bring into ISRs. */
  #expansions({ topics }: AlterPartitionRequest): Expansion[] {
    const found: Expansion[] = [];
    for (const { topicId, partitions } of topics) {
      for (const { partitionIndex, newIsrWithEpochs } of partitions) {
        const isr: readonly number[] = this.#cluster.partition(topicId, partitionIndex)?.isr ?? [];
        if (isr.length === 0) continue;
        const id = newIsrWithEpochs.find(({ brokerId }) => !isr.includes(brokerId))?.brokerId;
        const joining = id === undefined ? undefined : this.#cluster.node(id);
        if (joining === undefined) continue;
        const inSync = this.#cluster.nodes.filter(({ plan }) => isr.includes(plan.id));
        found.push({ joining, inSync: inSync.map(({ machine }) => machine.host) });
      }
    }
    return found;
  }

  /**
   * One node is paused until it is out of sync, a second one stops, and the last one loses its data and returns first:
   * it must wait for the second one, which has every acknowledged record (KIP-966).
   */
  outOfTurn(node: SimNode, prng: Prng): void {
    const others = this.#cluster.brokers.filter((each) => each !== node && each.state === "up");
    if (others.length !== 2) return;
    const still = others[prng.below(2)]!;
    const last = others.find((each) => each !== still)!;
    const { life } = still.machine;
    if (life !== null) life.pauseUntil(this.#world.scheduler.nowUs + 6_500_000);
    this.#injector.later(3600 + prng.below(1500), () => {
      if (node.state !== "up") return;
      node.stop();
      this.#injector.when(() => node.state === "down", { everyMs: 10, tries: 800 }, () => {
        this.#injector.later(prng.below(300), () => this.#loseFirst(last, prng));
        this.#injector.startLater(node, 4000 + prng.below(3000));
      });
    });
  }

  #loseFirst(last: SimNode, prng: Prng): void {
    if (last.state !== "up" || !this.#cluster.mayEnd(last, "power")) return;
    last.crash("power");
    this.#injector.startLater(last, prng.pick([1, 50]));
  }
}
