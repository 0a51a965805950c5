/** The internal state of streams and tables, behind a symbol so that programs see only methods. */

import type { Change, Node, Step, TopicName } from "../graph/node.ts";
import type { Program } from "../graph/program.ts";
import { type AnySerde, type SerdeName, type SerdeOf, serdeOf, type Serdes } from "../serdes/serde.ts";
import type { Timed } from "../stores/rows/cell.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { TaskParts } from "../task/task_parts.ts";
import type { Duration } from "./groups/windows.ts";

export const parts: unique symbol = Symbol("parts");

export interface Parts {
  readonly program: Program;
  readonly node: Node;
  /** The default serdes for keys and values. An operator's options can override them. */
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
  /** The source or repartition topics that determine how the records are partitioned. */
  readonly topics: readonly TopicName[];
  /** The prefix of the default names of stores and internal topics. */
  readonly label: string;
}

export interface StreamParts extends Parts {
  /** Whether keys were changed, so that equal keys may be in different partitions. */
  readonly isRekeyed: boolean;
  /** Whether keys and values are unchanged from the source, so that the source's bytes can be reused for writing. */
  readonly hasSourceKey: boolean;
  readonly hasSourceValue: boolean;
  /**
   * For a cogroup, the graph nodes of the merged streams. Windowed aggregates track a separate stream time for each of
   * these streams, to decide whether its records are late.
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
  /** Whether the table is versioned (KIP-889). A versioned table also emits changes that arrive out of order. */
  readonly hasVersions?: boolean;
  /**
   * Makes the table include the previous value in each change, and returns whether it can. It cannot if that needs a
   * new store and `mayKeep` is false. Call it while the program is being declared.
   */
  sendPrevious(mayKeep: boolean): boolean;
  view(): View;
}

/** The serdes for keys and values. An omitted serde stays unchanged. */
export interface SerdeOptions<K, V> {
  readonly key?: SerdeOf<K>;
  readonly value?: SerdeOf<V>;
}

export interface StoreOptions<K, V> extends SerdeOptions<K, V> {
  /**
   * The NAME part of the store's changelog topic, `APPLICATION-NAME-changelog`. By default, NAME consists of the
   * stream's first topic and the operator's name, plus a number if that operator is used more than once.
   *
   * Inserting an operator into a program can therefore change the default names of later stores. A renamed store loses
   * its state.
   */
  readonly store?: string;
}

/** Options of a store that may have a history. */
export interface HistoryOptions<K, V> extends StoreOptions<K, V> {
  /**
   * How long the earlier values of a row are kept (KIP-889), measured back from the latest timestamp. In a join with a
   * stream, each record sees the row as it was at that record's timestamp. A late change does not replace a newer
   * change.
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

/** Casts a function to a `Step`. The function receives table changes as its values. */
export const changeStep = (
  step: (key: unknown, change: Change<unknown>, timestamp: number, headers: Parameters<Step>[3]) => void,
): Step => step as Step;
