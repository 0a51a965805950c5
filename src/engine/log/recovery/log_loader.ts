/**
 * Opens one partition log, and recovers it if necessary:
 * 1. Finishes an interrupted segment swap of compaction, or segment split of retention.
 * 2. Compares the segment files with the checkpoints and the inventory, the file that lists the expected segments.
 * 3. Decides what to do about each difference (recovery_table.ts), and applies that plan.
 * 4. Scans the end of the log after an unclean shutdown, and restores the leader epochs and the producer state.
 * 5. Marks corrupt or missing offsets. The broker repairs them later, from other replicas.
 */

import { assert } from "../../../common/core/assert.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { finishSwaps } from "../compaction/segment_swap.ts";
import { TXN_INDEX_SUFFIX } from "../files/file_names.ts";
import { LeaderEpochCache } from "../files/leader_epoch_cache.ts";
import { saveOwner } from "../files/owner_file.ts";
import { join } from "../files/paths.ts";
import type { LogContext } from "../log_context.ts";
import { createLog } from "../new_log.ts";
import { type OffsetRange, overlaps } from "../offset_range.ts";
import { PartitionLog } from "../partition_log.ts";
import { finishSplit } from "../retention/segment_split.ts";
import type { Segment } from "../segments/segment.ts";
import { LogFiles } from "./log_files.ts";
import type { OpenedSegments } from "./recovery.ts";
import { applyPlan, decideStart, planRecovery, readDifferences } from "./recovery_plan.ts";
import { restoreState } from "./restore_state.ts";
import { type OpenLogOptions, readSavedState, type SavedState } from "./saved_state.ts";
import { endsOf } from "./segment_gaps.ts";

export type { OpenLogOptions };

/** Opens the log in a directory, which is created when it is absent. Throws DiskError. */
export async function openLog(context: LogContext, options: OpenLogOptions): Promise<PartitionLog> {
  return await runSteps(loadLog(context, options), { loop: context, what: "log: recovery" });
}

/** Opens a log like {@link openLog}, as a generator that yields between steps. */
export function* loadLog(context: LogContext, options: OpenLogOptions): Steps<PartitionLog> {
  const { directory } = options;
  if (!context.disk.exists(directory)) {
    return createLog(context, { ...options, topicId: null, startOffset: options.logStartOffset });
  }
  const listNames = () => context.disk.list(directory).map(({ name }) => name);
  let names = listNames();
  // Compaction decided on its swap before the crash. The facts are read from the completed result.
  if (yield* finishSwaps(context, directory, names)) names = listNames();
  const { indexIntervalBytes } = options.config;
  if (yield* finishSplit(context, directory, { names, indexIntervalBytes })) names = listNames();
  const files = new LogFiles(context, directory, names);
  try {
    return yield* recoverLog(files, options);
  } catch (error) {
    // The process may go on with its other logs.
    for (const segment of files.segments) segment.close();
    throw error;
  }
}

