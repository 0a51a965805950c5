/** Runs a program inside another process, such as a web service. */

import { checked } from "./dsl/options.ts";
import type { Duration } from "./dsl/groups/windows.ts";
import { declared } from "./graph/program.ts";

/** The options have the meaning of the flags of `sluice stream run`. */
export interface StartOptions {
  readonly applicationId: string;
  /** Brokers as `HOST:PORT`; otherwise those of SLUICE_BOOTSTRAP, or 127.0.0.1:9092. */
  readonly bootstrap?: string | readonly string[];
  readonly guarantee?: "exactly-once" | "at-least-once";
  readonly deadLetterTopic?: string;
  readonly lateTopic?: string;
  readonly idleTimeout?: Duration;
  readonly commitInterval?: Duration;
  readonly sessionTimeout?: Duration;
  readonly standbyReplicas?: number;
  readonly stateDir?: string;
  readonly acceptStateChanges?: boolean;
  readonly registry?: string;
  /** The name of this instance in the results of queries, such as its URL; `HOST/PID` unless set. */
  readonly instanceName?: string;
  /** Kafka's client configs, those for TLS and logins included. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
}

export type StreamState = "starting" | "restoring" | "running" | "recovering" | "stopped" | "failed";

export interface StreamEvents {
  state: StreamState;
  /** The tasks that this instance runs now, such as `0_3`. */
  tasks: readonly string[];
  /** A problem that does not stop the instance. Without a listener it is printed on standard error. */
  warning: string;
  /** The error that has ended the instance. Without a listener it is printed on standard error. */
  error: Error;
}

export interface StoreRow<V, K> {
  readonly key: K;
  readonly value: V;
  readonly timestamp: number;
  /** The instance that has the row, and its task's partition. */
  readonly instance: string;
  readonly partition: number;
}

export interface WindowRow<V, K> extends StoreRow<V, K> {
  readonly start: number;
  readonly end: number;
}

/** The committed rows of a store, from all instances. Lists have at most `limit` rows, 1,000 by default. */
export interface QueriedStore<V, K> {
  /** For a store with a history, `asOfMs` is the time to look at. */
  get(key: K, options?: { readonly asOfMs?: number }): Promise<V | null>;
  /** The rows from one key to another, both included, in the order of the bytes of their keys. */
  range(options?: { readonly from?: K; readonly to?: K; readonly limit?: number }): Promise<StoreRow<V, K>[]>;
  /**
   * The windows that start in a time range, or the sessions that end in it. Covers one key, or all keys if `key` is
   * omitted.
   */
  windows(
    options?: {
      readonly key?: K;
      readonly sinceMs?: number;
      readonly untilMs?: number;
      readonly limit?: number;
    },
  ): Promise<WindowRow<V, K>[]>;
  /** The name of the instance that has a key; null when none has it. */
  instanceOf(key: K): Promise<string | null>;
}

export interface RunningStream {
  readonly state: StreamState;
  readonly tasks: readonly string[];
  /** How many records have come too late for this instance. */
  readonly lateRecords: number;
  /** Returns a function that removes the listener. */
  on<Name extends keyof StreamEvents>(event: Name, listener: (value: StreamEvents[Name]) => void): () => void;
  store<V = unknown, K = string>(name: string): QueriedStore<V, K>;
  /** Commits, leaves the group and closes all connections and files. */
  stop(): Promise<void>;
}

const START_OPTIONS: readonly (keyof StartOptions)[] = [
  ...["applicationId", "bootstrap", "guarantee", "deadLetterTopic", "lateTopic", "idleTimeout"] as const,
  ...["commitInterval", "sessionTimeout", "standbyReplicas", "stateDir", "acceptStateChanges"] as const,
  ...["registry", "instanceName", "configs"] as const,
];

/**
 * Runs the program that `declare` declares. `declare` is a function that calls `stream` and `table`, or `() =>
 * import("./app.ts")`. Resolves when the instance has joined its group, and rejects when it cannot start.
 */
export async function start(declare: () => unknown, options: StartOptions): Promise<RunningStream> {
  checked("start", options, START_OPTIONS);
  const program = await declared(declare);
  const { startProgram } = await import("../cli/stream/embedded.ts");
  return await startProgram(program, options);
}
