/// <reference lib="esnext.disposable" />
/** A client for Sluice and Apache Kafka: `import { connect } from "sluice/client"`. */

import type { Operations, Plan } from "./admin.cjs";

/** Milliseconds, or a text such as "500ms" or "5m". A timeout may also be `Infinity`. */
export type Duration = number | string;

/** An `AbortSignal`, declared without the types of Node or of browsers. */
export interface Signal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

/**
 * The runtime's `AbortSignal` type if that type is declared, so that the signal can be passed to `fetch`. Otherwise
 * {@link Signal}.
 */
type RuntimeSignal = typeof globalThis extends { AbortSignal: { prototype: infer Own } } ? Own : Signal;

export interface CallOptions {
  /**
   * Aborting this signal rejects the call with the signal's reason. Records that have not left the client are dropped.
   * A request that was already sent may still take effect.
   */
  readonly signal?: Signal | undefined;
}

export interface PasswordLogin {
  readonly username: string;
  readonly password: string;
  /** By default, the client uses the best mechanism that the brokers offer and that the user has a password for. */
  readonly mechanism?: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
}

/** A login with OAUTHBEARER. */
export interface TokenLogin {
  /** Supplies a token. A JWT is used for most of its lifetime, and any other token for one login. */
  token(): string | Promise<string>;
  /** SASL extensions, such as `logicalCluster` of Confluent Cloud. */
  readonly extensions?: Readonly<Record<string, string>> | undefined;
}

/**
 * Chooses the partition, from 0 to `partitionCount - 1`, of a record that names none. It gets the record after its
 * serialization. With undefined, the client chooses as usual.
 */
export type Partitioner = (
  record: {
    readonly topic: string;
    readonly key: Uint8Array | null;
    readonly value: Uint8Array | null;
    readonly headers: readonly Header[];
  },
  partitionCount: number,
) => number | undefined;

export interface ConnectOptions extends CallOptions {
  /** The name of this client in logs and quotas; "sluice-client" by default. */
  readonly clientId?: string | undefined;
  /**
   * Enables TLS. With `true`, the client trusts the runtime's default certificate authorities. `ca`, `cert` and `key`
   * are PEM text; `passphrase` decrypts the key.
   */
  readonly tls?:
    | boolean
    | { readonly ca?: string; readonly cert?: string; readonly key?: string; readonly passphrase?: string }
    | undefined;
  /** The SASL credentials: a password, or OAuth tokens. */
  readonly sasl?: PasswordLogin | TokenLogin | undefined;
  /** Kafka's `security.protocol`, `ssl.*` and `sasl.*` client configs, for key stores, OAuth and delegation tokens. */
  readonly configs?: Readonly<Record<string, string>> | undefined;
  /** The URL of the schema registry. By default, the client uses the cluster's built-in registry. */
  readonly registry?: string | undefined;
  readonly compression?: "none" | "gzip" | "snappy" | "lz4" | "zstd" | undefined;
  /**
   * Who must have a record before `send` resolves: all in-sync replicas by default, the leader, or nobody. With 1 and
   * 0, records may be lost, and retries may store duplicates. Transactions always use "all".
   */
  readonly acks?: "all" | 1 | 0 | undefined;
  /** How long a record may wait for others to share its batch; by default until the next event-loop iteration. */
  readonly linger?: Duration | undefined;
  /**
   * How keys select partitions. "java" hashes with murmur2, as Kafka's Java client and kafkajs 2 do. "librdkafka"
   * hashes with CRC32, as kcat and Confluent's clients do. The default is the partitioner of the topic, or else "java".
   */
  readonly partitioner?: "java" | "librdkafka" | Partitioner | undefined;
  /**
   * How many bytes of records may wait for the brokers, as a number or a text such as "64MiB"; 256 MiB by default.
   * Each record counts 128 bytes more than its size. Further records fail at once with the code "BUFFER_FULL". The last
   * eighth is kept for partitions without a backlog.
   */
  readonly sendBuffer?: number | string | undefined;
  /** How long to try to reach any broker; 10 s by default. */
  readonly timeout?: Duration | undefined;
  /** How long a broker may be silent during a request, and a consumer may take to close; 30 s by default. */
  readonly requestTimeout?: Duration | undefined;
  /** How long `send` may take, with all retries. By default, it fails after 2 minutes without progress. */
  readonly deliveryTimeout?: Duration | undefined;
  /** How long a transaction may be open before the brokers abort it; 1 minute by default. */
  readonly transactionTimeout?: Duration | undefined;
  /**
   * Called with a message when a job fails, or when the client meets a problem from which it recovers. By default,
   * these messages go to standard error, unless `onEvent` is set.
   */
  readonly onWarning?: ((message: string) => void) | undefined;
  /** Called with each event. The diagnostics channel "sluice/client" has the events of all clients. */
  readonly onEvent?: ((event: ClientEvent) => void) | undefined;
  /**
   * The module `@opentelemetry/api`. The client then makes spans for `send`, `consume` and `work`, and passes their
   * context in the records' headers.
   */
  readonly openTelemetry?:
    | { readonly trace: object; readonly context: object; readonly propagation: object }
    | undefined;
}

