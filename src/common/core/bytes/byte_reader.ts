/**
 * Big-endian reading of Kafka's primitive types. Every length read from outside is checked against the bytes that
 * remain before anything is allocated.
 */

import { viewOf } from "./buffers.ts";
import { DecodeError } from "../errors.ts";
import type { Uuid } from "../ids.ts";
import { type Long, toLong } from "./long.ts";
import { decodeUtf8, encodeUtf8, equalsAscii } from "./utf8.ts";
import { uuidFromBytes } from "./uuid.ts";

const TWO_POW_32 = 4294967296;

/**
 * The maximum total number of array elements in one message. The limit applies whatever array lengths the message
 * declares.
 */
export const MAX_ARRAY_ELEMENTS = 1_000_000;

/**
 * The maximum length of a Kafka string, in bytes of UTF-8. It is the largest int16, because older protocol versions
 * write the length as an int16. Compact strings have the same limit.
 */
export const MAX_STRING_BYTES = 32_767;
/**
 * A string of up to this many bytes cannot exceed {@link MAX_STRING_BYTES} when it is decoded and encoded again. In the
 * worst case its size triples, because each invalid byte becomes U+FFFD, which takes three bytes.
 */
const SAFE_STRING_BYTES = 10_922;

/** Returns whether the UTF-8 form of `text` is within Kafka's string limit, {@link MAX_STRING_BYTES}. */
export function fitsString(text: string): boolean {
  return text.length * 3 <= MAX_STRING_BYTES ||
    (text.length <= MAX_STRING_BYTES && encodeUtf8(text).length <= MAX_STRING_BYTES);
}

/** Reads an int64 as the nearest JavaScript number. The result is exact up to 2^53-1; 2^63-1 becomes 2^63. */
export function getInt64(view: DataView, at: number): number {
  const high = view.getInt32(at);
  const low = view.getInt32(at + 4);
  // Fast path: most values fit in 32 bits, and the engine can keep those as machine integers.
  return high === low >> 31 ? low : high * TWO_POW_32 + (low >>> 0);
}

/** Reads an int64 at full precision. */
export function getLong(view: DataView, at: number): Long {
  const value = getInt64(view, at);
  return Number.isSafeInteger(value) ? value : view.getBigInt64(at);
}

/** Reads Kafka's primitives from a range of bytes. Throws {@link DecodeError}, never anything else. */
export class ByteReader {
  position: number;
  /**
   * Whether to reject a string longer than {@link MAX_STRING_BYTES}, as Kafka does everywhere. True for requests; data
   * that is already in a log must stay readable.
   */
  refusesLongStrings = false;
  #bytes: Uint8Array;
  #end: number;
  #view: DataView;
  #elementsLeft = MAX_ARRAY_ELEMENTS;

  constructor(bytes: Uint8Array, from = 0, to: number = bytes.length) {
    this.#bytes = bytes;
    this.position = from;
    this.#end = to;
    this.#view = viewOf(bytes);
  }

  /** Resets the reader, optionally to other bytes. This avoids the small cost of creating a new reader. */
  restart(bytes: Uint8Array, from: number, to: number): void {
    if (bytes !== this.#bytes) {
      this.#bytes = bytes;
      this.#view = viewOf(bytes);
    }
    this.position = from;
    this.#end = to;
    this.#elementsLeft = MAX_ARRAY_ELEMENTS;
  }

  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** A view of {@link bytes}, to read what {@link take} has passed. */
  get view(): DataView {
    return this.#view;
  }

  /** The end position of the readable range, exclusive. */
  get end(): number {
    return this.#end;
  }

  get remaining(): number {
    return this.#end - this.position;
  }

  /** Moves past `length` bytes and returns where they began. */
  take(length: number): number {
    const at = this.position;
    if (length < 0 || length > this.#end - at) throw this.#tooShort(length);
    this.position = at + length;
    return at;
  }

  #tooShort(length: number): DecodeError {
    return new DecodeError(`cannot read ${length} bytes at ${this.position}: only ${this.remaining} remain`);
  }

  readInt8(): number {
    return this.#view.getInt8(this.take(1));
  }

  readUint8(): number {
    return this.#view.getUint8(this.take(1));
  }

  readBool(): boolean {
    return this.#view.getInt8(this.take(1)) !== 0;
  }

  readInt16(): number {
    return this.#view.getInt16(this.take(2));
  }

  readUint16(): number {
    return this.#view.getUint16(this.take(2));
  }

  readInt32(): number {
    return this.#view.getInt32(this.take(4));
  }

  readUint32(): number {
    return this.#view.getUint32(this.take(4));
  }

