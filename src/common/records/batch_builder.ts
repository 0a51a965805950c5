/** Builds a batch of magic 2 from records, appended one by one. */

import { viewOf } from "../core/bytes/buffers.ts";
import { assert } from "../core/assert.ts";
import { ByteWriter, encodeUtf8 } from "../core/bytes/bytes.ts";
import { type Long, subtractLongs } from "../core/bytes/long.ts";
import {
  BASE_TIMESTAMP_AT,
  BATCH_HEADER_BYTES,
  type BatchView,
  LOG_OVERHEAD_BYTES,
  NO_PRODUCER_EPOCH,
  NO_PRODUCER_ID,
  NO_SEQUENCE,
  NO_TIMESTAMP,
  setMaxTimestamp,
  type TimestampType,
  writeCrc,
} from "./batch.ts";
import { compress, compressionId, type CompressionName } from "./compression/codec.ts";
import type { RecordCursor, RecordHeader } from "./record.ts";

/**
 * The header fields of the batch to build. The defaults are those of a producer without idempotence or transactions.
 */
export interface BatchOptions {
  readonly baseOffset?: number;
  readonly compression?: CompressionName;
  readonly compressionLevel?: number;
  readonly timestampType?: TimestampType;
  /** With LogAppendTime, the time (milliseconds) that all records get. */
  readonly logAppendTimestamp?: Long;
  readonly partitionLeaderEpoch?: number;
  readonly producerId?: Long;
  readonly producerEpoch?: number;
  readonly baseSequence?: number;
  readonly isTransactional?: boolean;
  readonly isControl?: boolean;
  /** KIP-534: the time (milliseconds) from which compaction may drop the tombstones in the batch. */
  readonly deleteHorizonMs?: number;
}

/** A record to append. It gets the next offset, unless the caller passes an offset separately. */
export interface RecordToAppend {
  readonly timestamp: Long;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers?: readonly RecordHeader[] | undefined;
}

/** A record whose key and value lie in one buffer, such as a line of input. One object may describe many in turn. */
export class RecordRanges {
  readonly bytes: Uint8Array;
  readonly view: DataView;
  /** The encoded headers. */
  readonly tail: Uint8Array;
  readonly timestamp: number;
  /** Both are -1 for a record without a key. */
  keyAt = -1;
  keyEnd = -1;
  valueAt = 0;
  valueEnd = 0;

  constructor(bytes: Uint8Array, headers: readonly RecordHeader[], timestamp: number) {
    this.bytes = bytes;
    this.view = viewOf(bytes);
    this.timestamp = timestamp;
    const keys = encodeKeys(headers);
    this.tail = new Uint8Array(headersBytes(headers, keys));
    putHeaders(this.tail, 0, headers, keys);
  }
}

/** A saved state of the builder, to which `rewind` can return. */
interface BatchMark {
  readonly bytes: number;
  readonly count: number;
  readonly lastOffsetDelta: number;
  readonly baseTimestamp: Long;
  readonly maxTimestamp: Long;
}

/** Up to this length, a loop copies bytes faster than a call into the engine. */
const MAX_LOOPED_BYTES = 24;
const NO_KEYS: readonly Uint8Array[] = [];
const NO_HEADERS: readonly RecordHeader[] = [];
/** All builders write their headers here, because a new buffer costs more than the header. */
const header = new ByteWriter(BATCH_HEADER_BYTES);

/** Returns the size in bytes of the 32-bit `value` as a zigzag varint. */
function varintBytes(value: number): number {
  return uvarintBytes(((value << 1) ^ (value >> 31)) >>> 0);
}

function uvarintBytes(value: number): number {
  return value < 0x80 ? 1 : value < 0x4000 ? 2 : value < 0x200000 ? 3 : value < 0x10000000 ? 4 : 5;
}

/** Returns the size in bytes of the 64-bit `value` as a zigzag varint. */
function varlongBytes(value: Long): number {
  let bytes = 1;
  if (typeof value === "bigint") {
    for (let rest = value < 0n ? ~value : value; rest >= 64n; rest >>= 7n) bytes++;
    return bytes;
  }
  for (let rest = value < 0 ? -(value + 1) : value; rest >= 64; rest = Math.floor(rest / 128)) bytes++;
  return bytes;
}

/**
 * Collects records and builds the batch. By default, offsets are consecutive from the base offset. The caller may
 * instead pass explicit offsets with gaps, as compaction does. The builder can be reused after {@link reset}.
 */
