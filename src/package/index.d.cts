/// <reference lib="esnext.disposable" />
/** A broker inside another program, for tests above all. */

/** What a broker may be given; nothing is needed. */
export interface BrokerOptions {
  /** 127.0.0.1 unless said. */
  readonly host?: string;
  /** A free port unless said. */
  readonly port?: number;
  /** Where its data stays after it has stopped; otherwise a temporary directory that is removed then. */
  readonly dataDir?: string;
  /** Kafka's broker configs by their names. */
  readonly configs?: Readonly<Record<string, string | number | boolean>>;
  /** The topics, users, ACLs, quotas and schemas to create: the path of a cluster file, or an object of the same form. */
  readonly apply?: string | Readonly<Record<string, unknown>>;
  /**
   * Whether the broker's log is written to standard error, or from which level on, or what is called with each line.
   * Nothing is logged unless said.
   */
  readonly log?: boolean | "trace" | "debug" | "info" | "warning" | "error" | ((line: string) => void);
}

/** A broker that serves. */
export interface RunningBroker extends AsyncDisposable {
  readonly host: string;
  readonly port: number;
  /** `HOST:PORT`, as clients want it. */
  readonly bootstrap: string;
  readonly clusterId: string;
  /** The URL of its schema registry, as Confluent's clients want it. */
  readonly schemaRegistry: string;
  /** Resolves when its connections are closed and its files are complete. */
  stop(): Promise<void>;
}

/** Starts a broker in this process; resolves when clients can produce and consume. */
export function startBroker(options?: BrokerOptions): Promise<RunningBroker>;
