/**
 * Checks that the records of a producer's batch are well-formed and as many as its header says. It also collects the
 * timestamp range, offset gaps, missing keys and due times, which the caller judges. The check reads little more than
 * lengths and deltas. It is optimised for speed, because it runs for every produced record.
 */

import { DecodeError } from "../core/errors.ts";
import type { Long } from "../core/bytes/long.ts";
import { equalsAscii } from "../core/bytes/utf8.ts";
import { DELIVER_AT_HEADER } from "./due_time.ts";
import { VarintReader } from "./varint_reader.ts";

/** The smallest value that does not fit in a two-byte varint. Nearly all varints of records are smaller. */
const TWO_BYTES = 1 << 14;

/** A validated record. */
export interface PassedRecord {
  /** The record's index in the batch, starting at 0. */
  readonly index: number;
  readonly timestampDelta: Long;
  readonly hasKey: boolean;
  /**
   * The position of the record's key length field in the payload. It follows the timestamp delta and the offset delta.
   */
  readonly bodyAt: number;
  readonly endAt: number;
  /** The size of the record without its length field, in bytes. */
  readonly sizeBytes: number;
}

/** Validates the records of a batch and holds the results. One instance is reused for all batches. */
export class RecordWalk {
  /** The smallest of the timestamp deltas; 0 when there are no records. */
  minTimestampDelta: Long = 0;
  /** The largest of the timestamp deltas; 0 when there are no records. */
  maxTimestampDelta: Long = 0;
  /** Whether the offset deltas are 0, 1, 2 and so on. */
  isDense = true;
  /** Whether each record has a key. */
  hasKeys = true;
  /** Whether a record has the header of a delayed job. */
  hasDueTime = false;

  /** The position of the next record, and the number of records validated so far. */
  #at = 0;
  #passed = 0;

  /** Resets the state for a new batch whose records start at `from`. Call {@link pass} next. */
  begin(from: number): void {
    this.#at = from;
    this.#passed = 0;
    this.minTimestampDelta = Infinity;
    this.maxTimestampDelta = -Infinity;
    this.isDense = this.hasKeys = true;
    this.hasDueTime = false;
  }

  /**
   * Validates more records, until a total of `count` records of the batch are validated. Returns false if a record is
   * malformed. Throws {@link DecodeError} if a varint is too long.
   */
  pass(payload: Uint8Array, count: number): boolean {
    let least = this.minTimestampDelta;
    let most = this.maxTimestampDelta;
    let at = this.#at;
    // Reads the bytes directly, which is five times as fast as using a reader.
    //
    // Bounds checks are not needed, because a read past the end only gives undefined. Such a payload is rejected later,
    // when the final position is compared with the payload's length.
    for (let index = this.#passed; index < count; index++) {
      const start = at;
      let byte = payload[at++]!;
      const length = byte < 128 ? byte : (byte & 127) | (payload[at++]! << 7);
      const end = at + (length >>> 1);
      at++; // The attributes of a record have no meaning yet.
      byte = payload[at++]!;
      const time = byte < 128 ? byte : (byte & 127) | (payload[at++]! << 7);
      byte = payload[at++]!;
      const offset = byte < 128 ? byte : (byte & 127) | (payload[at++]! << 7);
      byte = payload[at++]!;
      const key = byte < 128 ? byte : (byte & 127) | (payload[at++]! << 7);
      // The length -1 (a null key or value) is zigzag-encoded as 1.
      if (key !== 1) at += key >>> 1;
      byte = payload[at++]!;
      const value = byte < 128 ? byte : (byte & 127) | (payload[at++]! << 7);
      if (value !== 1) at += value >>> 1;
      const fitsFastPath = payload[at] === 0 && at + 1 === end && offset === index * 2 &&
        (length | time | key | value) < TWO_BYTES && (length & 1) === 0 &&
        ((key & 1) === 0 || key === 1) && ((value & 1) === 0 || value === 1);
      let delta: Long = (time >>> 1) ^ -(time & 1);
      if (fitsFastPath) {
        at = end;
        if (key === 1) this.hasKeys = false;
      } else {
        const passed = passRecord(payload, start, index);
        if (passed === null) return false;
        at = passed.endAt;
        delta = passed.timestampDelta;
        if (!passed.hasKey) this.hasKeys = false;
        if (passed.hasDueTime) this.hasDueTime = true;
        if (passed.offsetDelta !== index) this.isDense = false;
      }
      if (delta < least) least = delta;
      if (delta > most) most = delta;
    }
    this.minTimestampDelta = least;
    this.maxTimestampDelta = most;
    this.#at = at;
    this.#passed = count;
    return at <= payload.length;
  }

