/**
 * Validates, reads and changes the header of a record batch (magic 2, KIP-98) in place, without copying the batch.
 *
 * A batch begins with its offset and length, like every Kafka log entry. The CRC covers only the attributes field and
 * the bytes after it. So a leader can set the base offset and the leader epoch without computing a new CRC.
 *
 * Logs may still contain messages of magic 0 and 1, from before Kafka 0.11. This module treats such a message as a
 * batch: {@link BatchView} and {@link verifyBatch} handle it, and RecordCursor reads its records.
 */

import { ByteReader } from "../core/bytes/bytes.ts";
import { DecodeError } from "../core/errors.ts";
import type { Long } from "../core/bytes/long.ts";
import { extendCrc32 } from "./checksums/crc32.ts";
import { crc32c, extendCrc32c } from "./checksums/crc32c.ts";
import {
  MESSAGE_CRC_AT,
  messageAttributes,
  messageTimestamp,
  minMessageLength,
  wrappedMessages,
} from "./message.ts";

export const BASE_OFFSET_AT = 0;
export const BATCH_LENGTH_AT = 8;
const PARTITION_LEADER_EPOCH_AT = 12;
export const MAGIC_AT = 16;
export const CRC_AT = 17;
export const ATTRIBUTES_AT = 21;
export const LAST_OFFSET_DELTA_AT = 23;
export const BASE_TIMESTAMP_AT = 27;
export const MAX_TIMESTAMP_AT = 35;
const PRODUCER_ID_AT = 43;
const PRODUCER_EPOCH_AT = 51;
const BASE_SEQUENCE_AT = 53;
export const RECORDS_COUNT_AT = 57;
/**
 * The size of the batch header, which precedes the records. A valid log entry can be smaller than this, if it is a
 * message of magic 0 or 1.
 */
export const BATCH_HEADER_BYTES = 61;
/** The size of the offset and length fields at the start of a batch. `batchLength` does not include them. */
export const LOG_OVERHEAD_BYTES = 12;
/** The smallest value that `batchLength` can have. */
const MIN_BATCH_LENGTH = BATCH_HEADER_BYTES - LOG_OVERHEAD_BYTES;
/** The magic of record batches. A lower magic means a message in the old format. */
const BATCH_MAGIC = 2;

const COMPRESSION_MASK = 0x07;
const TIMESTAMP_TYPE_BIT = 0x08;
const TRANSACTIONAL_BIT = 0x10;
const CONTROL_BIT = 0x20;
const DELETE_HORIZON_BIT = 0x40;

/** The value of a missing producer id, epoch or sequence number. */
export const NO_PRODUCER_ID = -1;
export const NO_PRODUCER_EPOCH = -1;
export const NO_SEQUENCE = -1;
/** The timestamp of a record or batch that has none. */
export const NO_TIMESTAMP = -1;

/** The source of the timestamps: the producer (CreateTime, 0) or the broker at the append (LogAppendTime, 1). */
export type TimestampType = "CreateTime" | "LogAppendTime";

/**
 * The reasons why a batch can be invalid. For a produce request, Kafka returns these error codes:
 * - MESSAGE_TOO_LARGE for "too large".
 * - INVALID_RECORD for "old magic", "value out of range" and "counts differ".
 * - CORRUPT_MESSAGE for all other reasons.
 */
export type BatchFault =
  /** The remaining bytes are too few for a header, or too few for the length that the batch declares. */
  | "truncated"
  /** The batch's length field is too small to cover even the batch header. */
  | "length below header"
  /** The batch is larger than the caller allows. */
  | "too large"
  /** The bytes are a message of magic 0 or 1. Like Kafka 4, Sluice rejects such messages from producers (KIP-724). */
  | "old magic"
  | "bad magic"
  | "crc mismatch"
  /** An offset is negative or above 2^53-1, or a producer's batch has a negative record count. */
  | "value out of range"
  /** The record count of a producer's batch does not match its offset range. */
  | "counts differ"
  /** A batch from a producer specifies an unknown compression type in its attributes field. */
  | "unknown compression";

