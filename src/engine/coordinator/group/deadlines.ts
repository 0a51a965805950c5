/**
 * Keeps many deadlines in a heap.
 *
 * Extending a deadline must be cheap, because most deadlines are session timeouts, which every heartbeat extends. So an
 * extension changes only the due time. The heap entry is moved later, when the old due time arrives.
 */

import { Heap } from "../../../common/core/collections/heap.ts";

/** A one-shot timer whose due time can change. Armed and disarmed through {@link Deadlines}. */
export class Deadline<T> {
  readonly what: T;
  /** The due time in milliseconds; Infinity while the deadline is disarmed. */
  dueMs = Infinity;
  /**
   * The sort key of this deadline in the heap; Infinity if the deadline is not in the heap. For an armed deadline,
   * `queuedMs <= dueMs`. The two can differ because extending a deadline does not reorder the heap.
   */
  queuedMs = Infinity;

  constructor(what: T) {
    this.what = what;
  }
}

interface Entry<T> {
  readonly atMs: number;
  /** Breaks ties, so that the order of equal deadlines does not depend on the heap. */
  readonly order: number;
  readonly deadline: Deadline<T>;
}

/** Outdated entries are removed only when the heap has more than this many entries. */
const MIN_COMPACT_ENTRIES = 1024;

export class Deadlines<T> {
  #heap = newHeap<T>();
  #order = 0;
  #armed = 0;

  get armed(): number {
    return this.#armed;
  }

  /** The number of heap entries, including outdated ones. */
  get queued(): number {
    return this.#heap.size;
  }

  /** Sets the due time of `deadline`. The deadline may already be armed. */
  arm(deadline: Deadline<T>, dueMs: number): void {
    if (deadline.dueMs === Infinity) this.#armed++;
    deadline.dueMs = dueMs;
    if (dueMs >= deadline.queuedMs) return;
    deadline.queuedMs = dueMs;
    this.#heap.push({ atMs: dueMs, order: this.#order++, deadline });
    if (this.#heap.size > MIN_COMPACT_ENTRIES && this.#heap.size > 3 * this.#armed) this.#compact();
  }

  /** Cancels `deadline`; does nothing when it is not armed. */
  disarm(deadline: Deadline<T>): void {
    if (deadline.dueMs !== Infinity) this.#armed--;
    deadline.dueMs = Infinity;
  }

  /**
   * The time at which {@link takeDue} should be called again. It may be earlier than the first deadline, but never
   * later.
   */
  get nextMs(): number {
    while (true) {
      const top = this.#heap.peek();
      if (top === undefined) return Infinity;
      if (isCurrent(top)) return top.atMs;
      this.#dropTop();
    }
  }

  /** Disarms and returns one deadline that is due at `nowMs`; undefined when there is none. */
  takeDue(nowMs: number): Deadline<T> | undefined {
    while (true) {
      const top = this.#heap.peek();
      if (top === undefined || top.atMs > nowMs) return undefined;
      const current = isCurrent(top);
      this.#dropTop();
      if (!current) continue;
      const { deadline } = top;
      if (deadline.dueMs <= nowMs) {
        this.disarm(deadline);
        return deadline;
      }
      deadline.queuedMs = deadline.dueMs;
      this.#heap.push({ atMs: deadline.dueMs, order: this.#order++, deadline });
    }
  }

  clear(): void {
    this.#heap.clear();
    this.#armed = 0;
  }

  #dropTop(): void {
    const top = this.#heap.pop();
    if (top !== undefined && top.deadline.queuedMs === top.atMs) top.deadline.queuedMs = Infinity;
  }

  /** Removes outdated heap entries, so that the entries of former members do not accumulate. */
  #compact(): void {
    const kept = newHeap<T>();
    for (let entry = this.#heap.pop(); entry !== undefined; entry = this.#heap.pop()) {
      if (isCurrent(entry)) kept.push(entry);
      else if (entry.deadline.queuedMs === entry.atMs) entry.deadline.queuedMs = Infinity;
    }
    this.#heap = kept;
  }
}

/** Whether this is the current heap entry of an armed deadline. */
function isCurrent<T>(entry: Entry<T>): boolean {
  return entry.deadline.queuedMs === entry.atMs && entry.deadline.dueMs !== Infinity;
}

function newHeap<T>(): Heap<Entry<T>> {
  return new Heap<Entry<T>>((a, b) => a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order));
}
