import assert from "node:assert/strict";
import { placeOfError } from "../../../../../src/common/core/text/json_syntax.ts";

Deno.test("a JSON syntax error gets a line and column only if the text has several lines", () => {
  for (
    const [text, place] of [
      [`{\n"a": [1, {"b": "]"}],\n"c": {}\n}`, ""],
      [`{"a": }`, ""],
      [`{\n"a": 1,\n}`, " at line 3, column 1"],
      [`{\n"a": 1\n  "b": 2}`, " at line 3, column 3"],
      [`[\ntru]`, " at line 2, column 1"],
      [`[\n1}`, " at line 2, column 2"],
      [`{\na: 1}`, " at line 2, column 1"],
      [`{\n"a": "open\n}`, " at line 2, column 11"],
      [`[\n1,\n`, " at line 2, column 2"],
      [`[\n${"[".repeat(100_000)}`, ""],
    ] as const
  ) assert.equal(placeOfError(text), place, text);
});
