/** Measures what a planned trim or retention would delete from a log, for previews. */

import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { BatchView } from "../../../common/records/batch.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import type { PartitionLog } from "../partition_log.ts";
import { largestTimestamp } from "../read/list_offsets.ts";
import { scanBatches } from "../segments/segment_scan.ts";

export interface DeletionExtent {
  /** The size of the batches that are deleted entirely. */
  sizeBytes: number;
  /** The timestamp of the first deleted record, and the largest one; -1 if no record is deleted. */
  firstMs: number;
  newestMs: number;
}

/** A batch that decompresses to more than this counts with the timestamps in its header. */
const MAX_DECODED_BYTES = 4 * 1024 * 1024;

/** Measures the deletion of the records before `offset`. It reads only the ends of that range. Throws DiskError. */
export function* deletionExtent(
  log: PartitionLog,
  offset: number,
): Steps<DeletionExtent> {
  const extent = { sizeBytes: 0, firstMs: -1, newestMs: -1 };
  const { logStartOffset, config: { indexIntervalBytes } } = log;
  const note = (timestampMs: number) => {
    if (extent.firstMs < 0) extent.firstMs = timestampMs;
    extent.newestMs = Math.max(extent.newestMs, timestampMs);
  };
  for (const segment of log.segments.list) {
    if (segment.baseOffset >= offset) break;
    const { sizeBytes } = segment;
    const isWhole = log.endOf(segment) <= offset;
    if (isWhole && extent.firstMs >= 0) {
      note(Number(yield* waitFor(largestTimestamp(log, segment))));
      extent.sizeBytes += sizeBytes;
    } else if (log.endOf(segment) > logStartOffset) {
      const { offsets, times } = yield* waitFor(log.segments.ensureIndexes(segment, indexIntervalBytes));
      let [startAt, endAt] = [-1, -1];
      const scan = (from: number, isOnlyFirst: boolean) =>
        scanBatches(segment, {
          from,
          checkCrc: true,
          onBatch(batch, position, isDecodable) {
            if (batch.nextOffset <= logStartOffset) return true;
            const goesWhole = batch.nextOffset <= offset;
            if (startAt < 0) startAt = endAt = position;
            if (goesWhole) endAt = position + batch.sizeBytes;
            const range = { from: logStartOffset, to: goesWhole ? Infinity : offset };
            if (batch.baseOffset < range.to) timestampsOf(batch, range, isDecodable).forEach(note);
            return goesWhole && !(isOnlyFirst && extent.firstMs >= 0);
          },
        });
      yield* scan(offsets.positionFor(logStartOffset), true);
      const entry = offsets.floor(offset - 1);
      if (entry >= 0 && offsets.positionAt(entry) > endAt) {
        for (let at = times.count - 1; at >= 0; at--) {
          if (times.offsetAt(at) > offsets.offsetAt(entry)) continue;
          if (times.offsetAt(at) >= logStartOffset) note(Number(times.timestampAt(at)));
          break;
        }
      }
      if (endAt > startAt) yield* scan(Math.max(endAt, entry < 0 ? 0 : offsets.positionAt(entry)), false);
      extent.sizeBytes += endAt - startAt;
    }
  }
  return extent;
}

/** The timestamps of a batch's records in the offset range [`from`, `to`). */
function timestampsOf(
  batch: BatchView,
  { from, to }: { readonly from: number; readonly to: number },
  isDecodable: boolean,
): number[] {
  if (!isDecodable) return [Number(batch.maxTimestamp)];
  const timestamps: number[] = [];
  try {
    const cursor = new RecordCursor(batch, { maxBytes: MAX_DECODED_BYTES });
    while (cursor.next()) {
      if (cursor.offset >= from && cursor.offset < to) timestamps.push(Number(cursor.timestamp));
    }
    return timestamps;
  } catch {
    // The batch is too large, or its producer wrote invalid records.
    return [Number(batch.maxTimestamp)];
  }
}
