/** Implements ordering by key: tracks the records that wait behind an unfinished record with the same key. */

import { Deque } from "../../core/collections/deque.ts";
import { OffsetSet } from "./offset_set.ts";

/** A blocked record. Its delivery count is above 0 only if it was delivered before ordering by key was enabled. */
export interface Blocked {
  readonly offset: number;
  readonly count: number;
}

export class KeyOrder {
  readonly offsets = new OffsetSet();
  /**
   * For each key with an unfinished record, the queue of later records that wait for it. The queue is null until a
   * record has to wait.
   */
  readonly #queues = new Map<number, Deque<Blocked> | null>();

  /** Adds a record; returns whether it is the first of its key, and so may be delivered. */
  add(key: number, record: Blocked): boolean {
    let queue = this.#queues.get(key);
    if (queue === undefined) {
      this.#queues.set(key, null);
      return true;
    }
    if (queue === null) this.#queues.set(key, queue = new Deque());
    queue.pushLast(record);
    this.offsets.add(record.offset);
    return false;
  }

  /** Called when the first record of a key is finished. Unblocks and returns the next record of that key. */
  finish(key: number): Blocked | undefined {
    const queue = this.#queues.get(key);
    for (let next = queue?.takeFirst(); next !== undefined; next = queue?.takeFirst()) {
      // A record that retention has deleted is still in the queue, but no longer in `offsets`. It is skipped.
      if (this.offsets.delete(next.offset)) return next;
    }
    this.#queues.delete(key);
    return undefined;
  }

  *blocked(): Generator<Blocked> {
    for (const queue of this.#queues.values()) yield* queue ?? [];
  }
}
