/**
 * Limits how many callers may start in each iteration of the event loop. The other callers wait, and their
 * owners take turns. Thousands of callers may arrive together after a node or network restart, and they must not block
 * other work.
 */

import { FairQueue } from "../collections/fair_queue.ts";

/** An iteration that takes a multiple of this time counts as that many iterations, up to `MAX_TURNS_AT_ONCE`. */
const USUAL_TURN_MS = 10;
const MAX_TURNS_AT_ONCE = 32;

export class TurnGate {
  readonly #perTurn: number;
  readonly #nextTurn: () => Promise<void>;
  readonly #nowMs: () => number;
  /** The number of callers that have started in the current event loop iteration. */
  #begun = 0;
  #limit: number;
  readonly #waiting = new FairQueue<() => void>();

  /**
   * Creates a gate that admits `perTurn` callers per event loop iteration. `nextTurn` must resolve in a later
   * iteration.
   *
   * With `nowMs`, it admits more callers after a long iteration. On a busy machine, the queue would otherwise grow
   * until every caller has given up before its turn.
   */
  constructor(perTurn: number, nextTurn: () => Promise<void>, nowMs = () => 0) {
    this.#nowMs = nowMs;
    this.#limit = this.#perTurn = perTurn;
    this.#nextTurn = nextTurn;
  }

  /**
   * Returns null if the caller may start now, which is the usual case. Otherwise returns a promise that resolves when
   * it may start.
   */
  pass(owner = ""): Promise<void> | null {
    if (this.#begun === this.#limit) return new Promise((resolve) => this.#waiting.push(owner, resolve));
    if (this.#begun++ === 0) void this.#countTurns();
    return null;
  }

  /** Admits waiting callers in each event loop iteration. Stops after an iteration with no caller to admit. */
  async #countTurns(): Promise<void> {
    do {
      const startMs = this.#nowMs();
      await this.#nextTurn();
      const turns = Math.floor((this.#nowMs() - startMs) / USUAL_TURN_MS);
      this.#limit = this.#perTurn * Math.min(MAX_TURNS_AT_ONCE, Math.max(1, turns));
      for (this.#begun = 0; this.#begun < this.#limit && this.#waiting.size > 0; this.#begun++) {
        this.#waiting.take()!();
      }
    } while (this.#begun > 0);
    this.#limit = this.#perTurn;
  }
}
