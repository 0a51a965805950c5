/**
 * Balances stored bytes and traffic between brokers. Equal replica counts do not guarantee equal load.
 *
 * Load is moved by swaps between two brokers:
 * - A replica swap exchanges two replicas, so the replica counts stay the same.
 * - A leader swap exchanges the leadership of two partitions, so no data is copied.
 *
 * Only clearly overloaded brokers give up load, because a small imbalance is not worth the copying.
 */

import { partitionPoint, sum } from "../core/collections/lists.ts";
import { type BalanceState, byName, mayBalance, type PlannedPartition } from "./balance_state.ts";

/** How far a broker may exceed its share, as a fraction of that share. */
const TOLERANCE = 0.25;
/** The minimum improvement that a swap must bring, as a fraction of a broker's fair share. */
const MIN_GAIN = 0.05;
/**
 * The search limits for one swap. They set how many replicas of the overloaded broker are tried, and how many swap
 * partners are tried for each replica.
 */
const MAX_COMPARED = 64;
const MAX_PARTNERS = 8;

/** Returns how much load a broker gets from hosting or leading this partition. */
type Measure = (partition: PlannedPartition) => number;

/** A partition with its load. */
interface Weighed {
  readonly partition: PlannedPartition;
  readonly amount: number;
}

/** Whether two brokers may swap these partitions. */
type MaySwap = (given: PlannedPartition, taken: PlannedPartition, from: number, to: number) => boolean;

const sizeOf: Measure = ({ source }) => source.sizeBytes ?? 0;
/**
 * The estimated traffic of one replica: the partition's traffic divided by its number of replicas. In reality the
 * leader carries all the traffic, but the plan has not chosen the leaders yet.
 */
const shareOfTraffic: Measure = ({ source, replicas }) => (source.bytesPerSecond ?? 0) / replicas.length;
const trafficOf: Measure = ({ source }) => source.bytesPerSecond ?? 0;

/**
 * Swaps replicas in `state` to relieve brokers that store or serve far more than their share. Returns whether it
 * swapped any; a broker stays overloaded if no swap helps.
 */
export function evenVolume(state: BalanceState): boolean {
  if (!hasLoads(state)) return false;
  const maySwap: MaySwap = (given, taken, from, to) =>
    isAsSpread(state, given, from, to) && isAsSpread(state, taken, to, from);
  const held = () => new Map(state.receivers.map(({ id, partitions }) => [id, [...partitions]]));
  const swap = (given: PlannedPartition, taken: PlannedPartition, from: number, to: number) => {
    state.move(given, { from, to });
    state.move(taken, { from: to, to: from });
  };
  const hasSwappedForSize = new Loads(state, { measure: sizeOf, held, maySwap, swap }).even();
  // A swap that balances traffic must not overload a broker's storage, because a full disk is worse than a busy broker.
  const hasSpace = storageCheck(state);
  const keepsStorage: MaySwap = (given, taken, from, to) =>
    hasSpace(to, sizeOf(given) - sizeOf(taken)) && hasSpace(from, sizeOf(taken) - sizeOf(given)) &&
    maySwap(given, taken, from, to);
  const hasSwappedForTraffic = new Loads(state, {
    measure: shareOfTraffic,
    held,
    maySwap: keepsStorage,
    swap,
  }).even();
  return hasSwappedForSize || hasSwappedForTraffic;
}

/** Swaps preferred leaders to relieve brokers that serve far more than their share. Returns whether it swapped any. */
export function evenTraffic(state: BalanceState): boolean {
  if (!hasLoads(state)) return false;
  return new Loads(state, {
    measure: trafficOf,
    held: () => Map.groupBy(state.partitions, ({ replicas }) => replicas[0] ?? -1),
    maySwap: (given, taken, from, to) =>
      mayBalance(given) && mayBalance(taken) &&
      given.replicas.includes(to) && taken.replicas.includes(from),
    swap: (given, taken, from, to) => {
      state.lead(given, to);
      state.lead(taken, from);
    },
  }).even();
}

/**
 * Returns true if there are at least two brokers and some size or traffic data. Otherwise balancing, which sorts all
 * partitions, is skipped.
 */
function hasLoads({ receivers, partitions }: BalanceState): boolean {
  return receivers.length > 1 && partitions.some(({ source }) => source.sizeBytes || source.bytesPerSecond);
}

/**
 * Returns a function that checks whether a broker can store `more` additional bytes. The broker must stay within its
 * share plus the tolerance.
 */
function storageCheck({ receivers }: BalanceState): (id: number, more: number) => boolean {
  const byId = new Map(receivers.map((broker) => [broker.id, broker]));
  const share = sum(receivers.map(({ bytes }) => bytes)) / sum(receivers.map(({ weight }) => weight));
  return (id, more) => {
    const { bytes, weight } = byId.get(id)!;
    return more <= 0 || (bytes + more) / weight <= share * (1 + TOLERANCE);
  };
}

