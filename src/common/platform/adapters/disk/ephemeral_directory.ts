/** Temporary directories for data that is deleted when its broker stops. */

import * as fs from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import type { Disk } from "../../disk.ts";
import { makeTemporaryDirectory } from "./temporary_directory.ts";

const PREFIX = "sluice-ephemeral-";

/**
 * Creates an empty temporary directory for one broker's data. Also removes the temporary directories of processes that
 * were killed. Disables syncs in the new directory. The caller must delete it.
 */
export function makeEphemeralDirectory(disk: Disk): string {
  const path = makeTemporaryDirectory(PREFIX);
  const parent = dirname(path);
  for (const name of fs.readdirSync(parent)) {
    if (name.startsWith(PREFIX)) removeAbandoned(join(parent, name), disk);
  }
  disk.skipSyncsIn?.(path);
  return path;
}

/**
 * Removes a temporary directory if its broker was killed. The lock file shows the broker's state:
 * - locked: the broker is running;
 * - unlocked and empty: the broker stopped cleanly;
 * - unlocked and with a process id: the broker was killed.
 */
function removeAbandoned(path: string, disk: Disk): void {
  try {
    const { uid } = fs.lstatSync(path);
    if (uid !== (process.getuid?.() ?? uid) || fs.statSync(join(path, ".lock")).size === 0) return;
    // Windows cannot remove a directory while its lock file is open.
    disk.lockDirectory(path).release();
    disk.remove(path);
  } catch {
    // A broker is using the directory, or another process is removing it.
  }
}
