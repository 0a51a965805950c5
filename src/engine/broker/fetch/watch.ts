/**
 * The Fetch purgatory, where fetch requests wait for data.
 *
 * Each waiting request has a small `FetchWatch` object, and partitions report appended bytes to it. The wait ends when
 * enough bytes are readable, when a partition's state changes, or on timeout.
 */

import type { Timer, Timers } from "../../../common/platform/platform.ts";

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

/**
 * A wait list of fetches at one partition; it notifies them of new data. A partition has separate lists for consumers
 * and for followers.
 */
export class FetchPlace {
  readonly #watches = new Set<FetchWaiter>();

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
  }

  delete(watch: FetchWaiter): void {
    this.#watches.delete(watch);
  }

  /** Notifies all waiters that `bytes` more bytes have become readable. */
  onReadable(bytes: number): void {
    if (this.#watches.size === 0) return;
    // A watch removes itself from the set when it finishes. This is safe, because a Set allows removal during
    // iteration.
    for (const watch of this.#watches) watch.onReadable(bytes);
  }

  /** Notifies all waiters that the high watermark or the log start offset has moved. */
  onMoved(): void {
    if (this.#watches.size === 0) return;
    for (const watch of this.#watches) watch.onMoved();
  }

  /** Ends all waits. */
  finish(): void {
    if (this.#watches.size === 0) return;
    for (const watch of [...this.#watches]) watch.finish();
  }
}

/** The conditions under which a waiting fetch gets its response. */
export interface FetchWait {
  /** The fetch waits until this many more bytes have become readable. */
  readonly missingBytes: number;
  readonly maxWaitMs: number;
  /** If true, the wait ends as soon as the high watermark moves, so that the follower learns the new value at once. */
  readonly wantsHighWatermark?: boolean;
}

export class FetchWatch implements FetchWaiter {
  readonly #places: readonly FetchPlace[];
  readonly #timer: Timer;
  readonly #finish: () => void;
  readonly #wait: FetchWait;
  #missingBytes: number;
  #done = false;
  readonly isWaiting = true;

  /** Waits in the wait lists `places` until one of the conditions in `wait` is met. Then calls `finish` once. */
  constructor(places: readonly FetchPlace[], wait: FetchWait, timers: Timers, finish: () => void) {
    this.#places = places;
    this.#wait = wait;
    this.#missingBytes = wait.missingBytes;
    this.#finish = finish;
    for (const place of places) place.add(this);
    this.#timer = timers.after(wait.maxWaitMs, () => this.finish());
  }

  /** Counts `bytes` newly readable bytes, and ends the wait once there are enough. */
  onReadable(bytes: number): void {
    this.#missingBytes -= bytes;
    if (this.#missingBytes <= 0) this.finish();
  }

  onMoved(): void {
    if (this.#wait.wantsHighWatermark === true) this.finish();
  }

  /** Ends the wait now: the response contains the available records. */
  finish(): void {
    if (!this.#leave()) return;
    this.#finish();
  }

  /** Ends the wait without a response, because the client has gone. */
  abandon(): void {
    this.#leave();
  }

  #leave(): boolean {
    if (this.#done) return false;
    this.#done = true;
    this.#timer.cancel();
    for (const place of this.#places) place.delete(this);
    return true;
  }
}
