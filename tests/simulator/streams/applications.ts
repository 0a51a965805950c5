/**
 * Generates stream applications, most of which have one right answer. An application is a tree of operators as plain
 * data, so that it can be printed and shrunk, and be declared with the library as well as with the model.
 */

import type { Prng } from "../prng.ts";
import {
  hopping,
  session,
  sliding,
  store,
  tumbling,
  untilTimeLimit,
  untilWindowCloses,
} from "../../../src/stream/index.ts";
import { type Serde, textSerde } from "../../../src/common/serdes/serde.ts";
import type { Any } from "./model/events.ts";
import { Refusal, type Sources } from "./model/model.ts";

/** An operator with its inputs. `salt` varies its functions; that of a source is the number of its topic. */
export interface Tree {
  readonly operator: string;
  readonly salt: number;
  readonly inputs: readonly Tree[];
}

/** "final" is what can only be written to a topic, because its order or its end depends on the partitions. */
type Kind = "stream" | "table" | "final";

interface Operator {
  readonly gives: Kind;
  readonly takes: readonly Kind[];
  readonly declare: (inputs: Any[], salt: number, sources: Any) => Any;
  /** Whether it gives records new keys, and whether it needs equal keys in the same task. */
  readonly rekeys?: true;
  readonly groups?: true;
  /** Whether one record can lead to several with different keys, which then have the same time. */
  readonly fansOut?: true;
  /** Whether its records part and meet again, so that no two of them may have the same time. */
  readonly forks?: true;
  /** Whether only the last rows of its inputs matter for the last rows of its result. */
  readonly isOrderFree?: true;
  /** Whether its results may depend on timing or on the partitions, whatever its input is. */
  readonly isOpen?: true;
  /** Whether its records leave the step in which their source record was read, although they keep their keys. */
  readonly waits?: true;
}

export const KEYS = ["a", "b", "c", "d", "e"] as const;

function hash(...parts: unknown[]): number {
  let sum = 2166136261;
  for (const letter of parts.join()) sum = Math.imul(sum ^ letter.charCodeAt(0), 16777619);
  return (sum >>> 8) % 100_000;
}

/** Depends on the order of its arguments, and so an aggregate does on the order of its records. */
const mix = (one: unknown, other: unknown) => `v${hash(one, other)}`;
const keyOf = (salt: number) => (value: unknown) => KEYS[hash(value, salt) % KEYS.length];
const passes = (salt: number) => (value: unknown) => hash(value, salt) % 4 !== 0;
const mapper = (salt: number) => (value: unknown) => value === null ? null : mix(value, salt);
const foreignKey = (salt: number) => (value: unknown) => [...KEYS, "none", null][hash(value, salt) % 7];
const refusing = (salt: number) => (value: unknown) => {
  if (hash(value, salt) % 6 === 0) throw new Refusal("refused");
  return value;
};
const windowKey = (_: unknown, { key, start, end }: Any) => `${key}@${start}-${end}`;
const joinWindows = (salt: number, { unitMs }: Any) => ({
  within: (20 + salt) * unitMs,
  grace: (salt % 2 * 30 + extraGrace(salt, unitMs)) * unitMs,
});
/** Input that is out of order has long units. Some of its applications have a grace that covers the disorder. */
const extraGrace = (salt: number, unitMs: number) => unitMs > 1 && salt % 3 > 0 ? 150 : 0;

/** Values of a source begin with their time. */
const text = { value: "text" } as const;
const extracted = { timestamp: (value: string) => parseInt(value) };

/** Half of the sources must wait before some of their values, as for a schema. That must make no difference. */
function read(salt: number): { readonly value: "text" | Serde<string> } {
  if (salt % 2 === 1) return text;
  const loaded = new Set<number>();
  const beforeReading = (bytes: Uint8Array) => {
    const id = hash(...bytes) % 20;
    return loaded.has(id) ? null : Promise.resolve().then(() => void loaded.add(id));
  };
  return { value: { ...textSerde, beforeReading } };
}

export const topicOf = ({ salt }: Pick<Tree, "salt">) => `in${salt}`;

type Emit = { readonly emit?: "onClose" };

