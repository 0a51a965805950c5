import assert from "node:assert/strict";
import * as zlib from "node:zlib";
import * as fc from "fast-check";
import { InvariantError } from "../../../../../src/common/core/assert.ts";
import { DecodeError } from "../../../../../src/common/core/errors.ts";
import {
  compress,
  compressionId,
  compressionLevels,
  type CompressionName,
  compressionName,
  compressionNames,
  decompress,
  DecompressError,
} from "../../../../../src/common/records/compression/codec.ts";
import { isBomb, isCorrupt, noise, samples, text } from "./samples.ts";

const codecs = compressionNames.filter((name) => name !== "none");

Deno.test("the compression ids 0 to 4 map to none, gzip, snappy, lz4 and zstd, and id 5 to no codec", () => {
  assert.deepEqual(compressionNames.map(compressionId), [0, 1, 2, 3, 4]);
  assert.deepEqual([0, 1, 2, 3, 4, 5].map(compressionName), [
    "none",
    "gzip",
    "snappy",
    "lz4",
    "zstd",
    undefined,
  ]);
});

Deno.test("decompressing with codec none returns a view, not a copy", () => {
  const bytes = text(100);
  assert.equal(decompress("none", bytes, 100), bytes);
  assert.throws(() => decompress("none", bytes, 99), isBomb);
});

for (const codec of codecs) {
  for (const [name, bytes] of samples) {
    Deno.test(`${codec}: the sample ${name} round-trips, and is rejected if the size limit is one byte too small`, () => {
      const compressed = compress(codec, bytes);
      assert.deepEqual(decompress(codec, compressed, bytes.length), bytes);
      if (bytes.length > 0) assert.throws(() => decompress(codec, compressed, bytes.length - 1), isBomb);
    });
  }

  Deno.test(`${codec}: random inputs round-trip`, async () => {
    // Runs of few different bytes, so that matches of every kind occur.
    const run = fc.tuple(fc.nat(40), fc.uint8Array({ minLength: 1, maxLength: 30 }));
    await fc.assert(fc.property(fc.array(run, { maxLength: 60 }), (runs) => {
      const bytes = Uint8Array.from(runs.flatMap(([times, part]) => Array(times).fill([...part]).flat()));
      assert.deepEqual(decompress(codec, compress(codec, bytes), bytes.length), bytes);
    }));
  });

  Deno.test(`${codec}: every truncation of the input is detected`, () => {
    const compressed = compress(codec, text(3000));
    for (let length = 0; length < compressed.length; length++) {
      // A xerial stream may end after its header or any chunk; the record count finds that. Cut inside its header
      // it is taken for raw snappy, whose length may be above the limit.
      if (codec === "snappy" && length === 16) continue;
      assert.throws(
        () => decompress(codec, compressed.subarray(0, length), 10_000),
        DecompressError,
        `${length} bytes`,
      );
    }
  });

  Deno.test(`${codec}: random bytes are refused as corrupt`, () => {
    for (let length = 1; length < 200; length++) {
      assert.throws(() => decompress(codec, noise(length), 10_000), DecompressError, `${length} bytes`);
    }
  });

  Deno.test(`${codec}: text compresses to less than half its size, and random bytes grow by less than 0.2%`, () => {
    assert.ok(compress(codec, text(100_000)).length < 50_000);
    assert.ok(compress(codec, noise(100_000)).length < 100_200);
  });

  Deno.test(`${codec}: input that decompresses to 8 MiB is rejected as a decompression bomb under a smaller size limit`, () => {
    const zeros = new Uint8Array(8 * 1024 * 1024);
    const compressed = compress(codec, zeros);
    assert.ok(compressed.length < 500_000);
    assert.throws(() => decompress(codec, compressed, 1_000_000), isBomb);
    assert.throws(() => decompress(codec, compressed, 0), isBomb);
  });

  Deno.test(`${codec}: a decompressed result is not overwritten by later codec calls`, () => {
    const first = decompress(codec, compress(codec, text(50_000)), 50_000);
    decompress(codec, compress(codec, noise(50_000)), 50_000);
    compress(codec, noise(50_000));
    assert.deepEqual(first, text(50_000));
  });
}

Deno.test("every compression level of KIP-390 round-trips", () => {
  const bytes = text(20_000);
  const levels: readonly (readonly [CompressionName, readonly number[]])[] = [
    ["gzip", [1, 6, 9, compressionLevels.gzip.default]],
    ["lz4", [1, 9, 17]],
    ["zstd", [-131072, -5, 1, 3, 22]],
  ];
  for (const [codec, some] of levels) {
    for (const level of some) {
      assert.deepEqual(
        decompress(codec, compress(codec, bytes, level), bytes.length),
        bytes,
        `${codec} ${level}`,
      );
    }
  }
  assert.ok(compress("gzip", bytes, 9).length < compress("gzip", bytes, 1).length);
  assert.ok(compress("zstd", bytes, 19).length < compress("zstd", bytes, -50).length);
});

Deno.test("compressing with a level outside the codec's range throws an InvariantError", () => {
  for (const [codec, level] of [["gzip", 0], ["gzip", 10], ["lz4", 0], ["lz4", 18], ["zstd", 23]] as const) {
    assert.throws(() => compress(codec, text(10), level), InvariantError);
  }
});

Deno.test("concatenated gzip, zstd, lz4 or snappy frames decompress to one joined output, as in Java", () => {
  const [a, b] = [text(5000), noise(300)];
  const whole = new Uint8Array([...a, ...b]);
  for (const codec of ["gzip", "zstd", "lz4", "snappy"] as const) {
    const joined = new Uint8Array([...compress(codec, a), ...compress(codec, b)]);
    assert.deepEqual(decompress(codec, joined, whole.length), whole, codec);
    assert.throws(() => decompress(codec, joined, whole.length - 1), isBomb, codec);
  }
});

Deno.test("zstd: skippable frames are ignored, and trailing bytes that are not a frame are rejected as corrupt", () => {
  const skippable = Uint8Array.of(0x53, 0x2a, 0x4d, 0x18, 3, 0, 0, 0, 1, 2, 3);
  const frame = compress("zstd", text(500));
  assert.deepEqual(
    decompress("zstd", new Uint8Array([...skippable, ...frame, ...skippable]), 500),
    text(500),
  );
  assert.throws(() => decompress("zstd", new Uint8Array([...frame, 1]), 500), isCorrupt);
  assert.throws(() => decompress("zstd", new Uint8Array([...frame, ...noise(20)]), 500), isCorrupt);
});

Deno.test("zstd: a content size above the limit is refused before anything is decompressed", () => {
  // A frame of one segment with an 8-byte content size of 2^60, and nothing behind it but an empty last block.
  const frame = Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0xe0, 0, 0, 0, 0, 0, 0, 0, 0x10, 1, 0, 0);
  assert.throws(() => decompress("zstd", frame, 1 << 30), isBomb);
});

Deno.test("zstd: a frame with a wrong content checksum is rejected as corrupt", () => {
  const params = { [zlib.constants.ZSTD_c_checksumFlag]: 1 };
  const frame = new Uint8Array(zlib.zstdCompressSync(text(1000), { params }));
  assert.deepEqual(decompress("zstd", frame, 1000), text(1000));
  frame[frame.length - 1]! ^= 1;
  assert.throws(() => decompress("zstd", frame, 1000), isCorrupt);
});

Deno.test("decompressing corrupt lz4 input throws a DecodeError", () => {
  assert.throws(() => decompress("lz4", noise(10), 10), DecodeError);
});
