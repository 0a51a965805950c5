/**
 * A purgatory for one partition. Writes with acks=all wait in one instance for the high watermark, and DeleteRecords
 * requests wait in another for the low watermark.
 */

import { Deque } from "../../../common/core/collections/deque.ts";

export interface OffsetWaiter {
  readonly offset: number;
  settle(reached: boolean): void;
}

/**
 * The requests that wait for an offset of one partition. They complete in arrival order, which is normally offset
 * order. A waiter with a lower offset, such as a retried batch, also waits for those before it.
 */
export class OffsetWaiters {
  readonly #waiters = new Deque<OffsetWaiter>();

  get size(): number {
    return this.#waiters.size;
  }

  /**
   * Resolves with true when the watermark reaches `offset`. Resolves with false if this broker loses the
   * partition's leadership first.
   */
  wait(offset: number): Promise<boolean> {
    return new Promise((settle) => this.add({ offset, settle }));
  }

  add(waiter: OffsetWaiter): void {
    this.#waiters.pushLast(waiter);
  }

  /** Called when the watermark has reached `offset`. */
  onReached(offset: number): void {
    while (this.#waiters.size > 0 && this.#waiters.first()!.offset <= offset) {
      this.#waiters.takeFirst()!.settle(true);
    }
  }

  /** Called when this broker no longer leads the partition, or a flush has failed. */
  onLost(): void {
    while (this.#waiters.size > 0) this.#waiters.takeFirst()!.settle(false);
  }
}
