import assert from "node:assert/strict";
import { visible, visibleLines } from "../../../../../src/common/core/text/visible.ts";

Deno.test("visible: terminal control and bidirectional characters are escaped", () => {
  assert.equal(visible("a\x1b[2Jb\x07\x7f\x9b\r\n\t"), "a\\u001b[2Jb\\u0007\\u007f\\u009b\\r\\n\\t");
  assert.equal(
    visible("\u200e\u200f\u061c\u202a\u202e\u2066\u2069\u2028\u2029"),
    "\\u200e\\u200f\\u061c\\u202a\\u202e\\u2066\\u2069\\u2028\\u2029",
  );
});

Deno.test("visible: printable text, including non-Latin scripts and emoji, is not escaped", () => {
  const text = "DOMAIN\\user Привет 名前 👩‍🚀 שלום é";
  assert.equal(visible(text), text);
});

Deno.test("visible: escaping multi-line text keeps line feeds and tabs, and escaped JSON parses to the same value", () => {
  assert.equal(visibleLines("a\tb\r\nc\n"), "a\tb\\r\nc\n");
  const value = { name: "\0\x1b\x9b\u202e\u2028\x7f\n\\u001b" };
  assert.deepEqual(JSON.parse(visibleLines(JSON.stringify(value, null, 2))), value);
});
