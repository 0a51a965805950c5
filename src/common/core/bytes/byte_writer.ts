/** Big-endian writing of Kafka's primitive types. */

import { assert, InvariantError } from "../assert.ts";
import { MAX_STRING_BYTES } from "./byte_reader.ts";
import { UsageError } from "../errors.ts";
import { type Long, nearestLong } from "./long.ts";
import { encodeUtf8, encodeUtf8Into } from "./utf8.ts";
import { writeUuid } from "./uuid.ts";

const TWO_POW_32 = 4294967296;
/** Up to this length, copying in a loop is cheaper than creating a view. */
export const MAX_LOOP_BYTES = 512;
/** Up to this length, encoding ASCII in a loop is cheaper than calling the runtime. */
const MAX_LOOP_CHARACTERS = 64;

/**
 * A source of bytes that writes them directly into the destination buffer. For example, a file range is read directly
 * into the response buffer.
 */
export interface BytesSource {
  readonly byteLength: number;
  /** Fills exactly `byteLength` bytes of `target` from its start. */
  writeTo(target: Uint8Array): void;
  /** Appends the bytes in place of {@link writeTo}, if that needs no view of the writer's buffer. Returns whether it did. */
  appendTo?(writer: ByteWriter): boolean;
  /**
   * Returns a reference to the bytes, so that large data need not be copied. Returns null if that is impossible. The
   * reference stays valid until it is released.
   * `mayBeFile` says that the connection can send files. Otherwise only a very large range stays in its file.
   */
  hold?(mayBeFile: boolean): HeldBytes | null;
}

/**
 * A reference to bytes in memory or in a file, used to avoid a copy. The bytes stay valid until the reference is
 * released.
 */
export interface HeldBytes {
  readonly byteLength: number;
  /** Releases the bytes. Must be called exactly once. */
  release(): void;
}

/** Bytes that are included by reference instead of being copied, and their position in the output. */
export interface HeldPart {
  readonly at: number;
  readonly bytes: HeldBytes;
}

/**
 * Writes an integer as an int64, clamped to the int64 range. Clamping is needed for the largest int64, 2^63-1, because
 * JavaScript rounds it up to 2^63.
 */
export function setInt64(view: DataView, at: number, value: Long): void {
  if (typeof value !== "number" || value !== (value | 0)) return setWideInt64(view, at, value);
  view.setInt32(at, value >> 31);
  view.setInt32(at + 4, value);
}

function setWideInt64(view: DataView, at: number, value: Long): void {
  if (typeof value === "bigint") return view.setBigInt64(at, value);
  if (Number.isSafeInteger(value)) {
    view.setInt32(at, Math.floor(value / TWO_POW_32));
    return view.setUint32(at + 4, value >>> 0);
  }
  assert(Number.isInteger(value), `an int64 to write must be an integer, got ${value}`);
  view.setBigInt64(at, BigInt(nearestLong(value)));
}

/** Writes Kafka's primitives into a buffer that grows. Reusable: {@link reset} keeps the buffer. */
export class ByteWriter {
  #bytes: Uint8Array<ArrayBuffer>;
  #view: DataView;
  position = 0;
  /**
   * Whether to throw a `UsageError` for a string that is too long for brokers. Set this where such a string is the
   * caller's mistake, as in client requests.
   */
  refusesLongStrings = false;
  /**
   * Selects which data this writer may include by reference instead of copying it: data in memory, in files, or both.
   * By default, the writer copies all data.
   */
  holding: "nothing" | "memory" | "memory and files" = "nothing";
  /** The parts that are included by reference, in output order. The caller releases them after sending. */
  held: HeldPart[] = [];
  #heldBytes = 0;

  constructor(initialCapacity = 256) {
    this.#bytes = new Uint8Array(initialCapacity);
    this.#view = new DataView(this.#bytes.buffer);
  }

