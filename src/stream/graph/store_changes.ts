/**
 * Describes the state stores of an application, so that the state stores of two application versions can be compared.
 * Saved state is matched to a store by name alone, so a new version could otherwise load the wrong state or lose its
 * state.
 *
 * At startup, `storeChanges` compares the saved description with the current one. Its conflicts prevent the start
 * unless the user accepts them; its notes are warnings.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { isSameList } from "../../common/core/collections/lists.ts";
import { reachable } from "../../common/core/collections/reachable.ts";
import { murmur3 } from "../serdes/murmur3.ts";
import { type AnySerde, formatOf, innerKeyOf, plainSerde, serdeNameOf } from "../../common/serdes/serde.ts";
import type { StoreSpec } from "../stores/store.ts";
import { JOINED_RECORDS } from "../stores/time_store.ts";
import { changedStores } from "./flow.ts";
import type { Node, TopicName } from "./node.ts";
import { topicOf, type Topology } from "./topology.ts";

export interface KnownStore {
  readonly name: string;
  /** The state store's changelog topic. */
  readonly topic: string;
  readonly layout: string;
  /** The formats of its keys and values, and when its windows close. Each is absent if it is not known. */
  readonly keys?: string | undefined;
  readonly values?: string | undefined;
  readonly closing?: string | undefined;
  /** How long it keeps rows or their history. Absent if for ever, or if it is not known. */
  readonly keptMs?: number | undefined;
  /**
   * A hash of the operators and topics before and after the state store. It tells apart the state stores of operators
   * with the same default name. Absent from earlier releases.
   */
  readonly route?: string;
  /**
   * The sorted names of the topics that feed the state store. Absent if an earlier release of Sluice recorded the state
   * store.
   */
  readonly inputs?: readonly string[];
  /** Those that feed the first operator with the state store. It serves to compare with releases that lack `inputs`. */
  readonly sources?: readonly string[];
  /**
   * The shapes in which the application reads those topics, as `{ "values of a": "json" }`. Absent from earlier
   * releases.
   */
  readonly shapes?: Readonly<Record<string, string | undefined>>;
  /** The kinds of the operators that write it. Absent from earlier releases. */
  readonly operators?: readonly string[];
  /** The repartition topics that its records pass, and how its keys are placed. Absent from earlier releases, too. */
  readonly repartitions?: readonly string[];
  readonly placements?: readonly Placement[];
  /**
   * The state store's generated name without its numeric suffix. The suffix depends on the order of the operators. Null
   * if the application named the state store.
   */
  readonly family: string | null;
  /** Whether a newly added store gets its initial rows from the table's source topic. */
  readonly isFilled: boolean;
}

function hashOf(text: string): string {
  return Array.from(murmur3(encodeUtf8(text)).slice(0, 8), (one) => one.charCodeAt(0).toString(16)).join("");
}

/**
 * Describes the shape in which a source's serde gives keys or values to the application; undefined for a user's serde.
 */
function shapeOf(serde: AnySerde): string | undefined {
  if (serde.reading === undefined) return serdeNameOf(serde);
  const { typed, reader } = serde.reading;
  const name = typed ? "typed schema" : "schema";
  if (reader === undefined) return name;
  const id = typeof reader === "number" ? reader : `#${hashOf(reader.schema.replace(/\s+/g, ""))}`;
  return `${name} with reader ${id}`;
}

