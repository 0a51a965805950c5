/** What a task needs from the code that runs it. */

import type { Subtopology } from "../graph/topology.ts";
import type { SinkRecord, SourceRecord } from "../records.ts";
import type { StateMemory } from "../stores/rows/memory.ts";
import type { Failure } from "./attempts.ts";
import type { GlobalTables } from "./global_tables.ts";
import type { JoinCounts, LateOption } from "./task_parts.ts";
import type { TaskState } from "./task_state.ts";

export interface TaskHost {
  /** Sends a record to a sink topic, a repartition topic or a changelog. */
  send(topic: string, record: SinkRecord): void;
  /**
   * Called when a record has failed, and its changes are undone. If the callback returns, the record is skipped. If it
   * throws, the task ends.
   */
  failed(failure: Failure): void;
  /** Set if {@link failed} always throws. The task then saves the work of being able to undo a record. */
  readonly endsAtFailure?: boolean;
  /** Called for a record that arrived too late for a window, a join or a versioned table. */
  late?(late: LateRecord): void;
  /** Returns the counts of a stream-table join, which all tasks share. */
  joinCounts?(join: string): JoinCounts;
  /** Reports a problem with a record as a warning. The record does not count as failed. */
  warn?(problem: RecordProblem): void;
  /**
   * Returns an output record as {@link send} will get it. Throws if its topic would reject it; the error then counts as
   * a failure of the source record that produced it.
   */
  accept?(topic: string, record: SinkRecord): SinkRecord;
  /** Without this, the task keeps no track of the order. */
  readonly order?: TopicOrders | undefined;
  /** How long the host waits for an asynchronous step, in milliseconds. */
  readonly stepTimeoutMs?: number;
  /** Calls `act` after a delay on the real clock. */
  after?(delayMs: number, act: () => void): { cancel(): void };
}

/** What a task must know of its topics to tell other tasks the order of its results. */
interface TopicOrders {
  /** Whether records for `topic` get the order header. */
  isOrdered(topic: string): boolean;
  of(topic: string): { readonly isInLoop: boolean; readonly isAfterLoop: boolean };
}

export interface LateRecord {
  readonly topic: string;
  readonly record: SourceRecord;
  /** The name of the state store of the operator that dropped the late record. */
  readonly store: string;
  /**
   * The stream time of the operator that dropped the late record, or the time of a window store, in Unix milliseconds.
   */
  readonly timeMs: number;
  /** The option that says how late a record may be. */
  readonly option: LateOption;
}

export interface RecordProblem {
  readonly topic: string;
  readonly record: SourceRecord;
  /** The warning text, such as one of the constants in record_problems.ts. */
  readonly problem: string;
}

export interface TaskOptions {
  readonly subtopology: Subtopology;
  readonly partition: number;
  readonly host: TaskHost;
  readonly wallMs: number;
  /** The timestamps that were saved with the task's last offset commit. See `Task.marks`. */
  readonly marks?: string;
  /** The memory budget for stores, which all tasks of a process share. */
  readonly memory?: StateMemory;
  /** The task's stores, if the host has created them; the task closes them. */
  readonly state?: TaskState;
  /** Whether stream time waits for `Task.raiseTimeLimit`. A given `state` knows this itself. */
  readonly isTimeHeld?: boolean;
  readonly globals?: GlobalTables;
}