/** Options that enable or disable some checks of {@link verifyBatch}. */
export interface VerifyOptions {
  /** The largest batch allowed, header included. */
  readonly maxBytes?: number;
  /** The position at which the readable bytes end. Defaults to `bytes.length`. */
  readonly end?: number;
  /**
   * Set it for a batch from a producer, to enable additional checks. The batch must then have magic 2, offsets without
   * gaps, at least one record and a known compression type.
   *
   * Leave it unset for a batch that is already in a log, because Kafka serves any stored batch that has a correct
   * checksum.
   */
  readonly fromProducer?: boolean;
  /** Set it to false to skip the checksum, for bytes that were already verified. */
  readonly checkCrc?: boolean;
}

const FULL_CHECK: VerifyOptions = {};

/** Reads an int32 at `at` of `bytes`. */
function int32(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}

function int16(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) >> 16) | bytes[at + 1]!;
}

/** Reads an int64 as a number. Values beyond 2^53 are rounded. */
function int64(bytes: Uint8Array, at: number): number {
  const high = int32(bytes, at);
  const low = int32(bytes, at + 4);
  // Most values fit in 32 bits. Returning `low` for these avoids floating-point arithmetic, so the JavaScript engine
  // can keep them as integers.
  return high === low >> 31 ? low : high * 4294967296 + (low >>> 0);
}

/** Reads an int64 at full precision. */
function long(bytes: Uint8Array, at: number): Long {
  const value = int64(bytes, at);
  return Number.isSafeInteger(value) ? value : new ByteReader(bytes, at).readLong();
}

function setInt32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

function setInt64(bytes: Uint8Array, at: number, value: number): void {
  setInt32(bytes, at, value === (value | 0) ? value >> 31 : Math.floor(value / 4294967296));
  setInt32(bytes, at + 4, value >>> 0);
}

/**
 * Returns how many bytes to read for a batch header when `remaining` bytes are left. The result may be less than a full
 * header, because a whole old-format message can be smaller than a batch header.
 */
export function headerBytes(remaining: number): number {
  return Math.min(BATCH_HEADER_BYTES, remaining);
}

/**
 * Returns the total size of the batch at `at`, including its header. `bytes` must contain at least the batch's length
 * field.
 */
export function batchBytes(bytes: Uint8Array, at: number): number {
  return LOG_OVERHEAD_BYTES + int32(bytes, at + BATCH_LENGTH_AT);
}

/**
 * Checks the length and magic of the batch at `at`; returns null if the batch is complete. Call it before any function
 * that reads further fields or the next batch.
 */
export function checkFrame(bytes: Uint8Array, at: number, end: number = bytes.length): BatchFault | null {
  if (end - at < MAGIC_AT + 1) return "truncated";
  const length = int32(bytes, at + BATCH_LENGTH_AT);
  const magic = bytes[at + MAGIC_AT]!;
  if (magic > BATCH_MAGIC) return "bad magic";
  if (length < (magic === BATCH_MAGIC ? MIN_BATCH_LENGTH : minMessageLength(magic))) {
    return "length below header";
  }
  if (length + LOG_OVERHEAD_BYTES > end - at) return "truncated";
  return null;
}

/**
 * Validates the batch at `at` of `bytes`; null when it is valid. The checksum covers the records, but they are not
 * parsed.
 */
export function verifyBatch(bytes: Uint8Array, at: number, options = FULL_CHECK): BatchFault | null {
  const end = options.end ?? bytes.length;
  const { maxBytes } = options;
  if (maxBytes !== undefined && end - at >= LOG_OVERHEAD_BYTES && batchBytes(bytes, at) > maxBytes) {
    return "too large";
  }
  const frame = checkFrame(bytes, at, end);
  if (frame !== null) return frame;
  const { fromProducer = false } = options;
  if (fromProducer && bytes[at + MAGIC_AT] !== BATCH_MAGIC) return "old magic";
  if (options.checkCrc !== false) {
    const computed = checksumOf(bytes, at, at + batchBytes(bytes, at));
    if ((computed | 0) !== int32(bytes, at + crcAt(bytes[at + MAGIC_AT]!))) return "crc mismatch";
  }
  return checkOffsets(bytes, at) ?? (fromProducer ? checkProducerBatch(bytes, at) : null);
}