export function knownStores({ applicationId, subtopologies, families }: Topology): KnownStore[] {
  const nodes = subtopologies.flatMap((one) => one.nodes);
  const parentsOf = (node: Node) =>
    nodes.filter((one) =>
      one.children.includes(node) || (node.source !== undefined && one.sink === node.source)
    );
  const childrenOf = ({ children, sink }: Node) =>
    sink?.repartition ? nodes.filter(({ source }) => source === sink) : children;
  const routeOf = (owner: Node): string => {
    const namesOf = (passed: Iterable<Node>) =>
      [...passed].flatMap(({ kind, source, sink }) => {
        const topic = source ?? sink;
        return topic === undefined || topic.repartition ? kind ?? [] : `topic ${topic.name}`;
      }).sort();
    const sides = [reachable([owner], parentsOf), reachable([owner], childrenOf)];
    return hashOf(JSON.stringify(sides.map(namesOf)));
  };
  const topicsAbove = (users: readonly Node[], test: (source: TopicName) => boolean): string[] => {
    const above = reachable(users, parentsOf);
    const names = [...above].flatMap(({ source }) =>
      source && test(source) ? topicOf(applicationId, source) : []
    );
    return [...new Set(names)].sort();
  };
  const shapesAbove = (users: readonly Node[]) =>
    Object.fromEntries(
      [...reachable(users, parentsOf)].flatMap(({ source, serdes }) =>
        source === undefined || source.repartition !== undefined || serdes === undefined ? [] : [
          [`keys of ${source.name}`, shapeOf(serdes.keySerde)],
          [`values of ${source.name}`, shapeOf(serdes.valueSerde)],
        ]
      ),
    );
  const ownerOf = (spec: StoreSpec) => nodes.find(({ stores }) => stores.includes(spec))!;
  const writersOf = (spec: StoreSpec) => nodes.filter((node) => changedStores(node).includes(spec));
  const fillersOf = (spec: StoreSpec) => writersOf(spec).filter(({ fills }) => fills?.includes(spec) ?? true);
  return subtopologies.flatMap(({ stores }) => stores).map(({ name, spec, changelog }) => ({
    name,
    topic: changelog.topic,
    layout: spec.layout,
    keys: spec.serdes && formatOf(spec.serdes.keySerde),
    values: spec.serdes && formatOf(spec.serdes.valueSerde),
    closing: spec.closing,
    keptMs: spec.historyMs ?? spec.retentionMs ?? undefined,
    route: routeOf(ownerOf(spec)),
    sources: topicsAbove([ownerOf(spec)], ({ repartition }) => repartition === undefined),
    inputs: topicsAbove(fillersOf(spec), ({ repartition }) => repartition === undefined),
    shapes: shapesAbove(writersOf(spec)),
    operators: [...new Set(writersOf(spec).flatMap(({ kind }) => kind ?? []))],
    repartitions: topicsAbove(writersOf(spec), ({ repartition }) => repartition !== undefined),
    placements: placementsOf(applicationId, writersOf(spec), nodes),
    family: families.find(([prefix]) => name === prefix || name.startsWith(`${prefix}-`))?.[1] ?? null,
    isFilled: spec.source !== undefined,
  }));
}

export interface StoreChanges {
  /** Descriptions of the state store changes that would lose state or misread it. */
  readonly conflicts: readonly string[];
  /**
   * Descriptions of the changes that need only a warning: added stores, removed stores, changed sources,
   * and changed window settings.
   */
  readonly notes: readonly string[];
}

function closingNote({ closing: former }: KnownStore, { name, layout, closing }: KnownStore): string {
  return layout === JOINED_RECORDS
    ? `the join with store "${name}" had ${former}, and now has ${closing}; pairs with a record from before the ` +
      'change may be missing; "sluice stream reset" joins all input again'
    : `the windows of store "${name}" had ${former}, and now have ${closing}; windows from before the change may ` +
      "be written again with only their new records, or never";
}

function shapeNotes({ shapes: former = {} }: KnownStore, { name, shapes = {} }: KnownStore): string[] {
  // Release 0.2.0 may have recorded "json-bigint", which read the same values as "json".
  const read = (shape: string) => shape === "json-bigint" ? "json" : shape;
  return Object.entries(shapes).flatMap(([part, shape]) =>
    shape === undefined || read(former[part] ?? shape) === shape
      ? []
      : `store "${name}" was built from the ${part} read as ${
        former[part]
      }, but the application now reads them as ` +
        `${shape}; its rows keep the old shape, so results may be wrong unless you run "sluice stream reset"`
  );
}

