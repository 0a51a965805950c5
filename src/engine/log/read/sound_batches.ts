/**
 * Validates the batches that were read from a file before they are sent, because a disk can return corrupt data.
 *
 * This cannot be left to consumers. Some never verify the checksum, and the checksum does not cover base offsets and
 * leader epochs.
 */

import { BatchView, checkFrame, headerBytes, verifyBatch } from "../../../common/records/batch.ts";
import { firstOffsetOf, isMisplaced } from "../segments/batch_order.ts";
import type { KnownEpochs } from "../files/leader_epoch_cache.ts";

/** Where to look for batches in a buffer, and what must be true of them. */
export interface BatchesWanted {
  /** The position of the first batch. The offsets of that batch are known to be correct. */
  readonly from: number;
  /** The maximum total size of the returned batches. */
  readonly maxBytes: number;
  /** All batches must end before this offset. */
  readonly upTo: number;
  /** The base offset of the next segment, or the log end offset if this is the last segment. */
  readonly endOffset: number;
  /** The number of bytes from the start of the buffer to the end of the segment. */
  readonly remaining: number;
  /** The leader epochs that the batches must match; null to skip this check. */
  readonly epochs: KnownEpochs | null;
}

/**
 * Verifies the batches in `bytes`. Returns the position where they end, or a description of the corruption.
 *
 * A batch with an invalid length or misplaced offsets only ends the result before it. A wrong checksum or leader epoch
 * fails the whole read, including the valid batches before it. The corrupt batch could be an abort marker, and without
 * it a consumer would treat the aborted records as committed.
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
      // After an offset gap, a batch's base offset can be checked only against the header of the next batch. If that
      // header is not in the buffer, this batch is left for the next read.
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
 * Returns the base offset of the batch at position `at`, or:
 * - null if no batch is there;
 * - undefined if the batch's header is not in `bytes`.
 *
 * `remaining` is the number of bytes from the start of `bytes` to the end of the segment.
 */
export function offsetAt(bytes: Uint8Array, at: number, remaining: number): number | null | undefined {
  if (at < remaining && bytes.length - at < headerBytes(remaining - at)) return undefined;
  return checkFrame(bytes, at, remaining) === null ? new BatchView(bytes, at).baseOffset : null;
}

/** Verifies a batch's checksum and leader epoch. Returns a description of the fault, or null if the batch is valid. */
function faultOf(batch: BatchView, epochs: KnownEpochs | null): string | null {
  const { baseOffset, lastOffset, partitionLeaderEpoch } = batch;
  const fault = verifyBatch(batch.bytes, batch.at);
  if (fault !== null) return `a batch with ${fault} at offset ${baseOffset}`;
  const epoch = epochs?.epochAt(lastOffset) ?? -1;
  return epoch < 0 || epoch === partitionLeaderEpoch
    ? null
    : `a batch has epoch ${partitionLeaderEpoch} at offset ${baseOffset}, expected epoch ${epoch}`;
}