function windowsOf(salt: number, { unitMs }: Any, emit: Emit): Any {
  const size = (40 + salt) * unitMs;
  const options = { grace: extraGrace(salt, unitMs) * unitMs, ...emit };
  return [
    tumbling(size, options),
    hopping(size, 25 * unitMs, { ...options, grace: options.grace + 10 * unitMs }),
    session(size, options),
    sliding(size, options),
  ][salt % 4];
}

const mergerOf = (salt: number) => salt % 4 === 2 ? [mix] : [];

const windowed = (records: Any, salt: number, all: Any, emit: Emit = {}): Any =>
  records.groupByKey().windowedBy(windowsOf(salt, all, emit)).aggregate(() => "", mix, ...mergerOf(salt));

// The model has no asynchronous steps, because they must make no difference.
const mappedLater = (records: Any, salt: number): Any =>
  records.mapValuesAsync?.((value: unknown) => Promise.resolve(mapper(salt)(value))) ??
    records.mapValues(mapper(salt));

const of = (
  gives: Kind,
  takes: string,
  declare: Operator["declare"],
  traits: Partial<Operator> = {},
): Operator => ({
  gives,
  takes: takes.split(" ").filter((kind) => kind !== "") as Kind[],
  declare,
  ...traits,
});
const [rekeys, groups, fansOut, forks, isOrderFree, isOpen, waits] = [
  true,
  true,
  true,
  true,
  true,
  true,
  true,
] as const;

