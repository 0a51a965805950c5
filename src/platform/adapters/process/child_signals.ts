/** Signals for child processes, on systems with and without them. */

import process from "node:process";
import type { ChildSignal } from "../../process.ts";

interface Child {
  kill(signal: ChildSignal): void;
  endInput(): void;
}

/**
 * On Windows every signal kills the process. A child of Sluice also stops cleanly when its standard input ends, so
 * closing the input replaces SIGTERM there. Throws for signals that have no replacement.
 */
export function signalChild(child: Child, signal: ChildSignal, system: string = process.platform): void {
  if (system !== "win32" || signal === "SIGKILL") child.kill(signal);
  else if (signal === "SIGTERM") child.endInput();
  else throw new Error(`cannot send ${signal}: Windows does not support pausing a process`);
}

export const hasProcessGroups = process.platform !== "win32";

/** After a child has exited, kills the remaining processes in its process group. */
export function killGroup(pid: number | undefined): void {
  try {
    if (hasProcessGroups && pid !== undefined) process.kill(-pid, "SIGKILL");
  } catch {
    // Nothing is left.
  }
}
