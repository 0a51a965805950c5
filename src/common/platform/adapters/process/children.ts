/** Child processes that run this program, on all runtimes. */

import { closeSync, openSync } from "node:fs";
import { constants } from "node:os";
import process from "node:process";
import type { Readable } from "node:stream";
import type { ChildOptions, ChildProcess, ChildSignal } from "../../process.ts";
import { childProcess } from "../builtins.ts";
import { ReadableSource } from "../node/readable_source.ts";
import { programEntry, runningExecutable } from "../program_entry.ts";
import { hasProcessGroups, killGroup, signalChild } from "./child_signals.ts";

const { Deno: deno } = globalThis as { readonly Deno?: { readonly build: { readonly standalone: boolean } } };

/**
 * The path of the executable, read once at startup. After an upgrade has replaced the file, the system reports a path
 * that does not exist.
 */
const EXECUTABLE = process.execPath;

/** The arguments that make the runtime run `entry`; none if this program is compiled into the executable. */
function runArguments(entry: string | null, options: readonly string[] = []): readonly string[] {
  const [, script = ""] = process.argv;
  // Bun keeps the files of a compiled program at a virtual location.
  if (deno?.build.standalone === true || /^(\/\$bunfs\/|[A-Z]:[\\/]~BUN)/.test(script)) return [];
  return [...deno === undefined ? options : ["run", "-A"], entry ?? script];
}

/** See `Process.startAgain`. */
export function startAgain(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
  options?: ChildOptions,
): ChildProcess {
  return startChild([EXECUTABLE, ...runArguments(null, process.execArgv), ...args], environment, options);
}

/**
 * See `Platform.startHelper`. The helper does not inherit the runtime's options, because they may be meant for a
 * debugger or test runner.
 */
export function startHelper(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): ChildProcess {
  return startChild([runningExecutable(EXECUTABLE), ...runArguments(programEntry()), ...args], {
    NODE_OPTIONS: "",
    BUN_OPTIONS: "",
    ...environment,
  });
}

/** `stream` is null for an output that is not piped. A failed read ends the output. */
function readerOf(stream: Readable | null): ChildProcess["stdout"] {
  const source = stream && new ReadableSource(stream);
  return { read: async (target) => Math.max(await source?.read(target) ?? 0, 0) };
}

/** Starts a command line as a child process. */
export function startChild(
  [command, ...args]: readonly string[],
  environment: Readonly<Record<string, string>>,
  { isGroup = false, inheritsStdout = false, clearsEnvironment = false, outputFile }: ChildOptions = {},
): ChildProcess {
  const output = outputFile === undefined ? null : openSync(outputFile, "a");
  const child = childProcess().spawn(command!, args, {
    env: clearsEnvironment ? environment : { ...process.env, ...environment },
    stdio: output === null
      ? ["pipe", inheritsStdout ? "inherit" : "pipe", "pipe"]
      : ["ignore", output, output],
    detached: output !== null || (isGroup && hasProcessGroups),
  });
  if (output !== null) closeSync(output);
  if (isGroup) child.on("exit", () => killGroup(child.pid));
  // A child that could not be started for lack of descriptors has no streams.
  const input = child.stdin ?? undefined;
  // Ignores write errors, because the child process may have exited.
  input?.on("error", () => {});
  const ended = new Promise<number>((resolve) => {
    child.on("error", () => resolve(127));
    child.on(
      "exit",
      (code, signal) => resolve(code ?? 128 + (signal === null ? 0 : constants.signals[signal])),
    );
  });
  // On Deno, `child.kill` sends only the first signal.
  const kill = (signal: ChildSignal) => {
    try {
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) {
        process.kill(child.pid, signal);
      }
    } catch {
      // The process has just exited.
    }
  };
  return {
    pid: child.pid ?? -1,
    stdout: readerOf(child.stdout),
    stderr: readerOf(child.stderr),
    ended,
    write: (bytes) =>
      new Promise((resolve) => input === undefined ? resolve() : input.write(bytes, () => resolve())),
    signal: (signal) => signalChild({ kill, endInput: () => input?.end() }, signal),
  };
}
