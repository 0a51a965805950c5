import assert from "node:assert/strict";
import * as fc from "fast-check";
import { ByteWriter } from "../../../../src/common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../src/common/core/errors.ts";
import { VarintReader } from "../../../../src/common/records/varint_reader.ts";
import { fromHex } from "./golden.ts";

Deno.test("varints and varlongs of all encoded lengths decode to the values that were written", async () => {
  const int32 = fc.integer({ min: -0x80000000, max: 0x7fffffff });
  const small = fc.nat(28).chain((bits) => fc.integer({ min: -(2 ** bits), max: 2 ** bits }));
  await fc.assert(
    fc.property(
      fc.array(fc.oneof(small, int32)),
      fc.array(fc.oneof(small, fc.maxSafeInteger())),
      (ints, longs) => {
        const writer = new ByteWriter();
        for (const value of ints) writer.writeVarint(value);
        for (const value of longs) writer.writeVarlong(value);
        const reader = new VarintReader(writer.toBytes());
        for (const value of ints) assert.equal(reader.readVarint(), value);
        for (const value of longs) assert.equal(reader.readVarlong(), value);
        assert.equal(reader.position, writer.position);
      },
    ),
  );
});

Deno.test("a truncated or overlong varint is a DecodeError", () => {
  for (const hex of ["", "80", "8080", "808080", "80808080", "ffffffffff7f"]) {
    assert.throws(() => new VarintReader(fromHex(hex)).readVarint(), DecodeError, hex);
    if (hex.length < 12) assert.throws(() => new VarintReader(fromHex(hex)).readVarlong(), DecodeError, hex);
  }
});

Deno.test("skip refuses negative lengths and lengths beyond the input", () => {
  const reader = new VarintReader(new Uint8Array(10));
  assert.equal(reader.skip(4, 10), 0);
  assert.equal(reader.skip(0, 10), 4);
  assert.throws(() => reader.skip(7, 10), DecodeError);
  assert.throws(() => reader.skip(3, 6), DecodeError);
  assert.throws(() => reader.skip(-1, 10), DecodeError);
});
