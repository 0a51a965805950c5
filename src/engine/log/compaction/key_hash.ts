/**
 * A 128-bit hash of record keys, computed with a secret: Chaskey (Mouha et al., SAC 2014; ISO/IEC 29192-6).
 *
 * Compaction treats two keys with the same hash as one key, so collisions must not happen. The secret prevents
 * deliberate collisions, and the length of the hash prevents accidental ones.
 *
 * Chaskey suits JavaScript, because it uses 32-bit operations. A key of 15 bytes takes 33 ns. MD5, which Kafka uses,
 * takes 2,100 ns with node:crypto.
 */

/** The number of 32-bit words in a hash. */
const HASH_WORDS = 4;

export class KeyHash {
  /** `h0` to `h3` hold the most recently computed hash, as four 32-bit words. */
  h0 = 0;
  h1 = 0;
  h2 = 0;
  h3 = 0;
  readonly #secret: Int32Array;
  /**
   * Chaskey's two subkeys, which are derived from the secret in the field GF(2^128):
   * - secret * x, used if the last block of the input is full
   * - secret * x^2, used if the last block is padded
   */
  readonly #whole: Int32Array;
  readonly #padded: Int32Array;

  /** `secret` is 16 random bytes. */
  constructor(secret: Uint8Array) {
    this.#secret = new Int32Array(HASH_WORDS);
    for (let index = 0; index < 16; index++) this.#secret[index >> 2]! |= secret[index]! << ((index & 3) * 8);
    this.#whole = doubled(this.#secret);
    this.#padded = doubled(this.#whole);
  }

  /** Hashes the bytes in the range [`from`, `to`). Stores the result in the fields {@link h0} to {@link h3}. */
  update(bytes: Uint8Array, from: number, to: number): void {
    const secret = this.#secret;
    let v0 = secret[0]!;
    let v1 = secret[1]!;
    let v2 = secret[2]!;
    let v3 = secret[3]!;
    let at = from;
    let last = this.#whole;
    for (;;) {
      const left = to - at;
      if (left >= 16) {
        v0 ^= word(bytes, at);
        v1 ^= word(bytes, at + 4);
        v2 ^= word(bytes, at + 8);
        v3 ^= word(bytes, at + 12);
      } else {
        last = this.#padded;
        v0 ^= paddedWord(bytes, at, to);
        v1 ^= paddedWord(bytes, at + 4, to);
        v2 ^= paddedWord(bytes, at + 8, to);
        v3 ^= paddedWord(bytes, at + 12, to);
      }
      const isLast = left <= 16;
      if (isLast) {
        v0 ^= last[0]!;
        v1 ^= last[1]!;
        v2 ^= last[2]!;
        v3 ^= last[3]!;
      }
      for (let round = 0; round < 8; round++) {
        v0 = (v0 + v1) | 0;
        v1 = ((v1 << 5) | (v1 >>> 27)) ^ v0;
        v0 = (v0 << 16) | (v0 >>> 16);
        v2 = (v2 + v3) | 0;
        v3 = ((v3 << 8) | (v3 >>> 24)) ^ v2;
        v0 = (v0 + v3) | 0;
        v3 = ((v3 << 13) | (v3 >>> 19)) ^ v0;
        v2 = (v2 + v1) | 0;
        v1 = ((v1 << 7) | (v1 >>> 25)) ^ v2;
        v2 = (v2 << 16) | (v2 >>> 16);
      }
      if (isLast) break;
      at += 16;
    }
    this.h0 = v0 ^ last[0]!;
    this.h1 = v1 ^ last[1]!;
    this.h2 = v2 ^ last[2]!;
    this.h3 = v3 ^ last[3]!;
  }
}

/** Reads four bytes, little-endian. */
function word(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
}

/**
 * Reads four bytes, little-endian. The input ends at `to`, and is padded with a single 1 byte followed by zero bytes.
 */
function paddedWord(bytes: Uint8Array, at: number, to: number): number {
  if (at + 4 <= to) return word(bytes, at);
  let value = 0;
  for (let index = at; index < to; index++) value |= bytes[index]! << ((index - at) * 8);
  return to >= at ? value | (1 << ((to - at) * 8)) : value;
}

/** Multiplies by x in the field of 2^128 elements with the polynomial x^128 + x^7 + x^2 + x + 1. */
function doubled(words: Int32Array): Int32Array {
  const [w0, w1, w2, w3] = words as unknown as [number, number, number, number];
  return Int32Array.of(
    (w0 << 1) ^ (w3 < 0 ? 0x87 : 0),
    (w1 << 1) | (w0 >>> 31),
    (w2 << 1) | (w1 >>> 31),
    (w3 << 1) | (w2 >>> 31),
  );
}
