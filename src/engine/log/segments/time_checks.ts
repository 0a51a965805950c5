/**
 * Checks entries of a time index against the batches before a search or retention relies on them. The index files have
 * no checksum, and a wrong entry would make a reader skip records, or a segment expire early.
 */

import type { Long } from "../../../common/core/bytes/long.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { NO_TIMESTAMP } from "../../../common/records/batch.ts";
import type { LogConfig } from "../log_config.ts";
import { scanBatches } from "./segment_scan.ts";
import type { SegmentList } from "./log_segments.ts";
import type { Segment } from "./segment.ts";

interface IndexedLog {
  readonly segments: SegmentList;
  readonly config: LogConfig;
}

/**
 * Returns a file position before which all records of `segment` are older than `timestampMs`. If the index entry is
 * wrong, returns 0, and rebuilds the indexes of a sealed segment once. Throws DiskError.
 */
export function* positionBefore(log: IndexedLog, segment: Segment, timestampMs: Long): Steps<number> {
  const { offsets, times } = yield* waitFor(
    log.segments.ensureIndexes(segment, log.config.indexIntervalBytes),
  );
  const entry = times.entryBefore(timestampMs);
  if (entry < 0) return 0;
  const offset = times.offsetAt(entry);
  const timestamp = times.timestampAt(entry);
  const from = offsets.positionFor(offset);
  if (yield* isConfirmed(segment, { from, offset, timestamp, isLargest: false })) return from;
  if (segment.sealed && !segment.indexesBuilt) {
    yield log.segments.rebuildIndexes(segment, log.config.indexIntervalBytes);
  }
  return 0;
}

/** Corrects the largest timestamp of a segment if its time index has it wrong. Throws DiskError. */
export function* checkLargestTimestamp(log: IndexedLog, segment: Segment): Steps<void> {
  const { segments, config: { indexIntervalBytes } } = log;
  const { offsets } = yield* waitFor(segments.ensureIndexes(segment, indexIntervalBytes));
  const { maxTimestamp: timestamp, maxTimestampOffset: offset } = segment;
  const entry = { from: offsets.positionFor(offset), offset, timestamp, isLargest: true };
  if (!(yield* isConfirmed(segment, entry))) {
    if (segment.sealed) yield segments.rebuildIndexes(segment, indexIntervalBytes);
    // Appends use the indexes of the active segment, so they cannot be rebuilt now.
    else yield* scanBatches(segment, { headersOnly: true, onBatch: (batch) => segment.noteTimestamp(batch) });
  }
  segment.isTimeUnchecked = false;
}

/** An entry of the time index, and the file position that the offset index gives for it. */
interface Entry {
  readonly from: number;
  readonly offset: number;
  readonly timestamp: Long;
  /** Whether no later batch of the segment may be newer. */
  readonly isLargest: boolean;
}

/**
 * Whether the batch that holds the entry's offset has the entry's timestamp. Corruption of either number breaks that.
 */
function* isConfirmed(segment: Segment, { from, offset, timestamp, isLargest }: Entry): Steps<boolean> {
  let isMatched = timestamp === NO_TIMESTAMP;
  let isExceeded = false;
  const { fault } = yield* scanBatches(segment, {
    from,
    headersOnly: true,
    onBatch: ({ baseOffset, lastOffset, maxTimestamp, recordsCount, isWrapper }) => {
      isExceeded = recordsCount > 0 && maxTimestamp > timestamp;
      if (lastOffset < offset || isMatched) return !isExceeded;
      isMatched = maxTimestamp === timestamp && (baseOffset <= offset || isWrapper);
      return isMatched && isLargest;
    },
  });
  return fault === null && isMatched && !isExceeded;
}
