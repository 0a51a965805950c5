import assert from "node:assert/strict";
import * as fc from "fast-check";
import { fromBase64 } from "../../../../../src/common/core/bytes/base64.ts";

Deno.test("random bytes and a 100,000-byte array round-trip through base64", async () => {
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
    assert.deepEqual(fromBase64(bytes.toBase64()), bytes);
  }));
  const many = new Uint8Array(100_000).map((_, index) => index * 7);
  assert.deepEqual(fromBase64(many.toBase64()), many);
});

Deno.test("base64 matches the test vectors of RFC 4648, section 10", () => {
  const ascii = (text: string) => new TextEncoder().encode(text);
  const vectors = [["", ""], ["f", "Zg=="], ["fo", "Zm8="], ["foo", "Zm9v"], ["foobar", "Zm9vYmFy"]] as const;
  for (const [text, encoded] of vectors) {
    assert.equal(ascii(text).toBase64(), encoded);
    assert.deepEqual(fromBase64(encoded), ascii(text));
  }
});

Deno.test("invalid base64 decodes to null", () => {
  for (const text of ["a", "a===", "é", "Zg=x"]) assert.equal(fromBase64(text), null, text);
});
