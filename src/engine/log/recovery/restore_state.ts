/**
 * Builds the in-memory state of a log from its segments: its offsets, leader epochs, producers and compaction bounds.
 *
 * It runs whenever an existing log is opened, and also changes the disk: the recovery scan may truncate the log,
 * segments below the start offset are deleted, and the leader epoch file may be rewritten. The inventory is the file
 * that lists the log's segments and compaction progress.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { boundsUpTo } from "../compaction/compaction_bounds.ts";
import { LogIntegrity } from "../corruption/integrity.ts";
import { LEADER_EPOCH_CHECKPOINT, OFFSET_INDEX_SUFFIX } from "../files/file_names.ts";
import { LeaderEpochCache } from "../files/leader_epoch_cache.ts";
import { join } from "../files/paths.ts";
import type { LogContext } from "../log_context.ts";
import type { LoadedLog } from "../log_parts.ts";
import {
  type OnCorruption,
  rebuildProducers,
  removeSnapshots,
  snapshotOffsets,
  snapshotsIn,
} from "../producers/producer_replay.ts";
import { ProducerState } from "../producers/producer_state.ts";
import { rebuildIndexes } from "../segments/index_rebuild.ts";
import { createSegment, LogSegments, trySaveIndexes } from "../segments/log_segments.ts";
import { positionInIndexFile } from "../segments/offset_index.ts";
import type { Segment } from "../segments/segment.ts";
import { scanBatches, skipCorruption } from "../segments/segment_scan.ts";
import { completeEpochs } from "./epoch_replay.ts";
import type { LogFiles } from "./log_files.ts";
import { type OpenedSegments, openSegments } from "./recovery.ts";
import type { SavedState } from "./saved_state.ts";
import { sparseEndOf } from "./segment_gaps.ts";

/** The segments of a log after recovery, with the offsets that they span. */
interface Extent {
  readonly segments: Segment[];
  readonly logStartOffset: number;
  readonly logEndOffset: number;
}

/** Throws DiskError. */
export function* restoreState(
  files: LogFiles,
  saved: SavedState,
): Steps<{ readonly loaded: LoadedLog; readonly opened: OpenedSegments }> {
  const { context, directory } = files;
  const { config, inventory, expected } = saved;
  const { firstDirtyOffset, compaction } = yield* compactionOffsets(files.segments, saved);
  const epochs = saved.epochs ?? new LeaderEpochCache();
  const opened = yield* openSegments(files.segments, { ...saved, context, epochs });
  const wasScanned = opened.end !== "whole";
  const extent = trimToStart(files, opened, saved.logStartOffset);
  const { segments, logStartOffset, logEndOffset } = extent;
  assert(logStartOffset >= saved.logStartOffset, "recovery brings no deleted record back");
  assert(segments[0]!.baseOffset <= logStartOffset, "recovery keeps the segment with the log start offset");
  const active = segments.at(-1)!;
  // The index may have outlived the last records.
  active.abortedTxns?.truncateToOffset(logEndOffset);
  yield* restoreEpochs(epochs, extent, { files, saved, wasScanned });

  // After a kill, the scan leaves the active segment unsynced.
  const isSynced = !saved.shutdown.isCacheIntact;
  const recoveryPoint = isSynced
    ? logEndOffset
    : Math.min(Math.max(saved.recoveryPoint, active.baseOffset), logEndOffset);
  // A later recovery reads only the batches after the recovery point, and would not find these epochs again.
  if ((isSynced || recoveryPoint > saved.recoveryPoint) && epochs.isUnsaved()) {
    epochs.noteSaved();
    yield context.disk.writeFileAtomic(join(directory, LEADER_EPOCH_CHECKPOINT), epochs.encode());
  }
  // The recovered files must be durable before the recovery point moves past their segments.
  if (wasScanned && (isSynced || segments.length > 1)) yield context.disk.syncDirectory(directory);

  const suspects = [...opened.suspects];
  const { producers, isSaved } = yield* openProducers(context, {
    directory,
    config,
    expected,
    names: files.names,
    segments,
    logEndOffset,
    onCorruption: (reason, baseOffset) => suspects.push({ reason, baseOffset }),
    isActiveUnlisted: expected.recordsAllChanges && !wasScanned &&
      !inventory?.aborted.some(({ baseOffset }) => baseOffset === active.baseOffset),
  });
  // A follower may have crashed after it fetched compacted batches, and before its inventory recorded that.
  const isCompactionKnown =
    opened.sparseTo <= (inventory === null ? firstDirtyOffset : compaction.replacementsEnd);
  const loaded = {
    topicId: saved.topicId,
    savedTopicId: saved.storedTopicId,
    config,
    logStartOffset,
    logEndOffset,
    recoveryPoint,
    epochs,
    producers,
    inventory,
    segments: new LogSegments(context, directory, segments),
    highWatermark: Math.min(Math.max(saved.highWatermark, logStartOffset), logEndOffset),
    firstDirtyOffset: Math.min(firstDirtyOffset, logEndOffset),
    compaction: isCompactionKnown ? compaction : {
      ...boundsUpTo(Math.max(opened.sparseTo, compaction.deletionsEnd), compaction),
      replacementsEnd: logEndOffset + 1,
    },
    namesMayBeLost: !isSynced,
    clean: !wasScanned && isSaved,
    isRepairable: saved.isRepairable,
    integrity: new LogIntegrity(inventory ?? undefined),
  };
  return { loaded, opened: { ...opened, suspects } };
}