/** The job that an event is about. */
export interface JobEvent extends TopicPartition {
  readonly id: string;
  readonly group: string;
  readonly offset: number;
  readonly deliveryCount: number;
}

export type ClientEvent =
  | JobEvent & { readonly type: "job.started" }
  | JobEvent & {
    readonly type: "job.ended";
    /**
     * The event comes when the broker has stored the result, so later jobs may have started. "lost" if the worker no
     * longer had the lock or got no confirmation, so that the job may run again.
     */
    readonly result: "accepted" | "postponed" | "lost";
    readonly durationMs: number;
  }
  | JobEvent & {
    readonly type: "job.failed";
    /** What the handler has thrown; undefined if it has only called `reject` or `retryIn`. */
    readonly error: unknown;
    /** The text for the dead letter, with the error's causes. */
    readonly reason: string;
    /** Whether the job is given up. */
    readonly final: boolean;
    readonly durationMs: number;
  }
  | {
    readonly type: "partitions.assigned";
    readonly group: string | undefined;
    readonly partitions: readonly TopicPartition[];
  }
  | {
    readonly type: "partitions.revoked";
    readonly group: string | undefined;
    readonly partitions: readonly TopicPartition[];
    readonly lost: boolean;
  }
  /** The client connects again when it needs that broker. */
  | { readonly type: "connection.lost"; readonly address: string; readonly error: unknown }
  /** A new cluster has the brokers' addresses, as after their data was deleted. The client continues with it. */
  | { readonly type: "cluster.replaced"; readonly previousId: string; readonly clusterId: string }
  | { readonly type: "warning"; readonly message: string; readonly reason: string | undefined };

export interface HealthOptions {
  /** How long a part may make no progress; 1 minute by default. Choose more than your longest job takes. */
  readonly stalledAfter?: Duration | undefined;
}

export interface Health {
  /** False if a part has stalled or failed, or the client is closed. */
  readonly ok: boolean;
  readonly stalled: readonly {
    readonly part: "send" | "consumer" | "worker";
    /** The topics of a consumer or worker. */
    readonly topics: readonly string[];
    readonly forMs: number;
    /**
     * The message of the error with which a consumer or worker has ended. It is listed until the client starts another
     * one with the same topics and group.
     */
    readonly error?: string;
  }[];
}

/**
 * The serialization format of keys or values. Without a format, these defaults apply:
 * - Writing: strings and bytes are written unchanged, and everything else as JSON. They are read back with their type.
 * - Reading from other producers: a value is parsed if it is valid JSON. Keys and all other values are returned as
 *   strings, or as bytes if they are not valid UTF-8.
 */
export type Format<T> =
  | "json"
  | "text"
  | "bytes"
  | "int"
  | "long"
  | "double"
  /** Avro, JSON Schema or Protobuf. Writing uses the newest version of `TOPIC-value` or `TOPIC-key`. */
  | "schema"
  | SchemaFormat
  | { serialize(value: T, topic: string): Uint8Array }
  | { deserialize(bytes: Uint8Array, topic: string): T };

