/**
 * Keeps many deadlines in a binary heap. Each deadline knows its place there, so moving or cancelling it allocates
 * nothing and leaves nothing behind.
 */

/** A due time for `what`, which is set and cancelled through {@link Deadlines}. */
export class Deadline<T> {
  readonly what: T;
  /** The due time in milliseconds; Infinity while the deadline is disarmed. */
  dueMs = Infinity;
  /** Orders equal due times by when they were set. */
  order = 0;
  /** The index in the heap; -1 while the deadline is disarmed. */
  index = -1;

  constructor(what: T) {
    this.what = what;
  }
}

export class Deadlines<T> {
  readonly #heap: Deadline<T>[] = [];
  #lastOrder = 0;

  get armed(): number {
    return this.#heap.length;
  }

  /** The first due time; Infinity if no deadline is armed. */
  get nextMs(): number {
    return this.#heap.length === 0 ? Infinity : this.#heap[0]!.dueMs;
  }

  /** Sets the due time of `deadline`. The deadline may already be armed. */
  arm(deadline: Deadline<T>, dueMs: number): void {
    deadline.dueMs = dueMs;
    deadline.order = ++this.#lastOrder;
    this.#place(deadline, deadline.index === -1 ? this.#heap.push(deadline) - 1 : deadline.index);
  }

  /** Cancels `deadline`; does nothing when it is not armed. */
  disarm(deadline: Deadline<T>): void {
    const { index } = deadline;
    if (index === -1) return;
    deadline.index = -1;
    deadline.dueMs = Infinity;
    const last = this.#heap.pop()!;
    if (last !== deadline) this.#place(last, index);
  }

  /** Disarms and returns the first deadline that is due at `nowMs`; undefined when there is none. */
  takeDue(nowMs: number): Deadline<T> | undefined {
    const first = this.#heap[0];
    if (first === undefined || first.dueMs > nowMs) return undefined;
    this.disarm(first);
    return first;
  }

  clear(): void {
    while (this.#heap.length > 0) this.disarm(this.#heap.at(-1)!);
  }

  /** Puts `deadline` into the free place `at`, or above or below it, as the order requires. */
  #place(deadline: Deadline<T>, at: number): void {
    const heap = this.#heap;
    while (at > 0 && isBefore(deadline, heap[(at - 1) >> 1]!)) at = this.#move((at - 1) >> 1, at);
    for (let child = 2 * at + 1; child < heap.length; child = 2 * at + 1) {
      if (child + 1 < heap.length && isBefore(heap[child + 1]!, heap[child]!)) child++;
      if (!isBefore(heap[child]!, deadline)) break;
      at = this.#move(child, at);
    }
    heap[at] = deadline;
    deadline.index = at;
  }

  /** Moves an entry into a free place, and returns the place that has become free. */
  #move(from: number, to: number): number {
    const moved = this.#heap[to] = this.#heap[from]!;
    moved.index = to;
    return from;
  }
}

function isBefore<T>(a: Deadline<T>, b: Deadline<T>): boolean {
  return a.dueMs < b.dueMs || (a.dueMs === b.dueMs && a.order < b.order);
}