/**
 * Returns how far the log is compacted. If the checkpoint and the inventory differ, the lower first dirty offset
 * counts. A compaction that starts too late would drop a tombstone and keep an older value of its key.
 */
function* compactionOffsets(
  segments: readonly Segment[],
  { firstDirtyOffset = 0, inventory, expected }: SavedState,
): Steps<Pick<LoadedLog, "firstDirtyOffset" | "compaction">> {
  const compactedTo = Math.min(firstDirtyOffset, expected.cleanedTo ?? Infinity);
  if (inventory !== null && firstDirtyOffset <= (expected.cleanedTo ?? -1)) {
    return { firstDirtyOffset: compactedTo, compaction: inventory.compaction };
  }
  // The inventory is missing, or older than the last compaction, which may have removed any tombstone before its end.
  const replacementsEnd = inventory?.compaction.replacementsEnd ??
    (expected.recordsAllChanges && segments.length > 1 ? yield* sparseEndOf(segments) : 0);
  const end = Math.max(firstDirtyOffset, replacementsEnd);
  return { firstDirtyOffset: compactedTo, compaction: boundsUpTo(end, { compactedTo }) };
}

/** Removes the segments below the start offset, whose deletion a crash may have interrupted. At least one remains. */
function trimToStart(
  { context, directory }: LogFiles,
  { list, nextOffset }: OpenedSegments,
  startOffset: number,
): Extent {
  const logEndOffset = Math.max(nextOffset, startOffset);
  if (list.length === 0 || nextOffset < logEndOffset) {
    for (const segment of list) segment.removeFiles();
    return {
      segments: [createSegment(context, directory, logEndOffset)],
      logStartOffset: logEndOffset,
      logEndOffset,
    };
  }
  const logStartOffset = Math.max(startOffset, list[0]!.baseOffset);
  const first = list.findLastIndex(({ baseOffset }) => baseOffset <= logStartOffset);
  for (const segment of list.slice(0, first)) segment.removeFiles();
  return { segments: list.slice(first), logStartOffset, logEndOffset };
}

/** Limits the leader epochs to the log's offsets, adds the missing ones, and verifies them against the batches. */
function* restoreEpochs(
  epochs: LeaderEpochCache,
  extent: Extent,
  { files, saved, wasScanned }: { files: LogFiles; saved: SavedState; wasScanned: boolean },
): Steps<void> {
  const { segments, logStartOffset, logEndOffset } = extent;
  epochs.truncateFromStart(logStartOffset);
  // A log that deletion has emptied keeps its epoch, so that a leader can tell whether its start offset has diverged.
  const isEmptied = logStartOffset > 0 && logStartOffset === logEndOffset;
  epochs.truncateFromEnd(isEmptied ? logEndOffset + 1 : logEndOffset);
  // The scan drops the epochs from the recovery point on, and finds only those again that have a batch.
  const atStart = saved.savedEpochs.find(({ startOffset }) => startOffset === saved.logStartOffset);
  if (isEmptied && epochs.latestEpoch < 0 && atStart?.startOffset === logStartOffset) {
    epochs.assign(atStart.epoch, logStartOffset);
  }
  // After a clean shutdown the file is complete. It omits only the batches of the old formats, which have no epochs.
  if (saved.epochs === null || wasScanned) yield* completeEpochs(epochs, segments, extent);
  if (
    yield* verifyEpochs(epochs, { ...extent, disk: files.context.disk, highWatermark: saved.highWatermark })
  ) {
    files.report(
      "rebuilt",
      `corrected ${LEADER_EPOCH_CHECKPOINT} in ${files.directory}, which contradicted the batches`,
    );
  }
}