/** Like the format "schema", with options. */
export interface SchemaFormat {
  /** The subject whose newest version is used for writing. */
  readonly subject?: string;
  /** The Protobuf message type to write; by default the first in the schema. */
  readonly message?: string;
  /** Whether values have `bigint`, `Decimal`, `Date`, `Uint8Array` and `Map`, and the field names of the schema. */
  readonly typed?: boolean;
  /** The schema that the program was written for, as text or as its id. Older and newer records get its shape. */
  readonly reader?: { readonly type: "AVRO" | "JSON" | "PROTOBUF"; readonly schema: string } | number;
  /**
   * The schema to write with instead of the subject's newest version, as text or as its id. A text that the subject
   * lacks is registered.
   */
  readonly writer?: { readonly type: "AVRO" | "JSON" | "PROTOBUF"; readonly schema: string } | number;
}

/** An exact decimal number in a typed value. To write a new one, give its text, such as `"10.50"`. */
export interface Decimal {
  readonly unscaled: bigint;
  /** The number of digits after the point. */
  readonly scale: number;
  plus(other: Decimal | string | number | bigint): Decimal;
  minus(other: Decimal | string | number | bigint): Decimal;
  times(other: Decimal | string | number | bigint): Decimal;
  /** Rounds to `scale` digits after the point. A half goes away from zero. */
  round(scale: number): Decimal;
  /** Returns -1, 0 or 1 if this number is less than `other`, equal to it, or greater. */
  compare(other: Decimal | string | number | bigint): number;
  toString(): string;
}

export interface Formats<V, K> {
  readonly key?: Format<K> | undefined;
  readonly value?: Format<V> | undefined;
}

export interface Header {
  readonly key: string;
  readonly value: Uint8Array | null;
}

export interface RecordToSend<V = unknown, K = unknown> {
  readonly key?: K | null | undefined;
  /** The record's value. Null writes a tombstone. */
  readonly value: V | null;
  /** A header whose value is undefined is left out. */
  readonly headers?:
    | Readonly<Record<string, string | Uint8Array | null | undefined>>
    | readonly Header[]
    | undefined;
  /** The target partition. By default, the key determines the partition, in the same way as in Kafka's Java client. */
  readonly partition?: number | undefined;
  /** A date, or milliseconds since 1970; now by default. */
  readonly timestamp?: number | Date | undefined;
  /**
   * Delays the delivery to workers ({@link Client.work}) by this duration, or until this time. A negative number or
   * a time that has passed means now. Ordinary consumers get the record at once. Apache Kafka ignores the delay.
   */
  readonly delay?: Duration | Date | undefined;
}

export interface SendOptions<V = unknown, K = unknown> extends Formats<V, K>, CallOptions {}

/** The partition and offset of a stored record. */
export interface Sent {
  readonly partition: number;
  /**
   * The record's offset. It is -1 if the broker recognized a retry as a duplicate but no longer knew the original
   * offset, and with `acks: 0`.
   */
  readonly offset: number;
}

export interface Sender {
  /**
   * Sends one record, and resolves when all in-sync replicas have it. Records are stored in the order of the calls, and
   * retries create no duplicates. {@link ConnectOptions.acks} can weaken these guarantees.
   *
   * The record may be one that was read, or a copy such as `{ ...record, key }`. It keeps its timestamp, and the bytes
   * of each part that is unchanged, unless a format is named for that part. Its key selects the partition anew, unless
   * `partition` was changed. A job, and a record with a `delay`, gets a new timestamp.
   */
  send<V, K>(topic: string, record: RecordToSend<V, K>, options?: SendOptions<V, K>): Promise<Sent>;
  /**
   * Sends several records, and rejects if any of them fails. {@link KafkaError.sent} then lists the records that were
   * stored. To store all records or none, use a transaction.
   */
  send<V, K>(
    topic: string,
    records: readonly RecordToSend<V, K>[],
    options?: SendOptions<V, K>,
  ): Promise<Sent[]>;
}

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** An offset to commit. */
export interface PartitionOffset extends TopicPartition {
  /** The offset of the next record to read, which is one more than that of the last processed record. */
  readonly offset: number;
  /** Any text to store with the offset. */
  readonly metadata?: string | undefined;
}

/** A place in a partition: its start, its end, or the first record at or after a time. */
export type Start = "start" | "end" | Date;

/**
 * What a consumer reads: a topic, the topics that match a pattern now or later, or one partition. Patterns skip internal
 * topics. A partition begins at `offset`, or else at {@link ConsumeOptions.from}, and cannot be chosen with a group.
 */
export type Subscribed = string | RegExp | TopicPartition & { readonly offset?: number | Start | undefined };

/** A topic or a partition. */
export type Pausable = string | TopicPartition;

