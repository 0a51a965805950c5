import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  combineCrc32c,
  crc32c,
  extendCrc32c,
  loadWasm,
  updateByTables,
} from "../../../../../src/common/records/checksums/crc32c.ts";
import { CHUNK_BYTES } from "../../../../../src/common/records/checksums/crc32c_wasm.ts";
import { noise } from "../compression/samples.ts";

const ascii = (text: string) => new TextEncoder().encode(text);

/** The definition, bit by bit. */
function slow(bytes: Uint8Array): number {
  let crc = -1;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return ~crc >>> 0;
}

Deno.test("crc32c gives the vectors of RFC 3720, appendix B.4", () => {
  assert.equal(crc32c(new Uint8Array(32)), 0x8a9136aa);
  assert.equal(crc32c(new Uint8Array(32).fill(255)), 0x62a8ab43);
  assert.equal(crc32c(Uint8Array.from({ length: 32 }, (_, index) => index)), 0x46dd794e);
  assert.equal(crc32c(Uint8Array.from({ length: 32 }, (_, index) => 31 - index)), 0x113fdb5c);
  assert.equal(crc32c(ascii("123456789")), 0xe3069283);
  assert.equal(crc32c(new Uint8Array(0)), 0);
});

Deno.test("the WebAssembly and table-based CRC32C match a reference implementation at lengths around their block boundaries", () => {
  const wasm = loadWasm();
  const bytes = noise(3 * CHUNK_BYTES + 100);
  const edges = [1, 8, 16, 192, 1264, 1664, 3344, 6144, 8192, CHUNK_BYTES, 2 * CHUNK_BYTES, 3 * CHUNK_BYTES];
  for (const edge of edges) {
    for (const length of [edge - 1, edge, edge + 1, edge + 15, edge + 16, edge + 17]) {
      const range = bytes.subarray(3, 3 + length);
      const expected = slow(range);
      assert.equal(~wasm(-1, bytes, 3, 3 + length) >>> 0, expected, `WebAssembly, ${length} bytes`);
      assert.equal(~updateByTables(-1, bytes, 3, 3 + length) >>> 0, expected, `tables, ${length} bytes`);
      assert.equal(crc32c(bytes, 3, 3 + length), expected, `${length} bytes`);
    }
  }
});

Deno.test("crc32c returns the same checksum before and after switching from lookup tables to WebAssembly", () => {
  const bytes = noise(30_000);
  const expected = slow(bytes);
  for (let turn = 0; turn < 20; turn++) assert.equal(crc32c(bytes), expected, `turn ${turn}`);
});

Deno.test("a long input leaves no state that affects the next checksum", () => {
  const wasm = loadWasm();
  const bytes = noise(CHUNK_BYTES);
  const lengths = [CHUNK_BYTES, 2000, 7000, 1700, CHUNK_BYTES, 6144, 100];
  for (const length of lengths) {
    assert.equal(wasm(-1, bytes, 0, length), updateByTables(-1, bytes, 0, length), `${length} bytes`);
  }
});

Deno.test("a checksum computed incrementally equals that of the whole input", async () => {
  const bytes = noise(20000);
  await fc.assert(fc.property(fc.nat(20000), fc.nat(20000), (a, b) => {
    const [first, second] = a < b ? [a, b] : [b, a];
    const parts = [[0, first], [first, second], [second, bytes.length]] as const;
    assert.equal(parts.reduce((crc, [from, to]) => extendCrc32c(crc, bytes, from, to), 0), crc32c(bytes));
  }));
});

Deno.test("any single flipped bit changes the checksum", async () => {
  const bytes = noise(16384);
  const before = crc32c(bytes);
  await fc.assert(fc.property(fc.nat(16383), fc.nat(7), (at, bit) => {
    bytes[at]! ^= 1 << bit;
    const after = crc32c(bytes);
    bytes[at]! ^= 1 << bit;
    assert.notEqual(after, before);
  }));
});

Deno.test("combineCrc32c gives the checksum of two sequences in a row", async () => {
  const bytes = noise(300_000);
  const position = fc.nat(bytes.length);
  await fc.assert(fc.property(position, position, (one, other) => {
    const [middle, end] = [Math.min(one, other), Math.max(one, other)];
    const combined = combineCrc32c(crc32c(bytes, 0, middle), crc32c(bytes, middle, end), end - middle);
    assert.equal(combined, crc32c(bytes, 0, end));
  }));
});
