/** Whether the process was started to outlive its terminal. */

import { readFileSync } from "node:fs";
import process from "node:process";
import { isatty } from "node:tty";

/**
 * Returns whether the process ignores SIGHUP, as it does under nohup(1). Call this before adding a SIGHUP listener,
 * because the listener overwrites the setting that this function reads.
 */
export function ignoresHangup(): boolean {
  // Node resets inherited signal settings, so they may not show that nohup was used. But the shell sets the environment
  // variable `_` to the program that it started, which is then nohup.
  if (/(^|\/)nohup$/.test(process.env["_"] ?? "")) return true;
  try {
    const [, mask] = /^SigIgn:\s*([0-9a-f]+)$/m.exec(readFileSync("/proc/self/status", "utf8"))!;
    return (BigInt(`0x${mask}`) & 1n) === 1n;
  } catch {
    // Only Linux has /proc/self/status. Elsewhere, this assumes nohup if neither standard output nor standard error is
    // a terminal, because nohup redirects both.
    return !isatty(1) && !isatty(2);
  }
}
