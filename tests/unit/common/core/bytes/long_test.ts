import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  addLongs,
  type Long,
  MAX_LONG,
  MIN_LONG,
  nearestLong,
  parseLong,
  subtractLongs,
  toLong,
} from "../../../../../src/common/core/bytes/long.ts";

/** Small ones, ones around the end of what a number holds, and any. */
const int64s = fc.oneof(
  fc.maxSafeInteger().map(BigInt),
  fc.bigInt({ min: 2n ** 53n - 3n, max: 2n ** 53n + 3n }),
  fc.bigInt({ min: -(2n ** 53n) - 3n, max: -(2n ** 53n) + 3n }),
  fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }),
);

Deno.test("a Long is a number exactly when it is a safe integer, and compares like an int64", async () => {
  await fc.assert(fc.property(int64s, int64s, (a, b) => {
    const [x, y] = [toLong(a), toLong(b)];
    assert.equal(typeof x, Number.isSafeInteger(Number(a)) ? "number" : "bigint");
    assert.deepEqual([x === y, x < y, x > y], [a === b, a < b, a > b]);
    assert.equal(parseLong(String(x)), x);
  }));
});

Deno.test("addLongs and subtractLongs wrap around at 64 bits, as in Java", async () => {
  await fc.assert(fc.property(int64s, int64s, (a, b) => {
    assert.equal(addLongs(toLong(a), toLong(b)), toLong(a + b));
    assert.equal(subtractLongs(toLong(a), toLong(b)), toLong(a - b));
  }));
  assert.equal(addLongs(MAX_LONG, 1), MIN_LONG);
  assert.equal(subtractLongs(MIN_LONG, MAX_LONG), 1);
});

Deno.test("text that is not a decimal int64 is not parsed as a Long", () => {
  for (const text of ["", "-", "1.0", "1e3", " 1", "+1", "9223372036854775808", "-9223372036854775809"]) {
    assert.equal(parseLong(text), null, text);
  }
  const read: [string, Long][] = [["9223372036854775807", MAX_LONG], ["-0", 0], ["007", 7]];
  for (const [text, long] of read) assert.equal(parseLong(text), long);
});

Deno.test("a number beyond 64 bits is clamped to the range of a Long", () => {
  assert.equal(nearestLong(2 ** 63), MAX_LONG);
  assert.equal(nearestLong(-(2 ** 64)), MIN_LONG);
  assert.equal(nearestLong(2 ** 53), 2n ** 53n);
  assert.equal(nearestLong(-7), -7);
});
