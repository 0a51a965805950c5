import assert from "node:assert/strict";
import { decodeUtf8, encodeUtf8 } from "../../../../../src/common/core/bytes/utf8.ts";
import { Prng } from "../../../../simulator/prng.ts";

Deno.test("decodeUtf8 returns the correct text for 20,000 random strings, regardless of previously decoded strings", () => {
  const prng = new Prng(1);
  const alphabets = ["ab", "abcdefghijklmnopqrstuvwxyz0123456789-._", "aé\u{1f980}\u0000"];
  for (let round = 0; round < 20_000; round++) {
    const letters = [...alphabets[prng.below(alphabets.length)]!];
    const text = Array.from({ length: prng.below(70) }, () => letters[prng.below(letters.length)]).join("");
    const bytes = encodeUtf8(`<${text}>`);
    assert.equal(decodeUtf8(bytes, 1, bytes.length - 1), text);
  }
});
