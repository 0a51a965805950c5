/**
 * Reads from the socket of one connection into the {@link ReceiveBuffer}, and lets the connection handle each complete
 * frame. Reading continues when the frames are handled and memory is available for the next large request.
 */

import type { BoundedLog } from "../../core/bounded_log.ts";
import { runSteps } from "../../core/work/runner.ts";
import type { Steps } from "../../core/work/steps.ts";
import type { Connection } from "../../platform/network/network.ts";
import type { Clock, Timers } from "../../platform/platform.ts";
import type { ConnectionTimes } from "./connection_times.ts";
import { COPIED_BYTES, type ReceiveBuffer } from "./receive_buffer.ts";
import {
  FREE_REQUEST_BYTES,
  type MemoryClaim,
  type RequestMemory,
  type Sender,
} from "../limits/request_memory.ts";

/**
 * If at least this many bytes of a frame are missing, they are read directly into the frame's buffer. This needs
 * support from the network.
 */
const DIRECT_READ_BYTES = 64 * 1024;
/** The maximum size of one read, in bytes. Touching a megabyte of new memory can take a few milliseconds. */
const MAX_READ_BYTES = 1024 * 1024;

/** Shared by the readers of all connections. */
export interface ReaderTools {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly refusals: BoundedLog;
  /** Limits the memory of large requests. If omitted, there is no limit. */
  readonly memory?: RequestMemory | null;
}

/** The connection that handles the frames. */
export interface FrameHandler {
  readonly closed: boolean;
  /** Whether the connection accepts no more requests. */
  readonly isDraining: boolean;
  /** Its client's address, for the log. */
  readonly client: string;
  /**
   * Handles the complete frames in the buffer. Returns false if the next frame has to wait. `isLast` is false when more
   * received data follow immediately.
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
  /** The last chunk, kept while part of it is waiting to be handled, and the number of bytes consumed from it. */
  #chunk: Uint8Array<ArrayBuffer> | null = null;
  #chunkAt = 0;
  /** The memory of the request that is arriving; null for a small one. */
  #claim: MemoryClaim | null = null;
  #whenClaimed: (() => void) | undefined;
  /** When reading started, in monotonic milliseconds; Infinity while the connection has paused the reader. */
  #readsSinceMs = -Infinity;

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

  get lastActiveMs(): number {
    return Math.max(this.#times.lastActiveMs, this.#readsSinceMs);
  }

  /** Reads until the client leaves or the connection is closed. Rejects when the socket or a frame is broken. */
  async run(): Promise<void> {
    if (this.#stream.takeChunks === undefined) await this.#readInto();
    else await this.#readChunks();
  }

  /** Drops the frame at the front, which was handled. */
  dropFrame(): void {
    this.#received.dropFrame();
    this.#releaseMemory();
  }

  /** Ends the wait for memory. The connection is closed. */
  close(): void {
    this.#releaseMemory();
    this.#whenClaimed?.();
  }

  giveUp(heldBytes: number): void {
    // A complete request is not stalled by its client: it is only waiting for earlier requests.
    if (this.#received.missingBytes === 0) return;
    this.#tools.refusals.write("warn", "closed a connection that stalled in the middle of a request", {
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
      if (this.#lacksMemory()) await this.#memory();
    }
  }

  async #readChunks(): Promise<void> {
    while (!this.#handler.closed && await this.#stream.takeChunks!(this.#onChunk)) {
      while (!this.#handler.closed && this.#chunk !== null) {
        await this.#handleRest();
        this.#handleChunk(this.#chunk);
      }
      if (this.#lacksMemory()) await this.#memory();
      if (this.#isLargeMissing) await runSteps(this.#takeLarge(), { loop: this.#tools, what: "receiving" });
    }
  }

  /**
   * Handles a chunk immediately. Returns false if a frame has to wait, or if the rest of a large frame should be read
   * directly into its buffer.
   */
  readonly #onChunk = (chunk: Uint8Array<ArrayBuffer>): boolean => {
    try {
      this.#onReceived();
      this.#handleChunk(chunk);
      return this.#chunk === null && !this.#handler.closed && !this.#isLargeMissing && !this.#lacksMemory();
    } catch (error) {
      this.#handler.fail(error);
      return false;
    }
  };

  /** Handles a chunk, or its rest, until a frame has to wait; `#chunk` then keeps the remainder. */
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
  get #isLargeMissing(): boolean {
    return this.#stream.readNow !== undefined && this.#received.missingBytes >= DIRECT_READ_BYTES;
  }

  /** Reads the part of a large frame that has arrived, without the copy that chunks need. */
  *#takeLarge(): Steps<void> {
    while (!this.#handler.closed && !this.#handler.isDraining && this.#isLargeMissing) {
      const space = this.#received.space();
      const count = this.#stream.readNow!(
        space.length > MAX_READ_BYTES ? space.subarray(0, MAX_READ_BYTES) : space,
      );
      if (count === 0) return;
      this.#onFilled(count);
      if (!this.#handler.handleFrames()) yield this.#handleRest();
      if (this.#lacksMemory()) yield this.#memory();
      // Yields only for very large requests. Ordinary requests arrive complete, and with Bun a wait would delay the
      // following chunks to another turn.
      if (this.#received.missingBytes > MAX_READ_BYTES) yield;
    }
  }

  /** Handles the frames that had to wait until there was room for their responses. */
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
    this.#onReceived();
    this.#received.filled(count);
  }

  #onReceived(): void {
    const nowMs = this.#tools.clock.monotonicMs();
    this.#times.lastActiveMs = this.#times.nowMs = this.#times.receivedMs = nowMs;
  }

  /** Whether the rest of a large request has to wait for memory. */
  #lacksMemory(): boolean {
    const { missingBytes } = this.#received;
    const { memory } = this.#tools;
    if (missingBytes === 0 || memory === undefined || memory === null || this.#handler.closed) return false;
    const { frameLength } = this.#received;
    if (frameLength <= FREE_REQUEST_BYTES) return false;
    this.#claim ??= memory.claim(frameLength, this, () => this.#whenClaimed?.());
    return this.#claim.wake !== null;
  }

  /** Resolves when the request may proceed, or the connection has closed. */
  async #memory(): Promise<void> {
    await new Promise<void>((resolve) => this.#whenClaimed = resolve);
    this.#readsSinceMs = this.#tools.clock.monotonicMs();
  }

  #releaseMemory(): void {
    if (this.#claim === null) return;
    this.#tools.memory!.release(this.#claim);
    this.#claim = null;
  }
}
