/** The state of the cluster during planning: where each replica is now, and what a further move would change. */

import { assert, present } from "../core/assert.ts";
import type { PlainSteps } from "../core/work/steps.ts";
import type { BalanceBroker, BalanceInput, BalancePartition } from "./balance_plan.ts";

/** A broker with the replicas that the plan has assigned to it so far. */
export interface PlannedBroker {
  readonly id: number;
  /** The broker's index among the brokers that can receive replicas. */
  readonly slot: number;
  readonly weight: number;
  replicas: number;
  leaders: number;
  bytes: number;
  roomBytes: number;
  readonly byTopic: Map<string, number>;
  readonly partitions: Set<PlannedPartition>;
}

/** A partition with its replica list as planned so far. */
export interface PlannedPartition {
  readonly source: BalancePartition;
  readonly replicas: number[];
}

export function mayBalance({ source }: PlannedPartition): boolean {
  return source.isFixed !== true && source.isDegraded !== true;
}

/** A possible move of one replica. */
export interface Candidate {
  readonly from: number;
  readonly to: number;
  /** How much the move worsens the spread of replicas over racks. A negative value is an improvement. */
  readonly rackCrowding: number;
  readonly hostCrowding: number;
  /** The load of the receiving broker after the move. */
  readonly loadAfter: number;
  /** How many replicas of the topic the receiving broker already has. */
  readonly ofTopic: number;
}

/** A broker's load: its number of replicas or leaders, relative to its weight. */
export function loadOf(broker: Pick<PlannedBroker, "weight">, count: number): number {
  return count / broker.weight;
}

/**
 * The maximum number of partitions that are compared to choose one move. Comparing more would be slow and gain little.
 */
const MAX_COMPARED = 48;

export class BalanceState {
  /** All partitions, sorted by topic and index. */
  readonly partitions: readonly PlannedPartition[];
  /** The live brokers that can receive replicas, sorted by id. */
  readonly receivers: readonly PlannedBroker[];
  readonly #brokers = new Map<number, BalanceBroker>();
  readonly #planned = new Map<number, PlannedBroker>();
  readonly #racks = new Domains();
  readonly #hosts = new Domains();
  readonly #hasOneFailureDomain: boolean;

  static *of(cluster: BalanceInput): PlainSteps<BalanceState> {
    const state = new BalanceState(cluster);
    yield;
    for (const partition of shuffled(state.partitions)) {
      for (const id of partition.replicas) state.#count(partition, id, 1);
      state.#countLeader(partition.replicas[0], 1);
      yield;
    }
    return state;
  }

  private constructor({ brokers, partitions }: BalanceInput) {
    for (const broker of brokers) {
      this.#brokers.set(broker.id, broker);
      this.#racks.set(broker.id, broker.rack === null ? `host ${broker.host}` : `rack ${broker.rack}`);
      this.#hosts.set(broker.id, broker.host);
    }
    this.receivers = brokers
      .filter(({ isAlive, weight = 1 }) => isAlive && weight > 0)
      .sort((left, right) => left.id - right.id)
      .map((broker, slot) => planned(broker, slot));
    for (const receiver of this.receivers) this.#planned.set(receiver.id, receiver);
    this.partitions = partitions
      .map((source) => ({ source, replicas: [...source.replicas] }))
      .sort(byName);
    const ids = this.receivers.map(({ id }) => id);
    this.#hasOneFailureDomain = this.#racks.count(ids) <= 1 && this.#hosts.count(ids) <= 1;
  }

  /** Returns true if the broker is alive and the plan may place replicas on it. */
  isReceiver(id: number): boolean {
    return this.#planned.has(id);
  }

  /** Returns true if the broker must lose all replicas: it has left the cluster or has weight 0. */
  isLeaving(id: number): boolean {
    const broker = this.#brokers.get(id);
    return broker === undefined || broker.weight === 0;
  }

