/**
 * Verifies the leader epochs of a log against its batches when the log is opened. The epoch file has no checksum and
 * may be an older copy. A wrong entry would let a diverged replica keep its uncommitted records.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import { OFFSET_INDEX_SUFFIX } from "../files/file_names.ts";
import { LeaderEpochCache } from "../files/leader_epoch_cache.ts";
import type { LogContext } from "../log_context.ts";
import { positionInIndexFile } from "../segments/offset_index.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches, skipCorruption } from "../segments/segment_scan.ts";

/** The size of a read at a boundary. It covers the default distance between two index entries. */
const PROBE_BYTES = 8192;
/** How far the epoch of a log's last batch may exceed the file's without the support of another batch. */
const MAX_LONE_STEP = 7;

export interface CheckedLog extends Pick<LogContext, "disk"> {
  readonly segments: readonly Segment[];
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
}

/** Consecutive batches with the same epoch in their headers, and the same `listed` epoch in the file. */
interface Run {
  readonly epoch: number;
  readonly listed: number;
  readonly from: number;
  to: number;
  batches: number;
}

/**
 * Reads the first and the last batch of each epoch. If one contradicts `epochs`, reads all batches and corrects
 * `epochs`. Returns whether they have changed. Throws DiskError.
 */
export function* verifyEpochs(epochs: LeaderEpochCache, log: CheckedLog): Steps<boolean> {
  if (yield* boundariesAgree(epochs, log)) return false;
  const found = epochsOfRuns(yield* readRuns(epochs, log), epochs, log.highWatermark);
  if (JSON.stringify(found.entries) === JSON.stringify(epochs.entries)) return false;
  epochs.clear();
  for (const { epoch, startOffset } of found.entries) epochs.assign(epoch, startOffset);
  return true;
}

function* boundariesAgree(epochs: LeaderEpochCache, log: CheckedLog): Steps<boolean> {
  const { disk, segments, logStartOffset, logEndOffset } = log;
  const offsets = [
    ...epochs.entries.flatMap(({ startOffset }) => [startOffset - 1, startOffset]),
    logEndOffset - 1,
  ];
  let agrees = true;
  let checkedTo = logStartOffset;
  for (const offset of offsets) {
    if (offset < checkedTo) continue;
    const index = segments.findLastIndex(({ baseOffset }) => baseOffset <= offset);
    const segment = segments[index]!;
    if (segment.sizeBytes === 0) continue;
    const { baseOffset, indexes } = segment;
    const from = offset === baseOffset ? 0 : indexes?.offsets.positionFor(offset) ??
      positionInIndexFile(disk, segment.path(OFFSET_INDEX_SUFFIX), offset - baseOffset);
    yield* scanBatches(segment, {
      from: from < segment.sizeBytes ? from : 0,
      endOffset: segments[index + 1]?.baseOffset,
      windowBytes: PROBE_BYTES,
      onBatch: ({ lastOffset, partitionLeaderEpoch: epoch }) => {
        if (lastOffset < offset) return true;
        const listed = epochs.epochAt(lastOffset);
        // The file omits the batches of the old formats, and those before a point at which the epochs go back.
        const mayBeUnlisted = listed < 0 && epochs.earliestEpoch >= 0 && epoch > epochs.earliestEpoch;
        agrees = epoch < 0 || epoch === listed || mayBeUnlisted;
        checkedTo = lastOffset + 1;
        return false;
      },
    });
    if (!agrees) return false;
  }
  return true;
}

function* readRuns(epochs: LeaderEpochCache, { segments, logStartOffset }: CheckedLog): Steps<Run[]> {
  const runs: Run[] = [];
  for (const [index, segment] of segments.entries()) {
    if (segment.sizeBytes === 0) continue;
    yield* scanBatches(segment, {
      endOffset: segments[index + 1]?.baseOffset,
      // A corrupt header could claim the offsets of the batches after it.
      checkCrc: true,
      onFault: skipCorruption,
      onBatch: ({ baseOffset, nextOffset: to, partitionLeaderEpoch: epoch }) => {
        if (epoch < 0 || to <= logStartOffset) return;
        const last = runs.at(-1);
        const listed = epochs.epochAt(to - 1);
        if (last?.epoch === epoch && last.listed === listed) {
          last.to = to;
          last.batches++;
        } else runs.push({ epoch, listed, from: Math.max(baseOffset, logStartOffset), to, batches: 1 });
      },
    });
  }
  return runs;
}

/** Builds the entries from the batches. The entries in `saved` still count where the log has no batch. */
function epochsOfRuns(
  runs: readonly Run[],
  saved: LeaderEpochCache,
  highWatermark: number,
): LeaderEpochCache {
  const found = new LeaderEpochCache();
  const keepSaved = (from: number, to: number, maxEpoch: number) => {
    for (const { epoch, startOffset } of saved.entries) {
      const fits = epoch > found.latestEpoch && epoch <= maxEpoch;
      if (fits && startOffset >= from && startOffset < to) found.assign(epoch, startOffset);
    }
  };
  for (const [index, run] of runs.entries()) {
    const epoch = epochOf(run, { before: found.latestEpoch, after: runs[index + 1]?.epoch, highWatermark });
    keepSaved(runs[index - 1]?.to ?? 0, run.from, epoch);
    found.learn(epoch, run.from);
  }
  keepSaved(runs.at(-1)?.to ?? 0, Infinity, Infinity);
  return found;
}

/**
 * Decides between a run's headers and the file. No checksum covers the epoch in a header either, so a single batch must
 * fit between its neighbours. If both epochs fit, the higher one wins: at worst, a follower fetches that batch again.
 */
function epochOf(
  { epoch, listed, batches, to }: Run,
  around: { readonly before: number; readonly after: number | undefined; readonly highWatermark: number },
): number {
  if (batches > 1 || epoch === listed) return epoch;
  const { before, after, highWatermark } = around;
  const known = Math.max(listed, before);
  if (after !== undefined) return Math.max(before, ...[epoch, listed].filter((one) => one <= after));
  // A higher epoch would shield an uncommitted last batch from truncation.
  const isCredible = known < 0 || to <= highWatermark && epoch <= known + MAX_LONE_STEP;
  return isCredible ? Math.max(epoch, known) : known;
}