function* recoverLog(files: LogFiles, options: OpenLogOptions): Steps<PartitionLog> {
  const { context, directory, names, segments } = files;
  // Read. Segments below the start offset may be missing, so that offset is needed first.
  const saved = readSavedState(files, options);
  const start = decideStart(saved, segments[0]?.baseOffset ?? Infinity);
  const { differences, listedTo, settledOffset, endOffset } = yield* readDifferences(files, saved, start);

  // Decide.
  const plan = planRecovery({ names, differences, isInventoryCorrupt: saved.isInventoryCorrupt });
  const recoveryPoint = Math.max(saved.recoveryPoint, settledOffset);
  const unscannedTo = options.scansOnlyUnlisted ? listedTo : -1;
  const state = { ...saved, logStartOffset: start.offset, recoveryPoint, unscannedTo };

  // Apply.
  const { topicId, inventory, isRepairable } = saved;
  if (start.warning !== null) files.report("rebuilt", start.warning);
  applyPlan(files, plan);
  if (isRepairable && topicId !== null) saveOwner(context.disk, directory, topicId, saved.owner);
  dropChangedTxnIndexes(files, saved);
  if (saved.expected.recordsAllChanges) {
    yield* dropUnlistedTxnIndexes(segments, {
      listedTo,
      corrupt: [...plan.repairs, ...inventory?.ranges ?? []],
    });
  }
  const { loaded, opened } = yield* restoreState(files, state);
  const log = new PartitionLog(context, loaded);
  if (topicId !== saved.storedTopicId) {
    yield log.saveTopicId(topicId!).catch((error) => {
      // On a full disk, the next start saves the id.
      if (!(error instanceof DiskError && error.isTransient)) throw error;
    });
  }
  if (isRepairable) {
    log.repair.onOpened(plan.repairs, { isClean: saved.shutdown.isClean });
    for (const { baseOffset, reason } of opened.suspects) log.repair.noteCorruption(reason, baseOffset);
    checkLogEnd(log, state, { end: opened.end, listedEnd: endOffset });
  } else if (opened.suspects.length > 0) {
    log.repair.reportCorruption(opened.suspects[0]!.reason);
    log.readsPastGaps = true;
  }
  // The first inventory of an intact log is written in the background, because thousands of writes would slow the
  // start.
  if (inventory !== null || log.isShort || log.integrity.needsRepair) yield log.inventory.save();
  for (const name of plan.deletedSegments) context.disk.remove(join(directory, name));
  return log;
}

/**
 * Marks the log as short (missing its newest records) if a checkpoint or the inventory (`listedEnd`) shows that it once
 * had more records.
 */
function checkLogEnd(
  log: PartitionLog,
  { committedEpochs = [], savedEpochs, recoveryPoint, highWatermark, shutdown, onLoss }: SavedState,
  { end, listedEnd }: { readonly end: OpenedSegments["end"]; readonly listedEnd: number },
): void {
  const { epochs: { latestEpoch }, logStartOffset, logEndOffset } = log;
  // A log with an older epoch in place of a committed one lacks its last records, however long it is. The saved epochs
  // may be wrong, so another replica decides where it is truncated.
  const missed = latestEpoch < 0 || logStartOffset === logEndOffset
    ? undefined
    : committedEpochs.find(({ epoch, startOffset }) => epoch > latestEpoch && startOffset < logEndOffset);
  if (missed !== undefined) {
    log.repair.reportCorruption(
      `it is an older copy, without leader epoch ${missed.epoch} from offset ${missed.startOffset} on`,
    );
  }
  // The number of missing records is unknown in these cases, but it is at least one.
  const minimumEnd = end === "records missing" || missed !== undefined ? logEndOffset + 1 : 0;
  // A power cut may take committed records that were not synced, which is not corruption.
  const committedEnd = shutdown.hasAllWrites ? highWatermark : 0;
  // Epochs after the recovery point do not count, because a truncation may have replaced them.
  const former = new LeaderEpochCache(savedEpochs.filter(({ startOffset }) => startOffset < recoveryPoint));
  for (const { epoch, startOffset } of committedEpochs) {
    if (epoch > former.latestEpoch) former.assign(epoch, startOffset);
  }
  const writtenEnd = Math.max(recoveryPoint, listedEnd, committedEnd, minimumEnd);
  log.repair.inheritEnd(log.integrity, writtenEnd, former.entries);
  assert(
    log.isShort || logEndOffset >= writtenEnd,
    "a log that lacks records it once had is marked as short",
  );
  if (log.isShort) onLoss?.();
}

// Finds the indexes of aborted transactions that cannot be trusted. Those files have no checksum of their own, and a
// wrong one would show aborted records to consumers. An index that is set to null here is rebuilt with the producers.
//
// It runs when a log is opened, and drops indexes only in memory. The expected checksums come from the inventory
// (`listing`), the file that lists the log's segments.

/** Drops each index whose checksum differs from the one in the inventory. */
function dropChangedTxnIndexes(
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
function* dropUnlistedTxnIndexes(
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
