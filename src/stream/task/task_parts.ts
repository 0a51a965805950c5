/** The parts of a task that its operators use. */

import type { AsyncWork } from "./async_work.ts";
import type { Step, TopicName } from "../graph/node.ts";
import type { OperatorTime } from "./operator_time.ts";
import type { SinkRecord, SourceRecord } from "../records.ts";
import type { AnySerde } from "../serdes/serde.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import type { Store, StoreSpec } from "../stores/store.ts";

/**
 * A saved time that is committed with the task's offsets, so that another instance can continue the task. It is -1
 * initially.
 */
export interface Mark {
  ms: number;
}

export interface TaskParts {
  readonly partition: number;
  /** The largest timestamp of all records so far; -1 before the first. */
  readonly streamTimeMs: number;
  readonly wallMs: number;
  /**
   * The source record that is being processed, and its topic. While a wall-clock timer runs, the record has no bytes.
   */
  readonly source: SourceRecord;
  readonly sourceTopic: string;
  /** Returns the full name of a topic, which for a repartition topic includes the application id. */
  topic(name: TopicName): string;
  store<S extends Store>(spec: StoreSpec<S>): S;
  /** Returns the store of the {@link GlobalTable} with this name. */
  global<K, V>(name: string): KeyValueStore<K, V>;
  mark(name: string): Mark;
  /** Returns the stream time of an operator. It is saved under `name` with the task's offsets. */
  time(name: string): OperatorTime;
  /** Observes the timestamp of the record that a source has read. Throws when the timestamp is invalid. */
  see(timestamp: number): void;
  /**
   * Reports that the current record is late and is dropped. `store` identifies the operator that drops it, and `timeMs`
   * is that operator's current time.
   */
  late(store: string, timeMs: number): void;
  /** Reports a problem with the current record. `problem` is one of the warning texts in record_problems.ts. */
  warn(problem: string): void;
  /** Returns a function that converts a key to the form in which it is written to a topic. */
  keyFor(topic: string, serde: AnySerde): (key: unknown) => unknown;
  /**
   * Starts the timeout of an asynchronous step. The timeout is the shorter of `timeoutMs` and the host's
   * `stepTimeoutMs`.
   */
  limitStep(timeoutMs: number | null, onTimeout: (timeoutMs: number) => void): { cancel(): void } | undefined;
  /**
   * Calls `act` with the current time every `everyMs`, in stream time or wall-clock time. Returns a function that
   * cancels the timer.
   */
  schedule(everyMs: number, clock: "stream" | "wall", act: (nowMs: number) => void): () => void;
  send(topic: string, record: SinkRecord): void;
  readonly work: AsyncWork;
  /** Runs `act` on behalf of an earlier record. If `act` throws, the error counts as a failure of that record. */
  resume(topic: string, record: SourceRecord, act: () => void): void;
  /**
   * Wraps a step so that its failures are reported to the host. The caller can then continue with other records. The
   * wrapper throws only if the failure ends the task.
   */
  guarded(step: Step): Step;
}
