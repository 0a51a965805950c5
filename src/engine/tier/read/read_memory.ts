/**
 * Manages the memory that all reads from tiered storage share, and decides whether a waiting read may start.
 *
 * A loaded batch is not evicted until a consumer has read it or a timeout has passed. Otherwise slow consumers would
 * evict each other's batches before reading them. The exception keeps one reader from stopping the others: if the memory
 * or the queue is full, the reader who holds the most gives way to a reader who holds less. Each user has an equal
 * share, which that user's readers divide.
 *
 * A "stretch" is a range of consecutive batches that one read has loaded.
 */

import { assert } from "../../../common/core/assert.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { ReadBuffers } from "../../log/read/read_buffers.ts";
import type { Clock, Timer, Timers } from "../../../common/platform/platform.ts";
import type { StoreJob, StoreScheduler } from "../store_scheduler.ts";
import type { Stretch } from "./stretch.ts";
import { LONG_STRETCH_BYTES, STRETCH_BYTES } from "./stretch_loader.ts";

/** The memory limit for all batches that were loaded from tiered storage. */
const MAX_BYTES = 96 * 1024 * 1024;
/** Beyond this much unread memory, a reader gets no more than an equal share, so that the rest is free for the others. */
const CONTENDED_BYTES = MAX_BYTES * 3 / 4;
/** A reader who has this much memory unread is not about to read more, so nothing is loaded in advance for it. */
const AHEAD_BYTES = 8 * LONG_STRETCH_BYTES;
/**
 * Two timeouts for loaded batches:
 *
 * - `UNREAD_MS`: how long a batch is protected from eviction while it waits for its first reader.
 * - `UNUSED_MS`: the idle time after which a batch is dropped, even if there is enough memory.
 */
const UNREAD_MS = 10_000;
const UNUSED_MS = 30_000;
const CHECK_MS = 1_000;

/** A cache entry for a range of batches that was loaded from tiered storage. */
export interface HeldStretch {
  readonly stretch: Stretch;
  /** The reader for whom the batches were loaded. */
  readonly reader: StoreReader;
  /** Whether a consumer has read the cached batches to their end, so that they may be evicted. */
  isRead: boolean;
  usedMs: number;
  /** Removes this entry from its partition's list of cached ranges. */
  readonly drop: (held: HeldStretch) => void;
}

interface StretchRead {
  readonly reader: StoreReader;
  /** Stands for the partition, and is compared by identity. */
  readonly partition: unknown;
  /** The read may get less memory if other reads are waiting too. */
  readonly wantedBytes: number;
  /** Loads about `byteLength` bytes of batches. Resolves with null instead of rejecting if the object store fails. */
  load(byteLength: number): Promise<HeldStretch | null>;
  /** Called instead of `load` if the read has lost its place in the queue. */
  onDropped(): void;
}

interface ReadLimits {
  readonly scheduler: StoreScheduler;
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
  /** The reads in progress, each with the bytes that are reserved for it. */
  readonly #running = new Map<StretchRead, number>();
  readonly #waiting = new Map<StretchRead, StoreJob>();
  #timer: Timer | null = null;

  constructor(platform: { readonly clock: Clock; readonly timers: Timers }, limits: ReadLimits) {
    this.#platform = platform;
    this.#limits = limits;
  }

