/** Runs a command of the user, never through a shell. */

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

/** A process that has started. */
interface Child {
  readonly pid: number | undefined;
  /** Resolves with the exit code or the signal. */
  readonly exited: Promise<number | string>;
  /** Resolves when standard error has closed. */
  readonly drained: Promise<unknown>;
  kill(signal: "SIGTERM" | "SIGKILL"): void;
}

interface BunSpawn {
  spawn(command: readonly string[], options: object): Pick<Child, "pid" | "kill"> & {
    readonly exited: Promise<number>;
    readonly signalCode: string | number | null;
    readonly stderr: AsyncIterable<Uint8Array>;
  };
}

function spawnOnNode([program, ...args]: readonly string[], options: CommandOptions): Child {
  const child = spawn(program!, args, {
    env: options.environment,
    stdio: ["pipe", "inherit", "pipe"],
    detached: hasProcessGroups,
  });
  child.stderr?.on("data", options.onStderr);
  // Ignores write errors, because the command may exit without reading its input.
  child.stdin?.on("error", () => {}).end(options.input);
  return {
    pid: child.pid,
    exited: new Promise((resolve, reject) =>
      child.on("error", reject).on("exit", (code, signal) => resolve(code ?? signal!))
    ),
    drained: new Promise((resolve) => child.on("close", resolve)),
    kill: (signal) => child.kill(signal),
  };
}

/** `node:child_process` reports a command that a real-time signal has ended as a success. */
function spawnOnBun(bun: BunSpawn, command: readonly string[], options: CommandOptions): Child {
  try {
    const child = bun.spawn(command, {
      env: options.environment,
      stdio: [options.input, "inherit", "pipe"],
      detached: hasProcessGroups,
    });
    const drain = async () => {
      for await (const bytes of child.stderr) options.onStderr(bytes);
    };
    const endOf = (code: number, signal: string | number | null) =>
      typeof signal === "number" ? `signal ${signal}` : signal ?? code;
    return {
      pid: child.pid,
      exited: child.exited.then((code) => endOf(code, child.signalCode)),
      drained: drain(),
      kill: (signal) => child.kill(signal),
    };
  } catch (error) {
    return { pid: undefined, exited: Promise.reject(error), drained: Promise.resolve(), kill() {} };
  }
}

/** Starts the command in a process group of its own, so that Ctrl-C does not interrupt it. */
export function startCommand(command: readonly string[], options: CommandOptions): RunningCommand {
  const { Bun: bun } = globalThis as { readonly Bun?: BunSpawn };
  const child = bun === undefined ? spawnOnNode(command, options) : spawnOnBun(bun, command, options);
  const ended = child.exited.then(async (end) => {
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, STDERR_WAIT_MS);
    await Promise.race([child.drained, late.promise]).finally(() => clearTimeout(timer));
    return end;
  });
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
