/**
 * Sends part of a file through buffers that all connections share. The Deno adapter uses this instead of sendfile. If a
 * client stops reading, it holds only one buffer, even for a very long response. After a partial write, that is a small
 * one.
 */

import { readSync } from "node:fs";
import { assert } from "../../../core/assert.ts";
import { Deque } from "../../../core/collections/deque.ts";
import type { FileRange } from "../../network/network.ts";
import { onDisk } from "../disk/disk_errors.ts";
import { FsFile } from "../disk/fs_file.ts";
import { systemError } from "./network_errors.ts";

/** How much is read and written at once, in bytes. */
const BURST_BYTES = 512 * 1024;
/** The size of the small buffer that is used while a socket is full, so that a slow client holds little memory. */
const PROBE_BYTES = 16 * 1024;
/**
 * How many bytes all connections together may send in one iteration of the event loop. That is a few milliseconds of
 * work.
 */
const TURN_BYTES = 4 * 1024 * 1024;
/**
 * The reduced limit of bytes that all connections together may send in one event loop iteration. It applies while many
 * connections are sending, because each connection adds overhead.
 */
const BUSY_TURN_BYTES = 1024 * 1024;
/** {@link BUSY_TURN_BYTES} applies when at least this many connections are waiting. */
const BUSY_CONNECTIONS = 8;
/** How many unused buffers of each size are kept. */
const KEPT_COUNT = 8;

/** A range of a file, and the bytes before and after it. */
export interface FileParts {
  readonly before: Uint8Array;
  readonly range: FileRange;
  readonly behind: Uint8Array;
}

/**
 * Limits the total bytes sent in one iteration of the event loop. Without a limit, hundreds of connections could each
 * fill their whole socket buffer in the same iteration.
 */
class SendBudget {
  readonly #waiting = new Deque<() => void>();
  #leftBytes = TURN_BYTES;
  #isRefillScheduled = false;

  /**
   * Takes `bytes` from the budget of this event loop iteration. Returns null if budget is left, otherwise a promise
   * that resolves in a later iteration.
   */
  take(bytes: number): Promise<void> | null {
    if (!this.#isRefillScheduled) this.#scheduleRefill();
    if (this.#leftBytes <= 0) return new Promise((resolve) => this.#waiting.pushLast(resolve));
    this.#leftBytes -= bytes;
    return null;
  }

  /** Schedules the next refill of the byte budget. It uses a timer, so that the event loop polls the network first. */
  #scheduleRefill(): void {
    this.#isRefillScheduled = true;
    setTimeout(() => this.#refill(), 0);
  }

  #refill(): void {
    this.#isRefillScheduled = false;
    this.#leftBytes = this.#waiting.size >= BUSY_CONNECTIONS ? BUSY_TURN_BYTES : TURN_BYTES;
    for (; this.#waiting.size > 0 && this.#leftBytes > 0; this.#leftBytes -= BURST_BYTES) {
      this.#waiting.takeFirst()!();
    }
    if (this.#waiting.size > 0) this.#scheduleRefill();
  }
}

class SharedBuffers {
  readonly #size: number;
  readonly #free: Uint8Array<ArrayBuffer>[] = [];

  constructor(size: number) {
    this.#size = size;
  }

  /** Runs `task` with a buffer from the pool. The buffer's content is not cleared. */
  async lend<T>(task: (buffer: Uint8Array<ArrayBuffer>) => Promise<T>): Promise<T> {
    const buffer = this.#free.pop() ?? new Uint8Array(this.#size);
    try {
      return await task(buffer);
    } finally {
      if (this.#free.length < KEPT_COUNT) this.#free.push(buffer);
    }
  }
}

const bursts = new SharedBuffers(BURST_BYTES);
const probes = new SharedBuffers(PROBE_BYTES);
const share = new SendBudget();

/**
 * Sends all `parts` by calling `write` repeatedly. `write` returns how many bytes the system accepted, at least one.
 * Fails with ECONNRESET if the file changes meanwhile.
 */
export function sendThrough(
  write: (bytes: Uint8Array) => Promise<number>,
  parts: FileParts,
): Promise<void> {
  const { before, range: { file, byteLength }, behind } = parts;
  assert(file instanceof FsFile, "a file that is sent is one of this machine");
  const total = before.length + byteLength + behind.length;
  return file.withDescriptor(async (descriptor) => {
    let isFull = false;
    for (let done = 0; done < total;) {
      const size = Math.min(isFull ? PROBE_BYTES : BURST_BYTES, total - done);
      await share.take(size);
      done += await (isFull ? probes : bursts).lend(async (buffer) => {
        const wanted = buffer.subarray(0, size);
        const length = fill(wanted, parts, { from: done, descriptor });
        const wrote = await write(wanted.subarray(0, length));
        isFull = wrote < length;
        return wrote;
      });
    }
  });
}

/**
 * Fills `target` with the bytes to send, starting at `from`. Returns the number of bytes, which is smaller if the file
 * ends early.
 */
function fill(
  target: Uint8Array,
  { before, range, behind }: FileParts,
  { from, descriptor }: { readonly from: number; readonly descriptor: number },
): number {
  let at = 0;
  if (from < before.length) {
    const part = before.subarray(from, from + target.length);
    target.set(part);
    at = part.length;
  }
  const inFile = from + at - before.length;
  const length = Math.min(target.length - at, range.byteLength - inFile);
  if (length > 0) {
    if (!range.isIntact()) throw systemError("ECONNRESET");
    const position = range.position + inFile;
    const read = onDisk("read", range.file.path, () => readSync(descriptor, target, at, length, position));
    at += read;
    if (at === 0) throw systemError("ECONNRESET");
    if (read < length) return at;
  }
  const behindFrom = from + at - before.length - range.byteLength;
  if (at < target.length) target.set(behind.subarray(behindFrom, behindFrom + target.length - at), at);
  return target.length;
}
