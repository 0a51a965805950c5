/// <reference lib="esnext.disposable" />
/** A client for Sluice and Apache Kafka: `import { connect } from "sluice/client"`. */

import type { Operations } from "./admin.cjs";

/** Milliseconds, or a text such as "500ms" or "5m". */
export type Duration = number | string;

/** An `AbortSignal`, declared without the types of Node or of browsers. */
export interface Signal {
  readonly aborted: boolean;
  readonly reason: unknown;
  addEventListener(type: "abort", listener: () => void): void;
  removeEventListener(type: "abort", listener: () => void): void;
}

/** The runtime's `AbortSignal` where its type is declared, so that `fetch` accepts it. */
type RuntimeSignal = typeof globalThis extends { AbortSignal: { prototype: infer Own } } ? Own : Signal;

export interface CallOptions {
  /** Rejects the call with the signal's reason. A request that was sent may still take effect. */
  readonly signal?: Signal | undefined;
}

export interface ConnectOptions extends CallOptions {
  /** The name of this client in logs and quotas; "sluice-client" by default. */
  readonly clientId?: string | undefined;
  /** True trusts the runtime's authorities. `ca`, `cert` and `key` are PEM text; `passphrase` decrypts the key. */
  readonly tls?:
    | boolean
    | { readonly ca?: string; readonly cert?: string; readonly key?: string; readonly passphrase?: string }
    | undefined;
  /** Without `mechanism` the client uses the best one that the brokers offer. */
  readonly sasl?: {
    readonly username: string;
    readonly password: string;
    readonly mechanism?: "PLAIN" | "SCRAM-SHA-256" | "SCRAM-SHA-512";
  } | undefined;
  /** Kafka's `security.protocol`, `ssl.*` and `sasl.*` client configs, for key stores, OAuth and delegation tokens. */
  readonly configs?: Readonly<Record<string, string>> | undefined;
  /** The URL of the schema registry; the cluster's own by default. */
  readonly registry?: string | undefined;
  readonly compression?: "none" | "gzip" | "snappy" | "lz4" | "zstd" | undefined;
  /** How long to try to reach any broker; 10 s by default. */
  readonly timeout?: Duration | undefined;
  /** How long a transaction may be open before the brokers abort it; 1 minute by default. */
  readonly transactionTimeout?: Duration | undefined;
  /** Gets failed jobs and problems from which the client recovers. By default they go to standard error. */
  readonly onWarning?: ((message: string) => void) | undefined;
}

/**
 * How keys or values become bytes. Without a format, text and bytes are written as they are and everything else as
 * JSON; values are read as JSON where they are JSON, and keys and values otherwise as text, or as bytes.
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
  /** The same with another subject, or with another Protobuf message than the first. */
  | { readonly subject?: string; readonly message?: string }
  | { serialize(value: T, topic: string): Uint8Array }
  | { deserialize(bytes: Uint8Array, topic: string): T };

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
  /** Null is a tombstone. */
  readonly value: V | null;
  readonly headers?: Readonly<Record<string, string | Uint8Array | null>> | readonly Header[] | undefined;
  /** By default the key selects the same partition as in Kafka's Java client. */
  readonly partition?: number | undefined;
  /** Milliseconds since 1970; now by default. */
  readonly timestamp?: number | undefined;
  /** Workers get the record after this time. Consumers, and workers on Apache Kafka, get it at once. */
  readonly delay?: Duration | undefined;
}

export interface SendOptions<V = unknown, K = unknown> extends Formats<V, K>, CallOptions {}

/** The place of a stored record. */
export interface Sent {
  readonly partition: number;
  /** -1 when a retry found the record stored and the broker no longer knew where. */
  readonly offset: number;
}

export interface Sender {
  /** Resolves when all in-sync replicas have the record. Records keep the order of the calls, and are stored once. */
  send<V, K>(topic: string, record: RecordToSend<V, K>, options?: SendOptions<V, K>): Promise<Sent>;
  /** Rejects when one of the records fails; {@link KafkaError.sent} lists the others, which only a transaction undoes. */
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
  /** Null for a tombstone: add `| null` to the type where a topic has some. */
  readonly value: V;
  /** As text. The last of several headers with one name counts. */
  readonly headers: Readonly<Record<string, string | null | undefined>>;
  readonly rawHeaders: readonly Header[];
}

