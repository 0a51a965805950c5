/** Child processes in Deno. */

import type { ChildOptions, ChildProcess, ChildSignal } from "../../process.ts";
import { readerOf } from "../process/child_output.ts";
import { hasProcessGroups, killGroup, signalChild } from "../process/child_signals.ts";
import { programEntry, runningExecutable } from "../program_entry.ts";

/**
 * The path of the executable, read once at startup. After an upgrade has replaced the file, the system reports a path
 * that does not exist.
 */
const EXECUTABLE = Deno.execPath();

/** The command line that starts this program: the executable, or Deno with its main module. */
function thisProgram(): readonly [string, ...string[]] {
  return Deno.build.standalone ? [EXECUTABLE] : [EXECUTABLE, "run", "-A", Deno.mainModule];
}

/** See `Process.startAgain`. */
export function startDenoAgain(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  options?: ChildOptions,
): ChildProcess {
  return startDenoChild([...thisProgram(), ...args], environment, options);
}

/** See `Platform.startHelper`. */
export function startDenoHelper(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): ChildProcess {
  const entry = Deno.build.standalone ? [] : ["run", "-A", "--no-check", programEntry() ?? Deno.mainModule];
  return startDenoChild([runningExecutable(EXECUTABLE), ...entry, ...args], environment);
}

/** Starts a command line as a child process. */
export function startDenoChild(
  [command, ...args]: readonly string[],
  environment: Readonly<Record<string, string>>,
  { isGroup = false, inheritsStdout = false, clearsEnvironment = false }: ChildOptions = {},
): ChildProcess {
  const child = new Deno.Command(command!, {
    args,
    env: environment,
    clearEnv: clearsEnvironment,
    stdin: "piped",
    stdout: inheritsStdout ? "inherit" : "piped",
    stderr: "piped",
    detached: isGroup && hasProcessGroups,
  }).spawn();
  const input = child.stdin.getWriter();
  let hasEnded = false;
  const ended = child.status.then(({ code }) => {
    hasEnded = true;
    if (isGroup) killGroup(child.pid);
    return code;
  });
  const kill = (signal: ChildSignal) => {
    try {
      if (!hasEnded) child.kill(signal);
    } catch {
      // The process has just exited.
    }
  };
  const endInput = () => void input.close().catch(() => {});
  return {
    pid: child.pid,
    stdout: readerOf(inheritsStdout ? null : child.stdout),
    stderr: readerOf(child.stderr),
    ended,
    write: (bytes) => input.write(bytes).catch(() => {}),
    signal: (signal) => signalChild({ kill, endInput }, signal),
  };
}
