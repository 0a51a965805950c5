/** flock(2) for runtimes whose own API has none. */

import { spawnSync } from "node:child_process";
import process from "node:process";
import { loadLibc } from "../libc.ts";

const LOCK_EX_NB = 2 | 4;

interface Calls {
  flock(descriptor: number, operation: number): number;
}

/**
 * Tries to take the exclusive lock of an open file without waiting; false when another holds it. The lock belongs
 * to the open file and ends when its descriptor is closed, at the latest with the process. Null where there are no
 * such locks: on Windows, and for Node on macOS, which comes without flock(1).
 */
export function tryFlock(descriptor: number): boolean | null {
  if (process.platform === "win32") return null;
  const calls = loadLibc<Calls>({ flock: { args: ["i32", "i32"], returns: "i32" } });
  return calls === null ? runFlock(descriptor) : calls.flock(descriptor, LOCK_EX_NB) === 0;
}

/**
 * Lets the flock(1) of util-linux or busybox lock the descriptor that it inherits. The open file is the same, so
 * the lock stays with this process when the helper ends.
 */
function runFlock(descriptor: number): boolean | null {
  const { status, error } = spawnSync("flock", ["-xn", "3"], {
    stdio: ["ignore", "ignore", "ignore", descriptor],
  });
  if (error !== undefined) {
    if (process.platform === "darwin") return null;
    throw new Error(`this runtime has no file locks, and flock(1) is not available: ${error.message}`);
  }
  if (status !== 0 && status !== 1) throw new Error(`flock(1) exited with status ${status}`);
  return status === 0;
}
