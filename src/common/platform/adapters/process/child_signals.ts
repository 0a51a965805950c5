/** Sends signals to child processes, with a substitute on Windows, which has no real signals. */

import process from "node:process";
import type { ChildSignal } from "../../process.ts";

interface Child {
  kill(signal: ChildSignal): void;
  endInput(): void;
}

/**
 * Sends `signal` to a child process.
 *
 * On Windows every signal kills the process, so only SIGKILL is really sent:
 * - For SIGTERM, the child's standard input is closed, which makes a Sluice process stop cleanly.
 * - For any other signal, this function throws.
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
    // No process is left in the group.
  }
}