  /** Queues `read`, or returns false if the queue is full. */
  add(read: StretchRead): boolean {
    if (this.#waiting.size >= this.#limits.waiting() && !this.#makeRoomInQueue(read.reader)) return false;
    const { connectionId: party, user } = read.reader;
    const job = { party, user, tryAdmit: () => this.#tryAdmit(read), run: () => this.#run(read) };
    this.#waiting.set(read, job);
    this.#limits.scheduler.add("read", job);
    this.#checkLater();
    return true;
  }

  /** Whether batches may be loaded before the reader requests them. */
  mayReadAhead(reader: StoreReader): boolean {
    return this.#unreadBytes().heldBy(reader) < AHEAD_BYTES;
  }

  /**
   * Marks a cached range as recently used. If the range has been read to its end, its memory can be reused, so queued
   * reads get a chance to start.
   */
  use(held: HeldStretch): void {
    if (!this.#held.delete(held)) return;
    held.usedMs = this.#platform.clock.monotonicMs();
    this.#held.add(held);
    if (held.isRead && this.#waiting.size > 0) this.#limits.scheduler.startWaiting("read");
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
    assert(this.#held.size > 0 || this.#heldBytes === 0, "an empty cache holds no memory");
    held.drop(held);
    this.buffers.release(held.stretch.bytes);
  }

  /** Drops the newest read of the reader with the longest queue, unless `reader` has about as many. */
  #makeRoomInQueue(reader: StoreReader): boolean {
    const queues = new Holdings();
    for (const read of this.#waiting.keys()) queues.add(read.reader, 1);
    const victim = queues.victimAmong([...this.#waiting.keys()].reverse(), { reader, wanted: 1 }, () => 1);
    if (victim !== undefined) this.#cancel(victim);
    return victim !== undefined;
  }

  #cancel(read: StretchRead): void {
    this.#limits.scheduler.cancel("read", this.#waiting.get(read)!);
    this.#waiting.delete(read);
    read.onDropped();
  }

  /** Reserves memory for a waiting read, and returns whether it may start. */
  #tryAdmit(read: StretchRead): boolean {
    assert(this.#waiting.has(read), "a cancelled or running read is not started");
    // The requests for one partition may all hang, so they get only half of the slots.
    const others = [...this.#running.keys()].filter(({ partition }) => partition === read.partition);
    if (others.length >= this.#limits.scheduler.slotsFor("read") / 2) return false;
    const byteLength = this.#waiting.size > 1 ? STRETCH_BYTES : read.wantedBytes;
    if (this.#limits.isThrottled() || !this.#makeRoom(read.reader, byteLength)) return false;
    this.#waiting.delete(read);
    this.#running.set(read, byteLength);
    return true;
  }

  async #run(read: StretchRead): Promise<void> {
    const held = await read.load(this.#running.get(read)!);
    this.#running.delete(read);
    if (held === null) return;
    this.#held.add(held);
    this.#heldBytes += held.stretch.bytes.length;
    this.#checkLater();
  }

  /** For each reader of the last seconds, the bytes that are loading or wait to be read. */
  #unreadBytes(): Holdings {
    const nowMs = this.#platform.clock.monotonicMs();
    const unread = new Holdings();
    for (const [{ reader }, bytes] of this.#running) unread.add(reader, bytes);
    for (const { reader, stretch, isRead, usedMs } of this.#held) {
      if (nowMs - usedMs <= UNREAD_MS) unread.add(reader, isRead ? 0 : stretch.bytes.length);
    }
    return unread;
  }

  /** Tries to make room for one more read of `reader`, and returns whether there is room. */
  #makeRoom(reader: StoreReader, byteLength: number): boolean {
    const unread = this.#unreadBytes();
    if (
      unread.total > CONTENDED_BYTES && unread.isOverShare(reader, { wanted: byteLength, limit: MAX_BYTES })
    ) return false;
    const nowMs = this.#platform.clock.monotonicMs();
    const neededBytes = sum([...this.#running.values()]) + byteLength;
    const isFull = () => this.#heldBytes + neededBytes > MAX_BYTES;
    for (const held of this.#held) {
      if (!isFull()) break;
      if (held.isRead || nowMs - held.usedMs > UNREAD_MS) this.drop(held);
    }
    while (isFull() && this.#evictFromLargest(reader, byteLength));
    return !isFull() || (this.#running.size === 0 && this.#held.size === 0);
  }

  /** Evicts unread batches of the reader who holds the most, unless `reader` would then hold more. */
  #evictFromLargest(reader: StoreReader, wanted: number): boolean {
    const victim = this.#unreadBytes().victimAmong(
      this.#held,
      { reader, wanted },
      ({ stretch }) => stretch.bytes.length,
    );
    if (victim !== undefined) this.drop(victim);
    return victim !== undefined;
  }

  #checkLater(): void {
    const isIdle = this.#held.size === 0 && this.#waiting.size === 0;
    if (!isIdle) this.#timer ??= this.#platform.timers.after(CHECK_MS, () => this.#evictIdle());
  }

  #evictIdle(): void {
    this.#timer = null;
    const nowMs = this.#platform.clock.monotonicMs();
    for (const held of this.#held) if (nowMs - held.usedMs > UNUSED_MS) this.drop(held);
    this.#limits.scheduler.startWaiting("read");
    this.#checkLater();
  }

  close(): void {
    this.#timer?.cancel();
    for (const read of this.#waiting.keys()) this.#cancel(read);
    for (const held of this.#held) this.drop(held);
  }
}

/** A client that reads from tiered storage. */
export interface StoreReader {
  readonly connectionId: number;
  readonly user: string;
}

/**
 * What the readers of tiered storage hold of one shared limit. Users have equal shares, which their readers divide.
 */
class Holdings {
  total = 0;
  /** The amounts by user and connection. */
  readonly #byUser = new Map<string, Map<number, number>>();

  add(reader: StoreReader, amount: number): void {
    const readers = this.#byUser.get(reader.user) ?? new Map<number, number>();
    this.#byUser.set(reader.user, readers.set(reader.connectionId, this.heldBy(reader) + amount));
    this.total += amount;
  }

  heldBy({ user, connectionId }: StoreReader): number {
    return this.#byUser.get(user)?.get(connectionId) ?? 0;
  }

  /** Whether `wanted` would take a reader beyond its share. A reader who holds nothing may always have one read. */
  isOverShare(
    reader: StoreReader,
    { wanted, limit }: { readonly wanted: number; readonly limit: number },
  ): boolean {
    const own = this.heldBy(reader);
    return own > 0 && own + wanted > limit / this.#byUser.size / this.#byUser.get(reader.user)!.size;
  }

  /**
   * Returns the first of the items of the largest holder that can give way to `wanted` of `reader`. Its holder keeps at
   * least as much as the newcomer then has, so two holders never evict each other in turns. Readers of different users
   * are compared by the totals of their users.
   */
  victimAmong<Item extends { readonly reader: StoreReader }>(
    items: Iterable<Item>,
    { reader, wanted }: { readonly reader: StoreReader; readonly wanted: number },
    amountOf: (item: Item) => number,
  ): Item | undefined {
    const totals = new Map(Array.from(this.#byUser, ([user, readers]) => [user, sum([...readers.values()])]));
    const totalOf = ({ user }: StoreReader) => totals.get(user) ?? 0;
    const canGiveWay = (item: Item) => {
      const holdingOf = item.reader.user === reader.user ? (one: StoreReader) => this.heldBy(one) : totalOf;
      return holdingOf(item.reader) - amountOf(item) >= holdingOf(reader) + wanted;
    };
    return [...items].filter(canGiveWay).sort(({ reader: one }, { reader: two }) =>
      totalOf(two) - totalOf(one) || this.heldBy(two) - this.heldBy(one)
    )[0];
  }
}
