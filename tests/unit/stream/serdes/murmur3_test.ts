/** The hash that tells outdated answers of a foreign-key join. */

import assert from "node:assert/strict";
import { murmur3 } from "../../../../src/stream/serdes/murmur3.ts";
import { bytesOfId } from "../../../../src/stream/stores/rows/key_codec.ts";

Deno.test("murmur3 has the check value of the reference implementation (SMHasher, MurmurHash3_x86_128)", () => {
  const keys = Uint8Array.from({ length: 256 }, (_, index) => index);
  const hashes = [...keys].map((length) => murmur3(keys.subarray(0, length), 256 - length));
  const check = bytesOfId(murmur3(bytesOfId(hashes.join(""))));
  assert.equal(new DataView(check.buffer, check.byteOffset).getUint32(0, true).toString(16), "b3ece62a");
});
