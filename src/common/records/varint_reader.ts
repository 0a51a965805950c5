/** Reads the zigzag varints of records, which is most of the work when iterating over small records. */

import { ByteReader } from "../core/bytes/bytes.ts";
import { DecodeError } from "../core/errors.ts";
import type { Long } from "../core/bytes/long.ts";

/**
 * A cursor that reads varints from a byte array. It has a fast path for varints of up to three bytes, which are nearly
 * all varints in records.
 */
export class VarintReader {
  readonly bytes: Uint8Array;
  position = 0;
  #general: ByteReader | null = null;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
  }

  /** A zigzag varint of at most 32 bits. Throws {@link DecodeError}. */
  readVarint(): number {
    const { bytes, position } = this;
    // Bytes beyond the end read as undefined, which fails the `< 128` test.
    const first = bytes[position]!;
    if (first < 128) {
      this.position = position + 1;
      return (first >>> 1) ^ -(first & 1);
    }
    const second = bytes[position + 1]!;
    if (second < 128) {
      this.position = position + 2;
      const raw = (first & 127) | (second << 7);
      return (raw >>> 1) ^ -(raw & 1);
    }
    const third = bytes[position + 2]!;
    if (third < 128) {
      this.position = position + 3;
      const raw = (first & 127) | ((second & 127) << 7) | (third << 14);
      return (raw >>> 1) ^ -(raw & 1);
    }
    const reader = this.#generalReader();
    const value = reader.readVarint();
    this.position = reader.position;
    return value;
  }

  /** A zigzag varint of at most 64 bits. Throws {@link DecodeError}. */
  readVarlong(): Long {
    const first = this.bytes[this.position]!;
    if (first < 128) {
      this.position++;
      return (first >>> 1) ^ -(first & 1);
    }
    const reader = this.#generalReader();
    const value = reader.readVarlong();
    this.position = reader.position;
    return value;
  }

  /** Moves past `length` bytes, which must not extend beyond `end`, and returns their start position. */
  skip(length: number, end: number): number {
    const at = this.position;
    if (length < 0 || length > end - at) {
      throw new DecodeError(`cannot read ${length} bytes at ${at}: only ${end - at} remain`);
    }
    this.position = at + length;
    return at;
  }

  /** Returns a reader for longer varints at the current position. It is reused, because a batch may have thousands. */
  #generalReader(): ByteReader {
    const reader = this.#general ??= new ByteReader(this.bytes);
    reader.position = this.position;
    return reader;
  }
}
