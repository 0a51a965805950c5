/** The Fetch purgatory: the lists in which fetch requests wait for the records and other changes of a partition. */

import type { PartitionLog } from "../../log/partition_log.ts";

/** A waiting fetch, which is notified of events in its partitions. */
export interface FetchWaiter {
  /** Whether a fetch request is waiting right now. It is false while a fetch session is between two requests. */
  readonly isWaiting: boolean;
  /** Called when `bytes` more bytes have become readable in the partition. */
  onReadable(bytes: number): void;
  /** Called when the high watermark or the log start offset has changed. The next response reports the new value. */
  onMoved(): void;
  /** Ends the wait, because of a change that the client must learn about at once. */
  finish(): void;
}

const NOBODY: readonly FetchWaiter[] = [];

/**
 * A wait list of fetches at one partition; it notifies them of new data. A partition has separate lists for consumers
 * and for followers.
 */
export class FetchPlace {
  readonly #watches = new Set<FetchWaiter>();
  /**
   * The waiters as an array, until the next change. Sessions stay for long, and an array is faster to walk. A waiter that
   * leaves during a notification may still get that notification.
   */
  #listed: readonly FetchWaiter[] | null = NOBODY;

  /** The number of fetch requests that are waiting now. */
  get size(): number {
    let count = 0;
    for (const { isWaiting } of this.#watches) if (isWaiting) count++;
    return count;
  }

  /** The number of registered waiters, including fetch sessions that have no waiting request. */
  get listeners(): number {
    return this.#watches.size;
  }

  add(watch: FetchWaiter): void {
    this.#watches.add(watch);
    this.#listed = null;
  }

  delete(watch: FetchWaiter): void {
    this.#watches.delete(watch);
    this.#listed = null;
  }

  /** Notifies all waiters that `bytes` more bytes have become readable. */
  onReadable(bytes: number): void {
    const listed = this.#listed ?? this.#list();
    for (let index = 0; index < listed.length; index++) listed[index]!.onReadable(bytes);
  }

  /** Notifies all waiters that the high watermark or the log start offset has moved. */
  onMoved(): void {
    const listed = this.#listed ?? this.#list();
    for (let index = 0; index < listed.length; index++) listed[index]!.onMoved();
  }

  /** Ends all waits. */
  finish(): void {
    const listed = this.#listed ?? this.#list();
    for (let index = 0; index < listed.length; index++) listed[index]!.finish();
  }

  #list(): readonly FetchWaiter[] {
    return this.#listed = this.#watches.size === 0 ? NOBODY : [...this.#watches];
  }
}

/**
 * The fetches that wait at one partition, grouped by isolation level. Also counts the new bytes that are readable at
 * each level.
 */
export class WaitingFetches {
  /** Consumers that wait for the high watermark to move. */
  readonly readers = new FetchPlace();
  /** The read_committed consumers, which wait for the last stable offset to move. */
  readonly committedReaders = new FetchPlace();
  /** The consumers that wait for a read from tiered storage, because their records are not in the local log. */
  readonly storedReaders = new FetchPlace();
  /** Followers that wait for the log to grow. */
  readonly replicas = new FetchPlace();
  /** Called whenever a consumer may have something new to read or to learn. Share groups listen here. */
  readonly listeners = new Set<() => void>();
  /**
   * The number of appended bytes that consumers cannot read yet, because they are above the high watermark. This is an
   * estimate.
   */
  #unreadableBytes = 0;
  /** The approximate number of bytes that are below the high watermark but are still hidden by open transactions. */
  #unstableBytes = 0;

  get size(): number {
    const { readers, committedReaders, storedReaders, replicas } = this;
    return readers.size + committedReaders.size + storedReaders.size + replicas.size;
  }

  /** The log has grown. Call this before the append moves the high watermark. */
  onAppended(bytes: number): void {
    this.#unreadableBytes += bytes;
  }

  /**
   * Called when this replica becomes the leader. The size of the records above the high watermark is unknown at that
   * point, so the size of the whole log is used as an upper bound.
   */
  onLeader(log: PartitionLog): void {
    if (log.highWatermark < log.logEndOffset) this.#unreadableBytes = log.sizeBytes;
    // A repair may have added records, and the sessions of followers skip a partition until they hear of it.
    this.replicas.finish();
  }

  /**
   * Notifies the waiting consumers that the high watermark has advanced. `before` is the old high watermark, and
   * `stableBefore` the old last stable offset.
   */
  onHighWatermark(log: PartitionLog, before: number, stableBefore: number): void {
    const { highWatermark, logEndOffset } = log;
    let bytes = this.#unreadableBytes;
    // Estimates the bytes from the fraction of offsets that became readable. This is close enough, and needs no batch
    // lookup.
    if (highWatermark < logEndOffset) {
      bytes = Math.ceil(bytes * (highWatermark - before) / (logEndOffset - before));
    }
    this.#unreadableBytes -= bytes;
    this.readers.onReadable(bytes);
    this.#tellListeners();
    this.#unstableBytes += bytes;
    const { lastStableOffset } = log;
    if (lastStableOffset <= stableBefore) return this.committedReaders.onMoved();
    const share = (lastStableOffset - stableBefore) / (highWatermark - stableBefore);
    const stableBytes = Math.ceil(this.#unstableBytes * share);
    this.#unstableBytes -= stableBytes;
    this.committedReaders.onReadable(stableBytes);
  }

  /**
   * Notifies the waiting consumers that the log was truncated, has a new start offset or went offline. They keep
   * waiting, and their next response shows the change.
   */
  onLogChanged(): void {
    this.readers.onMoved();
    this.committedReaders.onMoved();
  }

  /** Wakes the consumers that wait for tiered storage, because records have arrived or the read has failed. */
  onStored(): void {
    this.storedReaders.finish();
    this.#tellListeners();
  }

  /** Ends all waits. */
  finish(): void {
    this.readers.finish();
    this.committedReaders.finish();
    this.storedReaders.finish();
    this.replicas.finish();
    this.#tellListeners();
  }

  #tellListeners(): void {
    if (this.listeners.size === 0) return;
    for (const listener of this.listeners) listener();
  }
}