const operators: Readonly<Record<string, Operator>> = {
  stream: of("stream", "", (_, salt, { stream }) => stream(topicOf({ salt }), read(salt))),
  timedStream: of(
    "stream",
    "",
    (_, salt, { stream }) => stream(topicOf({ salt }), { ...read(salt), ...extracted }),
  ),
  table: of("table", "", (_, salt, { table }) => table(topicOf({ salt }), read(salt))),
  timedTable: of(
    "table",
    "",
    (_, salt, { table }) => table(topicOf({ salt }), { ...read(salt), ...extracted }),
  ),
  historyTable: of(
    "table",
    "",
    (_, salt, { table, unitMs }) => table(topicOf({ salt }), { ...read(salt), history: 200 * unitMs }),
  ),

  filter: of("stream", "stream", ([one], salt) => one.filter(passes(salt))),
  mapValues: of("stream", "stream", ([one], salt) => one.mapValues(mapper(salt))),
  mapValuesAsync: of("stream", "stream", ([one], salt) => mappedLater(one, salt), { waits }),
  flatMapValues: of(
    "stream",
    "stream",
    ([one], salt) => one.flatMapValues((value: unknown) => [value, mix(value, salt)].slice(hash(value) % 3)),
    { fansOut },
  ),
  selectKey: of("stream", "stream", ([one], salt) => one.selectKey(keyOf(salt)), { rekeys }),
  repartition: of("stream", "stream", ([one]) => one.repartition(), { rekeys, groups }),
  branch: of("stream", "stream", ([one], salt) => {
    const branches = one.split();
    branches.branch((value: unknown) => !passes(salt)(value));
    return branches.defaultBranch();
  }),
  process: of(
    "stream",
    "stream",
    ([one]) =>
      one.repartition().processValues(({ stores: { last }, forward }: Any) => ({ key, value }: Any) => {
        forward({ value: mix(last.get(key), value) });
        last.put(key, value);
      }, { stores: { last: store() } }),
    { rekeys, groups, fansOut },
  ),
  // The rows of its store belong to other keys than those of the records.
  sharedRows: of(
    "stream",
    "stream",
    ([one], salt) =>
      one.processValues(({ stores: { last }, forward }: Any) => ({ value }: Any) => {
        forward({ value: mix(last.get(keyOf(salt)(value)), value) });
        last.put(keyOf(salt)(value), value);
      }, { stores: { last: store() } }),
    { isOpen },
  ),
  timer: of(
    "stream",
    "stream",
    ([one], salt) =>
      one.repartition().process(({ stores: { all }, forward, schedule }: Any) => {
        schedule(20 + salt, "stream", () => {
          for (const [key, value] of [...all.all()]) forward({ key, value }), all.delete(key);
        });
        return ({ key, value }: Any) => all.put(key, mix(all.get(key), value));
      }, { stores: { all: store() } }),
    { rekeys, groups, fansOut, isOpen },
  ),
  asyncBranch: of("stream", "stream", ([one], salt) => {
    const branches = one.split();
    return mappedLater(branches.branch(passes(salt)), salt).merge(branches.defaultBranch());
  }, { isOpen, waits }),
  asyncLookUp: of("stream", "stream", ([one], salt) => {
    const rows = one.groupByKey().reduce(mix);
    return mappedLater(one, salt).join(rows, mix);
  }, { groups, forks, isOpen, waits }),
  // A topic of the user has no order header. The model needs no topic.
  through: of("stream", "stream", ([one], salt, { stream }) => {
    if (one.mapValuesAsync === undefined) return one;
    one.to(`mid${salt}`, text);
    return stream(`mid${salt}`, text);
  }, { isOpen, waits }),
  refuse: of(
    "stream",
    "stream",
    ([one], salt) => one.filter((value: unknown) => (refusing(salt)(value), true)),
  ),
  alsoWrite: of("stream", "stream", ([one], salt) => (one.to(`side${salt}`, text), one)),
  merge: of("stream", "stream stream", ([one, other]) => one.merge(other)),
  lookUp: of("stream", "stream table", ([one, rows]) => one.join(rows, mix), { groups }),
  leftLookUp: of("stream", "stream table", ([one, rows]) => one.leftJoin(rows, mix), { groups }),
  // No other operator is between the count and the join.
  countLookUp: of(
    "stream",
    "stream stream",
    ([one, other]) => one.leftJoin(other.groupByKey().count(), mix),
    {
      groups,
    },
  ),
  // Each record reaches the join by two ways. The branch that is declared first has the topic that is declared last.
  forkLookUp: of("stream", "stream", ([one], salt) => {
    const rows = one.selectKey(keyOf(salt));
    return one.selectKey(keyOf(salt + salt % 2)).repartition().leftJoin(rows.toTable(), mix);
  }, { rekeys, groups, forks }),
  globalLookUp: of("stream", "stream", ([one], salt, { global }) => one.leftJoin(global(), keyOf(salt), mix)),
  streamJoin: of(
    "stream",
    "stream stream",
    ([one, other], salt, all) => one.join(other, mix, joinWindows(salt, all)),
    {
      groups,
      fansOut,
    },
  ),
  changes: of("stream", "table", ([rows]) => rows.toStream().filter((value: unknown) => value !== null)),

  toTable: of("table", "stream", ([one]) => one.toTable(), { groups }),
  count: of("table", "stream", ([one]) => one.groupByKey().count().mapValues(String), {
    groups,
    isOrderFree,
  }),
  reduce: of("table", "stream", ([one]) => one.groupByKey().reduce(mix), { groups }),
  cogroup: of(
    "table",
    "stream stream",
    ([one, other]) =>
      one.groupByKey().cogroup(mix).cogroup(
        other.groupByKey(),
        (all: string, value: string) => mix(value, all),
      )
        .aggregate(() => ""),
    { groups },
  ),
  filterRows: of("table", "table", ([rows], salt) => rows.filter(passes(salt)), { isOrderFree }),
  mapRows: of("table", "table", ([rows], salt) => rows.mapValues(mapper(salt)), { isOrderFree }),
  transformRows: of(
    "table",
    "table",
    ([rows], salt) =>
      rows.transformValues(({ stores: { all } }: Any) => ({ key, value }: Any) => {
        // The model repeats removals that a join leaves out.
        if (value === null) return null;
        all.put(key, mix(all.get(key), value));
        return all.get(key);
      }, { stores: { all: store() }, store: `transformed${salt}` }),
  ),
  refuseRows: of("table", "table", ([rows], salt) => rows.mapValues(refusing(salt))),
  ...Object.fromEntries(["join", "leftJoin", "outerJoin"].map((join) => [
    `${join}Rows`,
    of("table", "table table", ([one, other]) => one[join](other, mix), { isOrderFree }),
  ])),
  ...Object.fromEntries(["join", "leftJoin"].map((join) => [
    `${join}ByForeignKey`,
    of("table", "table table", ([one, other], salt) => one[join](other, foreignKey(salt), mix), {
      isOrderFree,
    }),
  ])),
  // The table is also one side of a foreign-key join, whose loop must not disturb its other uses.
  alsoJoined: of("table", "table table", ([one, other], salt) => {
    const [left, right] = salt % 2 === 0 ? [one, other] : [other, one];
    left.join(right, foreignKey(salt), mix);
    return one;
  }),
  // The records go on to other tasks from one that the loop's records reach at any time.
  foldBesideLoop: of("table", "stream table table", ([one, rows, other], salt) => {
    const [left, right] = salt % 2 === 0 ? [rows, other] : [other, rows];
    left.join(right, foreignKey(salt), mix);
    return one.selectKey(keyOf(salt + 1)).leftJoin(rows, mix).groupBy(keyOf(salt)).reduce(mix);
  }, { rekeys, groups, forks }),
  // A group that is empty again is left out, because a passing state of the rows may or may not have created it.
  sumRows: of(
    "table",
    "table",
    ([rows], salt) =>
      rows.groupBy((value: unknown) => [keyOf(salt)(value), 1 + hash(value)])
        .aggregate(() => 0, (sum: number, one: number) => sum + one, (sum: number, one: number) => sum - one)
        .filter((sum: number) => sum > 0).mapValues(String),
    { rekeys, groups, fansOut, isOrderFree },
  ),

  // A join finds the rows that were released, which the model does not know.
  throttled: of(
    "final",
    "stream",
    ([one], salt) => one.groupByKey().reduce(mix).suppress(untilTimeLimit(10 + salt)).toStream(),
    { groups, isOpen },
  ),
  twoSinks: of("final", "stream stream", ([one, other]) => (one.to("out", text), other), { isOpen }),
  windows: of("final", "stream", ([one], salt, all) => windowed(one, salt, all).toStream(windowKey), {
    groups,
  }),
  closedWindows: of(
    "final",
    "stream",
    ([one], salt, all) => windowed(one, salt, all).suppress(untilWindowCloses()).toStream(windowKey),
    { groups },
  ),
  windowsOnClose: of(
    "final",
    "stream",
    ([one], salt, all) => windowed(one, salt, all, { emit: "onClose" }).toStream(windowKey),
    { groups },
  ),
  cogroupOnClose: of(
    "final",
    "stream stream",
    ([one, other], salt, all) =>
      one.groupByKey().cogroup(mix).cogroup(
        other.groupByKey(),
        (sum: string, value: string) => mix(value, sum),
      )
        .windowedBy(windowsOf(salt, all, { emit: "onClose" })).aggregate(() => "", ...mergerOf(salt))
        .toStream(windowKey),
    { groups },
  ),
  ...Object.fromEntries(["leftJoin", "outerJoin"].map((join) => [
    `${join}Streams`,
    of("final", "stream stream", ([one, other], salt, all) => one[join](other, mix, joinWindows(salt, all)), {
      groups,
    }),
  ])),
};