/** The position of a batch's checksum. */
function crcAt(magic: number): number {
  return magic === BATCH_MAGIC ? CRC_AT : MESSAGE_CRC_AT;
}

/** Computes the checksum of the batch at `at`, up to position `to`. Use {@link extendChecksum} to add further bytes. */
export function checksumOf(bytes: Uint8Array, at: number, to: number): number {
  return bytes[at + MAGIC_AT] === BATCH_MAGIC
    ? crc32c(bytes, at + ATTRIBUTES_AT, to)
    : extendCrc32(0, bytes, at + MAGIC_AT, to);
}

/** Extends the checksum of a batch of `magic` with `bytes`; `checksum` covers the preceding bytes. */
export function extendChecksum(checksum: number, magic: number, bytes: Uint8Array, length: number): number {
  return magic === BATCH_MAGIC
    ? extendCrc32c(checksum, bytes, 0, length)
    : extendCrc32(checksum, bytes, 0, length);
}

function checkOffsets(bytes: Uint8Array, at: number): BatchFault | null {
  const baseOffset = int64(bytes, at + BASE_OFFSET_AT);
  const delta = bytes[at + MAGIC_AT] === BATCH_MAGIC ? int32(bytes, at + LAST_OFFSET_DELTA_AT) : 0;
  const isInRange = baseOffset >= 0 && delta >= 0 && Number.isSafeInteger(baseOffset + delta);
  return isInRange ? null : "value out of range";
}

/** Runs the additional checks for a batch from a producer: compression type and record count. */
function checkProducerBatch(bytes: Uint8Array, at: number): BatchFault | null {
  if ((bytes[at + ATTRIBUTES_AT + 1]! & COMPRESSION_MASK) > 4) return "unknown compression";
  const count = int32(bytes, at + RECORDS_COUNT_AT);
  if (count < 0) return "value out of range";
  return count === int32(bytes, at + LAST_OFFSET_DELTA_AT) + 1 ? null : "counts differ";
}

/** Writes the first offset of the batch at `at`. The CRC does not cover it. */
export function setBaseOffset(bytes: Uint8Array, at: number, baseOffset: number): void {
  setInt64(bytes, at + BASE_OFFSET_AT, baseOffset);
}

/** Writes the leader epoch of the batch at `at`. The CRC does not cover it. */
export function setPartitionLeaderEpoch(bytes: Uint8Array, at: number, leaderEpoch: number): void {
  setInt32(bytes, at + PARTITION_LEADER_EPOCH_AT, leaderEpoch);
}

/** Sets the timestamp type and the largest timestamp (milliseconds) of the batch at `at`, and updates its CRC. */
export function setMaxTimestamp(
  bytes: Uint8Array,
  at: number,
  timestamp: { readonly type: TimestampType; readonly maxTimestampMs: Long },
): void {
  const attributesAt = at + ATTRIBUTES_AT + 1;
  const attributes = bytes[attributesAt]!;
  bytes[attributesAt] = timestamp.type === "LogAppendTime"
    ? attributes | TIMESTAMP_TYPE_BIT
    : attributes & ~TIMESTAMP_TYPE_BIT;
  const { maxTimestampMs } = timestamp;
  if (typeof maxTimestampMs === "number") setInt64(bytes, at + MAX_TIMESTAMP_AT, maxTimestampMs);
  else new DataView(bytes.buffer, bytes.byteOffset).setBigInt64(at + MAX_TIMESTAMP_AT, maxTimestampMs);
  writeCrc(bytes, at);
}

/** Writes the producer and the first sequence number of the batch at `at` (KIP-98), and updates its CRC. */
export function setProducer(
  bytes: Uint8Array,
  at: number,
  producer: { readonly id: Long; readonly epoch: number; readonly baseSequence: number },
): void {
  if (typeof producer.id === "number") setInt64(bytes, at + PRODUCER_ID_AT, producer.id);
  else new DataView(bytes.buffer, bytes.byteOffset).setBigInt64(at + PRODUCER_ID_AT, producer.id);
  bytes[at + PRODUCER_EPOCH_AT] = producer.epoch >> 8;
  bytes[at + PRODUCER_EPOCH_AT + 1] = producer.epoch;
  setInt32(bytes, at + BASE_SEQUENCE_AT, producer.baseSequence);
  writeCrc(bytes, at);
}

