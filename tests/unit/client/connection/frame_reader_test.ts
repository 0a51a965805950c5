import assert from "node:assert/strict";
import * as fc from "fast-check";
import { readFrames } from "../../../../src/client/connection/frame_reader.ts";
import { DecodeError } from "../../../../src/common/core/errors.ts";
import { type Connection, NetworkError } from "../../../../src/common/platform/network/network.ts";

/** A connection whose reads give the bytes in parts of these sizes, over and over. */
function streamOf(bytes: Uint8Array, parts: readonly number[], hasChunks: boolean): Connection {
  let at = 0;
  let turn = 0;
  const takeChunks: Connection["takeChunks"] = (take) => {
    while (at < bytes.length) {
      if (!take(bytes.slice(at, at += parts[turn++ % parts.length]!))) return Promise.resolve(true);
    }
    return Promise.resolve(false);
  };
  return {
    ...hasChunks ? { takeChunks } : {},
    read(target: Uint8Array) {
      const part = bytes.subarray(at, at + Math.min(parts[turn++ % parts.length]!, target.length));
      target.set(part);
      at += part.length;
      return Promise.resolve(part.length);
    },
  } as unknown as Connection;
}

function framed(frames: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(frames.reduce((sum, frame) => sum + 4 + frame.length, 0));
  let at = 0;
  for (const frame of frames) {
    new DataView(bytes.buffer).setInt32(at, frame.length);
    bytes.set(frame, at + 4);
    at += 4 + frame.length;
  }
  return bytes;
}

/** Reads a whole stream, and returns its frames and the error that ended it. */
async function framesOf(stream: Connection, maxFrameBytes = 1000) {
  const frames: Uint8Array[] = [];
  const allocated: number[] = [];
  const error = await readFrames(stream, {
    maxFrameBytes,
    allocate: (length) => (allocated.push(length), new Uint8Array(length)),
    onFrame: (bytes, from, to) => void frames.push(bytes.subarray(from, to)),
  }).catch((error: unknown) => error);
  return { frames, allocated, error };
}

/** `deepEqual` takes long for millions of bytes. */
function isSame(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, index) => byte === b[index]);
}

for (const hasChunks of [false, true]) {
  const how = hasChunks ? "in chunks" : "by reads";

  Deno.test(`frames are the same for any chunking of their bytes, ${how}`, async () => {
    const frame = fc.uint8Array({ minLength: 4, maxLength: 60 });
    const parts = fc.array(fc.integer({ min: 1, max: 70 }), { minLength: 1, maxLength: 5 });
    await fc.assert(fc.property(fc.array(frame), parts, async (expected, sizes) => {
      const { frames, error } = await framesOf(streamOf(framed(expected), sizes, hasChunks));
      assert.deepEqual(frames, expected);
      assert.ok(error instanceof NetworkError);
    }));
  });

  Deno.test(`a frame larger than every buffer arrives whole, ${how}`, async () => {
    const large = new Uint8Array(9_000_000).map((_, index) => index * 7);
    const stream = streamOf(framed([large, Uint8Array.of(1, 2, 3, 4)]), [1_000_000], hasChunks);
    const { frames, allocated } = await framesOf(stream, 10_000_000);
    assert.equal(isSame(frames[0]!, large), true);
    assert.deepEqual(frames.slice(1), [Uint8Array.of(1, 2, 3, 4)]);
    assert.deepEqual(allocated, [4 * 1024 * 1024, 4]);
  });

  Deno.test(`a frame with an invalid length prefix throws DecodeError before memory is allocated, ${how}`, async () => {
    for (const length of [-1, 0, 3, 1001, 0x7fffffff]) {
      const bytes = new Uint8Array(20);
      new DataView(bytes.buffer).setInt32(0, length);
      const { allocated, error } = await framesOf(streamOf(bytes, [20], hasChunks));
      assert.ok(error instanceof DecodeError, String(length));
      assert.deepEqual(allocated, []);
    }
  });

  Deno.test(`a stream that ends inside a frame fails with NetworkError and yields no frame, ${how}`, async () => {
    for (const end of [2, 4, 9]) {
      const { frames, error } = await framesOf(
        streamOf(framed([new Uint8Array(10)]).subarray(0, end), [3], hasChunks),
      );
      assert.ok(error instanceof NetworkError, String(end));
      assert.deepEqual(frames, []);
    }
  });
}
