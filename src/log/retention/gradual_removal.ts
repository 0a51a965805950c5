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
/** The pause after each piece, so that other work can use the disk and the event loop. */
const PAUSE_MS = 16;

/**
 * Shrinks a file piece by piece while `isWanted` allows it. The first piece stays, and the caller deletes the file.
 * Throws DiskError.
 */
export async function shrinkGradually(
  context: Pick<LogContext, "disk" | "timers">,
  path: string,
  isWanted: () => boolean = () => true,
): Promise<void> {
  const { disk, timers } = context;
  if (!disk.exists(path) || disk.fileSize(path) <= PIECE_BYTES) return;
  const file = disk.open(path);
  try {
    for (let pieces = Math.ceil(file.size / PIECE_BYTES) - 1; pieces > 0 && isWanted(); pieces--) {
      await file.shrink(pieces * PIECE_BYTES);
      await timers.sleep(PAUSE_MS);
    }
  } finally {
    file.close();
  }
}

/** Removes a directory of files. Throws DiskError. */
export async function removeDirectoryGradually(
  context: Pick<LogContext, "disk" | "timers">,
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
