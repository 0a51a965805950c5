/**
 * Deletes large files piece by piece, in other threads.
 *
 * When a file is deleted, all other disk access waits until the operating system has freed the file's cached pages and
 * blocks. The measured waits are:
 * - 114 ms for 512 MiB, and 72 ms for 128 MiB;
 * - 1 to 4 ms for 4 MiB;
 * - up to 25 ms even for a small piece, if the file system reports freed blocks to the device (discard).
 */

import type { LogContext } from "../log_context.ts";
import { join } from "../files/paths.ts";

/**
 * The largest page size in Linux's page cache. Files are truncated only at multiples of this size.
 *
 * Truncating in the middle of a page would fill the rest of the page with zeros. If sendfile has queued that page on a
 * socket, the client would receive zeros instead of records.
 */
export const PIECE_BYTES = 2 * 1024 * 1024;

type RemovalContext = Pick<LogContext, "disk" | "clock" | "timers" | "activity">;

/**
 * Shrinks a file piece by piece while `isWanted` allows it. The first piece stays, and the caller deletes the file.
 * A file that has another name, such as an operator's hard-linked copy, keeps its bytes. Throws DiskError.
 *
 * Each step frees one piece more than the node has written since the previous step, so deletion outruns the writers
 * on any disk.
 */
export async function shrinkGradually(
  context: RemovalContext,
  path: string,
  isWanted: () => boolean = () => true,
): Promise<void> {
  const { disk, clock, timers, activity } = context;
  const mayShrink = () => isWanted() && disk.hasOtherName?.(path) !== true;
  if (!disk.exists(path) || disk.fileSize(path) <= PIECE_BYTES || !mayShrink()) return;
  const file = disk.open(path);
  try {
    const allPieces = Math.ceil(file.size / PIECE_BYTES);
    const writtenBefore = activity.writtenBytes;
    for (let step = 1, pieces = allPieces; pieces > 1 && mayShrink(); step++) {
      const writtenBytes = activity.writtenBytes - writtenBefore;
      pieces = Math.max(1, allPieces - step - Math.floor(writtenBytes / PIECE_BYTES));
      const startMs = clock.monotonicMs();
      await file.shrink(pieces * PIECE_BYTES);
      // Writers get the file system for as long as this step has held it.
      if (writtenBytes > 0) await timers.sleep(clock.monotonicMs() - startMs);
    }
  } finally {
    file.close();
  }
}

/** Removes a directory of files. Throws DiskError. */
export async function removeDirectoryGradually(
  context: RemovalContext,
  path: string,
): Promise<void> {
  const { disk } = context;
  if (!disk.exists(path)) return;
  for (const { name, isDirectory } of disk.list(path)) {
    const file = join(path, name);
    if (!isDirectory && disk.fileSize(file) > PIECE_BYTES) await shrinkGradually(context, file);
  }
  await disk.removeAside(path);
}
