/** Signals for child processes, on systems with and without them. */

import process from "node:process";
import type { ChildSignal } from "../../process.ts";

interface Child {
  kill(signal: ChildSignal): void;
  endInput(): void;
}

/**
 * Windows kills a process for every signal. A child of Sluice also stops in order when its standard input ends, so that
 * takes the place of SIGTERM there. Throws for the signals that nothing can replace.
 */
export function signalChild(child: Child, signal: ChildSignal, system: string = process.platform): void {
  if (system !== "win32" || signal === "SIGKILL") child.kill(signal);
  else if (signal === "SIGTERM") child.endInput();
  else throw new Error(`cannot send ${signal}: Windows does not support pausing a process`);
}

export const hasProcessGroups = process.platform !== "win32";

/** Kills what is left of the process group of a child that has ended. */
export function killGroup(pid: number | undefined): void {
  try {
    if (hasProcessGroups && pid !== undefined) process.kill(-pid, "SIGKILL");
  } catch {
    // Nothing is left.
  }
}