/** `unitMs` stretches the windows and histories of the applications with one answer. */
export function declareTree(tree: Tree, sources: Sources, unitMs = 1): void {
  let rows: unknown;
  const all = { ...sources, unitMs, global: () => rows ??= sources.globalTable("global", text) };
  const declare = ({ operator, salt, inputs }: Tree): Any =>
    operators[operator]!.declare(inputs.map(declare), salt, all);
  const result = declare(tree);
  result.to("out", { ...text, key: "text" });
}

/** Whether the topic "out" has the changes of a table, of which only the last one of each key counts. */
export const writesTable = ({ operator }: Tree): boolean =>
  operators[operator]!.gives === "table" || operator === "windows";

export const nodesOf = (tree: Tree): Tree[] => [tree, ...tree.inputs.flatMap(nodesOf)];

export const textOf = ({ operator, salt, inputs }: Tree): string =>
  `${operator}(${[...inputs.map(textOf), salt].join(", ")})`;

/** What is known of the records that leave an operator. */
interface Traits {
  readonly isRekeyed: boolean;
  /** Whether they have left the step in which their source record was read, so that it cannot be undone as a whole. */
  readonly hasMoved: boolean;
  /** Whether records with the same time exist, and whether these may be in different tasks. */
  readonly ties: "none" | "together" | "apart";
  /** Whether their order depends on timing. */
  readonly isLoose: boolean;
  /** Whether a join may have repeated a change, which the model does not do. */
  readonly mayRepeat: boolean;
  /** Whether an operator so far may have more than one right answer. */
  readonly isOpen: boolean;
}

