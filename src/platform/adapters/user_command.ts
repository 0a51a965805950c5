/** Runs a command of the user, the same way on every runtime and never through a shell. */

import { spawn } from "node:child_process";
import fs from "node:fs";
import { delimiter, join } from "node:path";
import process from "node:process";
import { hasProcessGroups } from "./process/child_signals.ts";

export interface CommandOptions {
  readonly input: Uint8Array;
  /** The complete environment of the command. */
  readonly environment: Readonly<Record<string, string>>;
  /** Receives the command's standard error. The command's standard output is shared with this process. */
  onStderr(bytes: Uint8Array): void;
}

export interface RunningCommand {
  /**
   * Resolves with the command's exit code, or with the name of the signal that ended it. Rejects if the command cannot
   * be started.
   */
  readonly ended: Promise<number | string>;
  /** Sends a signal to the command, and also to its children if the system has process groups. */
  signal(signal: "SIGTERM" | "SIGKILL"): void;
  /** Whether a process of the command's group is left; false if the system has no process groups. */
  hasProcesses(): boolean;
}

/** How long to wait for standard error to close after the command has exited. A background process may keep it open. */
const STDERR_WAIT_MS = 200;
/** The maximum number of bytes that Linux reads from a `#!` line. */
const SHEBANG_BYTES = 256;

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
  // Ignores write errors, because the command may exit without reading its input.
  child.stdin?.on("error", () => {}).end(options.input);
  return {
    ended,
    signal(signal) {
      try {
        if (hasProcessGroups && child.pid !== undefined) process.kill(-child.pid, signal);
        else child.kill(signal);
      } catch {
        // The command has already exited.
      }
    },
    hasProcesses() {
      try {
        return hasProcessGroups && child.pid !== undefined && process.kill(-child.pid, 0);
      } catch {
        // The group has no process.
        return false;
      }
    },
  };
}

/**
 * Returns the reason why `program` cannot be started, or null if no reason is known. `program` is a path, or a name in
 * PATH. Nothing is checked on Windows, which has different rules.
 */
export function whyNotRunnable(program: string): string | null {
  if (process.platform === "win32") return null;
  const path = findExecutable(program);
  if (path === undefined) return "no such executable file";
  const missing = interpretersOf(path).find((one) => findExecutable(one) === undefined);
  if (missing === undefined) return null;
  const hint = missing.endsWith("\r") ? "; the script has Windows line ends" : "";
  return `its interpreter ${JSON.stringify(missing)} is not an executable file${hint}`;
}

/** Returns the interpreter in a script's `#!` line. If that is `env`, also returns the program that `env` starts. */
function interpretersOf(path: string): string[] {
  const start = new Uint8Array(SHEBANG_BYTES);
  try {
    const file = fs.openSync(path, "r");
    try {
      fs.readSync(file, start);
    } finally {
      fs.closeSync(file);
    }
  } catch {
    // Ignores the read error, because a program can be executable without being readable.
    return [];
  }
  const line = /^#!([^\n]*)\n/.exec(new TextDecoder().decode(start))?.[1] ?? "";
  const [first, second] = line.match(/[^ \t]+/g) ?? [];
  if (first === undefined) return [];
  return first.endsWith("/env") && second !== undefined && !/^-|=/.test(second) ? [first, second] : [first];
}

function findExecutable(program: string): string | undefined {
  const folders = (process.env["PATH"] ?? "/usr/bin:/bin").split(delimiter);
  const paths = program.includes("/") ? [program] : folders.map((folder) => join(folder, program));
  return paths.find((path) => {
    try {
      fs.accessSync(path, fs.constants.X_OK);
      return fs.statSync(path).isFile();
    } catch {
      return false;
    }
  });
}
