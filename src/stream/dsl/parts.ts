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
  /** The serdes for keys and values unless an option names others. */
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
  /** The topics whose partitioning the records have. */
  readonly topics: readonly TopicName[];
  /** The name prefix of the join's stores. */
  readonly label: string;
}

export interface StreamParts extends Parts {
  /** Whether keys were changed, so that equal keys may be in different partitions. */
  readonly isRekeyed: boolean;
  /** Whether keys and values are unchanged from the source, so that the source's bytes can be reused for writing. */
  readonly hasSourceKey: boolean;
  readonly hasSourceValue: boolean;
  /** The merged streams. For windows, the time of a record's own stream decides whether it is late. */
  readonly members?: readonly Node[];
}

/** Looks up rows of a table. */
export interface View {
  readonly stores: readonly StoreSpec[];
  /** A table with a history returns the row as it was at `asOfMs`. Other tables return the latest row. */
  open(task: TaskParts): (key: unknown, asOfMs?: number) => Timed<unknown> | null;
}

export interface TableParts extends Parts {
  /** For tables of windows: how long after its end a window may still change. */
  readonly closesAfterMs?: number;
  /** Whether the table has a history. Such a table also passes on late changes. */
  readonly hasVersions?: boolean;
  /**
   * Makes the table add the previous value to each change. Called while the program is declared. Returns false if no
   * store has the previous values and `mayKeep` does not allow a new store.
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
   * The name of the store; its changelog is the topic `APPLICATION-NAME-changelog`. The default name consists of the
   * stream's first topic and the operator, plus a number for the second and later operators of the same kind. Inserting
   * an operator before others of its kind renames their stores, and they lose their state.
   */
  readonly store?: string;
}

/** Options of a store that may have a history. */
export interface HistoryOptions<K, V> extends StoreOptions<K, V> {
  /**
   * How long the earlier values of a row are kept (KIP-889), measured back from the latest timestamp. A stream that is
   * joined with the table sees the row as it was at the time of each record. A late change does not replace a newer
   * change.
   */
  readonly history?: Duration;
}

/** The same options without their types. */
export interface AnyOptions {
  readonly history?: Duration;
  readonly key?: unknown;
  readonly value?: unknown;
  readonly store?: string;
}

/** The serdes that the options name, and the defaults for the rest. */
export function chosenSerdes({ key, value }: Pick<AnyOptions, "key" | "value">, usual: Serdes): Serdes {
  return {
    keySerde: key === undefined ? usual.keySerde : serdeOf(key as AnySerde | SerdeName),
    valueSerde: value === undefined ? usual.valueSerde : serdeOf(value as AnySerde | SerdeName),
  };
}

/** A step for the changes of a table. */
export const changeStep = (
  step: (key: unknown, change: Change<unknown>, timestamp: number, headers: Parameters<Step>[3]) => void,
): Step => step as Step;