/** Sets the length of the batch at `at` so that it reaches to the end of `bytes`, and updates its CRC. */
export function setBatchLength(bytes: Uint8Array, at: number): void {
  setInt32(bytes, at + BATCH_LENGTH_AT, bytes.length - at - LOG_OVERHEAD_BYTES);
  writeCrc(bytes, at);
}

/** Computes and writes the CRC of the batch at `at`. */
export function writeCrc(bytes: Uint8Array, at: number): void {
  setInt32(bytes, at + crcAt(bytes[at + MAGIC_AT]!), checksumOf(bytes, at, at + batchBytes(bytes, at)));
}

/**
 * The fields of a batch header, read from the bytes on each access. The view is valid only after {@link checkFrame} has
 * returned null. A message of magic 0 or 1 appears as a batch that has one record, no epoch and no producer.
 */
export class BatchView {
  /** The bytes that hold the batch. */
  bytes: Uint8Array;
  /** The position of the batch in {@link bytes}. */
  at: number;

  constructor(bytes: Uint8Array, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  /**
   * The offset of the first record. Exception: for a compressed old-format message (see {@link isWrapper}), this is the
   * offset of the last record.
   */
  get baseOffset(): number {
    return int64(this.bytes, this.at + BASE_OFFSET_AT);
  }
  /** The value of the length field: the number of bytes after that field. {@link sizeBytes} is the total size. */
  get batchLength(): number {
    return int32(this.bytes, this.at + BATCH_LENGTH_AT);
  }
  /** The whole size of the batch. */
  get sizeBytes(): number {
    return LOG_OVERHEAD_BYTES + this.batchLength;
  }
  get partitionLeaderEpoch(): number {
    return this.isMessage ? -1 : int32(this.bytes, this.at + PARTITION_LEADER_EPOCH_AT);
  }
  get magic(): number {
    return this.bytes[this.at + MAGIC_AT]!;
  }
  /** True for a message of magic 0 or 1, from before Kafka had batches. */
  get isMessage(): boolean {
    return this.bytes[this.at + MAGIC_AT]! < BATCH_MAGIC;
  }
  /**
   * True for a compressed old-format message, which wraps other messages. Its header contains neither the number of
   * inner messages nor the offset of the first one.
   */
  get isWrapper(): boolean {
    return this.isMessage && this.compressionId !== 0;
  }
  /**
   * The stored checksum as an unsigned number: CRC32C for a batch, CRC32 for an old-format message. Reading it does not
   * verify it.
   */
  get crc(): number {
    return int32(this.bytes, this.at + crcAt(this.magic)) >>> 0;
  }
  get attributes(): number {
    return this.isMessage
      ? messageAttributes(this.bytes, this.at)
      : int16(this.bytes, this.at + ATTRIBUTES_AT);
  }
  /** The id of the compression type, 0 to 7; those above 4 are undefined. */
  get compressionId(): number {
    return this.attributes & COMPRESSION_MASK;
  }
  get timestampType(): TimestampType {
    return (this.attributes & TIMESTAMP_TYPE_BIT) === 0 ? "CreateTime" : "LogAppendTime";
  }
  get isTransactional(): boolean {
    return (this.attributes & TRANSACTIONAL_BIT) !== 0;
  }
  /** True for a batch of transaction markers or KRaft control records. Applications never see such a batch. */
  get isControl(): boolean {
    return (this.attributes & CONTROL_BIT) !== 0;
  }
  /**
   * Whether the base timestamp holds the delete horizon: the time after which compaction may remove the batch's
   * tombstones (KIP-534).
   */
  get hasDeleteHorizon(): boolean {
    return (this.attributes & DELETE_HORIZON_BIT) !== 0;
  }
  get lastOffsetDelta(): number {
    return this.isMessage ? 0 : int32(this.bytes, this.at + LAST_OFFSET_DELTA_AT);
  }
  get lastOffset(): number {
    return this.baseOffset + this.lastOffsetDelta;
  }
  get nextOffset(): number {
    return this.lastOffset + 1;
  }
  /** The base of the records' timestamp deltas, in milliseconds. */
  get baseTimestamp(): Long {
    return this.isMessage
      ? messageTimestamp(this.bytes, this.at)
      : long(this.bytes, this.at + BASE_TIMESTAMP_AT);
  }
  /** The largest timestamp of the records, in milliseconds. */
  get maxTimestamp(): Long {
    return this.isMessage
      ? messageTimestamp(this.bytes, this.at)
      : long(this.bytes, this.at + MAX_TIMESTAMP_AT);
  }
  /** The producer id; -1 if the producer is not idempotent. */
  get producerId(): Long {
    return this.isMessage ? NO_PRODUCER_ID : long(this.bytes, this.at + PRODUCER_ID_AT);
  }
  get producerEpoch(): number {
    return this.isMessage ? NO_PRODUCER_EPOCH : int16(this.bytes, this.at + PRODUCER_EPOCH_AT);
  }
  get baseSequence(): number {
    return this.isMessage ? NO_SEQUENCE : int32(this.bytes, this.at + BASE_SEQUENCE_AT);
  }
  /**
   * The sequence number of the last record; -1 if the batch has no sequence numbers. Sequence numbers wrap from 2^31-1
   * to 0.
   */
  get lastSequence(): number {
    const base = this.baseSequence;
    return base === NO_SEQUENCE ? NO_SEQUENCE : (base + this.lastOffsetDelta) % 2147483648;
  }
  /**
   * The number of records. It is 1 for any old-format message, even one that wraps several messages (see
   * {@link isWrapper}).
   */
  get recordsCount(): number {
    return this.isMessage ? 1 : int32(this.bytes, this.at + RECORDS_COUNT_AT);
  }
  /**
   * A view of the batch's records, still compressed if the batch is compressed. For an old-format message, the view
   * holds:
   * - the compressed inner messages, if the message is a wrapper,
   * - otherwise the whole message.
   *
   * RecordCursor reads all of these forms.
   */
  get payload(): Uint8Array {
    if (this.isMessage) return this.isWrapper ? wrappedMessages(this.view) : this.view;
    return this.bytes.subarray(this.at + BATCH_HEADER_BYTES, this.at + this.sizeBytes);
  }
  /** A view of the whole batch. */
  get view(): Uint8Array {
    return this.bytes.subarray(this.at, this.at + this.sizeBytes);
  }
}

/**
 * Iterates over the complete batches of a byte range. It checks lengths and magic but no checksums: call {@link
 * verifyBatch} for unverified bytes. Allocates nothing per batch.
 */
export class BatchCursor extends BatchView {
  /** The error that stopped the iteration before the end of the range; null if there was no error. */
  fault: BatchFault | null = null;
  /** The start of the next batch; after the iteration, the end of the last complete batch. */
  nextAt: number;
  readonly end: number;