  /** See {@link getInt64}. */
  readInt64(): number {
    return getInt64(this.#view, this.take(8));
  }

  readLong(): Long {
    return getLong(this.#view, this.take(8));
  }

  readFloat64(): number {
    return this.#view.getFloat64(this.take(8));
  }

  readUuid(): Uuid {
    return uuidFromBytes(this.#bytes, this.take(16));
  }

  /** An unsigned varint of at most 5 bytes (32 bits). */
  readUvarint(): number {
    const first = this.readUint8();
    return first < 128 ? first : this.#readLongUvarint(first);
  }

  #readLongUvarint(first: number): number {
    // Uses bit operations, so that the JavaScript engine keeps the result as an integer. The result is often a length,
    // and a floating-point length would slow down all later position arithmetic.
    let value = first & 127;
    for (let shift = 7; shift < 28; shift += 7) {
      const byte = this.readUint8();
      value |= (byte & 127) << shift;
      if (byte < 128) return value;
    }
    const last = this.readUint8();
    if (last < 16) return value + last * 2 ** 28;
    throw new DecodeError(`cannot read unsigned varint ending at ${this.position}: more than 32 bits`);
  }

  /** A zigzag varint of at most 32 bits. */
  readVarint(): number {
    const raw = this.readUvarint();
    return (raw >>> 1) ^ -(raw & 1);
  }

  /** A zigzag varint of at most 64 bits. */
  readVarlong(): Long {
    const from = this.position;
    // Fast path: most values fit in one byte, and integer arithmetic is faster.
    const first = this.readUint8();
    if (first < 128) return (first >>> 1) ^ -(first & 1);
    let value = first & 127;
    for (let shift = 7; shift < 28; shift += 7) {
      const byte = this.readUint8();
      value |= (byte & 127) << shift;
      if (byte < 128) return (value >>> 1) ^ -(value & 1);
    }
    for (let factor = 2 ** 28; factor < 2 ** 49; factor *= 128) {
      const byte = this.readUint8();
      value += (byte & 127) * factor;
      if (byte < 128) return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
    }
    this.position = from;
    return this.#readWideVarlong();
  }

  #readWideVarlong(): Long {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.readUint8();
      value |= BigInt(byte & 127) << shift;
      if (byte >= 128) continue;
      if (value >= 2n ** 64n) break;
      return toLong((value >> 1n) ^ -(value & 1n));
    }
    throw new DecodeError(`cannot read varlong ending at ${this.position}: more than 64 bits`);
  }

  /** A view (no copy) of the next `length` bytes. */
  readView(length: number): Uint8Array {
    const at = this.take(length);
    return this.#bytes.subarray(at, at + length);
  }

  readUtf8(length: number): string {
    const at = this.take(length);
    if (length > SAFE_STRING_BYTES && this.refusesLongStrings) return this.#readLongUtf8(at, length);
    return decodeUtf8(this.#bytes, at, at + length);
  }

  /**
   * Reads a string. Throws if the string would exceed {@link MAX_STRING_BYTES} when it is encoded as UTF-8 again, which
   * happens when the broker writes it into a record key or a response.
   */
  #readLongUtf8(at: number, length: number): string {
    if (length <= MAX_STRING_BYTES) {
      const text = decodeUtf8(this.#bytes, at, at + length);
      if (encodeUtf8(text).length <= MAX_STRING_BYTES) return text;
    }
    throw new DecodeError(`cannot read string at ${at}: it exceeds ${MAX_STRING_BYTES} bytes`);
  }

  /** A string with an int16 length; null for -1. If the string is likely to be `expected`, passing that saves time. */
  readNullableString(expected: string | null = null): string | null {
    const length = this.readInt16();
    if (length === -1) return null;
    const at = this.position;
    if (
      expected === null || length > this.#end - at || !equalsAscii(expected, this.#bytes, at, at + length)
    ) {
      return this.readUtf8(length);
    }
    this.position = at + length;
    return expected;
  }

  readString(): string {
    return this.readUtf8(this.readInt16());
  }

  /**
   * Reads a compact string (KIP-482). Its prefix is an unsigned varint that holds the length + 1. The prefix 0 means
   * null.
   */
  readCompactNullableString(): string | null {
    const length = this.readUvarint();
    return length === 0 ? null : this.readUtf8(length - 1);
  }

  readCompactString(): string {
    return this.readUtf8(this.readUvarint() - 1);
  }

  readNullableBytes(): Uint8Array | null {
    const length = this.readInt32();
    return length === -1 ? null : this.readView(length);
  }

  readBytes(): Uint8Array {
    return this.readView(this.readInt32());
  }

  readCompactNullableBytes(): Uint8Array | null {
    const length = this.readUvarint();
    return length === 0 ? null : this.readView(length - 1);
  }

  readCompactBytes(): Uint8Array {
    return this.readView(this.readUvarint() - 1);
  }

  /**
   * Reads the length of an array whose elements take at least `minElementBytes` each; -1 for a null array. The length
   * is checked against the remaining bytes and against the message's element limit.
   */
  readArrayLength(minElementBytes: number): number {
    return this.#checkedArrayLength(this.readInt32(), minElementBytes);
  }

  readCompactArrayLength(minElementBytes: number): number {
    return this.#checkedArrayLength(this.readUvarint() - 1, minElementBytes);
  }

  #checkedArrayLength(length: number, minElementBytes: number): number {
    if (length < -1 || length * minElementBytes > this.remaining || length > this.#elementsLeft) {
      throw this.#invalidArray(length, minElementBytes);
    }
    if (length > 0) this.#elementsLeft -= length;
    return length;
  }

  #invalidArray(length: number, minElementBytes: number): DecodeError {
    const problem = length < -1 || length * minElementBytes > this.remaining
      ? `${length} elements do not fit in ${this.remaining} bytes`
      : `a message holds at most ${MAX_ARRAY_ELEMENTS} elements`;
    return new DecodeError(`cannot read array at ${this.position}: ${problem}`);
  }

  /**
   * Moves to `after`, the declared end of a tagged field, skipping any unread bytes. Throws if reading went past that
   * end.
   */
  endTagged(tag: number, after: number): void {
    if (this.position > after) {
      throw new DecodeError(
        `cannot read tag ${tag} ending at ${after}: its content exceeds its declared size`,
      );
    }
    this.position = after;
  }

  /** Skips a section of unknown tagged fields (KIP-482). */
  skipTaggedFields(): void {
    for (let left = this.readUvarint(); left > 0; left--) {
      this.readUvarint();
      this.take(this.readUvarint());
    }
  }
}