/** Gives one name to the operators that keep the same kind of state, and can take over from each other. */
const stateOf = (operator: string) =>
  operator.replace("reduce", "aggregate").replace("processValues", "process").replace(/.*join.*/i, "join");

function operatorNotes(
  { operators: had = [] }: KnownStore,
  { name, operators: has = [] }: KnownStore,
): string[] {
  if (had.length === 0 || has.length === 0) return [];
  return had.some((one) => has.map(stateOf).includes(stateOf(one))) ? [] : [
    `store "${name}" has the state of ${had.join(", ")}, but the application now gives it to ${
      has.join(", ")
    }; ` +
    'if that state does not fit, run "sluice stream reset"',
  ];
}

/** Returns a store's default name without its number; null if the application has named the state store. */
function defaultNameOf({ name, family }: KnownStore): string | null {
  return family === null ? null : family + name.slice(family.length).replace(/^-\d+/, "");
}

/**
 * Stores with the same default name are told apart only by their order. Such a store keeps its state if it has the same
 * route as before. If one of them was added or removed, that route must also be unique.
 */
function mayHaveOtherOperator(
  store: KnownStore,
  { before, former, now }: {
    readonly before: KnownStore;
    readonly former: readonly KnownStore[];
    readonly now: readonly KnownStore[];
  },
): boolean {
  if (store.family === null || store.isFilled) return false;
  const namesakesIn = (all: readonly KnownStore[]) =>
    all.filter((one) => one.name === store.name || defaultNameOf(one) === defaultNameOf(store));
  const [had, has] = [namesakesIn(former), namesakesIn(now)];
  if (had.length === has.length) return has.length > 1 && (before.route ?? store.route) !== store.route;
  const isUniqueIn = (all: readonly KnownStore[]) =>
    all.filter(({ route }) => route === store.route).length === 1;
  return before.route !== store.route || !isUniqueIn(had) || !isUniqueIn(has);
}

/**
 * Compares the state stores of the previous version with the current ones. `kept` lists the changelogs that still exist
 * from any earlier version of the application. `isUnread` tells whether the application has yet to read its first
 * record of a topic; stores of such topics come and go without a loss.
 */
