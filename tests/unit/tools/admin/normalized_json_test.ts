/** The checksums of earlier exports depend on the normalized form of JSON, so it is compared with its definition. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { encodeUtf8, textOf } from "../../../../src/common/core/bytes/bytes.ts";
import { printTree } from "../../../../src/common/schemas/json/text.ts";
import { JsonNormalizer } from "../../../../src/tools/admin/records/normalized_json.ts";

const characters = [
  ..."ab10 !é\uffff😀\u2028",
  "\\u0061",
  "\\n",
  '\\"',
  "\\\\",
  "\\/",
  "\\ud800",
  "__proto__",
];
const string = fc.array(fc.constantFrom(...characters), { maxLength: 3 }).map((parts) =>
  `"${parts.join("")}"`
);
const number = fc.stringMatching(/^-?(0|[1-9][0-9]{0,21})(\.0{0,8}[0-9]{1,9})?([eE][+-]?[0-9]{1,3})?$/);
const { json } = fc.letrec<{ json: string }>((tie) => ({
  json: fc.oneof(
    { maxDepth: 2 },
    fc.oneof(string, number, fc.constantFrom("true", "false", "null", "-0", "0")),
    fc.array(tie("json"), { maxLength: 3 }).map((items) => `[${items.join(" , ")}]`),
    fc.array(fc.tuple(string, fc.constantFrom(":", " :\n"), tie("json")), { maxLength: 20, size: "max" })
      .map((members) => `{${members.map((member) => member.join("")).join(",")}}`),
  ),
}));

Deno.test("normalized JSON is the parsed value, printed with sorted names", async () => {
  const normalizer = new JsonNormalizer(1);
  for (const text of await fc.sample(json, { seed: 1, numRuns: 3_000 })) {
    const expected = printTree(JSON.parse(text), true, JSON.stringify);
    assert.equal(textOf(normalizer.normalize(encodeUtf8(text)).written), expected, text);
  }
});

Deno.test("normalizing incomplete JSON throws instead of looping", () => {
  for (const text of ["", "[1", '{"a"', '{"a":}', "[}]"]) {
    assert.throws(() => new JsonNormalizer().normalize(encodeUtf8(text)), SyntaxError, text);
  }
});
