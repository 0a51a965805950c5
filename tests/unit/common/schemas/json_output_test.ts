/** Numbers and text that are written without making a string of them. */

import assert from "node:assert/strict";
import { encodeUtf8 } from "../../../../src/common/core/bytes/utf8.ts";
import { visible } from "../../../../src/common/core/text/visible.ts";
import { JsonOutput } from "../../../../src/common/schemas/json_output.ts";

Deno.test("JsonOutput formats a double exactly as JavaScript's number-to-string conversion does", () => {
  const output = new JsonOutput();
  const values = [0.1 + 0.2, 2147483.647, 2147483.648, 1e21, 1e-7, -1.5];
  for (let step = 0; step < 30_000; step++) values.push(step / 1000, step / 7, step * 71.583, step / 10_000);
  for (const value of values) {
    output.reset();
    output.float(value);
    assert.equal(output.textFrom(0), `${value}`);
  }
});

Deno.test("JsonOutput escapes each special character of UTF-8 text, at any position in a word of four bytes", () => {
  const output = new JsonOutput();
  for (let code = 0; code < 0x100; code++) {
    for (let before = 0; before < 32; before++) {
      const text = "a".repeat(before) + String.fromCharCode(code) + "z".repeat(31 - before);
      const bytes = encodeUtf8(text);
      output.reset();
      output.utf8(bytes, 0, bytes.length);
      assert.equal(output.textFrom(0), visible(JSON.stringify(text)));
    }
  }
});
