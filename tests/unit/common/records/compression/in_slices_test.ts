import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { setImmediate } from "node:timers";
import type { Loop } from "../../../../../src/common/core/work/runner.ts";
import {
  compress,
  type CompressionName,
  compressionNames,
  decompress,
  DecompressError,
} from "../../../../../src/common/records/compression/codec.ts";
import {
  compressInSlices,
  compressPayload,
  decompressInSlices,
} from "../../../../../src/common/records/compression/in_slices.ts";
import { noise, samples, text } from "./samples.ts";

const codecs = compressionNames.filter((name) => name !== "none");
const MIB = 1024 * 1024;

/** A loop that counts how often others had their turn. A millisecond passes between two looks at its clock. */
function countingLoop(): Loop & { turns: number } {
  let nowMs = 0;
  const loop = {
    turns: 0,
    clock: { monotonicMs: () => nowMs++ },
    timers: {
      yield: () => {
        loop.turns++;
        return new Promise<void>((resolve) => setImmediate(resolve));
      },
    },
  };
  return loop;
}

const unpack = (codec: CompressionName, bytes: Uint8Array, maxOutputBytes: number, loop = countingLoop()) =>
  decompressInSlices(codec, bytes, { loop, what: "test", maxOutputBytes });

/** The output, or why there is none. */
async function outcome(run: () => Uint8Array | Promise<Uint8Array>): Promise<Uint8Array | string> {
  try {
    return await run();
  } catch (error) {
    assert.ok(error instanceof DecompressError, String(error));
    return error.reason;
  }
}

for (const codec of codecs) {
  Deno.test(`${codec} in slices: incrementally compressed data decompresses to the original, incrementally or in one call`, async () => {
    for (const [name, bytes] of samples) {
      const compressed = await compressInSlices(codec, bytes, {
        loop: countingLoop(),
        what: "test",
        level: undefined,
      });
      assert.deepEqual(decompress(codec, compressed, bytes.length), bytes, name);
      assert.deepEqual(await unpack(codec, compressed, bytes.length), bytes, name);
    }
  });

  Deno.test(`${codec} in slices: truncated, random and oversized inputs are rejected as by decompression in one call`, async () => {
    const good = compress(codec, text(3000));
    const inputs = [
      ...Array.from(good, (_, length) => good.subarray(0, length)),
      ...Array.from({ length: 60 }, (_, length) => noise(length + 1)),
      new Uint8Array([...good, ...good]),
      new Uint8Array([...good, 1, 2, 3]),
      new Uint8Array([...good, ...new Uint8Array(20)]),
    ];
    for (const input of inputs) {
      assert.deepEqual(
        await outcome(() => unpack(codec, input, 10_000)),
        await outcome(() => decompress(codec, input, 10_000)),
        `${input.length} bytes`,
      );
    }
    assert.equal(await outcome(() => unpack(codec, good, 2999)), "bomb");
  });

  Deno.test(`${codec} in slices: compressing and decompressing 16 MiB yields to the event loop several times`, async () => {
    const bytes = new Uint8Array(16 * MIB);
    const packing = countingLoop();
    const compressed = await compressInSlices(codec, bytes, {
      loop: packing,
      what: "test",
      level: undefined,
    });
    assert.ok(packing.turns > 1, `${packing.turns} turns`);
    const unpacking = countingLoop();
    const unpacked = await unpack(codec, compressed, 64 * MIB, unpacking);
    assert.ok(unpacking.turns > 1, `${unpacking.turns} turns`);
    assert.ok(Buffer.from(unpacked.buffer, 0, unpacked.length).equals(bytes));
  });
}

Deno.test("compression in slices honors the level: a higher gzip or zstd level gives smaller output", async () => {
  const bytes = text(200_000);
  const sizeAt = async (codec: CompressionName, level: number) =>
    (await compressInSlices(codec, bytes, { loop: countingLoop(), what: "test", level })).length;
  assert.ok(await sizeAt("gzip", 9) < await sizeAt("gzip", 1));
  assert.ok(await sizeAt("zstd", 19) < await sizeAt("zstd", -50));
});

Deno.test("raw snappy in slices: incremental decompression resolves back-references to output from earlier event-loop iterations", async () => {
  // A literal of one byte, then copies of 64 bytes that begin 1 byte or, at the end, 3,000,000 bytes back.
  const copies = 300_000;
  const content = new Uint8Array(1 + 64 * copies).fill(65);
  const size = [...Array(3).keys()].map((at) => ((content.length >>> (7 * at)) & 127) | 128);
  const bytes = new Uint8Array([...size, content.length >>> 21, 0, 65, ...new Uint8Array(3 * copies + 2)]);
  for (let at = bytes.length - 3 * copies - 2, copy = 0; copy < copies - 1; copy++, at += 3) {
    bytes.set([0xfe, 1, 0], at);
  }
  bytes.set([0xff, 0xc0, 0xc6, 0x2d, 0], bytes.length - 5);
  const loop = countingLoop();
  const unpacked = await unpack("snappy", bytes, 64 * MIB, loop);
  assert.ok(loop.turns > 1, `${loop.turns} turns`);
  assert.ok(Buffer.from(unpacked.buffer, 0, unpacked.length).equals(content));
  assert.equal(await outcome(() => unpack("snappy", bytes.subarray(0, -3), 64 * MIB)), "corrupt");
});

const NUMBERS = new TextEncoder().encode(Array.from({ length: 10_000 }, (_, index) => index * index).join());

Deno.test("the level decides whether a payload is compressed synchronously", async () => {
  for (
    const [codec, level, isAsync] of [
      ["zstd", 3, false],
      ["zstd", 19, true],
      ["gzip", 1, false],
      ["gzip", 9, true],
    ] as const
  ) {
    const compressed = compressPayload(codec, NUMBERS, { loop: countingLoop(), what: "test", level });
    assert.equal(compressed instanceof Promise, isAsync, `${codec} at level ${level}`);
    await compressed;
  }
});

Deno.test("zstd level -1 does not act as the default level", () => {
  assert.ok(compress("zstd", NUMBERS, -1).length > compress("zstd", NUMBERS, 3).length);
});
