/**
 * Schedules the steps of long work in request order, each in a later turn of the event loop. After some milliseconds of
 * work, the next step waits until the loop has polled the network, however many steps are queued. This is needed
 * because Deno polls only every 61 turns while each turn schedules another. Bun and Node poll in every turn, but they
 * run all scheduled steps in one turn.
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
  /** The start time of the current series of turns that each ran a step; null if the last turn ran no step. */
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
