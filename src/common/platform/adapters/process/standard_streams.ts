/** Standard input, output and error, on all runtimes. */

import * as fs from "node:fs";
import type { Socket } from "node:net";
import process from "node:process";
import { isatty, type WriteStream } from "node:tty";
import { lazily } from "../../../core/work/lazily.ts";
import { BrokenPipeError, type InputStream, type OutputStream } from "../../process.ts";
import { net } from "../builtins.ts";
import { diskError } from "../disk/disk_errors.ts";
import { loadLibc } from "../libc.ts";
import { ReadableSource } from "../node/readable_source.ts";
import { systemTimers } from "../system_time.ts";
import { endlessCall } from "./endless_calls.ts";

interface DenoOutput {
  write(bytes: Uint8Array): Promise<number>;
}

const { Deno: deno } = globalThis as {
  readonly Deno?: {
    readonly stdin: { read(target: Uint8Array): Promise<number | null> };
    readonly stdout: DenoOutput;
    readonly stderr: DenoOutput;
  };
};

/**
 * Whether a standard stream is a file or a device other than a terminal. The runtimes' streams are not exact for those:
 * Bun reads from the start instead of the position, and Node.js hides failed reads and partial writes.
 */
const isFile = [0, 1, 2].map((descriptor) =>
  lazily(() => {
    const status = fs.fstatSync(descriptor);
    return status.isFile() || status.isDirectory() || (status.isCharacterDevice() && !isatty(descriptor));
  })
);

/** Standard input. It is opened only at the first read, because an open input keeps the process alive. */
export class StandardInput implements InputStream {
  readonly isTerminal = isatty(0);
  #source: ReadableSource | null = null;

  async read(target: Uint8Array): Promise<number> {
    // On Deno, `process.stdin` takes up to four times as long.
    if (deno !== undefined && !this.isTerminal) {
      return await deno.stdin.read(target).catch((error) =>
        Promise.reject(diskError("read", "standard input", error))
      ) ?? 0;
    }
    if (isFile[0]!()) {
      return await endlessCall((done) => fs.read(0, target, 0, target.length, null, done))
        .catch((error) => Promise.reject(diskError("read", "standard input", error)));
    }
    const source = this.#source ??= new ReadableSource(process.stdin);
    const length = await source.read(target);
    if (length === -1 && source.failure !== null) throw diskError("read", "standard input", source.failure);
    return Math.max(length, 0);
  }

  setRaw(isRaw: boolean): void {
    process.stdin.setRawMode(isRaw);
  }

  isLost(): boolean {
    return this.isTerminal && !isatty(0);
  }
}

function ignoreError(): void {}

/** The commands of `fcntl` that get and set the flags of a descriptor. */
const [F_GETFL, F_SETFL] = [3, 4];

let unfinishedWrites = 0;

/** Bun makes a pipe non-blocking and leaves it so. The next command of a script would then fail when the pipe is full. */
const restoreModesAtExit = lazily(() => {
  const isPipe = (descriptor: number) => fs.fstatSync(descriptor).isFIFO();
  const pipes = "Bun" in globalThis && process.platform === "linux" ? [1, 2].filter(isPipe) : [];
  const libc = pipes.length === 0
    ? null
    : loadLibc<{ fcntl(descriptor: number, command: number, flags: number): number }>({
      fcntl: { args: ["i32", "i32", "i32"], returns: "i32" },
    });
  if (libc === null) return null;
  const flags = pipes.map((descriptor) => libc.fcntl(descriptor, F_GETFL, 0));
  // Bun would wait at its exit for a write that a stalled reader holds up, if the pipe were blocking.
  return process.on(
    "exit",
    () =>
      unfinishedWrites === 0 &&
      pipes.forEach((descriptor, index) => libc.fcntl(descriptor, F_SETFL, flags[index]!)),
  );
});

export class StandardOutput implements OutputStream {
  readonly isTerminal: boolean;
  readonly #stream: WriteStream;
  readonly #descriptor: 1 | 2;

  constructor(descriptor: 1 | 2) {
    restoreModesAtExit();
    this.#stream = descriptor === 1 ? process.stdout : process.stderr;
    this.#descriptor = descriptor;
    this.isTerminal = this.#stream.isTTY === true;
    // Ignores the event, because each write reports its own failure. Without a listener, the first error would end the
    // process. All outputs of a stream share one listener, because Node warns of more than ten.
    this.#stream.off("error", ignoreError).on("error", ignoreError);
  }

  columns(): number | null {
    return this.isTerminal ? this.#stream.columns || null : null;
  }

