/**
 * Plans replica reassignments, for admin operations and the controller: to balance replicas, bytes, traffic and
 * preferred leaders, to empty one broker, or to change the replication factor. It only computes; callers start the
 * reassignments.
 *
 * The plan is deterministic and does not depend on the order of the input lists. Replica counts are balanced by moves
 * from a fuller broker to an emptier one, so that few replicas move. For example, a new broker that joins n balanced
 * brokers receives 1/(n+1) of the replicas.
 *
 * A plan worsens a partition's spread over racks only to empty a broker. Racks take precedence over hosts. Only
 * `planReplicaCounts` changes the number of replicas.
 */

import { finish } from "../core/work/steps.ts";
import { BalanceState, type Candidate, loadOf, mayBalance, type PlannedPartition } from "./balance_state.ts";
import { evenTraffic, evenVolume } from "./even_volume.ts";

/** Describes one broker as input for planning the replica moves. */
export interface BalanceBroker {
  readonly id: number;
  /** The broker's rack. If it is null, only the host is used to spread replicas. */
  readonly rack: string | null;
  /** The machine that the broker runs on. The plan assumes that all brokers on one machine fail together. */
  readonly host: string;
  /** A broker that is down gets no new replicas. It keeps its own, as it may come back, unless its weight is 0. */
  readonly isAlive: boolean;
  /** The broker's share of replicas relative to other brokers; 1 by default. 0 moves all replicas away. */
  readonly weight?: number;
  /** The bytes that the broker can take from brokers that are emptied; no limit by default. */
  readonly roomBytes?: number;
}

/** A partition with its replicas. During a reassignment, these are the target replicas. */
export interface BalancePartition {
  readonly topic: string;
  readonly index: number;
  /**
   * The broker ids of the replicas, with the preferred leader first. If an id is missing from the list of brokers, the
   * plan treats that broker as permanently gone and replaces the replica.
   */
  readonly replicas: readonly number[];
  /** The size of one replica, if known. The plan then tries to keep each broker near its fair share of bytes. */
  readonly sizeBytes?: number;
  /** The traffic of the partition's leader, if known. The plan then tries to keep each broker near its fair share. */
  readonly bytesPerSecond?: number;
  /** The partition counts towards the load, but does not move. */
  readonly isFixed?: boolean;
  /**
   * A replica is out of sync. Only the replicas of brokers that are emptied move, because any other one may be the last
   * good one.
   */
  readonly isDegraded?: boolean;
}

/** The brokers and partitions of the cluster that is to be balanced. */
export interface BalanceInput {
  readonly brokers: readonly BalanceBroker[];
  readonly partitions: readonly BalancePartition[];
}

/**
 * The new replica list of one partition. If only the preferred leader changes, `from` and `to` differ only in order.
 */
export interface PartitionMove {
  readonly topic: string;
  readonly index: number;
  readonly from: readonly number[];
  readonly to: readonly number[];
  readonly sizeBytes?: number;
}

export interface BalanceOptions {
  /** The maximum number of partitions to change; the next plan continues from there. */
  readonly maxMoves?: number;
  /** If false, the plan does not change preferred leaders just to balance leadership. */
  readonly balanceLeaders?: boolean;
}

/** Returns the ids of the brokers that get a new replica in this move. The partition's data must be copied to them. */
export function addedReplicas({ from, to }: PartitionMove): readonly number[] {
  return to.filter((id) => !from.includes(id));
}

/** Returns the moves that balance the cluster; none if it is balanced. It yields, so that other work can run. */
export function* balanceSteps(
  cluster: BalanceInput,
  options: BalanceOptions = {},
): Generator<void, readonly PartitionMove[]> {
  const state = yield* BalanceState.of(cluster);
  for (const partition of state.partitions) {
    evacuate(state, partition, (id) => state.isLeaving(id));
    yield;
  }
  // Alternates between spreading replicas over racks and balancing the replica counts. Each of the two steps can make
  // new moves possible for the other step.
  yield* spreadAllOut(state);
  do yield* evenReplicas(state); while ((yield* spreadAllOut(state)) || evenVolume(state));
  if (options.balanceLeaders !== false) {
    do {
      yield* evenLeaders(state);
    } while (evenTraffic(state));
  }
  return movesOf(state).slice(0, options.maxMoves);
}

/**
 * Plans only the moves that empty one broker. A replica is not moved if all other live brokers already have a replica
 * of the same partition.
 */
export function planDrain(cluster: BalanceInput, brokerId: number): readonly PartitionMove[] {
  const brokers = cluster.brokers.map((broker) => broker.id === brokerId ? { ...broker, weight: 0 } : broker);
  const state = finish(BalanceState.of({ ...cluster, brokers }));
  for (const partition of state.partitions) evacuate(state, partition, (id) => id === brokerId);
  return movesOf(state);
}

/**
 * Plans the moves that give each partition of the given topics the requested number of replicas. The replicas that
 * remain do not move. A partition gets fewer replicas if there are not enough live brokers.
 */
