/**
 * Runs a user's command with a pipe as its standard input, and finds out whether it has read all of that input.
 *
 * A successful write proves nothing, because the bytes may still be in the pipe when the command exits. So a shell keeps
 * the pipe open, and counts what the command has left. The command stays in this process group and shares the terminal,
 * as in a pipeline of the user's shell.
 */

import process from "node:process";
import type { Readable } from "node:stream";
import { childProcess } from "../builtins.ts";
import { findExecutable, whyNotRunnable, withInterpreter } from "./executables.ts";

const SHELL = "/bin/sh";
/**
 * Reports three lines on descriptor 3: the command's process id, its exit code, and the number of unread bytes. `cat`
 * turns the runtime's socket into a pipe, which a command can open as /dev/stdin.
 */
const SCRIPT = `cat 3>&- | { ${SHELL} -c 'echo $$ >&3; exec "$@" 3>&-' sh "$@"; echo $? >&3; wc -c >&3; }`;

/** Returns the reason why `program` cannot be started as a {@link PipedCommand}, or null if no reason is known. */
export function whyNotPipeable(program: string): string | null {
  const missing = [SHELL, "cat", "wc"].find((one) => findExecutable(one) === undefined);
  return missing === undefined ? whyNotRunnable(program) : `a pipe to a command requires ${missing}`;
}

/** Returns the ids of a process's children. Containers often lack `pgrep`, so Linux is asked directly. */
function childrenOf(pid: number): number[] {
  const [program, ...args] = process.platform === "linux"
    ? [SHELL, "-c", `cat /proc/${pid}/task/*/children`]
    : ["pgrep", "-P", String(pid)];
  const { stdout } = childProcess().spawnSync(program!, args, { encoding: "utf8" });
  return stdout?.match(/\d+/g)?.map(Number) ?? [];
}

/** A shell does not pass a signal on to its pipeline. */
const withDescendants = (pid: number): number[] => [pid, ...childrenOf(pid).flatMap(withDescendants)];

export interface PipeResult {
  /** The exit code, or 128 plus the number of a signal; null if the shell around the command has failed. */
  readonly code: number | null;
  /** Whether the command has read every byte that was passed to `write`. */
  readonly hasReadAll: boolean;
}

export class PipedCommand {
  /** Resolves with {@link PipeResult.code} when the command has exited. Never rejects. */
  readonly exited: Promise<number | null>;
  readonly #input: NodeJS.WritableStream | null;
  readonly #started: Promise<void>;
  readonly #reported: Promise<void>;
  #numbers: readonly number[] = [];
  #hasLostInput = false;

  constructor(command: readonly string[]) {
    const shell = childProcess().spawn(SHELL, ["-c", SCRIPT, "sh", ...withInterpreter(command)], {
      stdio: ["pipe", "inherit", "inherit", "pipe"],
    });
    this.#input = shell.stdin?.on("error", () => this.#hasLostInput = true) ?? null;
    const report = shell.stdio?.[3] as Readable | undefined;
    this.#reported = new Promise((resolve) => {
      shell.on("error", () => resolve());
      report?.on("error", () => resolve()).on("end", resolve);
    });
    let text = "";
    report?.on("data", (part) => this.#numbers = (text += part).split("\n").slice(0, -1).map(Number));
    const lines = (count: number) =>
      new Promise<void>((resolve) => {
        report?.on("data", () => this.#numbers.length >= count && resolve());
        void this.#reported.then(resolve);
      });
    this.#started = lines(1);
    this.exited = lines(2).then(() => this.#numbers[1] ?? null);
  }

  /** Resolves when the bytes may be reused. Never rejects, because {@link end} tells whether they were read. */
  write(bytes: Uint8Array): Promise<void> {
    return new Promise((resolve) => {
      const done = (error?: unknown) => {
        if (error) this.#hasLostInput = true;
        resolve();
      };
      if (this.#input === null) done(true);
      else this.#input.write(bytes, done);
    });
  }

  /** Ends the input, and waits for the command. */
  async end(): Promise<PipeResult> {
    this.#input?.end();
    await this.#reported;
    return { code: await this.exited, hasReadAll: this.#numbers[2] === 0 && !this.#hasLostInput };
  }

  /** Sends SIGTERM before it ends the input, so that the command does not take a part of its input for the whole. */
  async terminate(): Promise<void> {
    await this.#started;
    for (const pid of this.#numbers.length === 1 ? withDescendants(this.#numbers[0]!) : []) {
      try {
        process.kill(pid, "SIGTERM");
      } catch {
        // The process has just exited.
      }
    }
    await this.end();
  }
}
