/** The options, records and reports of a producer. */

import type { PartitionerName } from "../partitioner.ts";
import type { Long } from "../../common/core/bytes/long.ts";
import type { CompressionName } from "../../common/records/compression/codec.ts";
import type { RecordHeader } from "../../common/records/record.ts";
import type { Transaction } from "../transactions/transaction.ts";
import type { SendBuffer } from "./send_buffer.ts";
import type { Withdrawal } from "./withdrawal.ts";

/** The options of a producer. Most names and defaults follow Kafka's Java client. */
export interface ProducerOptions {
  /**
   * How many replicas must have a record before it is acknowledged. -1 means all in-sync replicas, 1 means the leader,
   * and 0 means none.
   */
  readonly acks: -1 | 0 | 1;
  /**
   * Whether the producer is idempotent, so that retries neither duplicate nor reorder records (KIP-98). Requires `acks`
   * -1.
   */
  readonly idempotent: boolean;
  readonly compression: CompressionName;
  /** The size of a batch, in bytes before compression. */
  readonly batchBytes: number;
  /** The size to which batches grow while earlier ones are waiting. By default they do not grow. */
  readonly maxBatchBytes?: number;
  /** How long to wait for more records when a batch is not full, in milliseconds. */
  readonly lingerMs: number;
  /**
   * Whether independent callers share this producer. If so, records from one iteration of the event loop are sent
   * together, and an invalid record does not fail the others.
   */
  readonly isShared: boolean;
  /** Whether metadata requests allow brokers to create missing topics automatically. */
  readonly createsTopics: boolean;
  /**
   * Whether the first record that finds its topic deleted may create it again. Otherwise that record fails, which tells
   * a long-running sender that its earlier records are gone.
   */
  readonly recreatesTopics?: boolean;
  /** Called when the producer drops its state for a topic that it has not used for a while. */
  readonly onTopicForgotten?: (topic: string) => void;
  /** The maximum number of requests in flight to one broker. */
  readonly maxInFlight: number;
  /**
   * How many bytes of records may be buffered. When the buffer is full, {@link Producer.send} returns a promise that
   * the caller must await.
   */
  readonly bufferBytes: number;
  /** A limit that several producers may share. Records that exceed it fail at once with `BufferFullError`. */
  readonly buffer?: SendBuffer;
  /** Chooses the partition of a record that names none; null spreads records as if they had no key. */
  readonly partitioner?:
    | ((record: ProducerRecord, topic: string, count: number) => number | null)
    | undefined;
  /** The maximum size of one record. A request with several batches stays below this size, and below 1 MiB. */
  readonly maxRequestBytes: number;
  /** How long the broker may wait for its replicas, in milliseconds. */
  readonly requestTimeoutMs: number;
  /**
   * How long a record may be retried after {@link Producer.send}, in milliseconds. After this time the record fails.
   */
  readonly deliveryTimeoutMs: number;
  /**
   * Whether that time restarts while the records ahead make progress, so that a backlog on a slow link does not fail.
   * True by default unless `deliveryTimeoutMs` is given.
   */
  readonly timesOutOnSilence?: boolean;
  /** The first back-off before a batch is sent again, in milliseconds. */
  readonly retryBackoffMs: number;
  /** The transaction that all records belong to. After one record has failed, the producer sends no further records. */
  readonly transaction?: Transaction;
  /** Called for every batch that was stored or has failed. */
  readonly onDelivery?: (report: DeliveryReport) => void;
}

/** The largest batch that every release of Kafka accepts by default. */
export const GROWN_BATCH_BYTES = 1_000_000;

export const defaultProducerOptions: ProducerOptions = {
  acks: -1,
  idempotent: true,
  compression: "none",
  batchBytes: 16_384,
  lingerMs: 5,
  isShared: false,
  createsTopics: true,
  maxInFlight: 5,
  bufferBytes: 33_554_432,
  maxRequestBytes: 1_048_576,
  requestTimeoutMs: 30_000,
  deliveryTimeoutMs: 120_000,
  retryBackoffMs: 100,
};

/** A record to send. */
export interface ProducerRecord {
  readonly key: Uint8Array | null;
  /** The record's value; null for a tombstone. */
  readonly value: Uint8Array | null;
  readonly headers?: readonly RecordHeader[];
  /** The client whose hash places the key, if not Java's. */
  readonly hash?: PartitionerName | undefined;
  /** The record's timestamp in milliseconds since 1970. Default: the current time. */
  readonly timestamp?: Long | undefined;
  /** The target partition. By default the key selects it. */
  readonly partition?: number | undefined;
  /** When the delivery timeout began, on the monotonic clock. Default: now. */
  readonly sinceMs?: number | undefined;
  /** Lets the caller take the record back. It works only for a record with a callback. */
  readonly withdrawal?: Withdrawal | undefined;
}

/** The result for one record. */
export interface RecordResult {
  readonly partition: number;
  /**
   * The record's offset, or -1 if it is unknown. The offset is unknown with acks=0, and if the broker recognized a
   * duplicate but no longer knew its offset.
   */
  readonly offset: number;
  /** The timestamp that the broker assigned, in Unix milliseconds; -1 if the record keeps the producer's timestamp. */
  readonly logAppendTimeMs: number;
  /** Why the record has failed, or null. */
  readonly error: Error | null;
  /** Set with an error if an earlier attempt may have stored the record. */
  readonly mayBeStored?: true;
}

/** Called once with the result of a record. */
export type RecordCallback = (result: RecordResult) => void;

/** The result for the records of one batch. */
export interface DeliveryReport {
  readonly topic: string;
  readonly partition: number;
  readonly count: number;
  /** The offset of the first record; -1 when unknown. */
  readonly baseOffset: number;
  /** Why the batch has failed, or null. */
  readonly error: Error | null;
  /** Set with an error if the records are unconfirmed: an attempt without a response may have stored them. */
  readonly mayBeStored?: true;
}