/** Returns null if the model cannot tell the results of the application. */
function traitsOf({ operator: name, inputs }: Tree): Traits | null {
  const operator = operators[name]!;
  const given = inputs.map(traitsOf);
  if (given.includes(null)) return null;
  const some = (test: (traits: Traits) => boolean) => (given as Traits[]).some(test);
  const isRekeyed = operator.rekeys === true || some((one) => one.isRekeyed);
  const isForeign = name.endsWith("ForeignKey");
  const moves = (operator.groups === true && isRekeyed) || isForeign;
  // A join repeats its result if it is told of the removal of a row that did not exist, as derived tables may do.
  const mayRepeat = some((one) => one.mayRepeat) || /joinRows/i.test(name) &&
      inputs.flatMap(nodesOf).some(({ operator }) => /(filter|join|sum)Rows/i.test(operator));
  const isLoose = isForeign || some((one) => one.isLoose || (moves && one.ties === "apart"));
  const hasMoved = moves || operator.waits === true || some((one) => one.hasMoved);
  const hasTies = operator.fansOut === true || some((one) => one.ties !== "none");
  if (operator.forks && hasTies) return null;
  if ((mayRepeat && !operator.isOrderFree) || (hasMoved && name.startsWith("refuse"))) return null;
  return {
    isRekeyed: isRekeyed && !operator.groups,
    hasMoved,
    ties: !hasTies ? "none" : moves || some((one) => one.ties === "apart") ? "apart" : "together",
    isLoose,
    mayRepeat,
    isOpen: operator.isOpen === true || (isLoose && !operator.isOrderFree) || some((one) => one.isOpen),
  };
}

export const isModelled = (tree: Tree): boolean => traitsOf(tree) !== null;

/**
 * Whether the set of its results is certain. Otherwise an application may have a warning instead of the model's
 * results.
 */
export const hasOneAnswer = (tree: Tree): boolean => traitsOf(tree)?.isOpen === false;

/** Whether no record can be too late for the application. Each task decides that by its own stream time. */
export const toleratesLateness = (tree: Tree): boolean =>
  !nodesOf(tree).some(({ operator }) =>
    /window|OnClose|history|streamJoin|Streams$|timer|throttled/i.test(operator)
  );

/** The operators whose salt names a topic or a store. */
const NUMBERED = ["alsoWrite", "through", "transformRows"];

export function generateTree(prng: Prng): Tree {
  let [topics, sides] = [0, 0];
  const grow = (kind: Kind, depth: number): Tree => {
    const isLeaf = kind !== "final" && (depth === 0 || topics > 2);
    const names = Object.keys(operators)
      .filter((name) => operators[name]!.gives === kind && (operators[name]!.takes.length === 0) === isLeaf);
    const likely = ["selectKey", "selectKey", "selectKey", "lookUp", "toTable", "reduce", "refuse"];
    const operator = prng.pick([...names, ...likely.filter((name) => names.includes(name))]);
    const inputs = operators[operator]!.takes.map((one) => grow(one, Math.max(0, depth - 1 - prng.below(2))));
    return {
      operator,
      inputs,
      salt: isLeaf ? topics++ : NUMBERED.includes(operator) ? sides++ : prng.below(100),
    };
  };
  const isWanted = prng.chance(0.65) ? hasOneAnswer : (tree: Tree) => traitsOf(tree)?.isOpen;
  while (true) {
    [topics, sides] = [0, 0];
    const tree = grow(prng.pick(["stream", "stream", "table", "table", "final"]), 2 + prng.below(5));
    if (isWanted(tree)) return tree;
  }
}

/** The applications that have one operator less. */
export function* smallerTrees(tree: Tree): Generator<Tree> {
  const kindOf = ({ operator }: Tree) => operators[operator]!.gives;
  for (const [index, input] of tree.inputs.entries()) {
    for (const below of nodesOf(input)) {
      if (kindOf(below) === kindOf(tree) || kindOf(tree) === "final") yield below;
    }
    for (const smaller of smallerTrees(input)) yield { ...tree, inputs: tree.inputs.with(index, smaller) };
  }
}
