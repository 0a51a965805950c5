/**
 * Validates data from a file before it is sent: a disk may return different bytes than were written. Some of Kafka's
 * consumers never check the checksum, and no checksum covers offsets and leader epochs.
 */

import { BatchView, checkFrame, headerBytes, verifyBatch } from "../../records/batch.ts";
import { firstOffsetOf, isMisplaced } from "../segments/batch_order.ts";
import type { KnownEpochs } from "../files/leader_epoch_cache.ts";

/** Where to look for batches in a buffer, and what must be true of them. */
export interface BatchesWanted {
  /** The start of the first batch, which is known to be correctly placed. */
  readonly from: number;
  /** How many bytes may be taken. */
  readonly maxBytes: number;
  /** All batches must end before this offset. */
  readonly upTo: number;
  /** Where the next segment begins, or the log ends. */
  readonly endOffset: number;
  /** The number of segment bytes from the start of the buffer on. */
  readonly remaining: number;
  /** The leader epochs that the batches must match; null to skip this check. */
  readonly epochs: KnownEpochs | null;
}

/**
 * Returns the end of the valid batches, or the damage. If a batch is damaged, the batches before it are not returned
 * either, because the damaged batch may be their abort marker.
 */
export function endOfSound(bytes: Uint8Array, wanted: BatchesWanted): number | string {
  const { from, upTo, remaining, endOffset, epochs } = wanted;
  const limit = Math.min(bytes.length, from + wanted.maxBytes);
  const batch = new BatchView(bytes);
  let nextOffset = -1;
  let end = from;
  while (checkFrame(bytes, end, limit) === null) {
    batch.at = end;
    if (batch.lastOffset >= upTo) break;
    if (end > from) {
      const leavesGap = firstOffsetOf(batch, nextOffset) > nextOffset;
      const following = leavesGap ? offsetAt(bytes, end + batch.sizeBytes, remaining) : null;
      // The read ends here. The next read begins with this batch and checks its offsets.
      if (following === undefined) break;
      if (isMisplaced(batch, { from: nextOffset, to: endOffset }, following)) break;
    }
    const fault = faultOf(batch, epochs);
    if (fault !== null) return fault;
    nextOffset = batch.nextOffset;
    end += batch.sizeBytes;
  }
  return end;
}

/**
 * The base offset of the batch at `at`; null if there is no batch, undefined if it was not read. `remaining` counts the
 * segment's bytes from the start of the buffer.
 */
export function offsetAt(bytes: Uint8Array, at: number, remaining: number): number | null | undefined {
  if (at < remaining && bytes.length - at < headerBytes(remaining - at)) return undefined;
  return checkFrame(bytes, at, remaining) === null ? new BatchView(bytes, at).baseOffset : null;
}

/** The fault of a batch; null when it is as it was written. */
function faultOf(batch: BatchView, epochs: KnownEpochs | null): string | null {
  const { baseOffset, lastOffset, partitionLeaderEpoch } = batch;
  const fault = verifyBatch(batch.bytes, batch.at);
  if (fault !== null) return `a batch with ${fault} at offset ${baseOffset}`;
  const epoch = epochs?.epochAt(lastOffset) ?? -1;
  return epoch < 0 || epoch === partitionLeaderEpoch
    ? null
    : `a batch has epoch ${partitionLeaderEpoch} at offset ${baseOffset}, expected epoch ${epoch}`;
}
