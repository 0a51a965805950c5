/**
 * A seeded random number generator that gives the same numbers on every runtime. Do not use it for secrets.
 *
 * The algorithm is sfc32, Chris Doty-Humphrey's "small fast counting" generator from PractRand. It needs only 32-bit
 * additions, shifts and XORs.
 */

import { assert } from "../../src/common/core/assert.ts";

const TWO_POW_32 = 4294967296;

/** Generates numbers that depend only on the seed. The class has the same interface as the platform's `Random`. */
export class Prng {
  #a: number;
  #b: number;
  #c: number;
  #counter: number;

  /** Creates a generator from `seed`, a safe integer. All 53 bits of the seed affect the sequence. */
  constructor(seed: number) {
    assert(Number.isSafeInteger(seed), `a seed must be a safe integer, got ${seed}`);
    this.#a = 0;
    this.#b = seed | 0;
    this.#c = Math.floor(seed / TWO_POW_32) | 0;
    this.#counter = 1;
    // Discards the first draws, because they are still correlated with the seed.
    for (let round = 0; round < 15; round++) this.uint32();
  }

  /** A whole number in [0, 2^32). */
  uint32(): number {
    const drawn = (this.#a + this.#b + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = ((this.#c << 21) | (this.#c >>> 11)) + drawn | 0;
    return drawn >>> 0;
  }

  /** A number in [0, 1) with 53 random bits. */
  next(): number {
    const high = this.uint32() >>> 5;
    const low = this.uint32() >>> 6;
    return (high * 67108864 + low) / 9007199254740992;
  }

  /** A whole number in [0, bound); `bound` is at least 1. */
  below(bound: number): number {
    assert(
      Number.isSafeInteger(bound) && bound > 0,
      `the bound of a random number must be positive, got ${bound}`,
    );
    return Math.floor(this.next() * bound);
  }

  bytes(length: number): Uint8Array<ArrayBuffer> {
    const bytes = new Uint8Array(length);
    for (let at = 0; at < length; at += 4) {
      const drawn = this.uint32();
      for (let index = 0; index < 4 && at + index < length; index++) {
        bytes[at + index] = drawn >>> (index * 8);
      }
    }
    return bytes;
  }

  /** Returns true with the given `probability` (0 to 1). */
  chance(probability: number): boolean {
    return this.next() < probability;
  }

  /** One of `choices`, which must not be empty. */
  pick<T>(choices: readonly T[]): T {
    assert(choices.length > 0, "there must be something to pick from");
    return choices[this.below(choices.length)] as T;
  }

  /** The items in a random order. */
  shuffled<T>(items: readonly T[]): T[] {
    const left = [...items];
    return items.map(() => left.splice(this.below(left.length), 1)[0]!);
  }

  /** A new generator, independent of later draws from this one. Each part of a simulation gets its own. */
  fork(): Prng {
    return new Prng(this.uint32() * 2097152 + (this.uint32() >>> 11));
  }
}
