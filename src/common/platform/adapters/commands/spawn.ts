/**
 * Starts a command as the leader of a new session, so that Ctrl-C does not interrupt it.
 *
 * `node:child_process` has two faults on Linux. It reports a real-time signal as a success, or throws on Deno. And its
 * streams are sockets, which a command cannot open as /dev/stdin or /dev/stderr. On Node and Deno, a wrapper shell
 * works around both at the cost of three more processes; it is skipped if a tool that it needs is missing. Bun uses
 * `Bun.spawn` with a real pipe instead.
 */

import { spawn } from "node:child_process";
import fs from "node:fs";
import process from "node:process";
import type { Readable } from "node:stream";
import { loadLibc } from "../libc.ts";
import { hasProcessGroups } from "../process/child_signals.ts";
import { findExecutable } from "./executables.ts";

export interface CommandOptions {
  readonly input: Uint8Array;
  /** The complete environment of the command. */
  readonly environment: Readonly<Record<string, string>>;
  /** Receives the command's standard error. The command's standard output is shared with this process. */
  onStderr(bytes: Uint8Array): void;
}

/** A process that has started. */
export interface Child {
  /** Undefined until it is known. */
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
  file(descriptor: number): { stream(): AsyncIterable<Uint8Array> };
}

interface Calls {
  pipe2(ends: Int32Array, flags: number): number;
}

const O_CLOEXEC = 0o2000000;
const isLinux = process.platform === "linux";
let calls: Calls | null | undefined;
let hasShell: boolean | undefined;

/** Throws, or rejects `exited`, if the command cannot be started. */
export function spawnCommand(command: readonly string[], options: CommandOptions): Child {
  const { Bun: bun } = globalThis as { readonly Bun?: BunSpawn };
  if (bun !== undefined) return spawnOnBun(bun, command, options);
  hasShell ??= isLinux && ["/bin/sh", "cat", "env", "setsid"].every(findExecutable);
  return hasShell ? spawnBelowShell(command, options) : spawnOnNode(command, options).child;
}

function spawnOnNode([program, ...args]: readonly string[], options: CommandOptions, ...more: "pipe"[]) {
  const spawned = spawn(program!, args, {
    env: options.environment,
    stdio: ["pipe", "inherit", "pipe", ...more],
    detached: hasProcessGroups,
  });
  spawned.stderr?.on("data", options.onStderr);
  // Ignores write errors, because the command may exit without reading its input.
  spawned.stdin?.on("error", () => {}).end(options.input);
  const child: Child = {
    pid: spawned.pid,
    exited: new Promise((resolve, reject) =>
      spawned.on("error", reject).on("exit", (code, signal) => resolve(code ?? signal!))
    ),
    drained: new Promise((resolve) => spawned.stderr?.on("close", resolve)),
    kill: (signal) => spawned.kill(signal),
  };
  return { child, extra: spawned.stdio?.[3] as Readable | undefined };
}

/**
 * The shell puts the command between two pipes, and writes its process id and then its exit code to descriptor 3. A
 * signal appears as 128 plus its number.
 */
function spawnBelowShell(command: readonly string[], options: CommandOptions): Child {
  // A shell drops variables with names such as `a.b`, so they are passed under other names, and `env` restores them.
  const odd = Object.entries(options.environment).filter(([name]) => !/^[a-z_]\w*$/i.test(name));
  const carriers = odd.map((pair, index) => [`SLUICE_CARRIED_${index}`, pair.join("=")]);
  const restore = odd.length === 0
    ? []
    : ["env", ...carriers.map(([name]) => `-u ${name}`), ...carriers.map(([name]) => `"$${name}"`)];
  const start = `exec ${restore.join(" ")} setsid -- "$@" 2>&1 >&4 3>&- 4>&-`;
  const run =
    `(read -r SLUICE_PID SLUICE_REST </proc/self/stat; echo $SLUICE_PID >&3; ${start}); echo $? >&3`;
  const { child: shell, extra } = spawnOnNode(
    ["/bin/sh", "-c", `exec 4>&1; cat 2>&- | { ${run}; } 2>/dev/null | cat >&2`, "sh", ...command],
    { ...options, environment: { ...options.environment, ...Object.fromEntries(carriers) } },
    "pipe",
  );
  let report = "";
  const numbers = () => report.split("\n").slice(0, -1).map(Number);
  return {
    ...shell,
    get pid() {
      return numbers()[0] || undefined;
    },
    exited: new Promise((resolve, reject) => {
      shell.exited.catch(reject);
      extra?.on("data", (part) => {
        report += part;
        if (numbers().length > 1) resolve(numbers()[1]!);
      }).on("error", reject).on("end", () => {
        if (report === "") reject(new Error("the shell has failed to start it"));
        else resolve("a signal to its shell");
      });
    }),
  };
}

function spawnOnBun(bun: BunSpawn, command: readonly string[], options: CommandOptions): Child {
  const pipe = openPipe();
  try {
    const child = bun.spawn(command, {
      env: options.environment,
      stdio: [options.input, "inherit", pipe?.write ?? "pipe"],
      detached: hasProcessGroups,
    });
    const drain = async () => {
      for await (const bytes of pipe ? bun.file(pipe.read).stream() : child.stderr) options.onStderr(bytes);
    };
    const endOf = (code: number, signal: string | number | null) =>
      typeof signal === "number" ? `signal ${signal}` : signal ?? code;
    return {
      pid: child.pid,
      exited: child.exited.then((code) => endOf(code, child.signalCode)),
      drained: drain().finally(() => pipe && fs.closeSync(pipe.read)),
      kill: (signal) => child.kill(signal),
    };
  } catch (error) {
    if (pipe) fs.closeSync(pipe.read);
    throw error;
  } finally {
    if (pipe) fs.closeSync(pipe.write);
  }
}

/** Returns the descriptors of a new pipe; null on other systems than Linux, where a socket is as good. */
function openPipe(): { readonly read: number; readonly write: number } | null {
  calls ??= isLinux ? loadLibc<Calls>({ pipe2: { args: ["ptr", "i32"], returns: "i32" } }) : null;
  if (calls === null) return null;
  const ends = new Int32Array(2);
  if (calls.pipe2(ends, O_CLOEXEC) !== 0) throw new Error("cannot create a pipe: too many open files");
  return { read: ends[0]!, write: ends[1]! };
}
