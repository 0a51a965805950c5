/**
 * Schedules the steps of long work, each in a later turn of the event loop, in order of their requests. After some
 * milliseconds the next step waits until the loop has polled the network, however much work there is. Deno polls only
 * every 61 turns as long as each turn requests another one. Bun and Node poll in every turn, but run all requested
 * steps in it.
 */

import { Deque } from "../../../core/collections/deque.ts";

/** The longest time between two polls of the network, in milliseconds. */
const MAX_WORK_MS = 4;

/** The runtime's functions. */
export interface TurnQueueParts {
  /** Calls a task in the next turn. */
  readonly nextTurn: (task: () => void) => void;
  /** Calls a task after the next poll of the network. */
  readonly afterNetwork: (task: () => void) => void;
  /** The monotonic time. */
  readonly nowMs: () => number;
}

export class TurnQueue {
  readonly #parts: TurnQueueParts;
  readonly #waiting = new Deque<() => void>();
  /** Short steps, on which other requests wait. */
  readonly #short = new Deque<() => void>();
  /** The time since which every turn has had a step; null when the last turn had none. */
  #startMs: number | null = null;
  /** Whether the waiting steps wait for the network. */
  #isResting = false;

  constructor(parts: TurnQueueParts) {
    this.#parts = parts;
  }

  /** Resolves in a later turn; short steps go first. */
  next(isShort = false): Promise<void> {
    return new Promise((resolve) => {
      (isShort ? this.#short : this.#waiting).pushLast(resolve);
      this.#parts.nextTurn(this.#step);
    });
  }

  /** Called once for each waiting step, which runs before the next call. */
  readonly #step = (): void => {
    const { nextTurn, afterNetwork, nowMs } = this.#parts;
    if (this.#startMs === null) {
      this.#startMs = nowMs();
      nextTurn(this.#watch);
    } else if (this.#isResting || nowMs() - this.#startMs >= MAX_WORK_MS) {
      if (!this.#isResting) afterNetwork(this.#endRest);
      this.#isResting = true;
      return afterNetwork(this.#step);
    }
    (this.#short.takeFirst() ?? this.#waiting.takeFirst())!();
  };

  /** Called before the steps that waited for the network. */
  readonly #endRest = (): void => {
    this.#isResting = false;
    this.#startMs = null;
  };

  /** Called in every turn, before the steps that were requested in the last one. */
  readonly #watch = (): void => {
    if (this.#isResting) return;
    if (this.#waiting.size + this.#short.size === 0) this.#startMs = null;
    else this.#parts.nextTurn(this.#watch);
  };
}