  receiver(id: number): PlannedBroker {
    return present(this.#planned.get(id), "a broker that takes replicas");
  }

  candidate(partition: PlannedPartition, from: number, to: number): Candidate {
    const receiver = this.receiver(to);
    return {
      from,
      to,
      rackCrowding: this.#racks.crowding(partition.replicas, from, to),
      hostCrowding: this.#hosts.crowding(partition.replicas, from, to),
      loadAfter: loadOf(receiver, receiver.replicas + 1),
      ofTopic: receiver.byTopic.get(partition.source.topic) ?? 0,
    };
  }

  move(partition: PlannedPartition, { from, to }: Pick<Candidate, "from" | "to">): void {
    const at = partition.replicas.indexOf(from);
    assert(at >= 0 && !partition.replicas.includes(to), "a replica moves to a broker that has none");
    partition.replicas[at] = to;
    this.#count(partition, from, -1);
    this.#count(partition, to, 1);
    if (at !== 0) return;
    this.#countLeader(from, -1);
    this.#countLeader(to, 1);
  }

  /** Makes another replica the preferred leader. */
  lead({ replicas }: PlannedPartition, id: number): void {
    const at = replicas.indexOf(id);
    this.#countLeader(replicas[0], -1);
    this.#countLeader(id, 1);
    [replicas[0], replicas[at]] = [id, replicas[0]!];
  }

  /** Adds a replica of `partition` on the broker `id`. */
  add(partition: PlannedPartition, id: number): void {
    partition.replicas.push(id);
    this.#count(partition, id, 1);
  }

  /**
   * Removes the replica of `partition` that is missed least. The criteria, in order, are a broker that takes no
   * replicas, the best remaining spread over racks and hosts, not the preferred leader, and the highest load.
   */
  dropOne(partition: PlannedPartition): void {
    const { replicas } = partition;
    assert(replicas.length > 1, "a partition keeps a replica");
    const [dropped] = replicas.map((id, at) => {
      const rest = replicas.toSpliced(at, 1);
      const broker = this.#planned.get(id);
      return { id, at, broker, racks: this.#racks.count(rest), hosts: this.#hosts.count(rest) };
    }).sort((one, other) =>
      Number(one.broker !== undefined) - Number(other.broker !== undefined) || other.racks - one.racks ||
      other.hosts - one.hosts || Number(one.at === 0) - Number(other.at === 0) ||
      (other.broker?.replicas ?? 0) - (one.broker?.replicas ?? 0)
    );
    this.#countLeader(replicas[0], -1);
    replicas.splice(dropped!.at, 1);
    this.#countLeader(replicas[0], 1);
    this.#count(partition, dropped!.id, -1);
  }

  /**
   * Returns the best replica to move from the broker `from` to the broker `to`, or null if there is none. The move must
   * not worsen the partition's spread over racks and hosts.
   */
  bestToMove(
    from: PlannedBroker,
    to: PlannedBroker,
  ): { readonly partition: PlannedPartition; readonly candidate: Candidate } | null {
    let best: { partition: PlannedPartition; candidate: Candidate; gain: number; misfit: number } | null =
      null;
    /** The ideal size of the replica to move. With this size, balancing the replica counts also balances the bytes. */
    const idealBytes = (from.bytes - to.bytes) / Math.max(1, from.replicas - to.replicas);
    let compared = 0;
    for (const partition of from.partitions) {
      const { source, replicas } = partition;
      // Checks the rack spread first, because it rejects the most candidates and this loop runs for every pair of
      // brokers.
      if (this.#racks.crowding(replicas, from.id, to.id) > 0) continue;
      if (!mayBalance(partition) || replicas.includes(to.id)) continue;
      if (this.#hosts.crowding(replicas, from.id, to.id) > 0) continue;
      const candidate = this.candidate(partition, from.id, to.id);
      const { topic, sizeBytes = 0 } = source;
      // Prefers moves that also spread a topic's partitions over many brokers.
      const gain = (from.byTopic.get(topic) ?? 0) - candidate.ofTopic;
      const misfit = Math.abs(sizeBytes - idealBytes);
      const isBetter = best === null || gain > best.gain || (gain === best.gain && misfit < best.misfit);
      if (isBetter) best = { partition, candidate, gain, misfit };
      if (++compared === MAX_COMPARED) break;
    }
    return best;
  }

  /** Makes another replica the preferred leader when that improves the balance of leaders. */
  improveLeader(partition: PlannedPartition): boolean {
    const { replicas } = partition;
    const leader = this.#planned.get(replicas[0] ?? -1);
    if (leader === undefined) return false;
    let best = 0;
    let least = loadOf(leader, leader.leaders);
    for (let at = 1; at < replicas.length; at++) {
      const other = this.#planned.get(replicas[at]!);
      if (other === undefined) continue;
      const load = loadOf(other, other.leaders + 1);
      if (load < least) {
        best = at;
        least = load;
      }
    }
    if (best === 0) return false;
    this.lead(partition, replicas[best]!);
    return true;
  }

  /**
   * Returns true if the spread cannot be improved: no two replicas share a rack or host, or the cluster has only one
   * rack and one host.
   */
  isSpread({ replicas }: PlannedPartition): boolean {
    if (this.#hasOneFailureDomain) return true;
    return this.#racks.count(replicas) === replicas.length && this.#hosts.count(replicas) === replicas.length;
  }

  /** Updates the counts when a broker gains or loses a replica. */
  #count(partition: PlannedPartition, id: number, by: 1 | -1): void {
    const broker = this.#planned.get(id);
    if (broker === undefined) return;
    const { topic, sizeBytes = 0 } = partition.source;
    broker.replicas += by;
    broker.bytes += by * sizeBytes;
    broker.byTopic.set(topic, (broker.byTopic.get(topic) ?? 0) + by);
    if (by > 0) broker.partitions.add(partition);
    else broker.partitions.delete(partition);
  }

  #countLeader(id: number | undefined, by: number): void {
    const broker = this.#planned.get(id ?? -1);
    if (broker !== undefined) broker.leaders += by;
  }
}

/** Compares partitions by topic name, then by index. */
export function byName({ source: a }: PlannedPartition, { source: b }: PlannedPartition): number {
  return a.topic < b.topic ? -1 : a.topic > b.topic ? 1 : a.index - b.index;
}

function planned({ id, weight = 1, roomBytes = Infinity }: BalanceBroker, slot: number): PlannedBroker {
  const counts = { replicas: 0, leaders: 0, bytes: 0 };
  return { id, slot, weight, roomBytes, ...counts, byTopic: new Map(), partitions: new Set() };
}

/**
 * Sorts partitions into a deterministic order that mixes the topics, so that the first few are a representative sample.
 */
function shuffled(partitions: readonly PlannedPartition[]): PlannedPartition[] {
  const hashed = partitions.map((partition) => ({ partition, hash: hashOf(partition.source) }));
  return hashed.sort((left, right) => left.hash - right.hash).map(({ partition }) => partition);
}

function hashOf({ topic, index }: BalancePartition): number {
  let hash = Math.imul(index + 1, 0x9e3779b1);
  for (let at = 0; at < topic.length; at++) hash = Math.imul(hash ^ topic.charCodeAt(at), 0x01000193);
  return Math.imul(hash ^ (hash >>> 15), 0x85ebca6b) >>> 0;
}

/** Maps brokers to failure domains, which are racks or hosts. For a broker without a rack, the host is the domain. */
class Domains {
  readonly #byName = new Map<string, number>();
  readonly #byBroker = new Map<number, number>();

  set(id: number, name: string): void {
    let domain = this.#byName.get(name);
    if (domain === undefined) this.#byName.set(name, domain = this.#byName.size);
    this.#byBroker.set(id, domain);
  }

  /** Returns the failure domain of a broker. An unknown broker gets a domain of its own. */
  #of(id: number): number {
    return this.#byBroker.get(id) ?? -2 - id;
  }

  count(ids: readonly number[]): number {
    let count = 0;
    for (let at = 0; at < ids.length; at++) {
      const domain = this.#of(ids[at]!);
      let before = 0;
      while (before < at && this.#of(ids[before]!) !== domain) before++;
      if (before === at) count++;
    }
    return count;
  }

  /**
   * Rates how moving one replica from the broker `from` to the broker `to` changes the partition's spread over failure
   * domains (racks or hosts). Positive is worse, 0 is the same, and negative is better.
   *
   * The result is `(after - before) / 2`, where both terms are the sum of the squared replica counts of all domains.
   */
  crowding(replicas: readonly number[], from: number, to: number): number {
    const left = this.#of(from);
    const entered = this.#of(to);
    if (left === entered) return 0;
    let leaving = 0;
    let meeting = 0;
    for (const id of replicas) {
      const domain = this.#of(id);
      if (domain === left) leaving++;
      else if (domain === entered) meeting++;
    }
    return meeting - leaving + 1;
  }
}