export function storeChanges(
  former: readonly KnownStore[],
  now: readonly KnownStore[],
  { kept = [] as readonly string[], isUnread = (_topic: string): boolean => false } = {},
): StoreChanges {
  const named = (stores: readonly KnownStore[], name: string) => stores.find((one) => one.name === name);
  const missingFrom = (stores: readonly KnownStore[]) => ({ name, inputs }: KnownStore) =>
    named(stores, name) === undefined && !inputs?.every(isUnread);
  const added = now.filter(missingFrom(former)).filter(({ isFilled }) => !isFilled);
  const removed = former.filter(missingFrom(now));
  const begin = added.map(({ name, topic }) =>
    kept.includes(topic)
      ? `store "${name}" is used again and continues with its old state in ${topic}, without the records ` +
        'read while it was unused; "sluice stream reset" processes all input again'
      : `store "${name}" is new and begins empty, without the records read so far`
  );
  const end = removed.map(({ name, topic }) =>
    `store "${name}" is no longer used, and its state stays in ${topic}`
  );
  const mixed: string[] = [];
  const misfits: string[] = [];
  const conflicts = now.flatMap((store) => {
    const before = named(former, store.name);
    if (before === undefined) return [];
    if (before.layout !== store.layout) {
      return `store "${store.name}" contains ${before.layout}, but the application would now read it as ` +
        `${store.layout}`;
    }
    const differs = (part: "keys" | "values" | "closing") =>
      before[part] !== undefined && store[part] !== undefined && before[part] !== store[part];
    // The rows of a table that is filled from its topic are the bytes of that topic.
    const hasTopicBytes = before.isFilled && store.isFilled;
    const misread = (["keys", "values"] as const).find((part) => differs(part) && !hasTopicBytes);
    if (misread !== undefined) {
      return `store "${store.name}" has its ${misread} as ${
        before[misread]
      }, but the application would now read them as ` +
        `${store[misread]}`;
    }
    if (!hasTopicBytes) misfits.push(...shapeNotes(before, store));
    misfits.push(...operatorNotes(before, store));
    if (differs("closing")) {
      mixed.push(closingNote(before, store));
    } else if (store.layout !== JOINED_RECORDS && (store.keptMs ?? 0) > (before.keptMs ?? Infinity)) {
      mixed.push(
        `store "${store.name}" kept its rows for ${before.keptMs} ms, and now keeps them for ${store.keptMs} ms; ` +
          'those that it has dropped stay missing, unless you run "sluice stream reset"',
      );
    }
    const [had = [], has = []] = before.inputs
      ? [before.inputs, store.inputs]
      : [before.sources, store.sources];
    if (had.length > 0 && !isSameList(had, has)) {
      const change =
        `store "${store.name}" was built from ${had.join(", ")}, but the application now fills it from ` +
        `${has.join(", ")}`;
      if (!had.some((topic) => has.includes(topic))) return change;
      mixed.push(change);
    }
    return mayHaveOtherOperator(store, { before, former, now })
      ? `store "${store.name}" is one of several with the same default name, which are numbered in the order of ` +
        "their declaration, and these have changed, so it may now belong to a different operator"
      : [];
  });
  conflicts.push(...misfits);
  // Reports a conflict if one store was removed and another was added, because the state store was most likely renamed.
  // A table can be filled again from its topic, but not through `toTable`, whose store names no operator.
  const isRenamed = removed.some(({ isFilled, inputs = [] }) =>
    added.some((one) => !isFilled || (one.operators?.length === 0 && isSameList(inputs, one.inputs ?? [])))
  );
  return isRenamed
    ? { conflicts: [...conflicts, ...end, ...begin], notes: mixed }
    : { conflicts, notes: [...end, ...begin, ...mixed] };
}

// Describes how the keys of a store get to their partitions. A row stays in the partition where it was made, so a new
// version of an application finds it only if it sends the key to the same partition.

export interface Placement {
  /** A topic from which records reach the state store without passing another one. */
  readonly topic: string;
  /** Who chooses the partitions: the producers of a source, Sluice's hash, or the application's partitioner. */
  readonly by: "producers" | "hash" | "partitioner";
  /** The format of the bytes that are hashed. Absent if it is not known. */
  readonly keys?: string | undefined;
}

function keysOf(serde: AnySerde): string | undefined {
  if (serde.writerId !== undefined) return "schema";
  // The default serde of new keys writes strings as text and the rest as JSON.
  return serde === plainSerde ? "text or json" : formatOf(innerKeyOf(serde));
}

/** The placements of the records that reach `writers`, the operators among `nodes` that change a store. */
function placementsOf(
  applicationId: string,
  writers: readonly Node[],
  nodes: readonly Node[],
): Placement[] {
  const above = reachable(writers, (node) => nodes.filter(({ children }) => children.includes(node)));
  return [...above].flatMap(({ source, serdes }): Placement[] => {
    if (source === undefined) return [];
    const { repartition, partitioner, keySerde = serdes?.keySerde } = source;
    const topic = topicOf(applicationId, source);
    if (partitioner !== undefined) return [{ topic, by: "partitioner" }];
    return [{ topic, by: repartition ? "hash" : "producers", keys: keySerde && keysOf(keySerde) }];
  });
}

/** Whether two placements choose partitions in the same way. */
export function isPlacedAlike(one: Placement, other: Placement): boolean {
  if (one.by !== other.by) return false;
  // The application has no say in the partitions of its sources.
  return one.by === "producers" || (one.keys ?? other.keys) === (other.keys ?? one.keys);
}

export function placementInWords({ topic, by, keys }: Placement): string {
  const chooser = by === "hash" ? "Sluice's hash" : `the ${by}`;
  return `${chooser} of "${topic}"${keys === undefined ? "" : ` (keys as ${keys})`}`;
}
