/** JSON whose numbers keep the text that they were written with, which JSON.parse does not do. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  longOf,
  MAX_NESTING,
  parseExact,
  plainNumber,
  printExact,
} from "../../../../../src/common/core/text/exact_json.ts";

/** Numbers as people and programs write them. */
const numbers = fc.stringMatching(/^-?(0|[1-9]\d{0,20})(\.\d{1,20})?([eE][+-]?\d{1,3})?$/);

Deno.test("JSON numbers parsed with parseExact keep their original text when printed with printExact", async () => {
  for (
    const text of [
      `{"amount":1234567890.123456789,"total":10.50,"ratio":2.0}`,
      `[12345678901234567890,-9223372036854775808,9007199254740993,18446744073709551615]`,
      `[1E400,1e400,1e5,1E-7,0.0000001,1.0e+2]`,
      `[-0.0,-0,0.0,0,-1]`,
      `{"a":{"b":0.12345678901234567890},"text":"2.0 \\" 1E5","__proto__":{"c":1.50}}`,
      `2.0`,
    ]
  ) assert.equal(printExact(parseExact(text)), text);
  await fc.assert(fc.property(fc.array(numbers), (list) => {
    const text = `{"list":[${list}]}`;
    assert.equal(printExact(parseExact(text)), text);
  }));
});

Deno.test("parseExact returns the same values as JSON.parse for ordinary JSON, even next to a number whose text is preserved", async () => {
  await fc.assert(fc.property(fc.jsonValue(), fc.constantFrom(undefined, 1, 4), (value, indent) => {
    const text = JSON.stringify([value, 0], null, indent);
    const beside = text.replace(/0(\s*\])$/, "1.50$1");
    assert.equal(JSON.stringify(parseExact(text)), JSON.stringify(JSON.parse(text)));
    assert.equal(printExact(parseExact(beside)), JSON.stringify(JSON.parse(text)).replace(/0\]$/, "1.50]"));
  }));
  assert.deepEqual(parseExact(`{"a":[1,2.5,1000,"1234567890123456"],"b":null}`), {
    a: [1, 2.5, 1000, "1234567890123456"],
    b: null,
  });
  for (const text of [`{"a":1234567890123456789`, "[01.0]", "[1.]", "[.50]", "2.0 3", "[1.50,]", ""]) {
    assert.throws(() => parseExact(text), SyntaxError, text);
  }
});

Deno.test("plainNumber and longOf convert preserved JSON numbers such as 3.0 and 1E3, and longOf returns null for non-int64 values", () => {
  const [whole, exponent, half, largest] = parseExact(`[3.0,1E3,0.50,9223372036854775807]`) as unknown[];
  assert.deepEqual([whole, exponent, half, "3.0"].map(plainNumber), [3, 1000, 0.5, "3.0"]);
  assert.deepEqual([whole, exponent, half, largest, "3", null].map(longOf), [
    ...[3, 1000, null, 2n ** 63n - 1n],
    ...[null, null],
  ]);
  assert.equal(longOf(parseExact("9223372036854775808")), null);
  assert.equal(longOf(parseExact("1234567890123456789.5")), null);
  // A double has just these digits.
  assert.equal(longOf(parseExact("-9007199254740994")), -9007199254740994n);
});

Deno.test("a bigint is written as a JSON number, with the same formatting as other values", () => {
  const value = (id: bigint | number) => ({
    id,
    left: undefined,
    list: [[], {}, "é", null, { a: [id, id] }],
  });
  const digits = "9007199254740993";
  for (const indent of [0, 2]) {
    const wanted = JSON.stringify(value(7), null, indent).replaceAll("7", digits);
    assert.equal(printExact(value(BigInt(digits)), indent), wanted);
  }
});

Deno.test("JSON nested deeper than 512 levels is rejected, and brackets inside strings do not count as nesting", () => {
  const nested = (depth: number) => `${"[".repeat(depth)}1.0${"]".repeat(depth)}`;
  assert.equal(printExact(parseExact(nested(MAX_NESTING))), nested(MAX_NESTING));
  assert.throws(() => parseExact(nested(MAX_NESTING + 1)), /nested deeper than 512/);
  const text = JSON.stringify({ "\\": '\\"' + "[".repeat(1000), b: ["{".repeat(1000) + "\\"] });
  assert.equal(JSON.stringify(parseExact(text)), text);
});
