/** Keys and values that are not what the types of an application say. */

import assert from "node:assert/strict";
import { stream, testStream } from "../../../../src/stream/index.ts";
import { decodeUtf8, encodeUtf8 } from "../../../../src/common/core/bytes/bytes.ts";
import { jsonSerde } from "../../../../src/common/serdes/serde.ts";
import { tolerantRun } from "../../stream/tolerant_run.ts";

Deno.test("a number written to a text sink fails its record, and the next record is written correctly", async () => {
  const run = await tolerantRun(() => stream<string>("in").to("out", { value: "text" }));
  await run.give("in", "a", 5);
  await run.give("in", "b", "text");
  assert.deepEqual(run.reasons(), [
    '"5" is not a valid text; it has the type number, so convert it with String() or choose another serde',
  ]);
  assert.deepEqual(run.written("out"), ["b text"]);
});

Deno.test("a serde error quotes only the first 40 characters of a long value", async () => {
  const run = await tolerantRun(() => stream<number>("in").to("out", { value: "int" }));
  await run.give("in", "a", "x".repeat(1_000_000));
  assert.deepEqual(run.reasons(), [`"${"x".repeat(40)}…" is not a valid int`]);
});

Deno.test("strings with control characters, byte order marks or lone surrogates round-trip through the JSON serde", () => {
  const characters = Array.from({ length: 0x200 }, (_, code) => String.fromCharCode(code));
  const texts = [
    "",
    '"',
    '""',
    "\\",
    "\ud800",
    "\ufeffa",
    "😀",
    "a".repeat(2_000),
    ...characters.map((one) => `a${one}b`),
  ];
  for (const text of texts) {
    const bytes = jsonSerde.serialize(text, "");
    assert.equal(decodeUtf8(bytes, 0, bytes.length), JSON.stringify(text));
    assert.equal(jsonSerde.deserialize(bytes, ""), text);
  }
  for (const broken of ['"', '"a', 'a"', '"a"b"', '"a\nb"', '"\\"', '"a" "b"']) {
    assert.throws(() => jsonSerde.deserialize(encodeUtf8(broken), ""), SyntaxError, broken);
  }
});

Deno.test("writing a key with half of a surrogate pair fails the record", async () => {
  const app = await testStream(() => void stream<string>("in").selectKey((text) => text[0]!).to("out"));
  await app.send("in", { key: "k", value: "a" });
  assert.deepEqual(app.warnings, []);
  await assert.rejects(app.send("in", { key: "k", value: "😀" }), /half of a surrogate pair/);
});

Deno.test("writing an invalid Date, an Error or an iterator to a JSON sink fails the record, and a Set does not", async () => {
  const write = async (part: unknown) => {
    const app = await testStream(() => void stream("in").mapValues(() => ({ part })).to("out"));
    await app.send("in", { value: 1 });
  };
  await write(new Set([1]));
  await assert.rejects(write(new Date(NaN)), /invalid Date/);
  await assert.rejects(write(new Error("why")), /type Error/);
  await assert.rejects(write([1].values()), /type Array Iterator/);
});
