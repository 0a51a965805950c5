/**
 * Deletes large files piece by piece, in other threads. Deleting a large file at once would block all other users of
 * the disk, while the operating system frees the file's cached pages and blocks.
 *
 * The measured delay is 72 ms for 128 MiB and 114 ms for 512 MiB, but only 1 to 4 ms for 4 MiB. If the file system
 * reports freed blocks to the device, even a small piece can take 25 ms.
 */

import type { LogContext } from "../log_context.ts";
import { join } from "../files/paths.ts";

/**
 * A file is shrunk only to multiples of this size, which is the largest page size in Linux's page cache.
 *
 * Truncating in the middle of a page fills the rest of the page with zeros. That page may still be queued on a socket
 * by sendfile, so a client would receive zeros instead of records.
 */
export const PIECE_BYTES = 2 * 1024 * 1024;
/** The pause after each piece, so that other work can use the disk and the event loop. */
const PAUSE_MS = 16;

/** Shrinks a file piece by piece while `isWanted` allows it. Throws DiskError. */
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
