/**
 * Removes large files piece by piece, in other threads. The system frees the memory and the blocks of a file when the
 * last piece of it goes, and everything else that uses the disk waits meanwhile: measured 72 ms for 128 MiB and 114 ms
 * for 512 MiB, beside 1 to 4 ms for 4 MiB, and up to 25 ms even for little where the file system tells its device of
 * freed blocks.
 */

import type { LogContext } from "../log_context.ts";
import { join } from "../files/paths.ts";

/**
 * Files are cut at multiples of this size, that of the largest page in Linux's cache. A cut inside a page fills its
 * rest with zeros, and a socket that was given this page by sendfile would then deliver the zeros.
 */
export const PIECE_BYTES = 2 * 1024 * 1024;
/** How long others have the disk and the loop for themselves after each piece. */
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
