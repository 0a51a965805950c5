/**
 * Lets a few callers start in each turn of the event loop, in arrival order. When thousands arrive at once, as after a
 * restart of a node or a network, other work waits for only a few of them.
 */

import { Deque } from "../collections/deque.ts";

export class TurnGate {
  readonly #perTurn: number;
  readonly #nextTurn: () => Promise<void>;
  /** How many have begun in this turn. */
  #begun = 0;
  readonly #waiting = new Deque<() => void>();

  /** `nextTurn` resolves in a later turn. */
  constructor(perTurn: number, nextTurn: () => Promise<void>) {
    this.#perTurn = perTurn;
    this.#nextTurn = nextTurn;
  }

  /** Null when the caller may start now, as in most cases; otherwise a promise that resolves when it may. */
  pass(): Promise<void> | null {
    if (this.#begun === this.#perTurn) return new Promise((resolve) => this.#waiting.pushLast(resolve));
    if (this.#begun++ === 0) void this.#countTurns();
    return null;
  }

  /** Runs until a turn in which no request starts. */
  async #countTurns(): Promise<void> {
    do {
      await this.#nextTurn();
      for (this.#begun = 0; this.#begun < this.#perTurn && this.#waiting.size > 0; this.#begun++) {
        this.#waiting.takeFirst()!();
      }
    } while (this.#begun > 0);
  }
}
