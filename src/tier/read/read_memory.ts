/**
 * The memory that all reads of stored segments share, and the queue of reads that wait for it. An unread stretch is
 * kept for a while even when other reads wait. Otherwise many slow readers would evict each other's stretches.
 */

import { ReadBuffers } from "../../log/read/read_buffers.ts";
import type { Clock, Timer, Timers } from "../../platform/platform.ts";
import { STRETCH_BYTES } from "./stretch_loader.ts";
import type { Stretch } from "./stretch.ts";

/** The limit for all stretches together. */
const MAX_BYTES = 96 * 1024 * 1024;
/**
 * How long an unread stretch is kept while other reads need its memory, and how long an unused stretch is kept at most.
 */
const UNREAD_MS = 10_000;
const UNUSED_MS = 30_000;
const CHECK_MS = 1_000;

/** A stretch in memory. */
export interface HeldStretch {
  readonly stretch: Stretch;
  /** Whether it was read to its end. */
  isRead: boolean;
  usedMs: number;
  /** Removes the stretch from its partition. */
  readonly drop: (held: HeldStretch) => void;
}

/** Reads about `byteLength` bytes; never rejects. */
export type StretchRead = (byteLength: number) => Promise<HeldStretch | null>;

export interface ReadLimits {
  /** How many reads run at the same time (`remote.log.reader.threads`). */
  readonly running: () => number;
  /** How many more may wait (`remote.log.reader.max.pending.tasks`). */
  readonly waiting: () => number;
  /** Whether new reads are throttled now, because of `remote.log.manager.fetch.max.bytes.per.second`. */
  readonly isThrottled: () => boolean;
}

export class ReadMemory {
  /**
   * Buffers are reused, because allocating a new buffer would cost as much as the read. Another thread writes the
   * bucket's responses into them.
   */
  readonly buffers = new ReadBuffers({
    stepBytes: STRETCH_BYTES / 4,
    keptBytes: 4 * STRETCH_BYTES,
    isShared: true,
  });
  readonly #platform: { readonly clock: Clock; readonly timers: Timers };
  readonly #limits: ReadLimits;
  /** The least recently used stretch comes first. */
  readonly #held = new Set<HeldStretch>();
  #heldBytes = 0;
  #running = 0;
  /** Reserved for running reads. */
  #runningBytes = 0;
  #waiting: { readonly read: StretchRead; readonly wantedBytes: number }[] = [];
  #timer: Timer | null = null;

  constructor(platform: { readonly clock: Clock; readonly timers: Timers }, limits: ReadLimits) {
    this.#platform = platform;
    this.#limits = limits;
  }

  /**
   * Queues `read`. If other reads are waiting, it gets fewer than `wantedBytes`. Returns false when the queue is full.
   */
  add(read: StretchRead, wantedBytes: number): boolean {
    if (this.#waiting.length >= this.#limits.waiting()) return false;
    this.#waiting.push({ read, wantedBytes });
    this.#next();
    return true;
  }

  /** Somebody has used a stretch. */
  use(held: HeldStretch): void {
    if (!this.#held.delete(held)) return;
    held.usedMs = this.#platform.clock.monotonicMs();
    this.#held.add(held);
    if (held.isRead && this.#waiting.length > 0) this.#next();
  }

  /** Keeps the bytes of a stretch unchanged, even if the stretch is dropped, until the returned function is called. */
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

  #next(): void {
    while (this.#waiting.length > 0 && this.#mayBegin()) {
      const { read } = this.#waiting[0]!;
      const byteLength = this.#nextBytes;
      this.#waiting.shift();
      this.#running++;
      this.#runningBytes += byteLength;
      void read(byteLength).then((held) => {
        this.#running--;
        this.#runningBytes -= byteLength;
        if (held !== null) this.#keep(held);
        this.#next();
      });
    }
    const isIdle = this.#held.size === 0 && this.#waiting.length === 0;
    if (!isIdle) this.#timer ??= this.#platform.timers.after(CHECK_MS, () => this.#check());
  }

  /** How many bytes the first waiting read may read. */
  get #nextBytes(): number {
    return this.#waiting.length > 1 ? STRETCH_BYTES : this.#waiting[0]!.wantedBytes;
  }

  #mayBegin(): boolean {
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

  #check(): void {
    this.#timer = null;
    const nowMs = this.#platform.clock.monotonicMs();
    for (const held of this.#held) if (nowMs - held.usedMs > UNUSED_MS) this.drop(held);
    this.#next();
  }

  close(): void {
    this.#timer?.cancel();
    this.#waiting = [];
    for (const held of this.#held) this.drop(held);
  }
}
