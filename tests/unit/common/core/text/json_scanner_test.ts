/** The scanner accepts exactly what JSON.parse accepts, and gives the text that parsing and printing would give. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { decodeUncached, encodeUtf8, textOf } from "../../../../../src/common/core/bytes/utf8.ts";
import { MAX_NESTING, parseGiven, printExact } from "../../../../../src/common/core/text/exact_json.ts";
import { JsonScanner } from "../../../../../src/common/core/text/json_scanner.ts";

const scanner = new JsonScanner();

function scanned<T>(text: string, read: () => T): T {
  scanner.restart(encodeUtf8(text));
  const result = read();
  scanner.end();
  return result;
}

const compact = (text: string) => decodeUncached(scanned(text, () => scanner.json()));

const ESCAPES = [
  '"',
  "\\",
  "/",
  "b",
  "f",
  "n",
  "r",
  "t",
  "u0000",
  "u001F",
  "u0022",
  "u005c",
  "u007f",
  "u00e9",
];
const SURROGATES = ["u20AC", "ud83d", "uDE00", "udbff", "udfff", "uffff", "u07ff", "u0800"];
const character = fc.constantFrom(
  ..."ab /é😀\x7f\u2028",
  "a run without escapes that is long enough to be copied in whole wörds",
  ...[...ESCAPES, ...SURROGATES].map((one) => `\\${one}`),
);
const string = fc.array(character).map((all) => `"${all.join("")}"`);
const number = fc.constantFrom(
  "0",
  "-0",
  "7",
  "10.50",
  "1E400",
  "-1.5e-7",
  "2e+3",
  "999999999999999",
  "9007199254740993",
);
const space = fc.constantFrom("", "", " ", "\r\n\t ");
const { json } = fc.letrec<{ json: string }>((tie) => ({
  json: fc.tuple(
    space,
    fc.oneof(
      { depthSize: "small" },
      fc.oneof(string, number, fc.constantFrom("true", "false", "null", "[ ]", "{ }")),
      fc.array(tie("json"), { maxLength: 4 }).map((items) => `[${items.join()}]`),
      fc.array(fc.tuple(fc.oneof(string, fc.constantFrom('"2"', '"1"')), space, tie("json")), {
        maxLength: 4,
      })
        .map((members) => `{${members.map(([name, gap, value]) => `${name}${gap}:${value}`).join()}}`),
    ),
    space,
  ).map((parts) => parts.join("")),
}));

Deno.test("a scanned value has the compact text of the parsed value, with its numbers and members as they were given", async () => {
  await fc.assert(fc.property(json, (text) => assert.equal(compact(text), printExact(parseGiven(text)))), {
    seed: 1,
    numRuns: 3_000,
  });
});

Deno.test("the scanner refuses a text with one changed character exactly if JSON.parse does", async () => {
  const inserted = fc.constantFrom("", ...'09"\\,:}]{[u.-+eEg \0\n\u00a0');
  const throwsSyntaxError = (parse: () => unknown) => {
    try {
      parse();
      return false;
    } catch (error) {
      assert.ok(error instanceof SyntaxError);
      return true;
    }
  };
  await fc.assert(
    fc.property(json, fc.nat(), fc.nat(1), inserted, (valid, at, removed, insert) => {
      const characters = [...valid];
      const text = characters.toSpliced(at % (characters.length + 1), removed, insert).join("");
      assert.equal(throwsSyntaxError(() => compact(text)), throwsSyntaxError(() => JSON.parse(text)));
    }),
    { seed: 1, numRuns: 10_000, plugins: [fc.unbiased()] },
  );
});

Deno.test("a scanned string has the content of the parsed string, and an unpaired surrogate is reported", async () => {
  await fc.assert(
    fc.property(string, (text) => {
      const expected: string = JSON.parse(text);
      assert.equal(scanned(text, () => scanner.string()), expected);
      const { utf8, isWellFormed } = scanned(text, () => scanner.data())!;
      assert.equal(isWellFormed, expected.isWellFormed());
      if (isWellFormed) assert.equal(textOf(utf8), expected);
    }),
    { seed: 1, numRuns: 3_000 },
  );
});

Deno.test("only digits that a number holds exactly are read as a natural number", () => {
  const read = (text: string) => (scanner.restart(encodeUtf8(text)), scanner.naturalNumber());
  assert.deepEqual(["0", " 12,", "999999999999999}"].map(read), [0, 12, 999_999_999_999_999]);
  for (const text of ["", "-1", "01", "1.0", "1e3", "1E3", "9007199254740993", '"1"']) {
    assert.equal(read(text), -1, text);
  }
});

Deno.test("nesting is limited, and earlier results stay valid while later texts are read", () => {
  const nested = (depth: number) => "[".repeat(depth) + "]".repeat(depth);
  assert.equal(compact(nested(MAX_NESTING)), nested(MAX_NESTING));
  assert.throws(() => compact(nested(MAX_NESTING + 1)), /nested deeper than 512 levels/);
  const texts = Array.from({ length: 300 }, (_, index) => `"${String(index).repeat(index * 7)}"`);
  assert.deepEqual(texts.map((text) => scanned(text, () => scanner.json())).map(textOf), texts);
});
