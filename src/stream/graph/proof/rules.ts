/**
 * The rules of the static determinism check (notes.ts): the facts that each kind of operator needs of its input, and
 * those that hold for its output. Each node names its rules as `roles`. An unmet need gives a note, which is a warning.
 *
 * A fact is a guarantee about the records between two operators that holds in every run, whatever the timing. Examples
 * are "order" (per key), "sequence" (per partition), "place" (time order), "together" (each key in one partition) or
 * "alone" (only one partition); `FACTS` lists all. In a `Proof`, null means that the fact holds, and a `Caveat` says
 * why it may not. `without` withdraws facts, unless its caveat is null.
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

/** What a rule may know of its operator. */
export interface Operator {
  /** Whether its results go to a repartition topic. */
  readonly isRepartitioned: boolean;
}

export interface Rule {
  /** The operator gets a note unless these facts are proven of its input. */
  readonly needs: readonly Fact[];
  /** If set, its own records are not mixed with those that it `meets`, of which it needs these facts, too. */
  readonly needsOfOthers?: readonly Fact[];
  /** Returns what is proven of its results. */
  readonly gives: (input: Proof, operator: Operator) => Proof;
  /** A case in which the note does not matter. */
  readonly unless?: string;
}

const REKEYED: Caveat =
  "records with new keys stay in the partitions of their old ones; call repartition() before it, unless each new key contains the old one";
const HELD: Caveat =
  "records or rows are held back by suppress, onClose or an outer join until a later record reaches their " +
  "task; put it before that operator, keep the keys, or let a join look up a table with a history";
const FOREIGN: Caveat =
  "a foreign-key join runs asynchronously and skips outdated results, so only its last rows are deterministic; " +
  "continue with table operators, or move the first part into a separate application";
const WAITED: Caveat =
  "the task keeps reading while records wait in an asynchronous step; put it before that step";
const BEHIND: Caveat =
  "a record may arrive after newer ones, and is then processed after them; write the input in the " +
  "order of its times, and start the application after an import has ended";
const UNTIMED: Caveat =
  'a tombstone has no value for the "timestamp" function, so its time depends on the records around it; ' +
  "use the timestamps of the records, or send deletions as values with a time and map them to null";
const TIED: Caveat = "records with the same time in different partitions come in any order; give them " +
  "different times, or put them into one partition";

const same = (input: Proof) => input;
const fannedOut = (input: Proof): Proof => ({ ...input, ties: Math.max(input.ties, Ties.TOGETHER) });

/** The changes of a table, whose last rows are certain. The changes before them follow the order of the input. */
const rows = (input: Proof): Proof => ({ ...without(input, ["records"], input.order), last: null });

function rekeyed(input: Proof, { isRepartitioned }: Operator): Proof {
  // A test has one partition, but must tell what more of them would do to an aggregate.
  const ordered = without(input, ["order"], isRepartitioned ? sortingCaveat(input) : input.sequence);
  return asEvents(without(ordered, ["together"], input.alone === null ? null : REKEYED));
}

/** Each key has the same counts in any order. But a count has the time of the records that happened to come first. */
function counted(input: Proof): Proof {
  return { ...without(input, ["stamps"], input.order && input.place), order: null, last: null };
}

/** Results that wait for stream time. Their sequence is certain unless `caveat` is set. */
const held = (input: Proof, caveat: Caveat | null): Proof => ({
  ...without(fannedOut(input), ["place"], HELD),
  sequence: caveat === null ? null : HELD,
});

export const RULES = {
  /** Makes one record of each, with the same key. */
  pass: { needs: [], gives: same },
  /** Collects the results of the sides of one operator, each of which `meets` the others. */
  sides: { needs: [], gives: same },
  /** Drops records. */
  select: { needs: [], gives: asEvents },
  /** Makes any number of records of each. */
  expand: { needs: [], gives: (input) => asEvents(fannedOut(input)) },
  /** Hands records with their timestamps to code of the application. */
  stamped: { needs: ["stamps"], gives: same },
  rekey: { needs: [], gives: rekeyed },
  merge: { needs: [], gives: asEvents },
  wait: {
    needs: [],
    gives: (input, operator) => ({
      ...without(input, ["time"], WAITED),
      waits: new Set([...input.waits, operator]),
    }),
  },
  /** Writes a topic of the user. Its readers may keep the last value of each key. */
  sink: { needs: ["last", "together"], gives: same },

  table: { needs: ["last", "together"], gives: same },
  versions: { needs: ["last", "together", "timely"], gives: same },
  count: { needs: ["records", "together"], gives: counted },
  /** Combines the records of a key with code of the application. */
  fold: {
    needs: ["records", "order", "together"],
    gives: same,
    unless: "any order gives the same result, as for a sum",
  },
  /** The same with a store that drops old rows. */
  foldInTime: { needs: ["records", "order", "together", "timely"], gives: same },
  /** Sends each row of a table to a group, and retracts the previous row. */
  regroup: { needs: ["last"], gives: (input, operator) => rekeyed(fannedOut(input), operator) },
  subtract: { needs: [], gives: rows },

  window: { needs: ["records", "together", "timely", "stamps"], gives: (input) => rows(fannedOut(input)) },
  /** Emits the last row of each window, when it closes. */
  close: {
    needs: ["last", "timely"],
    gives: (input) => ({ ...held(input, input.alone), records: null, order: null }),
  },
  /** Emits the change that a row has when stream time reaches a limit. */
  throttle: {
    needs: ["records", "order", "time"],
    gives: (input) => held(input, input.sequence),
  },

  lookUp: { needs: ["records", "place", "together"], gives: asEvents },
  /** Finds the row of a record's own time, so the record may be processed out of time order. The row may not. */
  lookUpVersion: {
    needs: ["records", "timely", "together", "stamps"],
    needsOfOthers: ["place"],
    gives: asEvents,
  },
  joinStreams: {
    needs: ["records", "timely", "together", "stamps"],
    gives: (input) => asEvents(fannedOut(input)),
  },
  /** Emits a record without a partner when its window closes. */
  unmatched: { needs: [], gives: (input) => held(input, input.sequence ?? input.time) },
  joinTables: { needs: ["last", "together"], gives: rows },
  /** Gets the responses of a foreign-key join. */
  joinResponses: {
    needs: [],
    gives: (input) => ({
      ...input,
      records: FOREIGN,
      order: FOREIGN,
      sequence: FOREIGN,
      place: FOREIGN,
      timely: FOREIGN,
      stamps: FOREIGN,
      time: FOREIGN,
      last: null,
      together: null,
    }),
  },

  // These apply only where the input or the code of the application is assumed to be so.
  behind: { needs: [], gives: (input) => without(input, ["place"], BEHIND) },
  untimed: { needs: [], gives: (input) => without(input, ["place", "timely"], UNTIMED) },
  tied: { needs: [], gives: (input) => without(input, ["turn", "sequence"], TIED) },
  tiedKey: { needs: [], gives: (input) => without(input, ["order", "last"], TIED) },
  lists: {
    needs: ["order", "records"],
    gives: same,
    unless: "any order gives the same result, as for a sum",
  },
  otherRows: {
    needs: ["records", "place", "turn", "alone"],
    gives: same,
    unless: "it uses only the row of the record's own key",
  },
  streamTime: {
    needs: ["records", "place", "time"],
    gives: same,
    unless: "it uses neither timers nor stream time",
  },
} as const satisfies Record<string, Rule>;

export type Role = keyof typeof RULES;
