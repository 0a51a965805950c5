/**
 * Describes the stores of an application, so that the stores of two application versions can be compared. Saved state
 * is matched to a store by name alone, so a new version could otherwise load the wrong state or lose its state.
 *
 * At startup, `storeChanges` compares the saved description with the current one. Its conflicts prevent the start
 * unless the user accepts them; its notes are warnings.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { isSameList } from "../../common/core/collections/lists.ts";
import { reachable } from "../../common/core/collections/reachable.ts";
import { murmur3 } from "../serdes/murmur3.ts";
import { type AnySerde, formatOf, serdeNameOf } from "../serdes/serde.ts";
import { changedStores } from "./flow.ts";
import type { Node, TopicName } from "./node.ts";
import type { StoreSpec } from "../stores/store.ts";
import { JOINED_RECORDS } from "../stores/time_store.ts";
import { type Placement, placementsOf } from "./placements.ts";
import { topicOf, type Topology } from "./topology.ts";

export interface KnownStore {
  readonly name: string;
  /** The store's changelog topic. */
  readonly topic: string;
  readonly layout: string;
  /** The formats of its keys and values, and when its windows close. Each is absent if it is not known. */
  readonly keys?: string | undefined;
  readonly values?: string | undefined;
  readonly closing?: string | undefined;
  /** How long it keeps rows or their history. Absent if for ever, or if it is not known. */
  readonly keptMs?: number | undefined;
  /**
   * A hash of the topics and functions upstream of the store. It distinguishes the stores of two operators of the same
   * kind.
   */
  readonly origin: string;
  /** The sorted names of the topics that feed the store. Absent if an earlier release of Sluice recorded the store. */
  readonly inputs?: readonly string[];
  /** Those that feed the first operator with the store. It serves to compare with releases that lack `inputs`. */
  readonly sources?: readonly string[];
  /**
   * The shapes in which the application reads those topics, as `{ "values of a": "json" }`. Absent from earlier
   * releases.
   */
  readonly shapes?: Readonly<Record<string, string | undefined>>;
  /** The kinds of the operators that write it. Absent from earlier releases. */
  readonly operators?: readonly string[];
  /**
   * For an aggregate of a table: a hash of the functions that say what it subtracts for a stored row. Absent from
   * earlier releases.
   */
  readonly subtraction?: string | undefined;
  /** The repartition topics that its records pass, and how its keys are placed. Absent from earlier releases, too. */
  readonly repartitions?: readonly string[];
  readonly placements?: readonly Placement[];
  /**
   * The store's generated name without its numeric suffix. The suffix depends on the order of the operators. Null if
   * the application named the store.
   */
  readonly family: string | null;
  /** Whether a newly added store gets its initial rows from the table's source topic. */
  readonly isFilled: boolean;
}

function hashOf(text: string): string {
  return Array.from(murmur3(encodeUtf8(text)).slice(0, 8), (one) => one.charCodeAt(0).toString(16)).join("");
}

const textOf = (code: object | null | undefined) => code?.toString().replace(/\s+/g, "");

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
  const origins = new Map<Node, string>();
  const originOf = (node: Node): string => {
    if (origins.has(node)) return origins.get(node)!;
    // Sets a placeholder first, to prevent endless recursion. The topics of a foreign-key join may form a cycle that
    // leads back to this node.
    origins.set(node, "");
    const { source, kind, code } = node;
    const own = [
      source?.repartition === undefined ? source?.name : "",
      kind,
      textOf(code),
    ];
    origins.set(node, hashOf(JSON.stringify([own, parentsOf(node).map(originOf)])));
    return origins.get(node)!;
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
  const remakingOf = (node: Node): unknown[] => {
    if (node.remakes === undefined) return [];
    const above = parentsOf(node).flatMap(remakingOf);
    return node.remakes === null ? above : [node.kind, textOf(node.remakes), above];
  };
  const subtractionOf = (owner: Node) => {
    if (!owner.roles.includes("subtract")) return undefined;
    const above = reachable([owner], (node) => node.roles.includes("regroup") ? [] : parentsOf(node));
    // The function of `count` is Sluice's own, and its text depends on the build.
    const adder = owner.kind === "count" ? "" : textOf(owner.code);
    return hashOf(JSON.stringify([adder, [...above].flatMap(remakingOf)]));
  };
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
    origin: originOf(ownerOf(spec)),
    sources: topicsAbove([ownerOf(spec)], ({ repartition }) => repartition === undefined),
    inputs: topicsAbove(fillersOf(spec), ({ repartition }) => repartition === undefined),
    shapes: shapesAbove(writersOf(spec)),
    operators: [...new Set(writersOf(spec).flatMap(({ kind }) => kind ?? []))],
    subtraction: subtractionOf(ownerOf(spec)),
    repartitions: topicsAbove(writersOf(spec), ({ repartition }) => repartition !== undefined),
    placements: placementsOf(applicationId, writersOf(spec), nodes),
    family: families.find(([prefix]) => name === prefix || name.startsWith(`${prefix}-`))?.[1] ?? null,
    isFilled: spec.source !== undefined,
  }));
}

export interface StoreChanges {
  /** Descriptions of the store changes that would lose state or misread it. */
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
  // The two JSON serdes read the same values.
  const read = (shape: string) => shape === "json-bigint" ? "json" : shape;
  return Object.entries(shapes).flatMap(([part, shape]) =>
    shape === undefined || read(former[part] ?? shape) === read(shape)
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

/**
 * Compares the stores of the previous version with the current ones. `kept` lists the changelogs that still exist from
 * any earlier version of the application. `isUnread` tells whether the application has yet to read its first record of
 * a topic; stores of such topics come and go without a loss.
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
    const differs = (part: "keys" | "values" | "closing" | "subtraction") =>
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
    if (differs("subtraction")) {
      mixed.push(
        `the steps between a table and its aggregate in store "${store.name}" have changed; if they give other ` +
          "results for the existing rows, these are not subtracted as they were added, and the aggregate stays " +
          'wrong until you run "sluice stream reset"',
      );
    }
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
    if (store.family === null || store.isFilled || before.origin === store.origin) return [];
    const owner = former.find(({ origin, family }) => origin === store.origin && family === store.family);
    if (owner !== undefined) {
      return `the operator that used store "${owner.name}" before would now get the state of store ` +
        `"${store.name}"`;
    }
    const isRenumbered = [...added, ...removed].some(({ family }) => family === store.family);
    return isRenumbered
      ? `store "${store.name}" may now belong to a different operator, which would inherit its state`
      : [];
  });
  conflicts.push(...misfits);
  // Reports a conflict if one store was removed and another was added, because the store was most likely renamed.
  // A table can be filled again from its topic, but not through `toTable`, whose store names no operator.
  const isRenamed = removed.some(({ isFilled, inputs = [] }) =>
    added.some((one) => !isFilled || (one.operators?.length === 0 && isSameList(inputs, one.inputs ?? [])))
  );
  return isRenamed
    ? { conflicts: [...conflicts, ...end, ...begin], notes: mixed }
    : { conflicts, notes: [...end, ...begin, ...mixed] };
}
