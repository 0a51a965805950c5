/** Which of overlapping copies counts, in the cases that changes of leaders make. */

import assert from "node:assert/strict";
import type { NodeId, Uuid } from "../../../../../src/common/core/ids.ts";
import { LeaderEpochCache } from "../../../../../src/engine/log/files/leader_epoch_cache.ts";
import type { TieredSegment } from "../../../../../src/engine/tier/catalogue/segment_manifest.ts";
import { segmentsInForce, storedUpTo } from "../../../../../src/engine/tier/catalogue/segments_in_force.ts";

/** A segment by its offsets, and where each of its epochs begins. */
function segment(
  baseOffset: number,
  endOffset: number,
  epochs: Readonly<Record<number, number>>,
): TieredSegment {
  return {
    id: `${baseOffset}-${endOffset}` as Uuid,
    baseOffset,
    endOffset,
    sizeBytes: endOffset - baseOffset,
    maxTimestampMs: 0,
    copiedMs: 0,
    brokerId: 1 as NodeId,
    hasAborted: false,
    isEncoded: false,
    epochs: Object.entries(epochs).map(([epoch, startOffset]) => ({ epoch: Number(epoch), startOffset })),
    indexes: { offset: null, timestamp: null, producerSnapshot: null, leaderEpoch: null, transaction: null },
  };
}

/** The parts that count, as text, for a leader whose log has these epochs and ends at 10000. */
function inForce(stored: readonly TieredSegment[], epochs: Readonly<Record<number, number>>): string[] {
  const entries = Object.entries(epochs).map(([epoch, startOffset]) => ({
    epoch: Number(epoch),
    startOffset,
  }));
  return segmentsInForce(stored, { epochs: new LeaderEpochCache(entries), logEndOffset: 10_000 })
    .map(({ segment: { id }, from, to }) => `${id}: ${from} to ${to}`);
}

Deno.test("tier: the uploaded segments of one leader are ordered by offset and each covers its whole range", () => {
  const stored = [segment(100, 200, { 0: 100 }), segment(0, 100, { 0: 0 })];
  assert.deepEqual(inForce(stored, { 0: 0 }), ["0-100: 0 to 100", "100-200: 100 to 200"]);
});

Deno.test("tier: the next leader's segments replace the overlapping end of the previous leader's uploads", () => {
  const stored = [
    segment(0, 100, { 0: 0 }),
    segment(100, 200, { 0: 100 }),
    segment(150, 300, { 0: 150, 2: 220 }),
  ];
  assert.deepEqual(inForce(stored, { 0: 0, 2: 220 }), [
    "0-100: 0 to 100",
    "100-200: 100 to 150",
    "150-300: 150 to 300",
  ]);
});

Deno.test("tier: duplicate or fully contained uploads of an offset range yield a single remote segment for reads", () => {
  const stored = [segment(0, 100, { 0: 0 }), segment(0, 100, { 0: 0 }), segment(20, 80, { 0: 20 })];
  assert.deepEqual(inForce(stored, { 0: 0 }), ["0-100: 0 to 100"]);
});

Deno.test("tier: a remote segment does not serve the records that were below the log start offset when it was uploaded", () => {
  const stored = [segment(100, 200, { 0: 130 }), segment(50, 150, { 0: 50 }), segment(200, 300, { 0: 200 })];
  assert.deepEqual(inForce(stored.slice(0, 1), { 0: 0 }), ["100-200: 130 to 200"]);
  // Another leader had copied it before.
  assert.deepEqual(inForce(stored, { 0: 0 }), [
    "50-150: 50 to 130",
    "100-200: 130 to 200",
    "200-300: 200 to 300",
  ]);
});

Deno.test("tier: offsets that an unclean election truncated are excluded from the uploaded segments' ranges", () => {
  // Epoch 1 wrote up to 200, and the leader of epoch 2 had only what was below 150.
  const lost = [segment(0, 100, { 1: 0 }), segment(100, 200, { 1: 100 })];
  assert.deepEqual(inForce(lost, { 1: 0, 2: 150 }), ["0-100: 0 to 100", "100-200: 100 to 150"]);
  const replaced = [...lost, segment(100, 250, { 1: 100, 2: 150 })];
  assert.deepEqual(inForce(replaced, { 1: 0, 2: 150 }), ["0-100: 0 to 100", "100-250: 100 to 250"]);
  // Later the disk has none of that any more, and its epochs tell of the newest only.
  assert.deepEqual(inForce(replaced, { 2: 250 }), ["0-100: 0 to 100", "100-250: 100 to 250"]);
});

Deno.test("tier: the offset up to which local data may be deleted stops at the first gap in the remote segments", () => {
  const parts = [[0, 100], [100, 200], [250, 300]].map(([from, to]) => ({
    segment: segment(from!, to!, { 0: 0 }),
    from: from!,
    to: to!,
  }));
  assert.deepEqual([0, 50, 200, 250, 400].map((offset) => storedUpTo(parts, offset)), [
    200,
    200,
    200,
    300,
    400,
  ]);
});
