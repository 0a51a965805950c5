/** Estimates the age of a record from data in memory, because metrics must not read the disk. */

import type { Long } from "../../../common/core/bytes/long.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import { isWallClockTime } from "../../../common/core/lag.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { Segment } from "../../log/segments/segment.ts";

/**
 * Estimates, from the sparse time index or the segment's bounds, the newest timestamp among the records up to and
 * including `offset`, in Unix milliseconds. Returns null if no timestamp is known.
 */
export function timestampBefore(log: PartitionLog, offset: number): number | null {
  const { segments } = log;
  const at = segments.indexOf(offset);
  const segment = segments.list[at];
  if (segment === undefined) return null;
  return indexedBefore(segment, offset) ?? known(segments.list[at - 1]?.maxTimestamp) ??
    known(segment.firstTimestamp) ?? known(segment.maxTimestamp);
}

/** Returns a timestamp that the record at `offset` does not exceed; null if none is known. */
export function timestampAfter({ segments }: PartitionLog, offset: number): number | null {
  const segment = segments.list[segments.indexOf(offset)];
  if (segment === undefined) return null;
  const times = segment.indexes?.times;
  if (times === undefined) return known(segment.maxTimestamp);
  const entry = partitionPoint(times.count, (one) => times.offsetAt(one) < offset);
  return known(entry < times.count ? times.timestampAt(entry) : segment.maxTimestamp);
}

function indexedBefore({ indexes }: Segment, offset: number): number | null {
  if (indexes === null) return null;
  const { times } = indexes;
  const before = partitionPoint(times.count, (entry) => times.offsetAt(entry) <= offset);
  return before === 0 ? null : known(times.timestampAt(before - 1));
}

/**
 * Returns the timestamp as a number, or null if it tells no time. Segments represent an unknown timestamp as a negative
 * number or NaN.
 */
function known(timestamp: Long | undefined): number | null {
  return timestamp !== undefined && isWallClockTime(Number(timestamp)) ? Number(timestamp) : null;
}
