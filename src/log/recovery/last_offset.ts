/**
 * Corrects the base offset of a log's last batch. No checksum covers it, and no later batch contradicts it.
 *
 * Recovery calls it when a log does not end at the offset that a clean shutdown saved.
 */

import type { Steps } from "../../core/work/steps.ts";
import { setBaseOffset } from "../../records/batch.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches } from "../segments/segment_scan.ts";

const OFFSET_BYTES = 8;

/**
 * Lowers the base offset of the last batch in the file of `active` if an offset gap precedes it, and if without that
 * gap the log ends exactly at `endOffset`, where it was closed. An offset that is too high would make consumers and
 * followers get the batch twice. The segment must have no compacted batches. Returns a description of the change, or
 * null. Throws DiskError.
 */
export function* correctLastOffset(active: Segment, endOffset: number): Steps<string | null> {
  let last = { position: 0, expected: 0, found: 0, nextOffset: active.baseOffset, endPosition: 0 };
  const { fault } = yield* scanBatches(active, {
    checkCrc: true,
    onBatch({ baseOffset: found, nextOffset, sizeBytes, isMessage }, position) {
      // A message of the old formats has the offset of its last record instead.
      const expected = isMessage ? found : last.nextOffset;
      last = { position, expected, found, nextOffset, endPosition: position + sizeBytes };
    },
  });
  const { position, expected, found, nextOffset, endPosition } = last;
  if (fault !== null || endPosition < active.sizeBytes) return null;
  if (found <= expected || nextOffset - (found - expected) !== endOffset) return null;
  const bytes = new Uint8Array(OFFSET_BYTES);
  setBaseOffset(bytes, 0, expected);
  active.file().write(bytes, position);
  return `corrected the offset of the last batch from ${found} to ${expected}`;
}
