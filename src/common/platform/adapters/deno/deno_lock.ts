/** The directory lock in Deno: flock(2) on `.lock`. */

import { join } from "node:path";
import type { DirectoryLock } from "../../disk.ts";
import { onDisk } from "../disk/disk_errors.ts";
import { HOLDER_BYTES, holderText, lockedError } from "../disk/lock_holder.ts";

/** Takes the exclusive lock of the directory `path`. Fails with "locked" if the lock is already held. */
export function denoLockDirectory(path: string): DirectoryLock {
  const options = { read: true, write: true, create: true };
  const file = onDisk("lock", path, () => Deno.openSync(join(path, ".lock"), options));
  try {
    onDisk("lock", path, () => claim(file, path));
  } catch (error) {
    file.close();
    throw error;
  }
  let held = true;
  return {
    release: () => {
      if (!held) return;
      held = false;
      file.truncateSync(0);
      file.close();
    },
  };
}

function claim(file: Deno.FsFile, path: string): void {
  if (!file.tryLockSync(true)) throw lockedError(path, holderOf(file));
  file.truncateSync(0);
  try {
    file.writeSync(holderText());
  } catch {
    // The disk is full. The lock is held even though the text could not be written to the lock file.
  }
}

function holderOf(file: Deno.FsFile): Uint8Array {
  const content = new Uint8Array(HOLDER_BYTES);
  try {
    return content.subarray(0, file.readSync(content) ?? 0);
  } catch {
    // On Windows the lock forbids reading.
    return new Uint8Array(0);
  }
}
