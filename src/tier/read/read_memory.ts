/**
 * Manages the memory that all reads from remote storage share, and the queue of reads that wait for memory.
 *
 * A loaded batch is not evicted until a consumer has read it or a timeout has passed. Otherwise slow consumers would
 * evict each other's batches before reading them.
 *
 * A "stretch" is a range of consecutive batches that one read has loaded.
 */

import { ReadBuffers } from "../../log/read/read_buffers.ts";
import type { Clock, Timer, Timers } from "../../platform/platform.ts";
import { STRETCH_BYTES } from "./stretch_loader.ts";
import type { Stretch } from "./stretch.ts";

/** The memory limit for all batches that were loaded from remote storage. */
const MAX_BYTES = 96 * 1024 * 1024;
/**
 * Two timeouts for loaded batches:
 *
 * - `UNREAD_MS`: how long a batch is protected from eviction while it waits for its first reader.
 * - `UNUSED_MS`: the idle time after which a batch is dropped, even if there is enough memory.
 */
const UNREAD_MS = 10_000;
const UNUSED_MS = 30_000;
const CHECK_MS = 1_000;

/** A cache entry for a range of batches that was loaded from remote storage. */
export interface HeldStretch {
  readonly stretch: Stretch;
  /** Whether a consumer has read the cached batches to their end, so that they may be evicted. */
  isRead: boolean;
  usedMs: number;
  /** Removes this entry from its partition's list of cached ranges. */
  readonly drop: (held: HeldStretch) => void;
}

/**
 * Loads about `byteLength` bytes of batches from remote storage. Resolves with null instead of rejecting if the store
 * fails.
 */
export type StretchRead = (byteLength: number) => Promise<HeldStretch | null>;

export interface ReadLimits {
  /** How many reads run at the same time (`remote.log.reader.threads`). */
  readonly running: () => number;
  /** The maximum number of queued reads (`remote.log.reader.max.pending.tasks`). */
  readonly waiting: () => number;
  /** Whether new reads are throttled now, because of `remote.log.manager.fetch.max.bytes.per.second`. */
  readonly isThrottled: () => boolean;
}

export class ReadMemory {
  /**
   * The pool of read buffers. Buffers are reused, because allocating one takes as long as the read itself. They are in
   * shared memory, because another thread writes the responses of the object store into them.
   */
  readonly buffers = new ReadBuffers({
    stepBytes: STRETCH_BYTES / 4,
    keptBytes: 4 * STRETCH_BYTES,
    isShared: true,
  });
  readonly #platform: { readonly clock: Clock; readonly timers: Timers };
  readonly #limits: ReadLimits;
  /** The cached ranges of batches, least recently used first. */
  readonly #held = new Set<HeldStretch>();
  #heldBytes = 0;
  #running = 0;
  /** The number of bytes reserved for the reads in progress. */
  #runningBytes = 0;
  #waiting: { readonly read: StretchRead; readonly wantedBytes: number }[] = [];
  #timer: Timer | null = null;

  constructor(platform: { readonly clock: Clock; readonly timers: Timers }, limits: ReadLimits) {
    this.#platform = platform;
    this.#limits = limits;
  }

  /**
   * Queues `read`, or returns false if the queue is full. The read may get less than `wantedBytes` of memory if other
   * reads are waiting too.
   */
  add(read: StretchRead, wantedBytes: number): boolean {
    if (this.#waiting.length >= this.#limits.waiting()) return false;
    this.#waiting.push({ read, wantedBytes });
    this.#startWaiting();
    return true;
  }

  /**
   * Marks a cached range as recently used. If the range has been read to its end, its memory can be reused, so queued
   * reads get a chance to start.
   */
  use(held: HeldStretch): void {
    if (!this.#held.delete(held)) return;
    held.usedMs = this.#platform.clock.monotonicMs();
    this.#held.add(held);
    if (held.isRead && this.#waiting.length > 0) this.#startWaiting();
  }

  /**
   * Pins the buffer of a cached range until the returned function is called. The buffer is not reused meanwhile, even
   * if the range is evicted.
   */
  lend({ stretch: { bytes } }: HeldStretch): () => void {
    this.buffers.share(bytes);
    return () => this.buffers.release(bytes);
  }

  drop(held: HeldStretch): void {
    if (!this.#held.delete(held)) return;
    this.#heldBytes -= held.stretch.bytes.length;
    held.drop(held);
    this.buffers.release(held.stretch.bytes);
  }

  #startWaiting(): void {
    while (this.#waiting.length > 0 && this.#tryAdmit()) {
      const { read } = this.#waiting[0]!;
      const byteLength = this.#nextBytes;
      this.#waiting.shift();
      this.#running++;
      this.#runningBytes += byteLength;
      void read(byteLength).then((held) => {
        this.#running--;
        this.#runningBytes -= byteLength;
        if (held !== null) this.#keep(held);
        this.#startWaiting();
      });
    }
    const isIdle = this.#held.size === 0 && this.#waiting.length === 0;
    if (!isIdle) this.#timer ??= this.#platform.timers.after(CHECK_MS, () => this.#evictIdle());
  }

  /** The number of bytes that the first read in the queue may load. */
  get #nextBytes(): number {
    return this.#waiting.length > 1 ? STRETCH_BYTES : this.#waiting[0]!.wantedBytes;
  }

  #tryAdmit(): boolean {
    return this.#running < this.#limits.running() && !this.#limits.isThrottled() && this.#makeRoom();
  }

  #keep(held: HeldStretch): void {
    this.#held.add(held);
    this.#heldBytes += held.stretch.bytes.length;
  }

  /** Tries to make room for one more read, and returns whether there is room. */
  #makeRoom(): boolean {
    const nowMs = this.#platform.clock.monotonicMs();
    const isFull = () => this.#heldBytes + this.#runningBytes + this.#nextBytes > MAX_BYTES;
    for (const held of this.#held) {
      if (!isFull()) break;
      if (held.isRead || nowMs - held.usedMs > UNREAD_MS) this.drop(held);
    }
    return !isFull() || (this.#running === 0 && this.#held.size === 0);
  }

  #evictIdle(): void {
    this.#timer = null;
    const nowMs = this.#platform.clock.monotonicMs();
    for (const held of this.#held) if (nowMs - held.usedMs > UNUSED_MS) this.drop(held);
    this.#startWaiting();
  }

  close(): void {
    this.#timer?.cancel();
    this.#waiting = [];
    for (const held of this.#held) this.drop(held);
  }
}
