/**
 * The internal state of streams and tables. It is stored under a symbol key, which hides it from user applications.
 *
 * Also has the serde and store options that operators share, and the functions that choose their default serdes.
 */

import type { Aggregation } from "../steps/aggregates.ts";
import type { Change, Node, Step, TopicName } from "../graph/node.ts";
import type { Application } from "../graph/application.ts";
import {
  type AnySerde,
  jsonSerde,
  type SerdeName,
  type SerdeOf,
  serdeOf,
  type Serdes,
} from "../../common/serdes/serde.ts";
import { readingBack } from "../serdes/inherited.ts";
import type { ReadKeys } from "../../common/serdes/read_keys.ts";
import type { Timed } from "../stores/rows/cell.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { TaskParts } from "../task/task_parts.ts";
import type { Duration } from "./groups/windows.ts";

export const parts: unique symbol = Symbol("parts");

export interface Parts {
  readonly application: Application;
  readonly node: Node;
  /** The default serdes for keys and values. An operator's options can override them. */
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
  /** Set while the keys are those that a source has read with a schema. */
  readonly readKeys?: ReadKeys | undefined;
  /** The source or repartition topics that determine how the records are partitioned. */
  readonly topics: readonly TopicName[];
  /** The prefix of the default names of stores and internal topics. */
  readonly label: string;
}

export interface StreamParts extends Parts {
  /** Whether keys were changed, so that equal keys may be in different partitions. */
  readonly isRekeyed: boolean;
  /**
   * Whether the key (or the value) is still as it was read from the source topic. If so, it can be written from its
   * original bytes.
   */
  readonly hasSourceKey: boolean;
  readonly hasSourceValue: boolean;
  /**
   * For a cogroup, the graph nodes of its input streams. A windowed aggregate keeps a separate stream time for each
   * input, and uses it to decide whether a record from that input is late. With `emit: "onClose"`, the inputs share one
   * stream time.
   */
  readonly members?: readonly Node[];
}

/** Looks up rows of a table. */
export interface View {
  readonly stores: readonly StoreSpec[];
  /**
   * Returns the look-up function for a task. For a table with a history, that function returns the row as it was at
   * `asOfMs`; otherwise it returns the latest row.
   */
  open(task: TaskParts): (key: unknown, asOfMs?: number) => Timed<unknown> | null;
}

export interface TableParts extends Parts {
  /** For a windowed table: how long a window may still change after it has ended. */
  readonly closesAfterMs?: number;
  /** Tells the windows that `suppress` emits their final results. */
  readonly onSuppress?: () => void;
  /** For a windowed table: how far the timestamp of a row can be before the end of its window. */
  readonly windowMs?: number;
  /** Whether the table is versioned (KIP-889). A versioned table also emits changes that arrive out of order. */
  readonly hasVersions?: boolean;
  /**
   * Makes the table include a row's previous value in each change. Call it while the topology is being built.
   *
   * The table may need a new store for the previous values. If it does and `mayKeep` is false, no store is added and
   * the result is false. Otherwise the result is true.
   */
  sendPrevious(mayKeep: boolean): boolean;
  /** Returns a view for look-ups. This may add a store to the table, so call it while the topology is being built. */
  view(): View;
}

/** The serdes for keys and values. An omitted serde stays unchanged. */
export interface SerdeOptions<K, V> {
  readonly key?: SerdeOf<K>;
  readonly value?: SerdeOf<V>;
}

export interface StoreOptions<K, V> extends SerdeOptions<K, V> {
  /**
   * The state store's name. The state store's changelog topic is named `APPLICATION-NAME-changelog`.
   *
   * The default name consists of the stream's first topic and the operator's name, plus a number if the operator is
   * used more than once. Adding an operator to the application can change the numbers of later stores. A store whose
   * name changes loses its state.
   */
  readonly store?: string;
}

/** The options of a table's store, including the option to keep old versions of its rows. */
export interface HistoryOptions<K, V> extends StoreOptions<K, V> {
  /**
   * Makes the table versioned (KIP-889). Old values of a row are kept for this long, counted back from the latest
   * timestamp.
   * - A stream record that is joined with the table sees the row as it was at the record's timestamp.
   * - An update that arrives late does not replace a newer update.
   */
  readonly history?: Duration;
}

/** The options of `HistoryOptions`, without the key and value types. */
export interface AnyOptions {
  readonly history?: Duration;
  readonly key?: unknown;
  readonly value?: unknown;
  readonly store?: string;
}

/** Returns the serdes that the `key` and `value` options specify. An omitted option falls back to `usual`. */
export function chosenSerdes({ key, value }: Pick<AnyOptions, "key" | "value">, usual: Serdes): Serdes {
  return {
    keySerde: key === undefined ? usual.keySerde : serdeOf(key as AnySerde | SerdeName),
    valueSerde: value === undefined ? usual.valueSerde : serdeOf(value as AnySerde | SerdeName),
  };
}

/**
 * Returns the default serdes of an aggregate. Keys keep the input's serde. Values are JSON, except that a `reduce`
 * without an initial value keeps the input's value serde.
 */
export function aggregateSerdes(
  { keySerde, valueSerde }: Parts,
  { initial }: Aggregation,
): Serdes {
  const refusal = (change: string) =>
    `reduce keeps its results with the serde of its input, and ${change}; pass { value: "json" }`;
  return { keySerde, valueSerde: initial === null ? readingBack(valueSerde, refusal) : jsonSerde };
}

/** The serdes of a merged stream are those of the first one. */
export function mergedSerdes(one: Parts, two: Serdes): Serdes {
  const kept = (part: "key" | "value", own: AnySerde, other: AnySerde) =>
    own === other ? own : readingBack(
      own,
      (change) =>
        `merge continues with the ${part} serde of the first stream, and ${change}; pass { ${part}: "json" } to the ` +
        "next step that stores or writes the records",
    );
  return {
    keySerde: kept("key", one.keySerde, two.keySerde),
    valueSerde: kept("value", one.valueSerde, two.valueSerde),
  };
}

/** Casts a function to a `Step`. The function receives table changes as its values. */
export const changeStep = (
  step: (key: unknown, change: Change<unknown>, timestamp: number, headers: Parameters<Step>[3]) => void,
): Step => step as Step;
