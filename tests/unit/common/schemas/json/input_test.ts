/** The parser for keys and values agrees with `JSON.parse` and `parseExact`, whatever it has parsed before. */

import assert from "node:assert/strict";
import { parseExact, repeatedName } from "../../../../../src/common/core/text/exact_json.ts";
import { JsonParser } from "../../../../../src/common/schemas/json/input.ts";
import { compactJson } from "../../../../../src/common/schemas/json/text.ts";
import { Prng } from "../../../../simulator/prng.ts";

const NUMBERS = "0 -0 -0.0 7 -7 10 1.5 10.50 0.000001 0.0000001 1e3 1E-2 1e+21 1e400 0.1234567890123456 " +
  "123456789012345 9007199254740993 0.30000000000000004";
const STRINGS = [
  "",
  "a",
  "ab",
  "\\u0061",
  "2",
  "__proto__",
  '\\"',
  "a\\\\",
  "é🙂",
  "\\ud800",
  "x".repeat(200),
];
const NOISE = [...'{}[]:,"\\-+.e01 \n\t\u0001\u00a0tn', ""];

function textOf(prng: Prng, depth: number): string {
  const string = () => `"${prng.pick(STRINGS)}"`;
  const some = (make: () => string) =>
    Array.from({ length: prng.below(4) }, make).join(prng.pick([",", " , "]));
  switch (prng.below(depth > 0 ? 7 : 3)) {
    case 0:
      return prng.chance(0.5) ? prng.pick(NUMBERS.split(" ")) : String(prng.uint32() / 10 ** prng.below(12));
    case 1:
      return string();
    case 2:
      return prng.pick(["true", "false", "null"]);
    case 3:
      return `[${some(() => textOf(prng, depth - 1))}]`;
    default:
      return `{${some(() => `${string()}:${textOf(prng, depth - 1)}`)}}`;
  }
}

function outcomeOf(parse: () => unknown) {
  try {
    return { value: parse() };
  } catch (error) {
    return { error: (error as Error).message };
  }
}

function parseUnique(text: string): unknown {
  const value = parseExact(text);
  const name = repeatedName(text, Infinity);
  if (name === null) return value;
  throw new Error(`The value has the name ${JSON.stringify(name)} twice in one object`);
}

Deno.test("random valid and invalid texts give the values and errors of the reference parsers", () => {
  const prng = new Prng(1);
  const [exact, plain] = [new JsonParser("exact"), new JsonParser("plain")];
  for (let round = 0; round < 10_000; round++) {
    const valid = textOf(prng, 2);
    const at = prng.below(valid.length + 1);
    for (
      const text of [valid, valid.slice(0, at) + prng.pick(NOISE) + valid.slice(at + prng.below(2)), valid]
    ) {
      assert.deepEqual(outcomeOf(() => exact.parse(text)), outcomeOf(() => parseUnique(text)), text);
      assert.deepEqual(outcomeOf(() => plain.parse(text)), outcomeOf(() => JSON.parse(text)), text);
    }
    if (plain.isCompact) assert.equal(compactJson(valid), valid);
  }
});

Deno.test("nesting is limited to 512 levels, however many arrays a text has", () => {
  const parser = new JsonParser("exact");
  const nested = (depth: number) => "[".repeat(depth) + "]".repeat(depth);
  assert.throws(() => parser.parse(nested(513)), /nested deeper than 512/);
  parser.parse(nested(512));
  parser.parse(`[${"[],{},[1],".repeat(600)}1]`);
});