  async write(bytes: Uint8Array): Promise<void> {
    unfinishedWrites++;
    try {
      const descriptor = this.#descriptor;
      if (isFile[descriptor]!()) writeAll(descriptor, bytes);
      else if (this.isTerminal && process.platform !== "win32") await writeToTerminal(descriptor, bytes);
      else await (denoPipes[descriptor]()?.write(bytes) ?? writeTo(this.#stream, bytes));
    } catch (error) {
      const isGone = ["EPIPE", "ERR_STREAM_DESTROYED"].includes(codeOf(error));
      throw isGone ? new BrokenPipeError("write: broken pipe") : diskError("write", "the output", error);
    } finally {
      unfinishedWrites--;
    }
  }

  writeNow(bytes: Uint8Array): void {
    try {
      writeAll(this.#descriptor, bytes);
    } catch {
      // The error cannot be reported, because standard error is closed.
    }
  }
}

function writeAll(descriptor: number, bytes: Uint8Array): void {
  for (let done = 0; done < bytes.length;) done += fs.writeSync(descriptor, bytes, done);
}

/** Both outputs share one queue, because they usually share their terminal. */
let lastToTerminal: Promise<void> = Promise.resolve();

/** The runtimes' streams would block the event loop while nobody reads the terminal. */
function writeToTerminal(descriptor: number, bytes: Uint8Array): Promise<void> {
  const mine = lastToTerminal.then(async () => {
    for (let at = 0; at < bytes.length;) {
      try {
        const rest = bytes.subarray(at);
        at += await ((descriptor === 1 ? deno?.stdout : deno?.stderr)?.write(rest) ??
          endlessCall((done) => fs.write(descriptor, rest, 0, rest.length, null, done)));
      } catch (error) {
        if (codeOf(error) !== "EAGAIN") throw error;
        await systemTimers.sleep(1);
      }
    }
  });
  lastToTerminal = mine.catch(ignoreError);
  return mine;
}

function writeTo(stream: Socket, bytes: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => stream.write(bytes, (error) => error ? reject(error) : resolve()));
}

function codeOf(error: unknown): string {
  return String((error as { readonly code?: unknown }).code);
}

/** A pipe takes this many bytes completely or not at all (PIPE_BUF). */
const ATOMIC_BYTES = process.platform === "linux" ? 4096 : 512;
/** How often a full pipe is tried again at once, and the longest pause between later attempts. */
const IMMEDIATE_RETRIES = 20;
const MAX_RETRY_MS = 50;

/**
 * Writes to a pipe or socket on Deno. There, `process.stdout` blocks the event loop while the pipe is full, and
 * `Deno.stdout` loses count of the written bytes if another process has made the pipe non-blocking. The descriptor is
 * non-blocking for as short a time as possible, because `console.log` and child processes would otherwise fail.
 */
class DenoPipe {
  readonly #descriptor: number;
  readonly #isSocket: boolean;
  readonly #socket: Socket & { readonly _handle: { setBlocking(isBlocking: boolean): void } | null };
  #last: Promise<void> = Promise.resolve();

  /** Returns null on other runtimes, and for files and terminals. */
  static of(descriptor: number): DenoPipe | null {
    if (deno === undefined || process.platform === "win32") return null;
    const status = fs.fstatSync(descriptor);
    return status.isFIFO() || status.isSocket() ? new DenoPipe(descriptor, status.isSocket()) : null;
  }

  constructor(fd: number, isSocket: boolean) {
    this.#descriptor = fd;
    this.#isSocket = isSocket;
    this.#socket = new (net().Socket)({ fd, readable: false }).on("error", ignoreError) as never;
  }

  write(bytes: Uint8Array): Promise<void> {
    const mine = this.#last.then(() => this.#isSocket ? this.#send(bytes) : this.#writeAll(bytes));
    this.#last = mine.catch(ignoreError);
    return mine;
  }

  /** A socket has no atomic writes, so it stays non-blocking until the write has finished. */
  #send(bytes: Uint8Array): Promise<void> {
    this.#socket._handle?.setBlocking(false);
    return writeTo(this.#socket, bytes).finally(() => this.#socket._handle?.setBlocking(true));
  }

  async #writeAll(bytes: Uint8Array): Promise<void> {
    for (let done = this.#fill(bytes), retries = 1; done < bytes.length; retries++) {
      const waitMs = Math.min(retries - IMMEDIATE_RETRIES, MAX_RETRY_MS);
      await (waitMs > 0 ? systemTimers.sleep(waitMs) : systemTimers.yield());
      const count = this.#fill(bytes.subarray(done));
      if (count > 0) retries = 0;
      done += count;
    }
  }

  /** Writes as many bytes as the pipe takes now, and returns their number. */
  #fill(bytes: Uint8Array): number {
    let done = 0;
    this.#socket._handle!.setBlocking(false);
    try {
      while (done < bytes.length) {
        done += fs.writeSync(this.#descriptor, bytes.subarray(done, done + ATOMIC_BYTES));
      }
    } catch (error) {
      if (codeOf(error) !== "EAGAIN") throw error;
    } finally {
      this.#socket._handle!.setBlocking(true);
    }
    return done;
  }
}

const denoPipes = { 1: lazily(() => DenoPipe.of(1)), 2: lazily(() => DenoPipe.of(2)) };
