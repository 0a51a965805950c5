/** The options, results and errors of an append to a partition log. */

import type { Long } from "../../../common/core/bytes/long.ts";
import type { MarkerOptions, ProducerFault, VerificationGuard } from "../producers/producer_state.ts";

/** Why an append was refused. Nothing was written. The broker maps each to a Kafka error code. */
export type AppendError =
  /** CORRUPT_MESSAGE: the bytes are not whole batches, or a checksum is wrong. */
  | "corrupt-message"
  /** MESSAGE_TOO_LARGE: a batch is larger than `max.message.bytes`. */
  | "message-too-large"
  /** RECORD_LIST_TOO_LARGE: the batches do not fit `segment.bytes`. */
  | "record-list-too-large"
  /**
   * INVALID_RECORD: magic 0 or 1, mismatched record counts, malformed records, control records from a client, or a
   * missing key in a compacted topic.
   */
  | "invalid-record"
  /**
   * INVALID_TIMESTAMP: a timestamp differs from the broker's time by more than `message.timestamp.before.max.ms` or
   * `message.timestamp.after.max.ms` allows.
   */
  | "invalid-timestamp"
  /** The batch conflicts with the stored state of its producer; see {@link ProducerFault}. */
  | ProducerFault
  /** Internal: the records are too large to check synchronously, so the caller must run `checkInSlices` first. */
  | "needs-slices"
  /** On a follower: a batch starts below the log end offset or overlaps the previous batch. */
  | "unexpected-offset"
  /** KAFKA_STORAGE_ERROR, retriable: the disk is full, or too many files are open. Reads still work. */
  | "no-space"
  /** KAFKA_STORAGE_ERROR: the log is offline. */
  | "storage-error";

/** The result of a successful append. */
export interface Appended {
  readonly error: null;
  readonly baseOffset: number;
  readonly lastOffset: number;
  /**
   * If the topic uses LogAppendTime, the timestamp that the log assigned to the records, in milliseconds. Otherwise -1.
   */
  readonly logAppendTimeMs: number;
  readonly logStartOffset: number;
  /** True when an idempotent producer repeated a batch: the offsets are those of the first append. */
  readonly duplicate: boolean;
}

/** The result of a rejected append. Nothing was written. */
export interface AppendRefused {
  readonly error: AppendError;
  readonly message: string;
  /** The invalid records, when individual records caused the rejection (KIP-467). */
  readonly records?: readonly RefusedRecord[];
}

/** A record that may not be appended. */
export interface RefusedRecord {
  /** The record's index in the batch, starting at 0. */
  readonly index: number;
  readonly message: string;
}

/** The result of checking a batch whose records are all valid. */
export interface SoundRecords {
  /** A corrected copy of the batch. Null if the batch was already correct, or was corrected in place. */
  readonly rewritten: Uint8Array | null;
  /** The largest timestamp of the records. */
  readonly maxTimestamp: Long;
  /** Whether a record has the header of a delayed job. */
  readonly hasDueTime: boolean;
}

export type AppendResult = Appended | AppendRefused;

/**
 * The source of the batches. If the source is a client, control records are rejected and the producer's sequence
 * numbers are checked.
 */
export type AppendOrigin = "client" | "coordinator" | "raft";

export interface AppendOptions {
  /** The leader epoch to write into each batch. */
  readonly leaderEpoch: number;
  /** "client" by default. */
  readonly origin?: AppendOrigin | undefined;
  /**
   * The result of verifying this batch's transaction with the transaction coordinator (KIP-890):
   * - A guard object: the coordinator has verified the transaction.
   * - Null: no verification was needed, because the transaction was already open in this log. The append checks that it
   *   is still open.
   * - Undefined: the append does not check the transaction.
   */
  readonly guard?: VerificationGuard | null | undefined;
  /** The result of `checkInSlices`, for a batch whose records were checked before the append. */
  readonly checked?: SoundRecords | undefined;
  /** Options that apply only to transaction markers. */
  readonly marker?: MarkerOptions | undefined;
}
