/** Runs a command of the user, the same way on every runtime and never through a shell. */

import { spawn } from "node:child_process";
import fs from "node:fs";
import { delimiter, join } from "node:path";
import process from "node:process";
import { hasProcessGroups } from "./process/child_signals.ts";

export interface CommandOptions {
  readonly input: Uint8Array;
  /** All its variables. */
  readonly environment: Readonly<Record<string, string>>;
  /** Gets its standard error. Its standard output is that of this process. */
  onStderr(bytes: Uint8Array): void;
}

export interface RunningCommand {
  /** Resolves with its exit code, or the name of the signal that ended it. Rejects when it cannot be started. */
  readonly ended: Promise<number | string>;
  /** Also reaches the processes that it has started, where the system has process groups. */
  signal(signal: "SIGTERM" | "SIGKILL"): void;
}

/** How long to wait for the end of standard error, which a process in the background may keep open. */
const STDERR_WAIT_MS = 200;

/** Starts the command in a process group of its own, so that Ctrl-C does not interrupt it. */
export function startCommand([program, ...args]: readonly string[], options: CommandOptions): RunningCommand {
  const child = spawn(program!, args, {
    env: options.environment,
    stdio: ["pipe", "inherit", "pipe"],
    detached: hasProcessGroups,
  });
  const ended = new Promise<number | string>((resolve, reject) => {
    child.on("error", reject);
    child.on("exit", (code, signal) => {
      const timer = setTimeout(() => resolve(code ?? signal!), STDERR_WAIT_MS);
      child.on("close", () => {
        clearTimeout(timer);
        resolve(code ?? signal!);
      });
    });
  });
  child.stderr?.on("data", options.onStderr);
  // A command need not read its input.
  child.stdin?.on("error", () => {}).end(options.input);
  return {
    ended,
    signal(signal) {
      try {
        if (hasProcessGroups && child.pid !== undefined) process.kill(-child.pid, signal);
        else child.kill(signal);
      } catch {
        // It has ended.
      }
    },
  };
}

/** Whether a path, or a name in PATH, is a file that this user may execute. Windows has rules of its own: true there. */
export function isExecutable(program: string): boolean {
  if (process.platform === "win32") return true;
  const folders = (process.env["PATH"] ?? "/usr/bin:/bin").split(delimiter);
  const paths = program.includes("/") ? [program] : folders.map((folder) => join(folder, program));
  return paths.some((path) => {
    try {
      fs.accessSync(path, fs.constants.X_OK);
      return fs.statSync(path).isFile();
    } catch {
      return false;
    }
  });
}
