/** The interfaces through which a stream operator uses the task that runs it, for example to access a store. */

import type { KeyForm } from "../../common/serdes/key_form.ts";
import type { AsyncWork } from "./async_work.ts";
import type { Attempts, Cause } from "./attempts.ts";
import type { TopicName } from "../graph/node.ts";
import type { OperatorTime } from "./operator_time.ts";
import type { SinkRecord, SourceRecord } from "../records.ts";
import type { AnySerde } from "../../common/serdes/serde.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import type { Store, StoreSpec } from "../stores/store.ts";

/**
 * A timestamp that is committed together with the task's offsets. An instance that takes over the task continues with
 * this value. The initial value is -1.
 */
export type Mark = { ms: number };

/** Where a record that waits in a step came from. */
export interface Origin {
  readonly topic: string;
  /** A copy of the source record. */
  readonly source: SourceRecord;
  /** The record's place in the order of the input; see order_header.ts. */
  readonly orderMs: number;
  readonly cause: Cause;
}

export type GlobalRows = KeyValueStore<unknown, unknown>;

/**
 * How many records a join has looked up in its table, and how many of them an inner join has dropped for lack of a row.
 */
export interface JoinCounts {
  records: number;
  dropped: number;
}

export interface TaskParts {
  readonly partition: number;
  /**
   * The largest timestamp of all records so far, which upstream tasks may cap and an idle timeout may advance; -1
   * before the first.
   */
  readonly streamTimeMs: number;
  readonly wallMs: number;
  /**
   * The source record that is being processed; `sourceTopic` is its topic. During the callback of a wall-clock timer,
   * this is an empty record.
   */
  readonly source: SourceRecord;
  readonly sourceTopic: string;
  /** Returns the full name of a topic, which for a repartition topic includes the application id. */
  topic(name: TopicName): string;
  store<S extends Store>(spec: StoreSpec<S>): S;
  /** Returns the rows of the {@link GlobalTable} with this name. */
  global(name: string): GlobalRows;
  mark(name: string): Mark;
  /** Returns the stream time of the operator `name`. This time is committed together with the task's offsets. */
  time(name: string): OperatorTime;
  /**
   * Set by operators whose user code depends on the stream time at each record, and not only on which records are late.
   */
  isTimeWatched: boolean;
  /** Whether the task gets results that an upstream task has held back. */
  readonly getsDelayed: boolean;
  /** Observes the timestamp of the record that a source has read. Throws when the timestamp is invalid. */
  see(timestamp: number): void;
  /**
   * Reports the current record as late, at most once. The caller decides whether to drop it. `store` identifies the
   * operator, and `timeMs` is that operator's current time. `option` is "grace" by default.
   */
  late(store: string, timeMs: number, option?: LateOption): void;
  /** Reports a problem with the current record. `problem` is a warning text, such as those in record_problems.ts. */
  warn(problem: string): void;
  joinCounts(join: string): JoinCounts;
  readonly keyForm: KeyForm;
  /** Whether a repartition topic is joined with a topic that other producers write. */
  isJoinedWithSource(topic: string): boolean;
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
  /** Has the task load something, such as the schema of a sink, before its first record. */
  preload(load: () => Promise<void> | null | undefined): void;
  /** Runs `effect` once the current record has succeeded, or at once if any failure would end the task. */
  afterwards(effect: () => void): void;
  /** Returns what {@link resume} needs to continue the current record later. */
  origin(): Origin;
  /** Runs `act`, which continues the processing of an earlier record. If `act` throws, that record counts as failed. */
  resume(origin: Origin, act: () => void): void;
  readonly attempts: Pick<Attempts, "separate" | "guarded">;
}

/** The option that says how late a record may be: of windows and joins, of a versioned table, or of a window store. */
export type LateOption = "grace" | "history" | "retention";
