/**
 * Implements `Timers.yield` on all runtimes: a long task awaits `next()` between its steps. Each step waits for a later
 * iteration of the event loop, in FIFO order.
 *
 * After a few milliseconds of work, the queue pauses until the event loop has polled the network. Without this pause,
 * network I/O would starve:
 * - Deno, when it is busy, polls the network only once in 61 iterations.
 * - Bun and Node poll in every iteration, but one iteration would run all the queued steps.
 */

import { Deque } from "../../../core/collections/deque.ts";

/** The longest time between two polls of the network, in milliseconds. */
const MAX_WORK_MS = 4;

/** The scheduling functions of the runtime. */
export interface TurnQueueParts {
  /** Calls `task` in the next iteration of the event loop. */
  readonly nextTurn: (task: () => void) => void;
  /** Calls a task after the next poll of the network. */
  readonly afterNetwork: (task: () => void) => void;
  /** The monotonic time. */
  readonly nowMs: () => number;
}

export class TurnQueue {
  readonly #parts: TurnQueueParts;
  readonly #waiting = new Deque<() => void>();
  /** The waiting callers that passed `isShort`. They are resumed before the steps of long tasks. */
  readonly #short = new Deque<() => void>();
  /**
   * The start time of the current uninterrupted run of steps; null if the last iteration of the event loop ran no step.
   */
  #startMs: number | null = null;
  /** True while all queued steps are paused until the next network poll. */
  #isPaused = false;

  constructor(parts: TurnQueueParts) {
    this.#parts = parts;
  }

  /** Resolves in a later iteration of the event loop. Short steps are resolved first. */
  next(isShort = false): Promise<void> {
    return new Promise((resolve) => {
      (isShort ? this.#short : this.#waiting).pushLast(resolve);
      this.#parts.nextTurn(this.#step);
    });
  }

  /**
   * Resumes one waiting step. If the work has run for too long, postpones the step until after a network poll. This
   * function is scheduled once for each waiting step.
   */
  readonly #step = (): void => {
    const { nextTurn, afterNetwork, nowMs } = this.#parts;
    if (this.#startMs === null) {
      this.#startMs = nowMs();
      nextTurn(this.#watch);
    } else if (this.#isPaused || nowMs() - this.#startMs >= MAX_WORK_MS) {
      if (!this.#isPaused) afterNetwork(this.#endPause);
      this.#isPaused = true;
      return afterNetwork(this.#step);
    }
    (this.#short.takeFirst() ?? this.#waiting.takeFirst())!();
  };

  /** Ends the pause. Called after the network was polled, and before the postponed steps run. */
  readonly #endPause = (): void => {
    this.#isPaused = false;
    this.#startMs = null;
  };

  /**
   * Checks in each iteration of the event loop whether the queue is empty. When it is, clears `#startMs`, so that the
   * next step gets a new time budget.
   */
  readonly #watch = (): void => {
    if (this.#isPaused) return;
    if (this.#waiting.size + this.#short.size === 0) this.#startMs = null;
    else this.#parts.nextTurn(this.#watch);
  };
}
