/**
 * Finds the indexes of aborted transactions that cannot be trusted. Those files have no checksum of their own, and a
 * wrong one would show aborted records to consumers. An index that is set to null here is rebuilt with the producers.
 *
 * It runs when a log is opened, and drops indexes only in memory. The expected checksums come from the inventory
 * (`listing`), the file that lists the log's segments.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import { TXN_INDEX_SUFFIX } from "../files/file_names.ts";
import { type OffsetRange, overlaps } from "../offset_range.ts";
import type { Segment } from "../segments/segment.ts";
import type { LogFiles } from "./log_files.ts";
import type { SavedState } from "./saved_state.ts";
import { endsOf } from "./segment_gaps.ts";

/** Drops each index whose checksum differs from the one in the inventory. */
export function dropChangedTxnIndexes(
  files: LogFiles,
  { expected: { listing }, shutdown }: SavedState,
): void {
  if (listing === null) return;
  const crcs = new Map(listing.aborted.map(({ baseOffset, crc }) => [baseOffset, crc]));
  const sizes = new Map(listing.closed.map(({ baseOffset, sizeBytes }) => [baseOffset, sizeBytes]));
  for (const segment of files.segments) {
    const { baseOffset, sizeBytes, abortedTxns } = segment;
    const isListed = sizes.has(baseOffset)
      ? sizes.get(baseOffset) === sizeBytes
      : shutdown.isClean && crcs.has(baseOffset);
    if (!isListed || abortedTxns === null || abortedTxns.crc === (crcs.get(baseOffset) ?? 0)) continue;
    segment.abortedTxns = null;
    files.report("rebuilt", `rebuilding ${segment.path(TXN_INDEX_SUFFIX)}: it is missing or has changed`);
  }
}

/**
 * Drops the indexes from `listedTo` on, for which the inventory has no checksum. A corrupt segment keeps its index,
 * because it may have lost the abort markers from which the index would be rebuilt. Does nothing if the inventory
 * covers all closed segments.
 */
export function* dropUnlistedTxnIndexes(
  segments: readonly Segment[],
  { listedTo, corrupt }: { readonly listedTo: number; readonly corrupt: readonly OffsetRange[] },
): Steps<void> {
  const lastClosed = segments.at(-2);
  if (lastClosed === undefined || lastClosed.baseOffset < listedTo) return;
  for (const [index, segment] of segments.entries()) {
    const span = { from: segment.baseOffset, to: segments[index + 1]?.baseOffset ?? Infinity };
    if (span.from < listedTo || corrupt.some((range) => overlaps(range, span))) continue;
    if ((segment.abortedTxns?.count ?? 0) === 0 || (yield* endsOf(segment)) !== null) {
      segment.abortedTxns = null;
    }
  }
}
