/**
 * Compares the segments in tiered storage with a local log.
 *
 * If a segment was stored under the currently active controller (see `store_terms.ts`), its offsets and leader epochs
 * are compared.
 *
 * For an older segment, the CRC of one batch is compared too. The cluster may have been restored from a backup since
 * then, and may have reused the leader epochs for different records.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { NO_TERM } from "../../../common/core/store_terms.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { readSlice } from "../../log/read/read_slice.ts";
import { BatchCursor } from "../../../common/records/batch.ts";
import type { TieredPartition } from "../catalogue/object_keys.ts";
import { type ObjectStore, StoreError } from "../store/object_store.ts";
import type { SegmentEntry } from "../catalogue/segment_manifest.ts";
import { lastEpoch, startOf } from "../catalogue/segments_in_force.ts";
import { StretchLoader } from "../read/stretch_loader.ts";
import { fieldsOfId } from "./history.ts";

export interface Comparison {
  readonly store: ObjectStore;
  readonly partition: TieredPartition;
  readonly log: PartitionLog;
}

/** A segment whose records differ from the log from `offset` on. */
export interface Divergence {
  readonly segment: SegmentEntry;
  readonly offset: number;
}

/**
 * Returns the remote segments that diverge from the leader's log. A segment diverges if its records differ, or if it
 * extends beyond the log's end. Throws StoreError.
 *
 * `isCut` tells whether the last records of a segment have already been discarded.
 */
export async function divergingSegments(
  segments: readonly SegmentEntry[],
  comparison: Comparison,
  { currentTerm, isCut }: {
    readonly currentTerm: string;
    readonly isCut: (segment: SegmentEntry) => boolean;
  },
): Promise<Divergence[]> {
  const { log } = comparison;
  const found: Divergence[] = [];
  /**
   * The controller terms whose segments need no more CRC checks. Segments are checked from newest to oldest. If one
   * batch has a matching CRC, the older segments of the same term match too.
   */
  const matching = new Set([currentTerm]);
  const overlapping = segments.filter(({ endOffset }) => endOffset > log.logStartOffset);
  for (const segment of overlapping.sort((a, b) => b.endOffset - a.endOffset)) {
    const fields = fieldsOfId(segment.id);
    const term = fields?.term ?? NO_TERM;
    // Skips a segment that a newer leader has stored. This broker has then lost the leadership without knowing it yet.
    if (term === currentTerm && lastEpoch(segment) > log.epochs.latestEpoch) continue;
    const from = Math.max(startOf(segment), log.logStartOffset);
    let offset = endOfSameEpochs(segment, log, from);
    if (offset > from && !matching.has(term)) {
      const lastCrc = offset === segment.endOffset && !isCut(segment) ? fields?.lastCrc : undefined;
      const isSame = await hasSameBatch(comparison, segment, { offset: offset - 1, crc: lastCrc });
      if (isSame === true) matching.add(term);
      if (isSame === false) offset = from;
    }
    if (offset < segment.endOffset) found.push({ segment, offset });
  }
  return found;
}

/**
 * Finds the first offset at or after `from` where the segment and the log differ. They differ at an offset if their
 * leader epochs are different, or if only one of them contains the offset.
 */
function endOfSameEpochs(segment: SegmentEntry, log: PartitionLog, from: number): number {
  const end = Math.max(from, Math.min(segment.endOffset, log.logEndOffset));
  const changes = [...segment.epochs, ...log.epochs.entries].map(({ startOffset }) => startOffset);
  const differs = (offset: number) => {
    const epoch = log.epochs.epochAt(offset);
    return epoch >= 0 && epoch !== segment.epochs.findLast(({ startOffset }) => startOffset <= offset)?.epoch;
  };
  return Math.min(
    end,
    ...[from, ...changes].filter((offset) => offset >= from && offset < end && differs(offset)),
  );
}

/**
 * Whether a stored segment and the local log have the same batch at `offset`. Returns null if one of them has no batch
 * there. `crc` is the CRC of the stored batch, if known. Throws StoreError.
 */
export async function hasSameBatch(
  { store, partition, log }: Comparison,
  segment: SegmentEntry,
  { offset, crc }: { readonly offset: number; readonly crc?: number | undefined },
): Promise<boolean | null> {
  // Returns null if this part of the local log is corrupt. This code must not wait for the repair, because the repair
  // waits for this comparison.
  if ((log.integrity.unreadableFrom(offset)?.from ?? Infinity) <= offset) return null;
  const localCrc = crcAt(await readLocal(log, offset), offset);
  if (localCrc === null) return null;
  if (crc !== undefined) return localCrc === crc;
  const inForce = [{
    segment: { ...segment, hasAborted: false },
    from: segment.baseOffset,
    to: segment.endOffset,
  }];
  const loader = new StretchLoader({
    store,
    partition,
    log: () => log,
    inForce: () => Promise.resolve(inForce),
  });
  const storedCrc = crcAt((await loader.load(offset, undefined, 1)).bytes, offset);
  return storedCrc === null ? null : storedCrc === localCrc;
}

/**
 * Reads some batches of a log, starting with the batch that holds `offset`. Throws StoreError, so that the task is
 * retried.
 */
export function readLocal(log: PartitionLog, offset: number): Promise<Uint8Array> {
  return readSlice(log, offset, log.logEndOffset).catch((error) => {
    throw new StoreError(messageOf(error));
  });
}

function crcAt(bytes: Uint8Array, offset: number): number | null {
  const cursor = new BatchCursor(bytes);
  while (cursor.next()) {
    if (cursor.lastOffset >= offset) {
      return cursor.baseOffset <= offset ? cursor.crc >>> 0 : null;
    }
  }
  return null;
}
