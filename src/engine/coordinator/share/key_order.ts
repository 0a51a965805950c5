/**
 * Implements ordering by key for a share partition: tracks the records that wait behind an unfinished record with the
 * same key. Keys are 32-bit hashes, so two keys that collide are ordered as one.
 */

import { Deque } from "../../../common/core/collections/deque.ts";
import { OffsetSet } from "./offset_set.ts";

/** A record of a key. Its delivery count is above 0 only if it was delivered before ordering by key was enabled. */
export interface KeyedRecord {
  readonly offset: number;
  readonly count: number;
}

/** Blocked records of one key with consecutive offsets. */
interface BlockedRange {
  first: number;
  last: number;
  readonly count: number;
}

export class KeyOrder {
  /** The blocked records. A record that is deleted from this set stays in its range, and is skipped at its turn. */
  readonly offsets = new OffsetSet();
  /**
   * For each key with an unfinished record, the queue of later records that wait for it. The queue is null until a
   * record has to wait.
   */
  readonly #queues = new Map<number, Deque<BlockedRange> | null>();
  #rangeCount = 0;

  get rangeCount(): number {
    return this.#rangeCount;
  }

  /** Whether no record of a key is unfinished. */
  isFree(key: number): boolean {
    return !this.#queues.has(key);
  }

  /** Adds a record; returns whether it is the first of its key, and so may be delivered. */
  add(key: number, { offset, count }: KeyedRecord): boolean {
    let queue = this.#queues.get(key);
    if (queue === undefined) {
      this.#queues.set(key, null);
      return true;
    }
    if (queue === null) this.#queues.set(key, queue = new Deque());
    const before = queue.last();
    if (before?.last === offset - 1 && before.count === count) before.last = offset;
    else {
      queue.pushLast({ first: offset, last: offset, count });
      this.#rangeCount++;
    }
    this.offsets.add(offset);
    return false;
  }

  /** Called when the first record of a key is finished. Unblocks and returns the next record of that key. */
  finish(key: number): KeyedRecord | undefined {
    const queue = this.#queues.get(key);
    for (let range = queue?.first(); range !== undefined; range = queue!.first()) {
      const offset = range.first++;
      if (offset === range.last) {
        queue!.takeFirst();
        this.#rangeCount--;
      }
      if (this.offsets.delete(offset)) return { offset, count: range.count };
    }
    this.#queues.delete(key);
    return undefined;
  }

  *blocked(): Generator<Readonly<BlockedRange>> {
    for (const queue of this.#queues.values()) yield* queue ?? [];
  }
}
