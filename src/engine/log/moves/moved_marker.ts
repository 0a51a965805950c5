/**
 * The marker file in the old log of a move between data directories. It holds the path of the copy that replaces the
 * log. It is written just before that copy is renamed, so the move has not ended if the copy still has this name.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { FUTURE_DIRECTORY_SUFFIX, MOVED_MARKER } from "../files/file_names.ts";
import { join } from "../files/paths.ts";

/**
 * Marks the log in `directory`. On a full disk the marker stays empty, so that logs can still be moved off that disk.
 * Throws DiskError.
 */
export function markMoved(disk: Disk, directory: string, copyPath: string): void {
  const file = disk.open(join(directory, MOVED_MARKER), { create: true });
  try {
    file.write(encodeUtf8(copyPath), 0);
  } catch (error) {
    if (error instanceof DiskError && error.isTransient) return;
    disk.remove(join(directory, MOVED_MARKER));
    throw error;
  } finally {
    file.close();
  }
}

export function isMoved(disk: Disk, directory: string): boolean {
  return disk.exists(join(directory, MOVED_MARKER));
}

/** The path in a marker. Null after a full disk, a power cut, or a move by an earlier release. Throws DiskError. */
export function copyPathOf(disk: Disk, directory: string): string | null {
  const path = new TextDecoder().decode(disk.readFile(join(directory, MOVED_MARKER)));
  return path.endsWith(FUTURE_DIRECTORY_SUFFIX) ? path : null;
}

/** Removes the marker durably. Throws DiskError. */
export async function unmarkMoved(disk: Disk, directory: string): Promise<void> {
  disk.remove(join(directory, MOVED_MARKER));
  await disk.syncDirectory(directory);
}
