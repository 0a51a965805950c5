/**
 * The data model of the static determinism check (notes.ts). A fact is a guarantee about the records between two
 * operators that holds in every run, whatever the timing. A note is the warning for an operator that needs a fact which
 * is not proven.
 */

/** Each fact, in the words with which a note says that an operator needs it. */
export const FACTS = {
  records: "the same records in each run",
  order: "the records of each key in the same order",
  sequence: "all records of a partition in the same order",
  last: "the same last value of each key",
  place: "all records in the order of their times",
  turn: "records with equal times in the order in which they were written",
  timely: "each record before its window closes",
  stamps: "the same timestamp for each record in each run",
  together: "the records of each key in one partition",
  alone: "all records in one partition",
  time: "the newest time of the whole input",
} as const;

export type Fact = keyof typeof FACTS;

/** Why a fact is not proven, and what helps. */
export type Caveat = string;

/** The caveat about all results of an operator that has a note. The operators after it get none. */
export const TOLD: Caveat = "told";

/** Whether one input record can lead to several records, and whether these can be in different tasks. */
export const Ties = { NONE: 0, TOGETHER: 1, APART: 2 } as const;

/** A fact is proven if it has no caveat. The other fields say where the records have been. */
export interface Proof extends Readonly<Record<Fact, Caveat | null>> {
  /** The topics that the records have passed. */
  readonly topics: ReadonlySet<string>;
  /** The asynchronous steps that the records have passed. */
  readonly waits: ReadonlySet<object>;
  /** A value of {@link Ties}. */
  readonly ties: number;
  /**
   * Like `ties`, for input records of one partition whose timestamps do not increase, so that sorting cannot order
   * them.
   */
  readonly nonIncreasing: number;
  /** The number of partitions of the last topic. */
  readonly partitions: number;
}

export const factsOf = (caveatOf: (fact: Fact) => Caveat | null): Record<Fact, Caveat | null> =>
  Object.fromEntries(Object.keys(FACTS).map((fact) => [fact, caveatOf(fact as Fact)])) as never;

/**
 * Returns `proof` with a caveat about `facts`. An earlier caveat stays, because it is nearer to the cause. A null
 * `caveat` changes nothing.
 */
export function without(proof: Proof, facts: readonly Fact[], caveat: Caveat | null): Proof {
  return { ...proof, ...factsOf((fact) => proof[fact] ?? (facts.includes(fact) ? caveat : null)) };
}

/** Returns what holds for each of `proofs`. */
export function common(proofs: readonly Proof[]): Proof {
  return {
    ...factsOf((fact) => proofs.find((one) => one[fact] !== null)?.[fact] ?? null),
    topics: new Set(proofs.flatMap(({ topics }) => [...topics])),
    waits: new Set(proofs.flatMap(({ waits }) => [...waits])),
    ties: Math.max(Ties.NONE, ...proofs.map(({ ties }) => ties)),
    nonIncreasing: Math.max(Ties.NONE, ...proofs.map(({ nonIncreasing }) => nonIncreasing)),
    partitions: Math.max(1, ...proofs.map(({ partitions }) => partitions)),
  };
}

const OVERTAKEN =
  "records that wait in an asynchronous step are merged with records of the same topic that bypass it; " +
  "put that step before the stream branches or after the branches merge";
const FORKED = "records of one partition with non-increasing timestamps take two paths through topics; " +
  "set their key and call repartition() before the stream branches";
const UNEVEN = "it gets topics with different numbers of partitions; call repartition() after they meet";

const differ = <T>(one: ReadonlySet<T>, other: ReadonlySet<T>): boolean =>
  one.size !== other.size || [...one].some((item) => !other.has(item));

/** Returns what holds when the records of `proofs` reach one operator, each when it comes. */
export function mixed(proofs: readonly Proof[]): Proof {
  let all = common(proofs);
  for (const [index, one] of proofs.entries()) {
    for (const other of proofs.slice(0, index)) {
      if (one.partitions !== other.partitions) all = without(all, ["together"], UNEVEN);
      if (![...one.topics].some((topic) => other.topics.has(topic))) continue;
      // A task lets its asynchronous steps finish before it changes to another topic, but not within a topic.
      if (differ(one.waits, other.waits)) all = without(all, ["place"], OVERTAKEN);
      const isForked = differ(one.topics, other.topics);
      if (isForked && Math.min(one.nonIncreasing, other.nonIncreasing) > Ties.NONE) {
        all = without(all, ["place"], FORKED);
      }
      const hasMoved = isForked && all.partitions > 1;
      all = { ...all, ties: Math.max(all.ties, hasMoved ? Ties.APART : Ties.TOGETHER) };
    }
  }
  return proofs.length > 1 ? without(all, ["order", "sequence"], all.place) : all;
}

/** The caveat about whether sorting by time brings records back into the order of the input. */
export const sortingCaveat = ({ place, turn }: Proof): Caveat | null => place ?? turn;

/**
 * Treats the records as events, not table updates: a key's last value is certain only if all records and their order
 * are.
 */
export const asEvents = (proof: Proof): Proof => without(proof, ["last"], proof.records ?? proof.order);
