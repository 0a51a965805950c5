/// <reference lib="esnext.disposable" />
/** The API for running a broker inside another program, mainly for tests. */

/** The options of {@link startBroker}. All of them are optional. */
export interface BrokerOptions {
  /** The host to listen on; 127.0.0.1 by default. */
  readonly host?: string;
  /** The port to listen on; any free port by default. */
  readonly port?: number;
  /**
   * The data directory, which is kept after the broker stops. It overrides `log.dirs` and `log.dir` in `configs`.
   * Without any of them, the broker uses a temporary directory and removes it when it stops.
   */
  readonly dataDir?: string;
  /** Kafka broker configs, keyed by config name. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
  /**
   * The topics, users, ACLs, quotas and schemas to create. Pass the path of a cluster file (YAML), or an object with
   * the same structure.
   */
  readonly apply?: string | Readonly<Record<string, unknown>>;
  /**
   * Enables the broker's log, which is off by default. `true` writes the log to standard error. A level name does the
   * same, and sets the minimum level. A function is called with each log line.
   */
  readonly log?: boolean | "trace" | "debug" | "info" | "warning" | "error" | ((line: string) => void);
}

/** A running broker. */
export interface RunningBroker extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
  /** The bootstrap address for Kafka clients, as `HOST:PORT`. */
  readonly bootstrap: string;
  readonly clusterId: string;
  /** The URL of the broker's schema registry, for use with Confluent's clients. */
  readonly schemaRegistry: string;
  /** Stops the broker. Resolves when its connections are closed and its files are completely written. */
  stop(): Promise<void>;
}

/** Starts a broker in this process; resolves when clients can produce and consume. */
export function startBroker(options?: BrokerOptions): Promise<RunningBroker>;
