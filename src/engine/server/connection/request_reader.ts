/**
 * Reads from the socket of one connection into the {@link ReceiveBuffer}, and passes each complete frame to the
 * connection. Reading pauses while the connection cannot start the next request, and while a large request waits for
 * memory.
 */

import { beginCallback, endCallback } from "../../../common/core/work/later.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import type { Connection } from "../../../common/platform/network/network.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import type { ConnectionTimes } from "./connection_times.ts";
import { COPIED_BYTES, type ReceiveBuffer } from "./receive_buffer.ts";
import {
  FREE_REQUEST_BYTES,
  type MemoryClaim,
  type RequestMemory,
  type Sender,
} from "../limits/request_memory.ts";
import type { WarningLimiter } from "../../../common/core/warning_limiter.ts";

/**
 * If at least this many bytes of a frame are missing, they are read directly into the frame's buffer, provided that the
 * socket supports `readNow`.
 */
const DIRECT_READ_BYTES = 64 * 1024;
/**
 * The maximum size of one read, in bytes. A larger read would block the event loop for too long: the first write to a
 * megabyte of newly allocated memory can take a few milliseconds.
 */
const MAX_READ_BYTES = 1024 * 1024;
/** Fewer bytes than this are no progress, so that a client cannot keep request memory by trickling. */
const PROGRESS_BYTES = 4096;

/** The server components that the readers of all connections share. */
export interface ReaderTools {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly refusals: WarningLimiter;
  /** Limits the memory of large requests. If omitted, there is no limit. */
  readonly memory?: RequestMemory | null;
}

/** The connection to which the reader passes the received requests. */
export interface FrameHandler {
  readonly closed: boolean;
  /** Whether the connection accepts no more requests. */
  readonly isDraining: boolean;
  /** The client's address, for log messages. */
  readonly client: string;
  /** The user to whom the memory of the requests is charged. */
  readonly holder: string;
  /**
   * Starts all complete requests in the receive buffer. Set `isLast` to false if more received data follows
   * immediately.
   *
   * Returns false if the next request cannot start yet. The caller must then wait for {@link room} and call this method
   * again.
   */
  handleFrames(isLast?: boolean): boolean;
  /** Resolves when the next frame may be handled, or the connection is closed. */
  room(): Promise<void>;
  /** Closes the connection because of an error. */
  fail(error: unknown): void;
  close(): void;
}

export class RequestReader implements Sender {
  readonly #stream: Connection;
  readonly #received: ReceiveBuffer;
  readonly #handler: FrameHandler;
  readonly #tools: ReaderTools;
  readonly #times: ConnectionTimes;
  /** A received chunk that is only partly handled, or null. `#chunkAt` is the position of its first unhandled byte. */
  #chunk: Uint8Array<ArrayBuffer> | null = null;
  #chunkAt = 0;
  /** The memory reservation for the request being received; null for a small request, which needs none. */
  #claim: MemoryClaim | null = null;
  #onMemoryGranted: (() => void) | undefined;
  /** The time at which reading last resumed, in monotonic milliseconds. Infinity while reading is paused. */
  #readsSinceMs = -Infinity;
  /** The time of the last progress or memory reservation, and the bytes that have arrived since. */
  #progressMs = -Infinity;
  #newBytes = 0;

  constructor(
    stream: Connection,
    handler: FrameHandler,
    { received, tools, times }: {
      readonly received: ReceiveBuffer;
      readonly tools: ReaderTools;
      readonly times: ConnectionTimes;
    },
  ) {
    this.#stream = stream;
    this.#handler = handler;
    this.#received = received;
    this.#tools = tools;
    this.#times = times;
  }

  get holder(): string {
    return this.#handler.holder;
  }