export interface ConsumeOptions<V = unknown, K = string> extends Formats<V, K> {
  /** Its members share the partitions and commit their offsets. Without a group, all partitions are read. */
  readonly group?: string | undefined;
  /** Where partitions without a committed offset begin; "start" by default. */
  readonly from?: "start" | "end" | Date | undefined;
  /** False leaves commits to {@link Consumer.commit} or {@link Transaction.commitOffsets}. */
  readonly autoCommit?: boolean | undefined;
  /** "read_committed" by default. */
  readonly isolation?: "read_committed" | "read_uncommitted" | undefined;
  /** The protocol of the group; by default "consumer" (KIP-848) where the cluster has it. */
  readonly protocol?: "consumer" | "classic" | undefined;
  /** Ends the loop after the current record, without an error. */
  readonly signal?: Signal | undefined;
}

/** Records for one `for await` loop. A record counts as processed when the loop asks for the next one. */
export interface Consumer<V = unknown, K = string>
  extends AsyncIterable<ReceivedRecord<V, K>>, AsyncDisposable {
  /** Commits the offsets of all records so far, including the current one. */
  commit(): Promise<void>;
  /** Ends the loop and leaves the group. Leaving the loop does the same. */
  close(): Promise<void>;
}

export interface Job<V = unknown, K = string> extends ReceivedRecord<V, K> {
  /** 1 for the first delivery. */
  readonly deliveryCount: number;
  /** Aborted with a "TimeoutError" when the job has reached {@link WorkOptions.timeout}. */
  readonly signal: RuntimeSignal;
  /** Gives the record up when the handler ends: it is not delivered again. */
  reject(reason?: string): void;
}

export interface WorkOptions<V = unknown, K = string> extends Formats<V, K> {
  /** The share group; `TOPIC-workers` by default. */
  readonly group?: string | undefined;
  /** How many jobs run at once; 1 by default. */
  readonly parallel?: number | undefined;
  /** A job that takes longer is released for a retry, and the worker stops waiting for it. No limit by default. */
  readonly timeout?: Duration | undefined;
  /** Does the same as {@link Worker.close}. */
  readonly signal?: Signal | undefined;
}

export interface Worker extends AsyncDisposable {
  /** Resolves when the worker is closed, and rejects when it cannot continue. */
  readonly done: Promise<void>;
  /** Takes no more records, and resolves when the running jobs are finished and acknowledged; in a job, at once. */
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
  /** Runs `handle` for each record of a queue. Returning accepts the record; throwing releases it for a retry. */
  work<V = unknown, K = string>(
    topic: string,
    options: WorkOptions<V, K>,
    handle: (job: Job<V, K>) => unknown,
  ): Worker;
  /**
   * Commits when `run` returns, and aborts when it throws or a record fails. Transactions with one id run one after the
   * other. Another client that uses the id fences this one for good.
   */
  transaction<T>(
    id: string,
    run: (transaction: Transaction) => T | Promise<T>,
    options?: CallOptions,
  ): Promise<T>;
  readonly admin: Admin;
  /** Closes its consumers and workers, waits for its transactions and records, and disconnects. */
  close(): Promise<void>;
}

/** A refusal by a broker, or a lost connection. Invalid arguments are `TypeError`s instead. */
export interface KafkaError extends Error {
  readonly name: "KafkaError";
  /** Kafka's name of the error, such as "TOPIC_AUTHORIZATION_FAILED"; "NETWORK_EXCEPTION" when no broker responds. */
  readonly code: string;
  /** Kafka's number of the error. */
  readonly errorCode: number;
  /** Whether the same call may succeed later. */
  readonly retriable: boolean;
  /** After `send` of several records: the place of each one, or null if it has failed. */
  readonly sent?: readonly (Sent | null)[];
}

export function isKafkaError(error: unknown): error is KafkaError;

/** Resolves when one of the brokers, each `HOST:PORT`, has responded and accepted the login. */
export function connect(bootstrap: string | readonly string[], options?: ConnectOptions): Promise<Client>;