  /** The bytes written so far, as a view that the next write or reset may change. */
  get written(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.position);
  }

  /** The whole buffer: the written bytes up to {@link position}, followed by free space. */
  get buffer(): Uint8Array<ArrayBuffer> {
    return this.#bytes;
  }

  /** A view of {@link buffer}, to fill bytes that were reserved. */
  get view(): DataView {
    return this.#view;
  }

  /** The total size of the output, including the bytes that are only referenced and not copied. */
  get length(): number {
    return this.position + this.#heldBytes;
  }

  get capacity(): number {
    return this.#bytes.length;
  }

  /** A copy of the written data. It excludes the {@link held} parts. */
  toBytes(): Uint8Array<ArrayBuffer> {
    return this.#bytes.slice(0, this.position);
  }

  reset(): void {
    this.position = 0;
    if (this.held.length > 0) this.held = [];
    this.#heldBytes = 0;
  }

  /** Makes room for `length` more bytes. */
  ensure(length: number): void {
    const needed = this.position + length;
    if (needed <= this.#bytes.length) return;
    // Grows to a power of two, because writers are pooled, and the pool's size limit is a power of two too. Other sizes
    // could overshoot that limit needlessly, and the pool would then not reuse the buffer.
    const grown = new Uint8Array(2 ** Math.ceil(Math.log2(needed)));
    grown.set(this.#bytes.subarray(0, this.position));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }

  /**
   * Reserves the next `length` bytes and returns their start position. This may replace {@link buffer} and
   * {@link view}, so callers must read those only after the call.
   */
  reserve(length: number): number {
    if (this.position + length > this.#bytes.length) this.ensure(length);
    const at = this.position;
    this.position = at + length;
    return at;
  }

  writeInt8(value: number): void {
    const at = this.reserve(1);
    this.#view.setInt8(at, value);
  }

  writeUint8(value: number): void {
    const at = this.reserve(1);
    this.#view.setUint8(at, value);
  }

  writeBool(value: boolean): void {
    const at = this.reserve(1);
    this.#view.setUint8(at, value ? 1 : 0);
  }

  writeInt16(value: number): void {
    const at = this.reserve(2);
    this.#view.setInt16(at, value);
  }

  writeUint16(value: number): void {
    const at = this.reserve(2);
    this.#view.setUint16(at, value);
  }

  writeInt32(value: number): void {
    const at = this.reserve(4);
    this.#view.setInt32(at, value);
  }

  /** Overwrites four bytes written earlier, for lengths known only afterwards. */
  setInt32(at: number, value: number): void {
    this.#view.setInt32(at, value);
  }

  writeUint32(value: number): void {
    const at = this.reserve(4);
    this.#view.setUint32(at, value);
  }

  /** See {@link setInt64}. */
  writeInt64(value: number): void {
    this.writeLong(value);
  }

  writeLong(value: Long): void {
    const at = this.reserve(8);
    setInt64(this.#view, at, value);
  }

  writeFloat64(value: number): void {
    const at = this.reserve(8);
    this.#view.setFloat64(at, value);
  }

  writeUuid(value: string): void {
    const at = this.reserve(16);
    writeUuid(value, this.#bytes, at);
  }

  /** Copies `source` from `from` up to `to`. */
  writeRange(source: DataView, from: number, to: number): void {
    const length = to - from;
    if (length < 4 || length > MAX_LOOP_BYTES) {
      return this.writeRaw(new Uint8Array(source.buffer, source.byteOffset + from, length));
    }
    const shift = this.reserve(length) - from;
    const view = this.#view;
    const last = to - 4;
    for (let at = from; at < last; at += 4) view.setInt32(at + shift, source.getInt32(at, true), true);
    // The last word may overlap the previous one.
    view.setInt32(last + shift, source.getInt32(last, true), true);
  }

  writeUvarint(value: number): void {
    if (value < 128) this.writeUint8(value);
    else this.#writeLongUvarint(value);
  }

  #writeLongUvarint(value: number): void {
    let rest = value;
    this.ensure(5);
    while (rest > 127) {
      this.#bytes[this.position++] = (rest & 127) | 128;
      rest = Math.floor(rest / 128);
    }
    this.#bytes[this.position++] = rest;
  }

  writeVarint(value: number): void {
    this.writeUvarint(((value << 1) ^ (value >> 31)) >>> 0);
  }

  writeVarlong(value: Long): void {
    if (typeof value === "number" && value >= -0x40000000 && value < 0x40000000) {
      return this.writeVarint(value);
    }
    if (typeof value === "number" && Number.isInteger(value) && Math.abs(value) < 2 ** 52) {
      // Avoids a bigint for a timestamp. The operator & is exact for the low bits of any safe integer.
      let rest = value < 0 ? -2 * value - 1 : 2 * value;
      for (; rest > 127; rest = Math.floor(rest / 128)) this.writeUint8((rest & 127) | 128);
      return this.writeUint8(rest);
    }
    let rest = BigInt.asUintN(64, (BigInt(value) << 1n) ^ (BigInt(value) >> 63n));
    while (rest > 127n) {
      this.writeUint8(Number(rest & 127n) | 128);
      rest >>= 7n;
    }
    this.writeUint8(Number(rest));
  }

  /** Appends `bytes` as they are. */
  writeRaw(bytes: Uint8Array): void {
    const at = this.reserve(bytes.length);
    this.#bytes.set(bytes, at);
  }

  /** Appends raw bytes, or lets a source write its bytes directly into the buffer. */
  writeRawOrSource(value: Uint8Array | BytesSource): void {
    if (value instanceof Uint8Array) return this.writeRaw(value);
    if (value.appendTo?.(this) === true) return;
    if (this.holding !== "nothing") {
      const bytes = value.hold?.(this.holding === "memory and files") ?? null;
      if (bytes !== null) return this.#keep(bytes);
    }
    const at = this.reserve(value.byteLength);
    value.writeTo(this.#bytes.subarray(at, at + value.byteLength));
  }

  #keep(bytes: HeldBytes): void {
    this.held.push({ at: this.position, bytes });
    this.#heldBytes += bytes.byteLength;
  }

  /**
   * Reserves the next `length` bytes and returns a view for the caller to fill. The view is valid until the next write.
   */
  claim(length: number): Uint8Array {
    const at = this.reserve(length);
    return this.#bytes.subarray(at, at + length);
  }

  writeString(text: string): void {
    const at = this.reserve(2);
    const length = this.writeUtf8(text);
    if (length > MAX_STRING_BYTES) this.#refuse(text, length);
    this.#view.setInt16(at, length);
  }

  #refuse(text: string, bytes: number): never {
    const problem = `"${
      text.slice(0, 20)
    }..." has ${bytes} bytes; a Kafka string is limited to ${MAX_STRING_BYTES}`;
    if (this.refusesLongStrings) throw new UsageError(problem);
    throw new InvariantError(problem);
  }

  writeNullableString(text: string | null): void {
    if (text === null) this.writeInt16(-1);
    else this.writeString(text);
  }

  writeCompactString(text: string): void {
    if (text.length <= 42) {
      // 42 UTF-16 code units need at most 126 bytes in UTF-8, so the length prefix fits into one byte.
      const at = this.reserve(1);
      const length = this.writeUtf8(text); // may replace #bytes, so nothing may look at it before
      this.#bytes[at] = length + 1;
      return;
    }
    const bytes = encodeUtf8(text);
    if (this.refusesLongStrings && bytes.length > MAX_STRING_BYTES) this.#refuse(text, bytes.length);
    this.writeUvarint(bytes.length + 1);
    this.writeRaw(bytes);
  }

  writeCompactNullableString(text: string | null): void {
    if (text === null) this.writeUvarint(0);
    else this.writeCompactString(text);
  }

  /** Appends an integer as decimal digits. */
  writeDecimal(value: Long): void {
    const number = typeof value === "number" ? value : Number(value);
    if (number < 0 || number > Number.MAX_SAFE_INTEGER) return void this.writeUtf8(`${value}`);
    // Two halves keep the arithmetic in 32 bits.
    const high = Math.floor(number / 1e9);
    if (high > 0) this.#writeDigits(high | 0, 1);
    this.#writeDigits((number - high * 1e9) | 0, high > 0 ? 9 : 1);
  }

  #writeDigits(value: number, minLength: number): void {
    let length = 1;
    for (let limit = 10; limit <= value; limit *= 10) length++;
    const start = this.reserve(Math.max(length, minLength));
    const bytes = this.#bytes;
    for (let at = this.position - 1, rest = value; at >= start; at--, rest = (rest / 10) | 0) {
      bytes[at] = 0x30 + rest % 10;
    }
  }

  /** Appends a text without its length, and returns its size in bytes. */
  writeUtf8(text: string): number {
    this.ensure(text.length * 3);
    const at = this.position;
    const bytes = this.#bytes;
    for (let index = 0; index < text.length; index++) {
      const code = text.charCodeAt(index);
      if (code > 127 || text.length > MAX_LOOP_CHARACTERS) {
        const written = encodeUtf8Into(text, bytes.subarray(at));
        this.position = at + written;
        return written;
      }
      bytes[at + index] = code;
    }
    this.position = at + text.length;
    return text.length;
  }

  writeBytes(value: Uint8Array | BytesSource): void {
    this.writeInt32(value.byteLength);
    this.writeRawOrSource(value);
  }

  writeNullableBytes(value: Uint8Array | BytesSource | null): void {
    if (value === null) this.writeInt32(-1);
    else this.writeBytes(value);
  }

  writeCompactBytes(value: Uint8Array | BytesSource): void {
    this.writeUvarint(value.byteLength + 1);
    this.writeRawOrSource(value);
  }

  writeCompactNullableBytes(value: Uint8Array | BytesSource | null): void {
    if (value === null) this.writeUvarint(0);
    else this.writeCompactBytes(value);
  }

  /** Begins a section that is prefixed with its size as an unsigned varint. Pass the result to {@link endSized}. */
  beginSized(): number {
    return this.reserve(1);
  }

  /**
   * Ends the section that {@link beginSized} began at `at`, and writes the section's size in front of it. One byte was
   * reserved for the size. If the size needs more bytes, the section is moved.
   */
  endSized(at: number): void {
    assert((this.held.at(-1)?.at ?? 0) <= at, "what is preceded by its size is written as a whole");
    const size = this.position - at - 1;
    if (size < 128) {
      this.#bytes[at] = size;
      return;
    }
    const extra = size < 1 << 14 ? 1 : size < 1 << 21 ? 2 : size < 1 << 28 ? 3 : 4;
    this.ensure(extra);
    this.#bytes.copyWithin(at + 1 + extra, at + 1, this.position);
    this.position = at;
    this.writeUvarint(size);
    this.position = at + 1 + extra + size;
  }
}

/** Concatenates the parts. */
export function concatenate(parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const whole = new Uint8Array(parts.reduce((length, part) => length + part.length, 0));
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}
