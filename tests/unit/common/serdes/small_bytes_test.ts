/** The fast paths for short keys and values give what the runtime's own functions give. */

import assert from "node:assert/strict";
import { jsonSerde, storedSerde } from "../../../../src/common/serdes/serde.ts";
import { partOf } from "../../../../src/common/core/bytes/buffers.ts";
import { bytesOfNumber, textOfBytes } from "../../../../src/common/serdes/small_bytes.ts";

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

Deno.test("the JSON and store serdes write a number as its decimal text, for values around each power of 2 and of 10", () => {
  const powers = Array.from({ length: 54 }, (_, power) => [2 ** power, 10 ** power]).flat();
  for (const number of powers.flatMap((one) => [one - 1, one, one + 0.5, -one, 1 / one])) {
    const bytes = encoder.encode(String(number));
    assert.deepEqual(bytesOfNumber(number, 2), Uint8Array.of(0, 0, ...bytes));
    assert.deepEqual(jsonSerde.serialize(number, ""), bytes);
    assert.deepEqual(storedSerde.serialize(number, ""), bytes);
  }
  for (const number of [Infinity, -Infinity, NaN]) {
    assert.throws(() => jsonSerde.serialize(number, ""), /cannot be represented/);
    assert.equal(storedSerde.deserialize(storedSerde.serialize(number, ""), ""), number);
  }
});

Deno.test("decoding a byte range of UTF-8 text gives the same result as TextDecoder, even if the range splits a character", () => {
  const bytes = encoder.encode(`\ufeffa\0\x7f\x80é😀${"0123456789".repeat(4)}€`);
  for (let from = 0; from <= bytes.length; from++) {
    for (let to = from; to <= bytes.length; to++) {
      const part = bytes.subarray(from, to);
      assert.deepEqual(partOf(bytes, from, to), part);
      assert.equal(textOfBytes(bytes, from, to), decoder.decode(part));
      assert.equal(textOfBytes(part), decoder.decode(part));
    }
  }
});
