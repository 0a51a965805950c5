/** Child processes in Bun and Node. */

import { constants } from "node:os";
import process from "node:process";
import { childProcess } from "../builtins.ts";
import type { ChildOptions, ChildProcess } from "../../process.ts";
import { readerOf } from "../process/child_output.ts";
import { hasProcessGroups, killGroup, signalChild } from "../process/child_signals.ts";
import { programEntry, runningExecutable } from "../program_entry.ts";

/** The virtual location of the files of a program that Bun compiled. */
const COMPILED = /^(\/\$bunfs\/|[A-Z]:[\\/]~BUN)/;

/**
 * The path of the executable, read once at startup. After an upgrade has replaced the file, the system reports a path
 * that does not exist.
 */
const EXECUTABLE = process.execPath;

/** The command line that starts this program: the executable, or the runtime with its main module. */
function thisProgram(): readonly string[] {
  const [runtime = EXECUTABLE, script = ""] = process.argv;
  return COMPILED.test(script) || script === "" ? [EXECUTABLE] : [runtime, ...process.execArgv, script];
}

/** See `Process.startAgain`. */
export function startNodeAgain(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  options?: ChildOptions,
): ChildProcess {
  return start([...thisProgram(), ...args], environment, options);
}

/**
 * See `Platform.startHelper`. The helper does not inherit the runtime's options, because they may be meant for a
 * debugger or test runner.
 */
export function startNodeHelper(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): ChildProcess {
  const [, script = ""] = process.argv;
  const entry = COMPILED.test(script) ? [] : [programEntry() ?? script];
  return start([runningExecutable(EXECUTABLE), ...entry, ...args], {
    NODE_OPTIONS: "",
    BUN_OPTIONS: "",
    ...environment,
  });
}

function start(
  [command, ...args]: readonly string[],
  environment: Readonly<Record<string, string>>,
  { isGroup = false, inheritsStdout = false, clearsEnvironment = false }: ChildOptions = {},
): ChildProcess {
  const child = childProcess().spawn(command!, args, {
    env: clearsEnvironment ? environment : { ...process.env, ...environment },
    stdio: ["pipe", inheritsStdout ? "inherit" : "pipe", "pipe"],
    detached: isGroup && hasProcessGroups,
  });
  if (isGroup) child.on("exit", () => killGroup(child.pid));
  const input = child.stdin!;
  // Ignores write errors, because the child process may have exited.
  input.on("error", () => {});
  const ended = new Promise<number>((resolve) => {
    child.on("error", () => resolve(127));
    child.on(
      "exit",
      (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])),
    );
  });
  return {
    pid: child.pid ?? -1,
    stdout: readerOf(child.stdout),
    stderr: readerOf(child.stderr),
    ended,
    write: (bytes) =>
      new Promise((resolve) => {
        input.write(bytes, () => resolve());
      }),
    signal: (signal) => signalChild({ kill: (one) => child.kill(one), endInput: () => input.end() }, signal),
  };
}
