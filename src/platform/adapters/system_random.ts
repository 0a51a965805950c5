/** Generates random numbers with only the global APIs that every runtime has. */

import { assert } from "../../core/assert.ts";
import type { Random } from "../platform.ts";

/** The maximum number of bytes that `crypto.getRandomValues` accepts in one call. */
const MAX_BYTES_PER_CALL = 65536;

/** The runtime's random source. Its `bytes` are cryptographically secure, and so suitable for ids and secrets. */
export const systemRandom: Random = {
  next: () => Math.random(),

  below(bound) {
    assert(
      Number.isSafeInteger(bound) && bound > 0,
      `the bound of a random number must be positive, got ${bound}`,
    );
    return Math.floor(Math.random() * bound);
  },

  bytes(length) {
    const bytes = new Uint8Array(length);
    for (let from = 0; from < length; from += MAX_BYTES_PER_CALL) {
      crypto.getRandomValues(bytes.subarray(from, from + MAX_BYTES_PER_CALL));
    }
    return bytes;
  },
};
