/**
 * Limits how many callers may start in each iteration of the event loop. The other callers wait in arrival order.
 * Thousands of callers may arrive together after a node or network restart, and they must not block other work.
 */

import { Deque } from "../collections/deque.ts";

export class TurnGate {
  readonly #perTurn: number;
  readonly #nextTurn: () => Promise<void>;
  /** The number of callers that have started in the current event loop iteration. */
  #begun = 0;
  readonly #waiting = new Deque<() => void>();

  /**
   * Creates a gate that admits `perTurn` callers per event loop iteration. `nextTurn` must resolve in a later
   * iteration.
   */
  constructor(perTurn: number, nextTurn: () => Promise<void>) {
    this.#perTurn = perTurn;
    this.#nextTurn = nextTurn;
  }

  /**
   * Returns null if the caller may start now, which is the usual case. Otherwise returns a promise that resolves when
   * it may start.
   */
  pass(): Promise<void> | null {
    if (this.#begun === this.#perTurn) return new Promise((resolve) => this.#waiting.pushLast(resolve));
    if (this.#begun++ === 0) void this.#countTurns();
    return null;
  }

  /** Admits waiting callers in each event loop iteration. Stops after an iteration with no caller to admit. */
  async #countTurns(): Promise<void> {
    do {
      await this.#nextTurn();
      for (this.#begun = 0; this.#begun < this.#perTurn && this.#waiting.size > 0; this.#begun++) {
        this.#waiting.takeFirst()!();
      }
    } while (this.#begun > 0);
  }
}