function isAsSpread(state: BalanceState, partition: PlannedPartition, from: number, to: number): boolean {
  if (!mayBalance(partition) || partition.replicas.includes(to)) return false;
  const { rackCrowding, hostCrowding } = state.candidate(partition, from, to);
  return rackCrowding <= 0 && hostCrowding <= 0;
}

interface LoadRules {
  readonly measure: Measure;
  /** Returns, for each broker id, the partitions that currently contribute to that broker's load. */
  readonly held: () => ReadonlyMap<number, readonly PlannedPartition[]>;
  readonly maySwap: MaySwap;
  readonly swap: (given: PlannedPartition, taken: PlannedPartition, from: number, to: number) => void;
}

/** A broker with its partitions, which are sorted by descending load. */
interface LoadedBroker {
  readonly id: number;
  readonly weight: number;
  weighed: Weighed[];
  /** The broker's load, relative to its weight. */
  load: number;
}

class Loads {
  readonly #rules: LoadRules;
  readonly #brokers: LoadedBroker[];
  readonly #share: number;

  constructor({ receivers }: BalanceState, rules: LoadRules) {
    this.#rules = rules;
    const held = rules.held();
    this.#brokers = receivers.map(({ id, weight }) => {
      const weighed = (held.get(id) ?? []).map((partition) => ({
        partition,
        amount: rules.measure(partition),
      }));
      return setPartitions({ id, weight, weighed, load: 0 }, weighed);
    });
    const total = sum(this.#brokers.map(({ load, weight }) => load * weight));
    this.#share = total / sum(this.#brokers.map(({ weight }) => weight));
  }

  /** Swaps partitions away from overloaded brokers until no swap helps. Returns false if nothing changed. */
  even(): boolean {
    let hasSwapped = false;
    while (this.#relieveOne()) hasSwapped = true;
    return hasSwapped;
  }

  #relieveOne(): boolean {
    const brokers = this.#brokers.sort((a, b) => b.load - a.load || a.id - b.id);
    for (const from of brokers) {
      if (from.load <= this.#share * (1 + TOLERANCE)) return false;
      for (let at = brokers.length - 1; at >= 0; at--) {
        const to = brokers[at]!;
        if (from.load - to.load < this.#share * MIN_GAIN) break;
        if (this.#trySwap(from, to)) return true;
      }
    }
    return false;
  }

  #trySwap(from: LoadedBroker, to: LoadedBroker): boolean {
    /** The amount of load that must move to make the two brokers equal. */
    const ideal = (from.load - to.load) / (1 / from.weight + 1 / to.weight);
    let best: { readonly given: Weighed; readonly taken: Weighed } | null = null;
    /**
     * A swap is accepted only if it leaves both brokers with less load than this. At first, this demands an improvement
     * of `MIN_GAIN`. Later, it demands a better result than the best swap so far.
     */
    let most = from.load - this.#share * MIN_GAIN;
    for (const given of from.weighed.slice(0, MAX_COMPARED)) {
      for (const taken of nearest(to.weighed, given.amount - ideal)) {
        const by = given.amount - taken.amount;
        const after = Math.max(from.load - by / from.weight, to.load + by / to.weight);
        if (by <= 0 || after >= most) continue;
        if (!this.#rules.maySwap(given.partition, taken.partition, from.id, to.id)) continue;
        best = { given, taken };
        most = after;
      }
    }
    if (best === null) return false;
    const { given, taken } = best;
    this.#rules.swap(given.partition, taken.partition, from.id, to.id);
    setPartitions(from, [...from.weighed.filter((one) => one !== given), taken]);
    setPartitions(to, [...to.weighed.filter((one) => one !== taken), given]);
    return true;
  }
}

/** Sets the partitions of `broker`, sorted by descending load, and recomputes its load. */
function setPartitions(broker: LoadedBroker, weighed: Weighed[]): LoadedBroker {
  broker.weighed = weighed.sort((a, b) => b.amount - a.amount || byName(a.partition, b.partition));
  broker.load = sum(weighed.map(({ amount }) => amount)) / broker.weight;
  return broker;
}

/** Returns the partitions whose load is nearest to `amount`. `sorted` is in descending order of load. */
function nearest(sorted: readonly Weighed[], amount: number): readonly Weighed[] {
  const larger = partitionPoint(sorted.length, (index) => sorted[index]!.amount > amount);
  return sorted.slice(Math.max(0, larger - MAX_PARTNERS), larger + MAX_PARTNERS);
}