export class BatchBuilder {
  #options: BatchOptions;
  #records: ByteWriter;
  #count = 0;
  #lastOffsetDelta = -1;
  #baseTimestamp: Long = NO_TIMESTAMP;
  #maxTimestamp: Long = NO_TIMESTAMP;

  constructor(options: BatchOptions = {}) {
    this.#options = options;
    // Space for the header is reserved in front, so that an uncompressed batch is built in place.
    this.#records = new ByteWriter(1024);
    this.reset(options);
  }

  /** Starts another batch, keeping the buffer. */
  reset(options: BatchOptions = this.#options): void {
    this.#options = options;
    this.#records.reset();
    this.#records.claim(BATCH_HEADER_BYTES);
    this.#count = 0;
    this.#lastOffsetDelta = -1;
    this.#baseTimestamp = options.deleteHorizonMs ?? NO_TIMESTAMP;
    this.#maxTimestamp = NO_TIMESTAMP;
  }

  /** The current state of the batch, for {@link rewind}. */
  mark(): BatchMark {
    return {
      bytes: this.#records.position,
      count: this.#count,
      lastOffsetDelta: this.#lastOffsetDelta,
      baseTimestamp: this.#baseTimestamp,
      maxTimestamp: this.#maxTimestamp,
    };
  }

  /** Removes the records that were appended after `mark` was called. */
  rewind({ bytes, count, lastOffsetDelta, baseTimestamp, maxTimestamp }: BatchMark): void {
    this.#records.position = bytes;
    this.#count = count;
    this.#lastOffsetDelta = lastOffsetDelta;
    this.#baseTimestamp = baseTimestamp;
    this.#maxTimestamp = maxTimestamp;
  }

  get count(): number {
    return this.#count;
  }

  /** The current size of the batch without compression, including the header. */
  get uncompressedBytes(): number {
    return this.#records.position;
  }

  /** An upper bound for {@link uncompressedBytes} after `record` is appended. */
  uncompressedBytesWith(record: RecordToAppend): number {
    // The numbers are the maximum sizes of a record's fields: length (5), timestamp delta (10), offset delta (5) and
    // attributes (1).
    return this.#records.position + 5 + 10 + 5 + 1 +
      bodyBytes(record, encodeKeys(record.headers ?? NO_HEADERS));
  }

  /** Appends a record at the next offset. */
  append(record: RecordToAppend): void {
    this.#appendDelta(this.#lastOffsetDelta + 1, record);
  }

  /** Appends a record at the next offset. */
  appendRanges({ view, keyAt, keyEnd, valueAt, valueEnd, tail, timestamp }: RecordRanges): void {
    const keyLength = keyAt < 0 ? -1 : keyEnd - keyAt;
    const valueLength = valueEnd - valueAt;
    const length = varintBytes(keyLength) + (keyEnd - keyAt) + varintBytes(valueLength) + valueLength;
    const tailLength = tail.length;
    this.#beginRecord(this.#lastOffsetDelta + 1, timestamp, length + tailLength);
    const writer = this.#records;
    const { buffer } = writer;
    let at = putVarint(buffer, writer.position, keyLength);
    at = putRange(writer, at, view, keyAt, keyEnd);
    at = putRange(writer, putVarint(buffer, at, valueLength), view, valueAt, valueEnd);
    for (let index = 0; index < tailLength; index++) buffer[at++] = tail[index]!;
    writer.position = at;
  }

  /** Appends a record at a given offset, which must be above the last one. */
  appendAt(offset: number, record: RecordToAppend): void {
    this.#appendDelta(offset - (this.#options.baseOffset ?? 0), record);
  }

  /** Appends the cursor's record with its offset and timestamp. The key, value and headers are copied byte for byte. */
  appendFrom(cursor: Pick<RecordCursor, "payload" | "bodyAt" | "endAt" | "offset" | "timestamp">): void {
    const body = cursor.payload.subarray(cursor.bodyAt, cursor.endAt);
    this.#beginRecord(cursor.offset - (this.#options.baseOffset ?? 0), cursor.timestamp, body.length);
    this.#records.writeRaw(body);
  }

