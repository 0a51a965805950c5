/** The graph of operators that an application declares, and the steps that tasks compile from it. */

import type { SourceRecord } from "../records.ts";
import type { AnySerde, Header, Serdes } from "../../common/serdes/serde.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { Role } from "./proof/rules.ts";
import type { TaskParts } from "../task/task_parts.ts";

/**
 * A step is the function that runs one operator in one task. It is called with each record, and it calls the next step.
 *
 * A step that reads a source topic receives bytes. A step that produces a table passes on a {@link Change} as the
 * value.
 */
export type Step = (key: unknown, value: unknown, timestamp: number, headers: readonly Header[]) => void;

/** A change of a row of a table. */
export interface Change<V> {
  readonly next: V | null;
  /** The previous value of the row. Null if the row is new, or if no later operator needs the previous value. */
  readonly previous: V | null;
  /**
   * Set if a newer change of the same row arrived before this one. This change then updates only the row's history, not
   * its current value.
   */
  readonly isLate?: true;
}

/** Compiles an operator into a step. `next` calls all downstream steps; `each` lists them individually. */
export type MakeStep = (task: TaskParts, next: Step, each: readonly Step[]) => Step;

/** The name of a topic, which is either chosen by the application or internal. */
export interface TopicName {
  readonly name: string;
  /** Set for a repartition topic; its full name contains the application id. */
  readonly repartition?: { readonly partitions: number | null; readonly hasPartitioner?: true };
  /** For a repartition topic, and a sink that does not copy its keys: the serde that chooses their partitions. */
  readonly keySerde?: AnySerde;
  /** For a repartition topic or a sink: the application's own function that chooses the partitions. */
  readonly partitioner?: object | undefined;
  /** Set if the source reads all topics that match this pattern. `name` is then the text of the pattern. */
  readonly pattern?: RegExp;
}

/** An operator in the graph of a stream application. */
export interface Node {
  /** The operator's name in a description of the topology; left out for internal operators. */
  readonly kind?: string;
  /** The next operators, which get each record in the order of their declaration. */
  readonly children: Node[];
  readonly make: MakeStep;
  /** The rules of proof/rules.ts that apply, in order: the guarantees that the operator needs and preserves. */
  readonly roles: readonly [Role, ...Role[]];
  /** The operators whose results this one combines with its own records, by way of a store. */
  readonly meets?: readonly Node[];
  /** Set if the operator runs user code that may depend on stream time. */
  readonly hasTimers?: true;
  /** Set if the operator joins the records of a stream with the current rows of a table. */
  readonly looksUp?: true;
  /**
   * Set if the operator holds results back until their time is over, and then emits them with their old timestamps. No
   * result that it holds is further behind its stream time than this.
   */
  readonly delayMs?: number;
  /** Set if a record may wait in the operator while the task goes on, as for an asynchronous call. */
  readonly waits?: true;
  /** Set for a source whose records may need a schema. Returns a promise if that must be loaded first. */
  readonly missingFor?: (topic: string, record: SourceRecord) => Promise<void> | null;
  /** Set for a source that extracts the time of a record from its content. Throws if the record is invalid. */
  readonly timeOf?: (topic: string, record: SourceRecord) => number;
  /** The topic that the operator reads, if the operator is a source. */
  readonly source?: TopicName;
  /** The topic that the operator writes to. Omitted if the topic is chosen per record. */
  readonly sink?: TopicName;
  /** The key and value serdes of the operator's topic. */
  readonly serdes?: Serdes;
  /** The state stores that the operator uses. Operators that share a store are in the same subtopology. */
  readonly stores: StoreSpec[];
  /** Those of `stores` that belong to another table, and that the operator only reads. */
  readonly reads?: readonly StoreSpec[];
  /** Those of `stores` whose rows come from the operator's input, if it also changes others. */
  readonly fills?: readonly StoreSpec[];
}
