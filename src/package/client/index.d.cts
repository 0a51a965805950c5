/// <reference lib="esnext.disposable" />
/** A client for Sluice and Apache Kafka: `import { connect } from "sluice/client"`. */

import type { Operations, Plan } from "./admin.cjs";

/** Milliseconds, or a text such as "500ms" or "5m". */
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
   * Aborting this signal rejects the call with the signal's reason. A request that was already sent may still take
   * effect.
   */
  readonly signal?: Signal | undefined;
}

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
  /** The SASL credentials. Without `mechanism`, the client uses the best mechanism that the brokers offer. */
  readonly sasl?: {
    readonly username: string;
    readonly password: string;
    readonly mechanism?: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
  } | undefined;
  /** Kafka's `security.protocol`, `ssl.*` and `sasl.*` client configs, for key stores, OAuth and delegation tokens. */
  readonly configs?: Readonly<Record<string, string>> | undefined;
  /** The URL of the schema registry. By default, the client uses the cluster's built-in registry. */
  readonly registry?: string | undefined;
  readonly compression?: "none" | "gzip" | "snappy" | "lz4" | "zstd" | undefined;
  /** How long to try to reach any broker; 10 s by default. */
  readonly timeout?: Duration | undefined;
  /** How long a transaction may be open before the brokers abort it; 1 minute by default. */
  readonly transactionTimeout?: Duration | undefined;
  /**
   * Called with a message when a job fails, or when the client meets a problem from which it recovers. By default,
   * these messages go to standard error.
   */
  readonly onWarning?: ((message: string) => void) | undefined;
}

/**
 * The serialization format of keys or values. Without a format, these defaults apply:
 * - Writing: strings and bytes are written unchanged, and everything else as JSON.
 * - Reading: a value that is valid JSON is parsed. Keys and all other values are returned as strings, or as bytes if
 *   they are not valid UTF-8.
 */
export type Format<T> =
  | "json"
  | "json-bigint"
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
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>> | readonly Header[] | undefined;
  /** The target partition. By default, the key determines the partition, in the same way as in Kafka's Java client. */
  readonly partition?: number | undefined;
  /** Milliseconds since 1970; now by default. */
  readonly timestamp?: number | undefined;
  /**
   * Delays the delivery to workers ({@link Client.work}) by this duration. Ordinary consumers get the record at once.
   * Apache Kafka ignores the delay.
   */
  readonly delay?: Duration | undefined;
}

export interface SendOptions<V = unknown, K = unknown> extends Formats<V, K>, CallOptions {}

/** The partition and offset of a stored record. */
export interface Sent {
  readonly partition: number;
  /**
   * The record's offset. It is -1 if the broker recognized a retry as a duplicate but no longer knew the original
   * offset.
   */
  readonly offset: number;
}

export interface Sender {
  /**
   * Sends one record, and resolves when all in-sync replicas have it. Records are stored in the order of the calls, and
   * retries create no duplicates.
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

export interface ReceivedRecord<V = unknown, K = string> {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since 1970. */
  readonly timestamp: number;
  readonly key: K | null;
  /** The record's value; null for a tombstone. If the topic has tombstones, add `| null` to the type `V`. */
  readonly value: V;
  /** The headers as text. If a header name occurs several times, the last value is used. */
  readonly headers: Readonly<Record<string, string | null | undefined>>;
  readonly rawHeaders: readonly Header[];
}

export interface ConsumeOptions<V = unknown, K = string> extends Formats<V, K> {
  /**
   * The consumer group. Its members share the partitions and commit their offsets. Without a group, the consumer reads
   * all partitions.
   */
  readonly group?: string | undefined;
  /** Where to start reading a partition that has no committed offset; "start" by default. */
  readonly from?: "start" | "end" | Date | undefined;
  /**
   * Set this to false to commit offsets manually, with {@link Consumer.commit} or {@link Transaction.commitOffsets}.
   */
  readonly autoCommit?: boolean | undefined;
  /** "read_committed" by default. */
  readonly isolation?: "read_committed" | "read_uncommitted" | undefined;
  /** The group protocol. The default is "consumer" (KIP-848) if the cluster supports it, and "classic" otherwise. */
  readonly protocol?: "consumer" | "classic" | undefined;
  /** Aborting this signal ends the `for await` loop after the current record, without an error. */
  readonly signal?: Signal | undefined;
}

/**
 * A consumer whose records are read with a single `for await` loop. A record counts as processed when the loop asks for
 * the next record.
 */
export interface Consumer<V = unknown, K = string>
  extends AsyncIterable<ReceivedRecord<V, K>>, AsyncDisposable {
  /** Commits the offsets of all records so far, including the current one. */
  commit(): Promise<void>;
  /**
   * Ends the `for await` loop and leaves the group. Exiting the loop, for example with `break`, also closes the
   * consumer.
   */
  close(): Promise<void>;
}

export interface Job<V = unknown, K = string> extends ReceivedRecord<V, K> {
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
  /** Aborted with a "TimeoutError" when the job has reached {@link WorkOptions.timeout}. */
  readonly signal: RuntimeSignal;
  /** Marks the record as rejected, so that it is not delivered again. This takes effect when the handler ends. */
  reject(reason?: string): void;
}

export interface WorkOptions<V = unknown, K = string> extends Formats<V, K> {
  /** The share group; `TOPIC-workers` by default. */
  readonly group?: string | undefined;
  /** How many jobs run at once; 1 by default. */
  readonly parallel?: number | undefined;
  /**
   * The time limit for one job; no limit by default. After this time, the worker stops waiting for the job and releases
   * its record for a retry.
   */
  readonly timeout?: Duration | undefined;
  /** Aborting this signal has the same effect as {@link Worker.close}. */
  readonly signal?: Signal | undefined;
}

export interface Worker extends AsyncDisposable {
  /** Resolves when the worker is closed, and rejects when it cannot continue. */
  readonly done: Promise<void>;
  /**
   * Stops taking records, and resolves when the running jobs are finished and acknowledged. When called from inside a
   * job, it resolves at once.
   */
  close(): Promise<void>;
}

export interface Transaction extends Sender {
  /** Like {@link Consumer.commit}, as part of the transaction. The consumer needs `autoCommit: false`. */
  commitOffsets(consumer: Consumer<unknown, unknown>): Promise<void>;
}

/** The operations of the REST API, by their ids in its OpenAPI document. */
export type Admin = Operations<CallOptions>;

export interface Client extends Sender, AsyncDisposable {
  consume<V = unknown, K = string>(
    topics: string | readonly string[],
    options?: ConsumeOptions<V, K>,
  ): Consumer<V, K>;
  /**
   * Consumes a topic as a queue, and calls `handle` for each record. If `handle` returns, the record is accepted. If
   * `handle` throws, the record is released for a retry.
   */
  work<V = unknown, K = string>(
    topic: string,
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
  /** Closes the client's consumers and workers, waits for pending transactions and records, and disconnects. */
  close(): Promise<void>;
}

/**
 * The error for a request that a broker rejected, or for a lost connection. Invalid arguments cause a `TypeError`
 * instead.
 */
export interface KafkaError extends Error {
  readonly name: "KafkaError";
  /** Kafka's name of the error, such as "TOPIC_AUTHORIZATION_FAILED"; "NETWORK_EXCEPTION" when no broker responds. */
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
