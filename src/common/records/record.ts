/** The records of a batch (KIP-98), read without copying. */

import { decodeUtf8 } from "../core/bytes/bytes.ts";
import { addLongs, type Long } from "../core/bytes/long.ts";
import { isSameList } from "../core/collections/lists.ts";
import { DecodeError } from "../core/errors.ts";
import { type CompressionName, compressionName, decompress } from "./compression/codec.ts";
import type { BatchView } from "./batch.ts";
import { batchOfMessage } from "./message_set.ts";
import { VarintReader } from "./varint_reader.ts";

/** A record header. Kafka's header keys are strings; a key may occur more than once. */
export interface RecordHeader {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** A record as applications see it. A null value is a tombstone. */
export interface KafkaRecord {
  readonly offset: number;
  /**
   * Milliseconds since 1970, by the producer's clock, or the broker's with LogAppendTime; -1 if the record has no
   * timestamp.
   */
  readonly timestamp: Long;
  readonly key: Uint8Array | null;
  readonly value: Uint8Array | null;
  readonly headers: readonly RecordHeader[];
}

/** The default limit for the decompressed size of the records of one batch. */
export const MAX_DECOMPRESSED_BYTES = 256 * 1024 * 1024;

/**
 * The size of the smallest record: one byte each for the length, the attributes, two deltas, two lengths and the header
 * count.
 */
const MIN_RECORD_BYTES = 7;
const NO_HEADERS: readonly RecordHeader[] = [];

/** Returns the compression type of a batch. Throws {@link DecodeError} if the type is unknown. */
export function compressionOf({ compressionId, baseOffset }: BatchView): CompressionName {
  const name = compressionName(compressionId);
  if (name !== undefined) return name;
  throw new DecodeError(
    `cannot read records at offset ${baseOffset}: unknown compression type ${compressionId}`,
  );
}

interface RecordsOptions {
  /** The limit for the decompressed size of the records. Defaults to {@link MAX_DECOMPRESSED_BYTES}. */
  readonly maxBytes?: number;
  /** The decompressed records, if the caller already has them. */
  readonly payload?: Uint8Array;
}

/**
 * Iterates over the records of a batch. Keys and values are views into the decompressed payload. A message of magic 0
 * or 1 is first converted to a batch.
 *
 * If the payload is malformed, the constructor throws DecompressError or {@link next} throws {@link DecodeError}. This
 * can happen even with a correct CRC, because the producer may have sent a malformed payload.
 */
export class RecordCursor {
  offset = -1;
  /** Milliseconds since 1970, with the batch's timestamp type applied; -1 for none. */
  timestamp: Long = -1;
  /** The decompressed records. */
  readonly payload: Uint8Array;
  /**
   * The position in {@link payload} of the current record's key length field. The offset and timestamp deltas come
   * before this position, so the bytes from here on can be copied unchanged to another batch.
   */
  bodyAt = 0;
  /** The end position of the current record in {@link payload}. */
  endAt = 0;

  #keyAt = 0;
  #keyLength = -1;
  #valueAt = 0;
  #valueLength = -1;
  #headersAt = 0;
  #headersCount = 0;
  #left: number;
  #lastOffsetDelta = -1;
  readonly #reader: VarintReader;
  readonly #baseOffset: number;
  readonly #batchLastOffsetDelta: number;
  readonly #baseTimestamp: Long;
  /** For LogAppendTime, the timestamp of every record. */
  readonly #appendTimestamp: Long | null;

  constructor(stored: BatchView, options: RecordsOptions = {}) {
    const payload = options.payload ??
      decompress(compressionOf(stored), stored.payload, options.maxBytes ?? MAX_DECOMPRESSED_BYTES);
    const batch = stored.isMessage ? batchOfMessage(stored, payload) : stored;
    this.payload = batch === stored ? payload : batch.payload;
    this.#reader = new VarintReader(this.payload);
    this.#left = batch.recordsCount;
    this.#baseOffset = batch.baseOffset;
    this.#batchLastOffsetDelta = batch.lastOffsetDelta;
    this.#baseTimestamp = batch.baseTimestamp;
    this.#appendTimestamp = batch.timestampType === "LogAppendTime" ? batch.maxTimestamp : null;
    if (this.#baseOffset < 0 || !Number.isSafeInteger(this.#baseOffset + this.#batchLastOffsetDelta)) {
      this.#fail("an offset is out of range");
    }
    if (this.#left < 0 || this.#left * MIN_RECORD_BYTES > this.payload.length) {
      throw new DecodeError(
        `cannot read records at offset ${this.#baseOffset}: ${this.#left} records do not fit in ` +
          `${this.payload.length} bytes`,
      );
    }
  }

  /** Moves to the next record; false after the last. */
  next(): boolean {
    const reader = this.#reader;
    if (this.#left === 0) {
      const remaining = this.payload.length - reader.position;
      if (remaining > 0) this.#fail(`${remaining} unexpected bytes after the last record`);
      return false;
    }
    const length = reader.readVarint();
    const from = reader.position;
    if (length < 0 || length > this.payload.length - from) {
      this.#fail(`invalid record length ${length} at ${from}`);
    }
    reader.position = from + 1; // The attributes of a record have no meaning yet.
    const endAt = this.endAt = from + length;
    const timestampDelta = reader.readVarlong();
    const offsetDelta = reader.readVarint();
    this.timestamp = this.#appendTimestamp ?? addLongs(this.#baseTimestamp, timestampDelta);
    if (offsetDelta <= this.#lastOffsetDelta || offsetDelta > this.#batchLastOffsetDelta) {
      this.#fail(`invalid offset delta ${offsetDelta} after ${this.#lastOffsetDelta}`);
    }
    this.#lastOffsetDelta = offsetDelta;
    this.offset = this.#baseOffset + offsetDelta;
    this.bodyAt = reader.position;
    this.#keyLength = this.#nullableLength();
    this.#keyAt = reader.skip(Math.max(0, this.#keyLength), endAt);
    this.#valueLength = this.#nullableLength();
    this.#valueAt = reader.skip(Math.max(0, this.#valueLength), endAt);
    this.#skipHeaders();
    if (reader.position !== endAt) {
      this.#fail(`a record of ${length} bytes at ${from} ends at ${reader.position}`);
    }
    this.#left--;
    return true;
  }