export function planReplicaCounts(
  cluster: BalanceInput,
  factors: ReadonlyMap<string, number>,
): readonly PartitionMove[] {
  const state = finish(BalanceState.of(cluster));
  for (const partition of state.partitions) {
    const factor = factors.get(partition.source.topic);
    if (factor === undefined || partition.source.isFixed === true) continue;
    while (partition.replicas.length > factor) state.dropOne(partition);
    while (partition.replicas.length < factor) {
      const best = bestOf(candidates(state, partition, NO_REPLICA));
      if (best === null) break;
      state.add(partition, best.to);
    }
  }
  return movesOf(state);
}

/** Used in place of the source broker's id when a replica is added rather than moved. */
const NO_REPLICA = -1;

function movesOf(state: BalanceState): PartitionMove[] {
  return state.partitions
    .filter(({ source, replicas }) => replicas.join() !== source.replicas.join())
    .map(({ source, replicas }) => ({
      topic: source.topic,
      index: source.index,
      from: source.replicas,
      to: [...replicas],
      ...(source.sizeBytes === undefined ? {} : { sizeBytes: source.sizeBytes }),
    }));
}

/**
 * Moves a replica to another broker if `mustGo` returns true for it. Prefers the broker that spreads the partition
 * best, and then the least loaded broker.
 */
function evacuate(state: BalanceState, partition: PlannedPartition, mustGo: (id: number) => boolean): void {
  if (partition.source.isFixed === true) return;
  for (const from of partition.replicas.filter(mustGo)) {
    const { sizeBytes = 0 } = partition.source;
    const best = bestOf(
      candidates(state, partition, from).filter(({ to }) => state.receiver(to).roomBytes >= sizeBytes),
    );
    if (best === null) continue;
    state.move(partition, best);
    state.receiver(best.to).roomBytes -= sizeBytes;
  }
}

/**
 * Moves replicas of the same partition to different racks or hosts, where possible. Returns false if nothing was moved.
 */
function* spreadAllOut(state: BalanceState): Generator<void, boolean> {
  let hasMoved = false;
  for (const partition of state.partitions) {
    yield;
    if (!mayBalance(partition) || state.isSpread(partition)) continue;
    if (spreadOut(state, partition)) hasMoved = true;
  }
  return hasMoved;
}

function spreadOut(state: BalanceState, partition: PlannedPartition): boolean {
  for (let hasMoved = false;; hasMoved = true) {
    const all = partition.replicas.filter((id) => state.isReceiver(id))
      .flatMap((from) => candidates(state, partition, from))
      .filter(({ rackCrowding, hostCrowding }) =>
        rackCrowding < 0 || (rackCrowding === 0 && hostCrowding < 0)
      );
    const best = bestOf(all);
    if (best === null) return hasMoved;
    state.move(partition, best);
  }
}

function candidates(state: BalanceState, partition: PlannedPartition, from: number): Candidate[] {
  return state.receivers
    .filter(({ id }) => !partition.replicas.includes(id))
    .map(({ id }) => state.candidate(partition, from, id));
}

/**
 * Picks the best broker for a replica. The criteria, in order, are the best spread over racks and hosts, the lowest
 * load, the fewest replicas of the topic, and the broker id.
 */
function bestOf(all: readonly Candidate[]): Candidate | null {
  let best: Candidate | null = null;
  for (const one of all) if (best === null || isBetter(one, best)) best = one;
  return best;
}

function isBetter(one: Candidate, other: Candidate): boolean {
  const difference = one.rackCrowding - other.rackCrowding || one.hostCrowding - other.hostCrowding ||
    one.loadAfter - other.loadAfter || one.ofTopic - other.ofTopic;
  return difference < 0;
}

/** Moves replicas from fuller brokers to emptier ones as long as that improves the balance. */
function* evenReplicas(state: BalanceState): Generator<void, void> {
  /**
   * The pairs of brokers between which no replica could be moved. Later moves may make a move possible, so each pass
   * starts with an empty set.
   */
  const stuck = new Set<number>();
  for (let hasMoved = true; hasMoved;) {
    hasMoved = false;
    stuck.clear();
    while (moveOne(state, stuck)) {
      hasMoved = true;
      yield;
    }
    yield;
  }
}

function moveOne(state: BalanceState, stuck: Set<number>): boolean {
  const byLoad = [...state.receivers].sort((left, right) =>
    loadOf(left, left.replicas) - loadOf(right, right.replicas) || left.id - right.id
  );
  const count = byLoad.length;
  for (let low = 0; low < count; low++) {
    const to = byLoad[low]!;
    for (let high = count - 1; high > low; high--) {
      const from = byLoad[high]!;
      // Stops if a move from this broker would not improve the balance. The source brokers are sorted by load, so a
      // move from a later one would not help either.
      if (loadOf(from, from.replicas) <= loadOf(to, to.replicas + 1)) break;
      const pair = from.slot * count + to.slot;
      if (stuck.has(pair)) continue;
      const found = state.bestToMove(from, to);
      if (found !== null) {
        state.move(found.partition, found.candidate);
        return true;
      }
      stuck.add(pair);
    }
  }
  return false;
}

/** Swaps preferred leaders with other replicas until the leaders are balanced too. */
function* evenLeaders(state: BalanceState): Generator<void, void> {
  for (let hasSwapped = true; hasSwapped;) {
    hasSwapped = false;
    for (const partition of state.partitions) {
      if (mayBalance(partition) && state.improveLeader(partition)) hasSwapped = true;
      yield;
    }
  }
}
