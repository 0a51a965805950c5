/**
 * Builds the in-memory state of a log from its segments: its offsets, leader epochs, producers and compaction bounds.
 *
 * It runs whenever an existing log is opened, and also changes the disk: the recovery scan may truncate the log,
 * segments below the start offset are deleted, and the leader epoch file may be rewritten. The inventory is the file
 * that lists the log's segments and compaction progress.
 */

import type { Steps } from "../../../common/core/work/steps.ts";
import { boundsUpTo } from "../compaction/compaction_bounds.ts";
import { LogIntegrity } from "../corruption/integrity.ts";
import { LEADER_EPOCH_CHECKPOINT } from "../files/file_names.ts";
import { LeaderEpochCache } from "../files/leader_epoch_cache.ts";
import { join } from "../files/paths.ts";
import type { LoadedLog } from "../log_parts.ts";
import { createSegment, LogSegments } from "../segments/log_segments.ts";
import type { Segment } from "../segments/segment.ts";
import { verifyEpochs } from "./epoch_check.ts";
import { completeEpochs } from "./epoch_replay.ts";
import type { LogFiles } from "./log_files.ts";
import { openProducers } from "./open_producers.ts";
import { type OpenedSegments, openSegments } from "./open_segments.ts";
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