  /** Finishes the validation. Returns whether the validated records fill `payload` exactly. */
  end(payload: Uint8Array): boolean {
    if (this.#passed === 0) this.minTimestampDelta = this.maxTimestampDelta = 0;
    return this.#at === payload.length;
  }
}

/**
 * Yields the `count` records of a payload. Throws {@link DecodeError} if the payload is malformed, by the same rules as
 * {@link RecordWalk}.
 */
export function* eachRecord(payload: Uint8Array, count: number): Generator<PassedRecord> {
  let at = 0;
  for (let index = 0; index < count; index++) {
    const passed = passRecord(payload, at, index);
    if (passed === null) throw new DecodeError(`cannot read records: record ${index} at ${at} is malformed`);
    yield passed;
    at = passed.endAt;
  }
  if (at !== payload.length) {
    throw new DecodeError(
      `cannot read records: ${payload.length - at} unexpected bytes after the last record`,
    );
  }
}

/**
 * The slow path: validates the record at `at`, which may have varints of any length and headers. Returns the record's
 * deltas and positions, or null if the record is malformed.
 */
function passRecord(
  payload: Uint8Array,
  at: number,
  index: number,
): (PassedRecord & { readonly offsetDelta: number; readonly hasDueTime: boolean }) | null {
  const reader = new VarintReader(payload);
  reader.position = at;
  const length = reader.readVarint();
  const endAt = reader.position + length;
  if (length < 0 || endAt > payload.length) return null;
  reader.position++;
  const timestampDelta = reader.readVarlong();
  const offsetDelta = reader.readVarint();
  const bodyAt = reader.position;
  const keyLength = reader.readVarint();
  if (!skipNullable(reader, keyLength) || !skipNullable(reader, reader.readVarint())) return null;
  const headers = skipHeaders(reader, payload, endAt);
  if (headers === "malformed" || reader.position !== endAt) return null;
  const hasKey = keyLength >= 0;
  const hasDueTime = headers === "due time";
  return { index, timestampDelta, offsetDelta, hasKey, hasDueTime, bodyAt, endAt, sizeBytes: length };
}

/** Skips a key or value of `length` bytes. A length of -1 means null. Returns false if the length is invalid. */
function skipNullable(reader: VarintReader, length: number): boolean {
  reader.position += Math.max(0, length);
  return length >= -1;
}

/** Skips the headers of a record that ends at `end`. They are malformed if they do not fit in the record. */
function skipHeaders(
  reader: VarintReader,
  payload: Uint8Array,
  end: number,
): "malformed" | "due time" | "other" {
  const count = reader.readVarint();
  // Each header takes at least two bytes, so the record's size limits the number of headers. This check keeps the loop
  // over the headers short.
  if (count < 0 || count * 2 > end - reader.position) return "malformed";
  let hasDueTime = false;
  for (let left = count; left > 0; left--) {
    const keyLength = reader.readVarint();
    if (keyLength < 0) return "malformed";
    const keyAt = reader.position;
    reader.position += keyLength;
    hasDueTime ||= equalsAscii(DELIVER_AT_HEADER, payload, keyAt, reader.position);
    if (!skipNullable(reader, reader.readVarint())) return "malformed";
  }
  return hasDueTime ? "due time" : "other";
}
