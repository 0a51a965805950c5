/** Runs an application inside another process, such as a web service. */

import { checked } from "./dsl/options.ts";
import type { Duration } from "./dsl/groups/windows.ts";
import { declared } from "./graph/application.ts";

/** The options of `start`. Each has the same meaning as the matching flag of `sluice stream run`. */
export interface StartOptions {
  readonly applicationId: string;
  /**
   * The bootstrap brokers, as `HOST:PORT`. Defaults to the environment variable SLUICE_BOOTSTRAP, or else to
   * 127.0.0.1:9092.
   */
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
  /** Kafka client configs, including those for TLS and authentication. */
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
  /** The instance that holds the row, and the partition of the task that owns the row. */
  readonly instance: string;
  readonly partition: number;
}

export interface WindowRow<V, K> extends StoreRow<V, K> {
  readonly start: number;
  readonly end: number;
}

/**
 * Queries the committed rows of a store across all instances. Methods that return lists return at most `limit` rows,
 * 1,000 by default.
 */
export interface QueriedStore<V, K> {
  /**
   * Returns the value of `key`, or null. For a versioned store, `asOfMs` selects the value that was valid at that time.
   */
  get(key: K, options?: { readonly asOfMs?: number }): Promise<V | null>;
  /** Returns the rows with keys from `from` to `to`, both inclusive, sorted by the bytes of their keys. */
  range(options?: { readonly from?: K; readonly to?: K; readonly limit?: number }): Promise<StoreRow<V, K>[]>;
  /**
   * Returns the windows that start in a time range. For sessions, returns those that end in the range. The query covers
   * one key, or all keys if `key` is omitted.
   */
  windows(
    options?: {
      readonly key?: K;
      readonly sinceMs?: number;
      readonly untilMs?: number;
      readonly limit?: number;
    },
  ): Promise<WindowRow<V, K>[]>;
  /**
   * Returns the name of the application instance whose store contains `key`; null if no instance has that key.
   */
  instanceOf(key: K): Promise<string | null>;
}

export interface RunningStream {
  readonly state: StreamState;
  readonly tasks: readonly string[];
  /** The number of late records that this instance has received. */
  readonly lateRecords: number;
  /** Adds a listener for `event`. Returns a function that removes the listener. */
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
 * Starts a stream application in this process. `declare` is a function that calls `stream` and `table`, or `() =>
 * import("./app.ts")`. Resolves when the instance has joined its group, and rejects if it cannot start.
 */
export async function start(declare: () => unknown, options: StartOptions): Promise<RunningStream> {
  checked("start", options, START_OPTIONS);
  const application = await declared(declare);
  const { startApplication } = await import("./launch/embedded.ts");
  return await startApplication(application, options);
}