/** The files and settings that are needed to restore a log's producer state. */
interface ProducerSources extends Pick<SavedState, "directory" | "config" | "expected"> {
  /** The names of all files in the log's directory, including the producer snapshots. */
  readonly names: readonly string[];
  readonly segments: readonly Segment[];
  readonly logEndOffset: number;
  readonly onCorruption: OnCorruption;
  /**
   * True if neither a checksum in the log's inventory file nor a recovery has confirmed the aborted transactions of the
   * active segment.
   */
  readonly isActiveUnlisted: boolean;
}

/**
 * Restores the producer state of a log. `isSaved` in the result is true if a snapshot at the log end offset was loaded
 * and the active segment's aborted-transaction index needed no rebuild. Also saves the aborted-transaction indexes that
 * had to be rebuilt. Throws DiskError.
 */
function* openProducers(
  context: LogContext,
  sources: ProducerSources,
): Steps<{ readonly producers: ProducerState; readonly isSaved: boolean }> {
  const { directory, segments, logEndOffset, config: { indexIntervalBytes } } = sources;
  const producers = new ProducerState();
  const snapshots = keepUsefulSnapshots(context, sources);
  const unindexed = segments.filter((segment) => segment.abortedTxns === null);
  const from = { producers, snapshots, segments, to: logEndOffset, onCorruption: sources.onCorruption };
  const begunAt = yield* rebuildProducers(context, directory, from);
  // Most logs have no transactions, and a start after a clean shutdown must not read their batches.
  const active = segments.at(-1)!;
  const mayHaveAborted = active.sizeBytes > 0 && (producers.hasEndedTxns || active.abortedTxns!.count > 0);
  if (sources.isActiveUnlisted && mayHaveAborted && !unindexed.includes(active)) {
    active.abortedTxns = null;
    unindexed.push(active);
    yield* rebuildProducers(context, directory, { ...from, snapshots: snapshotsIn(context, directory) });
  }
  const rebuilt = unindexed.filter(({ sealed }) => sealed);
  for (const segment of rebuilt) {
    yield segment.replaceAbortedTxns().catch((error) => {
      // A full disk must not prevent the start. The next one finds the index unlisted or changed, and rebuilds it
      // again.
      if (!(sources.expected.recordsAllChanges && error instanceof DiskError && error.isTransient)) {
        throw error;
      }
    });
    if (context.disk.exists(segment.path(OFFSET_INDEX_SUFFIX))) continue;
    // Also rebuilds the missing offset and time indexes. Without them, the next start would replay this segment again.
    yield* rebuildIndexes(segment, indexIntervalBytes, segments[segments.indexOf(segment) + 1]?.baseOffset);
    yield trySaveIndexes(segment);
  }
  // Makes the rebuilt aborted-transaction indexes durable. If a crash lost them, no later recovery would rebuild them,
  // and consumers would get aborted records.
  if (rebuilt.length > 0) yield context.disk.syncDirectory(directory);
  return { producers, isSaved: begunAt === logEndOffset && !unindexed.includes(active) };
}

/**
 * Removes the producer snapshots that recovery cannot use. Keeps the newest snapshot and the snapshots at segment
 * boundaries, and returns their offsets.
 */
function keepUsefulSnapshots(
  context: LogContext,
  { directory, names, segments, logEndOffset }: ProducerSources,
): number[] {
  const snapshots = snapshotOffsets(names);
  const newest = snapshots.filter((offset) => offset <= logEndOffset).at(-1);
  const isUseful = (offset: number) =>
    offset <= logEndOffset && (offset === newest || segments.some(({ baseOffset }) => baseOffset === offset));
  removeSnapshots(context, directory, snapshots.filter((offset) => !isUseful(offset)));
  return snapshots.filter(isUseful);
}

// Verifies the leader epochs of a log against its batches when the log is opened. The epoch file has no checksum and
// may be outdated. A wrong entry would let a diverged replica keep its uncommitted records.

/** The size of a read at a boundary. It covers the default distance between two index entries. */
const PROBE_BYTES = 8192;
/** How far the epoch of a log's last batch may exceed the file's without the support of another batch. */
const MAX_LONE_STEP = 7;

interface CheckedLog extends Pick<LogContext, "disk"> {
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
function* verifyEpochs(epochs: LeaderEpochCache, log: CheckedLog): Steps<boolean> {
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
