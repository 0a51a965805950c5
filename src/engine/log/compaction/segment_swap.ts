/**
 * Replaces segments with their compacted or repaired copy. A crash at any moment leaves either the originals or the
 * copy.
 *
 * 1. The copy is written with the suffix `.cleaned`.
 * 2. When the copy is durable, it is renamed to `.swap`. From now on it is the valid version.
 * 3. The originals are deleted, and the copy gets its final name.
 *
 * When a log is opened after a crash, a `.cleaned` file is deleted, and a `.swap` file replaces the originals.
 *
 * A copy can consist of several segments. Its first segment is renamed last, and that rename makes all of them valid.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import {
  CLEANED_SUFFIX,
  DELETED_SUFFIX,
  isLogFileName,
  LOG_SUFFIX,
  offsetOfName,
  offsetPath,
  SEGMENT_FILE_SUFFIXES,
  SWAP_SUFFIX,
} from "../files/file_names.ts";
import type { LogContext } from "../log_context.ts";
import type { PartitionLog } from "../partition_log.ts";
import { removeSnapshots } from "../producers/producer_replay.ts";
import { Segment } from "../segments/segment.ts";
import { scanBatches } from "../segments/segment_scan.ts";

/**
 * Replaces the segments `old` with `copy`, whose `.cleaned` files must be fully written. Returns false and changes
 * nothing if the log was truncated or closed meanwhile.
 *
 * Throws DiskError, which leaves one of two states:
 * - Nothing has changed.
 * - The log is offline, and the swap is finished when the log is next opened.
 */
export async function swapSegments(
  log: PartitionLog,
  old: readonly Segment[],
  copy: readonly Segment[],
): Promise<boolean> {
  const { truncations } = log;
  for (const compacted of copy) {
    await compacted.drained();
    await compacted.sync();
    await compacted.saveIndexes({ sync: true });
  }
  return await log.cleaning.holdOffCuts(async () => {
    if (truncations !== log.truncations || !await exchange(log, old, copy)) return false;
    await finishExchange(log, old, copy);
    return true;
  });
}

const RETRY_MS = 1_000;

/** Performs the swap up to the point where it can no longer be undone. */
async function exchange(
  log: PartitionLog,
  old: readonly Segment[],
  copy: readonly Segment[],
): Promise<boolean> {
  const { truncations, context, directory } = log;
  const isStillThere = () =>
    !log.isBusy && truncations === log.truncations && old.every((each) => !each.deleted);
  if (!isStillThere()) return false;
  assert(
    copy.every(({ isSynced }) => isSynced),
    "a replacement is durable before it becomes the valid version",
  );
  try {
    for (const segment of copy.toReversed()) {
      // A power cut must not leave some `.swap` files of the copy without the `.cleaned` file before them.
      if (copy.length > 1) await context.disk.syncDirectory(directory);
      segment.rename(SWAP_SUFFIX);
    }
    // This rename must be durable before the originals are removed. The sync is needed because some file systems make
    // renames durable out of order.
    await context.disk.syncDirectory(directory);
    if (isStillThere()) {
      log.cleaning.replaceSegments(old, copy);
      return true;
    }
  } catch (error) {
    // If only some originals were deleted, the swap cannot be undone. The log then goes offline, and the swap is
    // finished when the log is opened again.
    const isHalfDone = old.some((each) => each.deleted && log.segments.list.includes(each));
    if (isHalfDone && error instanceof DiskError) log.fail(error);
    if (!isHalfDone) await undoSwap(log, copy);
    throw error;
  }
  await undoSwap(log, copy);
  return false;
}

/** Syncs the log's directory. Retries while the disk is full or file descriptors are exhausted. Throws DiskError. */
async function syncDirectoryWithRetries(
  { context: { disk, timers }, directory }: PartitionLog,
): Promise<void> {
  while (true) {
    try {
      return await disk.syncDirectory(directory);
    } catch (error) {
      if (!(error instanceof DiskError && error.isTransient)) throw error;
      await timers.sleep(RETRY_MS);
    }
  }
}

/**
 * Undoes the swap by renaming the `.swap` file back to `.cleaned`. Otherwise the next start would replace the originals
 * with that file.
 */
async function undoSwap(log: PartitionLog, copy: readonly Segment[]): Promise<void> {
  for (const segment of copy) segment.close();
  try {
    for (const segment of copy.filter((each) => each.path(LOG_SUFFIX).endsWith(SWAP_SUFFIX))) {
      segment.rename(CLEANED_SUFFIX);
      // Makes the rename durable before the file is deleted. Deletion shrinks the file gradually, and a power cut must
      // not leave a partial file with the `.swap` name.
      await syncDirectoryWithRetries(log);
    }
  } catch (error) {
    if (error instanceof DiskError) log.fail(error);
    throw error;
  }
}