  get lastActiveMs(): number {
    return Math.max(this.#progressMs, this.#readsSinceMs);
  }

  /**
   * Reads requests until the client disconnects or the connection is closed. Rejects on a socket error or an invalid
   * frame.
   */
  async run(): Promise<void> {
    if (this.#stream.takeChunks === undefined) await this.#readInto();
    else await this.#readChunks();
  }

  /** Drops the first frame after it was handled, and releases its memory reservation. */
  dropFrame(): void {
    this.#received.dropFrame();
    this.#releaseMemory();
  }

  /** Like {@link dropFrame}, for a frame whose bytes are still needed while the next one is handled. */
  skipFrame(): void {
    this.#received.skipFrame();
    this.#releaseMemory();
  }

  /**
   * Called when the connection closes. Releases the memory reservation and wakes the reader if it is waiting for
   * memory.
   */
  close(): void {
    this.#releaseMemory();
    this.#onMemoryGranted?.();
  }

  /** Called by {@link RequestMemory} to close a stalled connection whose memory other requests need. */
  giveUp(heldBytes: number): void {
    // Keeps the connection open if the request has fully arrived. Its client is not stalled; the request is only
    // waiting for earlier requests.
    if (this.#received.missingBytes === 0) return;
    this.#tools.refusals.warn("closed a connection that stalled in the middle of a request", {
      client: this.#handler.client,
      bytes: heldBytes,
      limit: "queued.max.request.bytes",
    });
    this.#handler.close();
  }

  async #readInto(): Promise<void> {
    while (!this.#handler.closed) {
      const count = await this.#stream.read(this.#received.space());
      if (count === 0) break;
      this.#onFilled(count);
      if (!this.#handler.handleFrames()) await this.#handleRest();
      if (this.#lacksMemory()) await this.#waitForMemory();
    }
  }

  async #readChunks(): Promise<void> {
    while (!this.#handler.closed && await this.#stream.takeChunks!(this.#onChunk)) {
      while (!this.#handler.closed && this.#chunk !== null) {
        await this.#handleRest();
        this.#handleChunk(this.#chunk);
      }
      if (this.#lacksMemory()) await this.#waitForMemory();
      if (this.#shouldReadDirectly) {
        await runSteps(this.#readLargeFrame(), { loop: this.#tools, what: "receiving" });
      }
    }
  }

  /**
   * Handles a chunk as soon as the socket delivers it. Returns true to receive more chunks. Returns false to pause the
   * socket in these cases:
   * - A request cannot start yet, or must wait for memory.
   * - The connection is closed.
   * - The rest of a large request will be read with `readNow`.
   */
  readonly #onChunk = (chunk: Uint8Array<ArrayBuffer>): boolean => {
    const runsTasks = beginCallback();
    try {
      this.#onReceived(chunk.length);
      this.#handleChunk(chunk);
      return this.#chunk === null && !this.#handler.closed && !this.#shouldReadDirectly &&
        !this.#lacksMemory();
    } catch (error) {
      this.#handler.fail(error);
      return false;
    } finally {
      endCallback(runsTasks);
    }
  };

  /**
   * Starts the requests in a chunk. If a request cannot start yet, stops and keeps the chunk in `#chunk`, so that the
   * next call can continue.
   */
  #handleChunk(chunk: Uint8Array<ArrayBuffer>): void {
    this.#chunk = chunk;
    while (this.#chunkAt < chunk.length && !this.#handler.closed && !this.#handler.isDraining) {
      this.#chunkAt += this.#received.accept(chunk, this.#chunkAt);
      if (!this.#handler.handleFrames(this.#chunkAt === chunk.length)) return;
    }
    this.#chunk = null;
    this.#chunkAt = 0;
    const isKept = this.#received.leaveChunk(this.#lacksMemory());
    // Free the buffer now. The garbage collector would free it much later, when it is no longer in the CPU cache.
    if (!isKept && chunk.length > COPIED_BYTES) chunk.buffer.transfer(0);
  }

  /** Whether to read the rest of a frame directly into its buffer. */
  get #shouldReadDirectly(): boolean {
    return this.#stream.readNow !== undefined && this.#received.missingBytes >= DIRECT_READ_BYTES;
  }

  /**
   * Reads the available bytes of a large frame directly into the receive buffer, which avoids copying them from chunks.
   */
  *#readLargeFrame(): Steps<void> {
    let readBytes = 0;
    while (!this.#handler.closed && !this.#handler.isDraining && this.#shouldReadDirectly) {
      const space = this.#received.space();
      const count = this.#stream.readNow!(
        space.length > MAX_READ_BYTES ? space.subarray(0, MAX_READ_BYTES) : space,
      );
      if (count === 0) return;
      this.#onFilled(count);
      if (!this.#handler.handleFrames()) yield this.#handleRest();
      if (this.#lacksMemory()) yield this.#waitForMemory();
      // Yields only for a very large request, or for a client that keeps the socket full. Otherwise a yield costs too
      // much: on Bun, it delays the next chunks until the next event loop iteration.
      readBytes += count;
      if (Math.max(readBytes, this.#received.missingBytes) > MAX_READ_BYTES) yield;
    }
  }

  /**
   * Waits until the connection can start requests again, and then starts the requests that are waiting in the receive
   * buffer.
   */
  async #handleRest(): Promise<void> {
    this.#readsSinceMs = Infinity;
    do {
      await this.#handler.room();
      this.#times.nowMs = this.#tools.clock.monotonicMs();
    } while (!this.#handler.handleFrames());
    this.#readsSinceMs = this.#times.nowMs;
  }

  /** Handles `count` bytes that were read into the buffer. */
  #onFilled(count: number): void {
    this.#onReceived(count);
    this.#received.filled(count);
  }

  #onReceived(bytes: number): void {
    const nowMs = this.#tools.clock.monotonicMs();
    this.#times.lastActiveMs = this.#times.nowMs = this.#times.receivedMs = nowMs;
    this.#newBytes += bytes;
    if (this.#claim !== null && this.#newBytes < PROGRESS_BYTES) return;
    this.#progressMs = nowMs;
    this.#newBytes = 0;
  }

  /** Reserves memory for an incomplete large request, once. Returns true while that reservation is not granted. */
  #lacksMemory(): boolean {
    const { missingBytes } = this.#received;
    const { memory } = this.#tools;
    if (missingBytes === 0 || memory === undefined || memory === null || this.#handler.closed) return false;
    const { frameLength } = this.#received;
    if (frameLength <= FREE_REQUEST_BYTES) return false;
    this.#claim ??= memory.claim(frameLength, this, this.#wakeForMemory);
    return this.#claim.wake !== null;
  }

  readonly #wakeForMemory = (): void => this.#onMemoryGranted?.();

  /** Waits until the memory for the current request is granted, or the connection has closed. */
  async #waitForMemory(): Promise<void> {
    await new Promise<void>((resolve) => this.#onMemoryGranted = resolve);
    this.#readsSinceMs = this.#tools.clock.monotonicMs();
  }

  #releaseMemory(): void {
    if (this.#claim === null) return;
    this.#tools.memory!.release(this.#claim);
    this.#claim = null;
  }
}
