/** Generates random numbers with only the APIs that every runtime has. */

import { randomFillSync } from "node:crypto";
import { assert } from "../../core/assert.ts";
import type { Random } from "../platform.ts";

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

  // Node would load all of Web Crypto for `crypto.getRandomValues`.
  bytes: (length) => randomFillSync(new Uint8Array(length)),
};