export interface ReceivedRecord<V = unknown, K = string> extends TopicPartition {
  readonly offset: number;
  /** Milliseconds since 1970. */
  readonly timestamp: number;
  readonly key: K | null;
  /** The record's value; null for a tombstone. If the topic has tombstones, add `| null` to the type `V`. */
  readonly value: V;
  /** Set only for a tombstone. The JSON text `null` also has the value null, but is no tombstone. */
  readonly tombstone?: true;
  /** The headers as text; a value that is not UTF-8 stays a `Uint8Array`. If a header name occurs several times, the last value is used. */
  readonly headers: Readonly<Record<string, string | null | undefined>>;
  readonly rawHeaders: readonly Header[];
}

/** A record with its key and value as they are stored. `send` takes it. */
export type UnreadableRecord = ReceivedRecord<Uint8Array | null, Uint8Array>;

export interface UnreadableRecordError extends KafkaError {
  readonly record: UnreadableRecord;
}

/** Consecutive records of one partition; at least one. */
export interface Batch<V = unknown, K = string> extends TopicPartition {
  readonly records: readonly ReceivedRecord<V, K>[];
  /** The offset up to which the partition could be read when the records were fetched. */
  readonly endOffset: number;
}

export interface ConsumeOptions<V = unknown, K = string> extends Formats<V, K> {
  /**
   * The consumer group. Its members share the partitions and commit their offsets. Without a group, the consumer reads
   * all partitions.
   */
  readonly group?: string | undefined;
  /** Where to start reading a partition that has no committed offset, or one that is out of range; "start" by default. */
  readonly from?: Start | undefined;
  /**
   * Set this to false to commit offsets manually, with {@link Consumer.commit} or {@link Transaction.commitOffsets}.
   */
  readonly autoCommit?: boolean | undefined;
  /** "read_committed" by default. */
  readonly isolation?: "read_committed" | "read_uncommitted" | undefined;
  /**
   * The group protocol. The default is "consumer" (KIP-848), unless the cluster lacks it, the group's members use
   * "classic", or `assignors` or `sessionTimeout` is set.
   */
  readonly protocol?: "consumer" | "classic" | undefined;
  /**
   * The assignors that the member offers in a classic group, in order of preference; all by default. The member keeps
   * its partitions during a rebalance only if it offers "cooperative-sticky" alone.
   */
  readonly assignors?: readonly ("range" | "roundrobin" | "cooperative-sticky" | "kafkajs")[] | undefined;
  /**
   * Makes the member a static one (KIP-345). If it comes back with this id before its session ends, it gets its
   * partitions again without a rebalance. Each running instance needs its own id.
   */
  readonly instanceId?: string | undefined;
  /** After how long without a heartbeat a classic group removes the member; 45 s by default. */
  readonly sessionTimeout?: Duration | undefined;
  /** The member leaves its group while one record, batch or callback takes longer than this; 5 minutes by default. */
  readonly processingTimeout?: Duration | undefined;
  /**
   * How long the loop waits for brokers or a schema registry that are down, before it throws; 1 minute by default, and
   * `Infinity` for no limit.
   */
  readonly outageTimeout?: Duration | undefined;
  /**
   * What happens to a record whose key or value does not have its format. By default the loop throws. "skip" warns and
   * continues. A function is awaited, and the loop continues unless it throws.
   */
  readonly onUnreadable?: "throw" | "skip" | ((error: UnreadableRecordError) => unknown) | undefined;
  /**
   * Called with newly assigned partitions, before the loop gets their records; also without a group. The loop waits for
   * the result, and throws its error. This is the place for {@link Consumer.seek}.
   */
  readonly onAssigned?: ((partitions: TopicPartition[]) => unknown) | undefined;
  /**
   * Called between two records with the revoked partitions, also when the consumer closes. Their offsets can still be
   * committed, unless they are `lost`: the group has then removed this member, and others may read them already.
   */
  readonly onRevoked?:
    | ((partitions: TopicPartition[], how: { readonly lost: boolean }) => unknown)
    | undefined;
  /** Aborting this signal ends the `for await` loop after the current record, without an error. */
  readonly signal?: Signal | undefined;
}

/**
 * A consumer whose records are read with a single `for await` loop. A record counts as processed when the loop asks for
 * the next record.
 */