  /** A view of the key. */
  get key(): Uint8Array | null {
    return this.#keyLength < 0 ? null : this.payload.subarray(this.#keyAt, this.#keyAt + this.#keyLength);
  }

  /** A view of the value; null for a tombstone. */
  get value(): Uint8Array | null {
    return this.#valueLength < 0
      ? null
      : this.payload.subarray(this.#valueAt, this.#valueAt + this.#valueLength);
  }

  get hasKey(): boolean {
    return this.#keyLength >= 0;
  }

  /**
   * The start position of the key in {@link payload}. Lets callers read the key without allocating the {@link key}
   * view.
   */
  get keyAt(): number {
    return this.#keyAt;
  }

  /** Where in {@link payload} the key ends. */
  get keyEnd(): number {
    return this.#keyAt + Math.max(0, this.#keyLength);
  }

  /**
   * The start position of the value in {@link payload}. Lets callers read the value without allocating the
   * {@link value} view.
   */
  get valueAt(): number {
    return this.#valueAt;
  }

  /** Where in {@link payload} the value ends. */
  get valueEnd(): number {
    return this.#valueAt + Math.max(0, this.#valueLength);
  }

  get hasValue(): boolean {
    return this.#valueLength >= 0;
  }

  get headers(): readonly RecordHeader[] {
    if (this.#headersCount === 0) return NO_HEADERS;
    const { payload, endAt } = this;
    const reader = this.#reader;
    const headers: RecordHeader[] = [];
    reader.position = this.#headersAt;
    for (let left = this.#headersCount; left > 0; left--) {
      const key = decodeUtf8(payload, reader.skip(reader.readVarint(), endAt), reader.position);
      const length = reader.readVarint();
      headers.push({
        key,
        value: length < 0 ? null : payload.subarray(reader.skip(length, endAt), reader.position),
      });
    }
    return headers;
  }

  /**
   * Returns a view of the value of the last header called `name`, or null if there is none. Does not decode the other
   * headers.
   */
  lastHeader(name: Uint8Array): Uint8Array | null {
    const reader = this.#reader;
    const lengthAt = this.#findHeader(name);
    if (lengthAt < 0) return null;
    reader.position = lengthAt;
    const length = reader.readVarint();
    const value = length < 0 ? null : this.payload.subarray(reader.position, reader.position + length);
    reader.position = this.endAt;
    return value;
  }

  hasHeader(name: Uint8Array): boolean {
    return this.endAt - this.#headersAt > name.length && this.#findHeader(name) >= 0;
  }

  /** Returns the position of the value's length in the last header called `name`; -1 if there is none. */
  #findHeader(name: Uint8Array): number {
    const { payload } = this;
    const reader = this.#reader;
    let found = -1;
    reader.position = this.#headersAt;
    for (let left = this.#headersCount; left > 0; left--) {
      const keyLength = reader.readVarint();
      const keyAt = reader.skip(keyLength, this.endAt);
      let same = 0;
      while (same < keyLength && payload[keyAt + same] === name[same]) same++;
      if (same === keyLength && same === name.length) found = reader.position;
      reader.skip(Math.max(0, reader.readVarint()), this.endAt);
    }
    return found;
  }

  /** The current record as an object whose bytes are views of the payload. */
  record(): KafkaRecord {
    const { offset, timestamp, key, value, headers } = this;
    return { offset, timestamp, key, value, headers };
  }

  /** Reads the length of a nullable field, where -1 means null. Throws for a smaller value. */
  #nullableLength(): number {
    const length = this.#reader.readVarint();
    if (length < -1) this.#fail(`invalid length ${length}`);
    return length;
  }

  #skipHeaders(): void {
    const reader = this.#reader;
    const count = reader.readVarint();
    this.#headersAt = reader.position;
    // Each header takes at least two bytes, so the record's size limits the number of headers. This check keeps the
    // loop over the headers short.
    if (count < 0 || count * 2 > this.endAt - reader.position) {
      this.#fail(`${count} headers do not fit in their record`);
    }
    this.#headersCount = count;
    for (let left = count; left > 0; left--) {
      reader.skip(reader.readVarint(), this.endAt);
      reader.skip(Math.max(0, this.#nullableLength()), this.endAt);
    }
  }

  #fail(what: string): never {
    throw new DecodeError(`cannot read records at offset ${this.#baseOffset}: ${what}`);
  }
}

/** The records of a batch, oldest first. Throws as {@link RecordCursor} does. */
export function* recordsOf(batch: BatchView, options: RecordsOptions = {}): Generator<KafkaRecord> {
  const cursor = new RecordCursor(batch, options);
  while (cursor.next()) yield cursor.record();
}

/** Whether two cursors are at records with the same timestamp, key, value and headers. */
export function isSameRecord(one: RecordCursor, other: RecordCursor): boolean {
  return one.timestamp === other.timestamp &&
    isSameList(
      one.payload.subarray(one.bodyAt, one.endAt),
      other.payload.subarray(other.bodyAt, other.endAt),
    );
}
