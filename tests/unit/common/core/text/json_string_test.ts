/** A JSON string that is written from bytes equals the one that `JSON.stringify` writes for their text. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ByteWriter, concatenate, encodeUtf8, textOf } from "../../../../../src/common/core/bytes/bytes.ts";
import { hasEscapedByte, JsonStringWriter } from "../../../../../src/common/core/text/json_string.ts";
import { visible } from "../../../../../src/common/core/text/visible.ts";

const STYLES = [
  { writer: new JsonStringWriter("standard"), quote: (text: string) => JSON.stringify(text) },
  { writer: new JsonStringWriter("visible"), quote: (text: string) => visible(JSON.stringify(text)) },
];
const BEFORE = "[0,";

/** Writes `bytes` from the middle of a larger array, behind earlier output, into a buffer that has to grow. */
function checkWritten(bytes: Uint8Array): void {
  const source = concatenate([Uint8Array.of(0xe2, 0x22), bytes, Uint8Array.of(0x80, 0x22, 0x0a, 0x41)]);
  const text = textOf(bytes);
  for (const { writer, quote } of STYLES) {
    const output = new ByteWriter(1);
    output.writeUtf8(BEFORE);
    assert.equal(writer.write(output, source, 2, 2 + bytes.length), text !== null);
    assert.equal(textOf(output.written), BEFORE + (text === null ? "" : quote(text)));
  }
}

Deno.test("every character below U+10000 is written as JSON.stringify and the escapes for terminals write it", () => {
  const characters = Array.from({ length: 0x10000 }, (_, code) => String.fromCharCode(code));
  const text = characters.filter((one) => one.isWellFormed()).join("");
  // The second pass finds each character among those that were examined.
  checkWritten(encodeUtf8(text + text));
});

Deno.test("texts of any length are written exactly, and bytes that are not UTF-8 leave the output as it was", async () => {
  const piece = fc.oneof(
    {
      weight: 20,
      arbitrary: fc.constantFrom(...'a~ "\\\n\0\x7f\x85ü€\u202e😀', "plain words ".repeat(8)).map(encodeUtf8),
    },
    { weight: 1, arbitrary: fc.uint8Array({ maxLength: 2 }) },
  );
  await fc.assert(
    fc.property(
      fc.array(piece, { maxLength: 60, size: "max" }),
      (pieces) => checkWritten(concatenate(pieces)),
    ),
    { seed: 1, numRuns: 3_000 },
  );
});

Deno.test("a word has an escaped byte exactly if one of its bytes is a control character, a quote or a backslash", () => {
  const isEscaped = (byte: number) => byte < 0x20 || byte === 0x22 || byte === 0x5c;
  const edges = [0, 0x1f, 0x20, 0x21, 0x22, 0x23, 0x5b, 0x5c, 0x5d, 0x7f, 0x80, 0x9f, 0xa0, 0xa2, 0xdc, 0xff];
  for (let index = 0; index < edges.length ** 4; index++) {
    const bytes = Uint8Array.from([0, 4, 8, 12], (shift) => edges[index >> shift & 15]!);
    const word = new DataView(bytes.buffer).getInt32(0, true);
    assert.equal(hasEscapedByte(word), bytes.some(isEscaped), bytes.toHex());
  }
});
