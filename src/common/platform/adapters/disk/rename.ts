/** Renames files. On Windows, a rename fails while a virus scanner or the search indexer has the file open. */

import * as fs from "node:fs";
import process from "node:process";
import { systemTimers } from "../system_time.ts";
import { settled } from "./fs_calls.ts";

const BUSY_CODES = ["EPERM", "EBUSY", "EACCES"];
/** The pauses add up to about one second, because a synchronous rename blocks the node meanwhile. */
const PAUSES_MS = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512];

/** Returns the pause before the next attempt. Throws `error` if there is to be none. */
function pauseAfter(error: unknown, attempt: number, system: string): number {
  const isBusy = system === "win32" && BUSY_CODES.includes((error as NodeJS.ErrnoException).code ?? "");
  if (!isBusy || attempt === PAUSES_MS.length) throw error;
  return PAUSES_MS[attempt]!;
}

export function renameSync(
  from: string,
  to: string,
  { system = process.platform, call = fs.renameSync } = {},
): void {
  for (let attempt = 0;; attempt++) {
    try {
      return call(from, to);
    } catch (error) {
      const pauseMs = pauseAfter(error, attempt, system);
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
  }
}

export async function rename(from: string, to: string): Promise<void> {
  for (let attempt = 0;; attempt++) {
    try {
      return await settled((done) => fs.rename(from, to, done));
    } catch (error) {
      await systemTimers.sleep(pauseAfter(error, attempt, process.platform));
    }
  }
}
