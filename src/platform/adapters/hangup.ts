/** Whether the process survives the close of its terminal: it gets SIGHUP, unless it ignores that. */

import * as fs from "node:fs";
import process from "node:process";
import { isatty } from "node:tty";

/**
 * Whether the process ignores SIGHUP, as nohup(1) starts it. Must be called before any listener for that signal is
 * added, which would replace the inherited setting.
 */
export function ignoresHangup(): boolean {
  // Node resets the signals that it inherits. Shells note there which program they have started.
  if (/(^|\/)nohup$/.test(process.env["_"] ?? "")) return true;
  try {
    const [, mask] = /^SigIgn:\s*([0-9a-f]+)$/m.exec(fs.readFileSync("/proc/self/status", "utf8"))!;
    return (BigInt(`0x${mask}`) & 1n) === 1n;
  } catch {
    // Only Linux tells. Elsewhere too, nohup leaves no output on a terminal.
    return !isatty(1) && !isatty(2);
  }
}