export interface Consumer<V = unknown, K = string>
  extends AsyncIterable<ReceivedRecord<V, K>>, AsyncDisposable {
  /**
   * Reads batches instead of single records, of up to `size` records each; 500 by default. A batch does not wait for
   * more records, and counts as processed when the loop asks for the next one.
   */
  batches(options?: { readonly size?: number | undefined }): AsyncIterable<Batch<V, K>>;
  /** Like a `for await` loop that awaits `handle`. With OpenTelemetry, the record's span is the active one in `handle`. */
  each(handle: (record: ReceivedRecord<V, K>) => unknown): Promise<void>;
  /**
   * Commits the offsets of all records so far, including the current record or batch; or else the given offsets of
   * assigned partitions. Commits take effect in the order of the calls.
   */
  commit(offsets?: readonly PartitionOffset[]): Promise<void>;
  /**
   * Gives the loop no more records of these topics or partitions, or of any, until {@link resume}. The member stays in
   * its group for any length of time, and the pause outlasts rebalances.
   */
  pause(targets?: Pausable | readonly Pausable[]): void;
  resume(targets?: Pausable | readonly Pausable[]): void;
  /** Continues an assigned partition at `offset`; with a received record, at that record. The next commit has the offset. */
  seek(to: TopicPartition & { readonly offset: number | Start }): void;
  /**
   * Ends the `for await` loop and leaves the group. Exiting the loop, for example with `break`, also closes the
   * consumer.
   */
  close(): Promise<void>;
}

export interface Job<V = unknown, K = string> extends ReceivedRecord<V, K> {
  /** The same in every delivery, and no other record has it. Use it as the key that makes the work safe to repeat. */
  readonly id: string;
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
  /**
   * Aborted when the job should end, because its record may be delivered again: with a "TimeoutError" when the job has
   * reached {@link WorkOptions.timeout}, and with an "AbortError" when the worker has lost the record's lock.
   */
  readonly signal: RuntimeSignal;
  /** Marks the record as rejected, so that it is not delivered again. This takes effect when the handler ends. */
  reject(reason?: string): void;
  /**
   * Marks the delivery as failed, and chooses the pause before the next one instead of the group's backoff. This takes
   * effect when the handler ends. Apache Kafka delivers the record again at once.
   */
  retryIn(delay: Duration | Date, reason?: string): void;
  /**
   * Gives the job back for later, without using an attempt. This takes effect when the handler ends. A new leader of the
   * partition may deliver it sooner. Apache Kafka counts the attempt, and delivers the record again at once.
   */
  postpone(delay: Duration | Date): void;
}

export interface WorkOptions<V = unknown, K = string> extends Formats<V, K> {
  /** The share group; by default `TOPIC-workers` for each topic. */
  readonly group?: string | undefined;
  /** How many jobs run at once; 1 by default. */
  readonly parallel?: number | undefined;
  /**
   * The time limit for one job; no limit by default. After this time, the worker stops waiting for the job and releases
   * its record for a retry.
   */
  readonly timeout?: Duration | undefined;
  /** This worker starts at most `jobs` jobs in any period of the length `per`. */
  readonly rate?: { readonly jobs: number; readonly per: Duration } | undefined;
  /**
   * How often a job is tried before it becomes a dead letter: 1 to 1,000, and 2 to 10 on Apache Kafka; 5 in a new group.
   * This and the backoff are saved as configs of the group, and hold for all its workers.
   */
  readonly attempts?: number | undefined;
  /** The pause before the first retry, which doubles each time; 1 s in a new group. Apache Kafka refuses it. */
  readonly backoff?: Duration | undefined;
  /** The longest pause before a retry; 5 minutes in a new group. */
  readonly maxBackoff?: Duration | undefined;
  /**
   * What happens to a record whose key or value does not have its format. With "throw", the default, the job fails as
   * if its handler had thrown. "skip" warns and accepts the record. A function runs in place of the handler.
   */
  readonly onUnreadable?: ConsumeOptions["onUnreadable"];
  /** Aborting this signal has the same effect as {@link Worker.close}. */
  readonly signal?: Signal | undefined;
}

export interface CloseOptions {
  /**
   * How long to wait for running jobs; unlimited by default. After that, their signals are aborted and their records
   * are released for a retry, which takes at most two more seconds.
   */
  readonly timeout?: Duration | undefined;
}