  constructor(bytes: Uint8Array, from = 0, to: number = bytes.length) {
    super(bytes, from);
    this.nextAt = from;
    this.end = to;
  }

  /** Starts again at position 0 of `bytes`, even if the cursor was created with another `from`. */
  restart(): void {
    this.at = 0;
    this.nextAt = 0;
    this.fault = null;
  }

  /** Moves to the next whole batch; false when there is none. */
  next(): boolean {
    if (this.fault !== null || this.nextAt >= this.end) return false;
    this.fault = checkFrame(this.bytes, this.nextAt, this.end);
    if (this.fault !== null) return false;
    this.at = this.nextAt;
    this.nextAt += this.sizeBytes;
    return true;
  }
}

/**
 * Yields a separate view of each batch in `bytes`; the caller may keep the views. Throws {@link DecodeError} at the
 * first batch with an invalid length or magic; checksums are not verified. With `partialEnd`, an incomplete last batch
 * is ignored, as Fetch responses require.
 */
export function* batches(
  bytes: Uint8Array,
  options: { readonly partialEnd?: boolean } = {},
): Generator<BatchView> {
  const cursor = new BatchCursor(bytes);
  while (cursor.next()) yield new BatchView(bytes, cursor.at);
  if (cursor.fault === null || (cursor.fault === "truncated" && options.partialEnd === true)) return;
  throw new DecodeError(`cannot read record batch at ${cursor.nextAt}: ${cursor.fault}`);
}
