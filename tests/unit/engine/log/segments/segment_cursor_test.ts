/** A checksum does not cover the base offset of a batch, so only its neighbours can show that it is wrong. */

import assert from "node:assert/strict";
import { placeholderFor } from "../../../../../src/engine/log/corruption/placeholder.ts";
import { SegmentCursor } from "../../../../../src/engine/log/segments/segment_cursor.ts";
import { BATCH_HEADER_BYTES, BatchView } from "../../../../../src/common/records/batch.ts";

/** Places batches of two offsets each, with these base offsets, in a segment that ends at offset 20. */
function placed(
  from: number | null,
  baseOffsets: readonly number[],
  heldBatches = baseOffsets.length,
): string {
  const bytes = Uint8Array.from(
    baseOffsets.flatMap((from) => [...placeholderFor({ from, to: from + 2 }, 0)]),
  );
  const cursor = new SegmentCursor(from, 20);
  return baseOffsets.slice(0, heldBatches).map((_, index) =>
    cursor.place(
      new BatchView(bytes, index * BATCH_HEADER_BYTES),
      heldBatches * BATCH_HEADER_BYTES,
      bytes.length,
    )
  ).join(" ");
}

Deno.test("a batch after a gap is misplaced only if the next batch contradicts it", () => {
  assert.equal(placed(0, [0, 10, 12]), "batch gap batch");
  assert.equal(placed(0, [0, 10]), "batch gap");
  assert.equal(placed(0, [0, 10, 4]), "batch misplaced gap");
  assert.equal(placed(0, [0, 10, 4], 2), "batch undecided");
});

Deno.test("a batch that repeats offsets or exceeds the segment is misplaced, and does not advance the cursor", () => {
  assert.equal(placed(0, [0, 1, 19, 2]), "batch misplaced misplaced batch");
});

Deno.test("a cursor without a start offset trusts the first batch inside the segment", () => {
  assert.equal(placed(null, [30, 10, 4, 12]), "misplaced batch misplaced batch");
});
