/** Compaction's reads: the same bytes as the file's, with few waits for the disk. */

import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Prng } from "../../../../simulator/prng.ts";
import { ReadAhead } from "../../../../../src/engine/log/compaction/ordered_batches.ts";
import type { DiskFile } from "../../../../../src/common/platform/disk.ts";

const MIB = 1024 * 1024;

/** A file whose reads from the disk are recorded, and fail from `failsFrom` on. */
function fileOf(content: Uint8Array, isCached: (position: number) => boolean, failsFrom = Infinity) {
  const diskReads: { from: number; to: number }[] = [];
  const readNow = (target: Uint8Array, position: number) => {
    const part = content.subarray(position, position + target.length);
    target.set(part);
    return part.length;
  };
  const read = (target: Uint8Array, from: number) => {
    diskReads.push({ from, to: from + target.length });
    return from >= failsFrom
      ? Promise.reject(new Error("I/O error"))
      : Promise.resolve(readNow(target, from));
  };
  const file = { readNow, isCached } as unknown as DiskFile;
  return { diskReads, segment: { read, file: () => file } };
}

Deno.test("read-ahead returns the bytes of the file, whichever parts are cached and wherever it ends", async () => {
  const content = new Prng(1).bytes(3000);
  const reads = fc.array(fc.record({ length: fc.nat(400), skipped: fc.constantFrom(0, 0, 0, 1, 300) }));
  const cached = fc.array(fc.boolean(), { minLength: 30, maxLength: 30 });
  await fc.assert(fc.property(reads, cached, fc.nat(3000), async (reads, cached, size) => {
    const stored = content.subarray(0, size);
    const { segment } = fileOf(stored, (position) => cached[Math.floor(position / 100)] === true);
    const reader = new ReadAhead(segment, content.length);
    let position = 0;
    for (const { length, skipped } of reads) {
      position += skipped;
      const target = new Uint8Array(length);
      const count = await reader.read(target, position);
      assert.deepEqual(target.subarray(0, count), stored.subarray(position, position + length));
      position += count;
    }
  }));
});

Deno.test("an uncached segment is read once, in large blocks, and ahead of the caller", async () => {
  const content = new Uint8Array(32 * MIB);
  const { segment, diskReads } = fileOf(content, () => false);
  const reader = new ReadAhead(segment, content.length);
  const target = new Uint8Array(MIB / 4);
  for (let position = 0; position < content.length; position += target.length) {
    await reader.read(target, position);
    assert.ok(diskReads.at(-1)!.to >= Math.min(content.length, position + 2 * target.length));
  }
  assert.ok(diskReads.length < 15, `${diskReads.length} reads`);
  assert.deepEqual(diskReads.map(({ from }) => from), [0, ...diskReads.slice(0, -1).map(({ to }) => to)]);
});

Deno.test("the error of a block is thrown only to a caller that needs the block", async () => {
  const { segment } = fileOf(new Uint8Array(1000), () => false, 100);
  const reader = new ReadAhead(segment, 1000);
  assert.equal(await reader.read(new Uint8Array(100), 0), 100);
  await new Promise((resolve) => setTimeout(resolve, 0));
  await assert.rejects(reader.read(new Uint8Array(100), 100), /I\/O error/);
});