export interface Worker extends AsyncDisposable {
  /** Resolves when the worker is closed, and rejects when it cannot continue. */
  readonly done: Promise<void>;
  /** Starts no more jobs until {@link resume}. The running jobs continue, and other workers get the records. */
  pause(): void;
  resume(): void;
  /**
   * Starts no more jobs, and resolves when the running jobs are finished and acknowledged. When called from inside a
   * job, it resolves at once.
   */
  close(): Promise<void>;
  close(options: CloseOptions): Promise<void>;
}

export interface Transaction extends Sender {
  /**
   * Like {@link Consumer.commit}, as part of the transaction. The consumer needs `autoCommit: false`. Without `offsets`,
   * the call fails from the time that a partition was revoked whose processed records were not committed.
   */
  commitOffsets(consumer: Consumer<unknown, unknown>, offsets?: readonly PartitionOffset[]): Promise<void>;
}

/** The operations of the REST API, by their ids in its OpenAPI document. */
export type Admin = Operations<CallOptions>;

export interface Client extends Sender, AsyncDisposable {
  consume<V = unknown, K = string>(
    topics: Subscribed | readonly Subscribed[],
    options?: ConsumeOptions<V, K>,
  ): Consumer<V, K>;
  /**
   * Consumes a topic as a queue, and calls `handle` for each record. If `handle` returns, the record is accepted. If
   * `handle` throws, the record is released for a retry. Of several topics, a later one is served while the earlier
   * ones have no job.
   */
  work<V = unknown, K = string>(
    topics: string | readonly string[],
    options: WorkOptions<V, K>,
    handle: (job: Job<V, K>) => unknown,
  ): Worker;
  /**
   * Calls `run` inside a transaction with the transactional id `id`. Commits when `run` returns. Aborts when `run`
   * throws or a record cannot be stored.
   *
   * Transactions with the same id run one after the other. If another client uses the same id, this client is
   * permanently fenced for that id.
   */
  transaction<T>(
    id: string,
    run: (transaction: Transaction) => T | Promise<T>,
    options?: CallOptions,
  ): Promise<T>;
  readonly admin: Admin;
  /**
   * Tells a probe whether the client makes progress, without a request. A part has stalled if it has work or no
   * response from its brokers, and finishes nothing. An idle or paused part has not.
   */
  health(options?: HealthOptions): Health;
  /**
   * Closes the client's consumers and workers, waits for pending transactions and records for at most
   * {@link ConnectOptions.deliveryTimeout}, and disconnects.
   */
  close(): Promise<void>;
  /** Closes the client, and passes the timeout to its workers. Only the options of the first call apply. */
  close(options: CloseOptions): Promise<void>;
}

/**
 * The error for a request that a broker rejected, or for a lost connection. Invalid arguments cause a `TypeError`
 * instead.
 */
export interface KafkaError extends Error {
  readonly name: "KafkaError";
  /**
   * Kafka's name of the error, such as "TOPIC_AUTHORIZATION_FAILED"; "NETWORK_EXCEPTION" when no broker responds. The
   * client's own are "BUFFER_FULL", "REGISTRY_UNAVAILABLE" and "REGISTRY_ERROR".
   */
  readonly code: string;
  /** Kafka's number of the error. */
  readonly errorCode: number;
  /** Whether the same call may succeed later. */
  readonly retriable: boolean;
  /**
   * Set when a `send` of several records fails. Holds the partition and offset of each stored record, and null for each
   * failed record.
   */
  readonly sent?: readonly (Sent | null)[];
  /** The indexes of the failed records of a `send` that may be stored, because a response is missing. */
  readonly unconfirmed?: readonly number[];
  /** Set when a key or value does not have its format. */
  readonly record?: UnreadableRecord;
  /** Set when an admin operation fails while it changes the cluster: the result of each change. */
  readonly changes?: Plan["changes"];
  /** Set when the plan of `ifPlan` is stale: the plan that would run now. */
  readonly plan?: Plan;
}

export function isKafkaError(error: unknown): error is KafkaError;

/**
 * Connects to a cluster. Each bootstrap address has the form `HOST:PORT`. Resolves when one of these brokers has
 * responded and accepted the login.
 */
export function connect(bootstrap: string | readonly string[], options?: ConnectOptions): Promise<Client>;
