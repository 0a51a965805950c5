/** The purgatory of Produce with acks=all: requests that wait until a partition's high watermark passes an offset. */

import { Deque } from "../../core/collections/deque.ts";

export interface OffsetWaiter {
  readonly offset: number;
  settle(reached: boolean): void;
}

/**
 * The requests that wait for an offset of one partition. The queue is sorted by offset, because appends and deletions
 * happen in offset order.
 */
export class OffsetWaiters {
  readonly #waiters = new Deque<OffsetWaiter>();

  get size(): number {
    return this.#waiters.size;
  }

  /**
   * Resolves with true when all records below `offset` are replicated. Resolves with false if this broker loses the
   * partition's leadership first.
   */
  wait(offset: number): Promise<boolean> {
    return new Promise((settle) => this.add({ offset, settle }));
  }

  add(waiter: OffsetWaiter): void {
    this.#waiters.pushLast(waiter);
  }

  /** Called when all records below `offset` are sufficiently replicated. */
  onReached(offset: number): void {
    while (this.#waiters.size > 0 && this.#waiters.first()!.offset <= offset) {
      this.#waiters.takeFirst()!.settle(true);
    }
  }

  /** Called when this broker no longer leads the partition. */
  onLost(): void {
    while (this.#waiters.size > 0) this.#waiters.takeFirst()!.settle(false);
  }
}
