/** Runs a user's command for a job of `sluice work`. No shell interprets its arguments. */

import { hasProcessGroups } from "../process/child_signals.ts";
import { withInterpreter } from "./executables.ts";
import { Family } from "./family.ts";
import { type CommandOptions, spawnCommand } from "./spawn.ts";

export interface RunningCommand {
  /**
   * Resolves with the command's exit code, or with the name of the signal that ended it. On Node and Deno under Linux,
   * a signal usually appears as the code 128 plus its number. Rejects if the command cannot be started.
   */
  readonly ended: Promise<number | string>;
  /** Sends a signal to the command, and also to its children if the system has process groups. */
  signal(signal: "SIGTERM" | "SIGKILL"): void;
  /** Whether the command runs, or a child that {@link signal} reaches. */
  hasProcesses(): boolean;
  /** Whether every process has closed the command's standard error. A daemon that no signal reaches may hold it. */
  isDrained(): Promise<boolean>;
}

/** How long to wait for standard error to close after the command has exited. A background process may keep it open. */
const STDERR_WAIT_MS = 200;

/** Starts a command. Throws, or rejects `ended`, if it cannot be started. */
export function startCommand(command: readonly string[], options: CommandOptions): RunningCommand {
  const child = spawnCommand(withInterpreter(command), options);
  let hasExited = false;
  let known: Family | undefined;
  const family = () =>
    known ??= hasProcessGroups && child.pid !== undefined ? new Family(child.pid) : undefined;
  async function isDrained(): Promise<boolean> {
    const late = Promise.withResolvers<boolean>();
    const timer = setTimeout(() => late.resolve(false), STDERR_WAIT_MS);
    return await Promise.race([child.drained.then(() => true), late.promise]).finally(() =>
      clearTimeout(timer)
    );
  }
  return {
    ended: child.exited.finally(() => hasExited = true).then(async (end) => {
      await isDrained();
      return end;
    }),
    signal: (signal) => hasProcessGroups ? family()?.signal(signal) : child.kill(signal),
    hasProcesses: () => !hasExited || (family()?.hasProcesses ?? false),
    isDrained,
  };
}
