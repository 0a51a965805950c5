/** The directory lock for Bun and Node: flock(2) on the file `.lock`; see {@link flock}. */

import * as fs from "node:fs";
import { join } from "node:path";
import type { DirectoryLock } from "../../disk.ts";
import { onDisk } from "../disk/disk_errors.ts";
import { tryFlock } from "./flock.ts";
import { HOLDER_BYTES, holderText, isAlive, lockedError } from "../disk/lock_holder.ts";

/** Takes the exclusive lock of the directory `path`. Fails with "locked" if the lock is already held. */
export function nodeLockDirectory(path: string): DirectoryLock {
  const { O_RDWR, O_CREAT } = fs.constants;
  const descriptor = onDisk("lock", path, () => fs.openSync(join(path, ".lock"), O_RDWR | O_CREAT, 0o644));
  try {
    onDisk("lock", path, () => claim(descriptor, path));
  } catch (error) {
    fs.closeSync(descriptor);
    throw error;
  }
  let held = true;
  return {
    release: () => {
      if (!held) return;
      held = false;
      fs.ftruncateSync(descriptor, 0);
      fs.closeSync(descriptor);
    },
  };
}

function claim(descriptor: number, path: string): void {
  const content = new Uint8Array(HOLDER_BYTES);
  const holder = () => content.subarray(0, fs.readSync(descriptor, content, 0, HOLDER_BYTES, 0));
  // Without flock(2), the lock counts as held while the process named in the file is alive.
  const isFlocked = tryFlock(descriptor);
  if (!(isFlocked ?? !isAlive(holder()))) throw lockedError(path, holder());
  fs.ftruncateSync(descriptor, 0);
  try {
    fs.writeSync(descriptor, holderText(), 0, null, 0);
  } catch (error) {
    // A failed write, for example on a full disk, matters only if flock(2) is unavailable. The file's content is then
    // the only lock.
    if (isFlocked === null) throw error;
  }
}