async function finishExchange(
  log: PartitionLog,
  old: readonly Segment[],
  copy: readonly Segment[],
): Promise<void> {
  const { context, directory } = log;
  assert(old.every(({ deleted }) => deleted), "the originals give up their file names before a swap ends");
  try {
    // Removes the producer snapshots of the merged segments, except the snapshot of the first segment. Recovery needs
    // only snapshots at segment boundaries, and the merge has removed the other boundaries.
    removeSnapshots(context, directory, old.slice(1).map((each) => each.baseOffset));
    // The removal of the old segments must be durable before the copy gets its final name. Otherwise two segments could
    // hold the same offsets.
    await context.disk.syncDirectory(directory);
    for (const segment of copy) if (!segment.deleted && !log.closed) segment.rename("");
    await context.disk.syncDirectory(directory);
    // Saves the segment's new, smaller size in the inventory file immediately. If the inventory still had the old size,
    // a restart would report the segment as corrupt. The old segment's `.deleted` file prevents that report, but only
    // until the next swap overwrites the file.
    await log.inventory.save();
  } catch (error) {
    if (error instanceof DiskError) log.fail(error);
    throw error;
  }
}

/**
 * Finishes swaps that were interrupted by a crash. `names` are the files in the log's directory. Returns true if any
 * interrupted swap was found; `names` is then out of date. Throws DiskError.
 */
export function* finishSwaps(
  context: LogContext,
  directory: string,
  names: readonly string[],
): Steps<boolean> {
  const { disk } = context;
  if (!names.some((name) => name.endsWith(SWAP_SUFFIX))) return false;
  for (const baseOffset of completeSwaps(names)) {
    const end = yield* endOfSwap(context, directory, baseOffset);
    for (const name of names) {
      const offset = offsetOfName(name, LOG_SUFFIX);
      if (offset !== null && offset >= baseOffset && offset < end) {
        removeSegmentFiles(context, directory, offset);
      }
    }
    yield disk.syncDirectory(directory);
    for (const suffix of SEGMENT_FILE_SUFFIXES.toReversed()) {
      const path = offsetPath(directory, baseOffset, suffix);
      if (disk.exists(path + SWAP_SUFFIX)) disk.rename(path + SWAP_SUFFIX, path);
    }
  }
  // Removes the index files that still end in `.swap`. They are left over from a swap that was interrupted before the
  // `.log` file was renamed.
  for (const { name } of disk.list(directory)) {
    if (isLogFileName(name) && name.endsWith(SWAP_SUFFIX)) disk.remove(`${directory}/${name}`);
  }
  yield disk.syncDirectory(directory);
  return true;
}

/**
 * Returns the base offsets of the `.swap` segments that are ready to replace their originals.
 *
 * Kafka and Sluice both rename the segments of one copy from `.cleaned` to `.swap`, highest offset first.
 * So a `.swap` segment is not ready while a `.cleaned` segment with a lower base offset exists.
 */
function completeSwaps(names: readonly string[]): number[] {
  const basesOf = (suffix: string) =>
    names.map((name) => offsetOfName(name, LOG_SUFFIX + suffix)).filter((base) => base !== null);
  const firstIncomplete = Math.min(...basesOf(CLEANED_SUFFIX), Infinity);
  return basesOf(SWAP_SUFFIX).filter((base) => base < firstIncomplete);
}

function removeSegmentFiles(context: LogContext, directory: string, baseOffset: number): void {
  // Removes the `.log` file last, because startup finds segments by their `.log` files. If it were removed first, a
  // crash could leave index files that are never cleaned up.
  for (const suffix of SEGMENT_FILE_SUFFIXES.toReversed()) {
    const path = offsetPath(directory, baseOffset, suffix);
    // Renames the `.log` file to `.deleted`, so that the startup check for missing segments knows that the deletion was
    // intended.
    if (suffix === LOG_SUFFIX) context.disk.rename(path, path + DELETED_SUFFIX);
    else context.disk.remove(path);
  }
}

/** Returns the offset after the last batch of a `.swap` file. For an empty file, returns `baseOffset` + 1. */
function* endOfSwap(context: LogContext, directory: string, baseOffset: number): Steps<number> {
  const { disk } = context;
  const path = offsetPath(directory, baseOffset, LOG_SUFFIX) + SWAP_SUFFIX;
  const sizeBytes = disk.fileSize(path);
  let end = baseOffset + 1;
  if (sizeBytes === 0) return end;
  const segment = new Segment(
    { ...context, directory },
    { baseOffset, sizeBytes, createdMs: 0, suffix: SWAP_SUFFIX },
  );
  yield* scanBatches(segment, { onBatch: ({ nextOffset }) => void (end = nextOffset) });
  segment.close();
  return end;
}