  /**
   * Sets the batch's last offset to `offset`, which may be above the last record's offset. Compaction uses this to keep
   * the original offset range.
   */
  keepLastOffset(offset: number): void {
    const delta = offset - (this.#options.baseOffset ?? 0);
    assert(delta >= this.#lastOffsetDelta, `the last offset of a batch cannot go back to ${offset}`);
    this.#lastOffsetDelta = delta;
  }

  /** The records so far, uncompressed: a view that is valid until the next append. */
  get payload(): Uint8Array {
    return this.#records.written.subarray(BATCH_HEADER_BYTES);
  }

  /**
   * Builds the batch in a new buffer. The builder may then be reset and reused. Pass `compressed` if {@link payload}
   * has already been compressed.
   */
  build(compressed?: Uint8Array): Uint8Array<ArrayBuffer> {
    const codec = this.#options.compression ?? "none";
    const written = this.#records.written;
    if (codec === "none" || this.#count === 0) {
      const batch = written.slice();
      this.#writeHeader(batch, 0);
      return batch;
    }
    const payload = compressed ?? compress(codec, this.payload, this.#options.compressionLevel);
    const batch = new Uint8Array(BATCH_HEADER_BYTES + payload.length);
    batch.set(payload, BATCH_HEADER_BYTES);
    this.#writeHeader(batch, compressionId(codec));
    return batch;
  }

  #appendDelta(offsetDelta: number, record: RecordToAppend): void {
    const headers = record.headers ?? NO_HEADERS;
    const keys = encodeKeys(headers);
    this.#beginRecord(offsetDelta, record.timestamp, bodyBytes(record, keys));
    const writer = this.#records;
    const { buffer } = writer;
    const at = putNullable(buffer, putNullable(buffer, writer.position, record.key), record.value);
    writer.position = putHeaders(buffer, at, headers, keys);
  }

  /** Writes the fields before the key, and makes room for `bodyLength` more bytes. */
  #beginRecord(offsetDelta: number, timestamp: Long, bodyLength: number): void {
    // A lazy message for `assert` would allocate a closure for every record.
    if (!(offsetDelta > this.#lastOffsetDelta && offsetDelta < 0x7fffffff)) {
      assert(false, `a record's offset delta must go up from ${this.#lastOffsetDelta}, got ${offsetDelta}`);
    }
    if (this.#count === 0 && this.#options.deleteHorizonMs === undefined) this.#baseTimestamp = timestamp;
    const timestampDelta = subtractLongs(timestamp, this.#baseTimestamp);
    this.#lastOffsetDelta = offsetDelta;
    this.#count++;
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp;
    const writer = this.#records;
    const length = 1 + varlongBytes(timestampDelta) + varintBytes(offsetDelta) + bodyLength;
    writer.ensure(5 + length);
    const { buffer } = writer;
    const at = putVarint(buffer, writer.position, length);
    buffer[at] = 0;
    writer.position = at + 1;
    writer.writeVarlong(timestampDelta);
    writer.position = putVarint(buffer, writer.position, offsetDelta);
  }

  #writeHeader(batch: Uint8Array<ArrayBuffer>, codecId: number): void {
    const options = this.#options;
    const isAppendTime = options.timestampType === "LogAppendTime";
    const attributes = codecId | (isAppendTime ? 8 : 0) | (options.isTransactional ? 16 : 0) |
      (options.isControl ? 32 : 0) | (options.deleteHorizonMs === undefined ? 0 : 64);
    header.reset();
    header.writeInt64(options.baseOffset ?? 0);
    header.writeInt32(batch.length - LOG_OVERHEAD_BYTES);
    header.writeInt32(options.partitionLeaderEpoch ?? -1);
    header.writeInt8(2);
    header.writeUint32(0);
    header.writeInt16(attributes);
    header.writeInt32(this.#lastOffsetDelta);
    header.writeLong(this.#baseTimestamp);
    header.writeLong(isAppendTime ? options.logAppendTimestamp ?? NO_TIMESTAMP : this.#maxTimestamp);
    header.writeLong(options.producerId ?? NO_PRODUCER_ID);
    header.writeInt16(options.producerEpoch ?? NO_PRODUCER_EPOCH);
    header.writeInt32(options.baseSequence ?? NO_SEQUENCE);
    header.writeInt32(this.#count);
    batch.set(header.written);
    writeCrc(batch, 0);
  }
}

/** The header fields of a batch, for building another batch with the same position and producer. */
export function headerOf(batch: BatchView): BatchOptions {
  return {
    baseOffset: batch.baseOffset,
    timestampType: batch.timestampType,
    logAppendTimestamp: batch.maxTimestamp,
    partitionLeaderEpoch: batch.partitionLeaderEpoch,
    producerId: batch.producerId,
    producerEpoch: batch.producerEpoch,
    baseSequence: batch.baseSequence,
    isTransactional: batch.isTransactional,
    isControl: batch.isControl,
  };
}

/**
 * Builds an empty batch with the same offset range and largest timestamp as `batch`. Compaction writes it in place of a
 * batch whose records were all removed. The default `header` also keeps the producer's last sequence number.
 */
export function emptyBatchOf(batch: BatchView, header = headerOf(batch)): Uint8Array<ArrayBuffer> {
  const builder = new BatchBuilder(header);
  builder.keepLastOffset(batch.lastOffset);
  const bytes = builder.build();
  setMaxTimestamp(bytes, 0, { type: batch.timestampType, maxTimestampMs: batch.maxTimestamp });
  return bytes;
}

/**
 * Builds a batch without records whose base timestamp is `mark`, which distinguishes it from the empty batches that
 * compaction leaves.
 */
export function markedEmptyBatch(
  { lastOffset, mark, timestamp, ...header }: Record<
    "baseOffset" | "lastOffset" | "partitionLeaderEpoch" | "mark" | "timestamp",
    number
  >,
): Uint8Array<ArrayBuffer> {
  const builder = new BatchBuilder(header);
  builder.keepLastOffset(lastOffset);
  const bytes = builder.build();
  new DataView(bytes.buffer, bytes.byteOffset).setBigInt64(BASE_TIMESTAMP_AT, BigInt(mark));
  // The checksum covers both timestamps, and this call updates it.
  setMaxTimestamp(bytes, 0, { type: "CreateTime", maxTimestampMs: timestamp });
  return bytes;
}

/** The header names that were encoded last. Consecutive records nearly always have the same ones. */
let lastNames: readonly string[] = [];
let lastKeys = NO_KEYS;

function encodeKeys(headers: readonly RecordHeader[]): readonly Uint8Array[] {
  if (headers.length === 0) return NO_KEYS;
  let isSame = headers.length === lastNames.length;
  for (let index = 0; isSame && index < headers.length; index++) {
    isSame = headers[index]!.key === lastNames[index];
  }
  if (isSame) return lastKeys;
  lastNames = headers.map(({ key }) => key);
  return lastKeys = lastNames.map(encodeUtf8);
}

/** Returns the encoded size of a record's key, value and headers. */
function bodyBytes(record: RecordToAppend, headerKeys: readonly Uint8Array[]): number {
  return nullableBytes(record.key) + nullableBytes(record.value) +
    headersBytes(record.headers ?? NO_HEADERS, headerKeys);
}

function headersBytes(headers: readonly RecordHeader[], keys: readonly Uint8Array[]): number {
  let size = varintBytes(keys.length);
  for (let index = 0; index < keys.length; index++) {
    size += nullableBytes(keys[index]!) + nullableBytes(headers[index]!.value);
  }
  return size;
}

function nullableBytes(value: Uint8Array | null): number {
  return value === null ? 1 : varintBytes(value.length) + value.length;
}

// These functions write into space that is already reserved, and return the position after their bytes.

function putVarint(buffer: Uint8Array, start: number, value: number): number {
  let at = start;
  let rest = (value << 1) ^ (value >> 31);
  for (; rest >>> 7 !== 0; rest >>>= 7) buffer[at++] = rest | 0x80;
  buffer[at] = rest;
  return at + 1;
}

function putNullable(buffer: Uint8Array, start: number, value: Uint8Array | null): number {
  if (value === null) return putVarint(buffer, start, -1);
  const { length } = value;
  const at = putVarint(buffer, start, length);
  if (length > MAX_LOOPED_BYTES) buffer.set(value, at);
  else for (let index = 0; index < length; index++) buffer[at + index] = value[index]!;
  return at + length;
}

function putHeaders(
  buffer: Uint8Array,
  start: number,
  headers: readonly RecordHeader[],
  keys: readonly Uint8Array[],
): number {
  let at = putVarint(buffer, start, keys.length);
  for (let index = 0; index < keys.length; index++) {
    at = putNullable(buffer, putNullable(buffer, at, keys[index]!), headers[index]!.value);
  }
  return at;
}

function putRange(writer: ByteWriter, at: number, source: DataView, from: number, to: number): number {
  if (from === to) return at;
  writer.position = at;
  writer.writeRange(source, from, to);
  return writer.position;
}
