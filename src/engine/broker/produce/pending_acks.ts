/** Holds back the response to a Produce request until its batches are replicated or flushed. */

import type { Timers } from "../../../common/platform/platform.ts";

/** A batch that the response waits for. */
export interface PendingAck {
  /** Gives up waiting for replicas. Does nothing if the batch has its result already. */
  onTimeout(): void;
}

/**
 * All batches of a request share one timer and one callback, because a promise for each would cost more than its
 * append.
 */
export class PendingAcks {
  readonly #batches: PendingAck[] = [];
  #unsettled = 0;
  #onSettled: (() => void) | null = null;

  get isSettled(): boolean {
    return this.#unsettled === 0;
  }

  /** Adds a batch, which must call {@link settleOne} exactly once. */
  add(batch: PendingAck): void {
    this.#batches.push(batch);
    this.#unsettled++;
  }

  settleOne(): void {
    if (--this.#unsettled === 0) this.#onSettled?.();
  }

  /**
   * Resolves when all batches have their result. Call it after the last {@link add}, and only if {@link isSettled} is
   * false; otherwise it never resolves. Null means no timeout.
   */
  settled(timers: Timers, timeoutMs: number | null): Promise<void> {
    return new Promise((resolve) => {
      const timer = timeoutMs === null ? null : timers.after(timeoutMs, () => {
        for (const batch of this.#batches) batch.onTimeout();
      });
      this.#onSettled = () => {
        timer?.cancel();
        resolve();
      };
    });
  }
}
