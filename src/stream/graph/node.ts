/** The graph of operators that a program declares, and the steps that tasks compile from it. */

import type { Header } from "../records.ts";
import type { Serdes } from "../serdes/serde.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { TaskParts } from "../task/task_parts.ts";

/**
 * A compiled operator of one task: it is called with each record, and calls the next step. Sources get bytes; tables
 * pass a {@link Change} as the value.
 */
export type Step = (key: unknown, value: unknown, timestamp: number, headers: readonly Header[]) => void;

/** A change of a row of a table. */
export interface Change<V> {
  readonly next: V | null;
  /** The previous value. It is also null when no later operator needs it. */
  readonly previous: V | null;
  /** Set when a newer change arrived before this change. This change then affects only the history of the row. */
  readonly isLate?: true;
}

/** Compiles an operator. `next` calls all following steps; `each` holds them separately. */
export type MakeStep = (task: TaskParts, next: Step, each: readonly Step[]) => Step;

/** A topic that a program names, or an internal one. */
export interface TopicName {
  readonly name: string;
  /** Set for a repartition topic; its full name contains the application id. */
  readonly repartition?: { readonly partitions: number | null; readonly hasPartitioner?: true };
  /** Set for all topics that match; the name is then the pattern's text. */
  readonly pattern?: RegExp;
}

/** An operator. */
export interface Node {
  /** The operator's name in a description of the topology; left out for internal operators. */
  readonly kind?: string;
  /** The next operators, which get each record in the order of their declaration. */
  readonly children: Node[];
  readonly make: MakeStep;
  /** The program's function. Its source text distinguishes the operator from others of its kind. */
  readonly code?: object | undefined;
  /** Set where the program's code may use stream time. */
  readonly hasTimers?: true;
  /** The topic that it reads, if it is a source. */
  readonly source?: TopicName;
  /** The topic that the operator writes to. Omitted if the topic is chosen per record. */
  readonly sink?: TopicName;
  /** The serdes of its topic. */
  readonly serdes?: Serdes;
  /** The stores that it uses. Operators with a common store are in the same subtopology. */
  readonly stores: StoreSpec[];
}
