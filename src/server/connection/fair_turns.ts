/**
 * Shares the event loop between connections. A turn of the loop serves the connections that have sent requests. When
 * the turn takes too long, the remaining connections queue for the next turns. This way, hundreds of requests for
 * megabytes do not delay one small request. Small requests of clients that have read their responses go first. Large
 * requests, new clients and slow readers go after them, but each turn serves at least one of these, so that they cannot
 * starve.
 */

import { Deque } from "../../core/collections/deque.ts";
import type { Clock, Timers } from "../../platform/platform.ts";

/** After this long, in milliseconds, a turn serves no more connections. */
const MAX_TURN_MS = 12;
/** The shortest time between two checks whether the turn has ended, in milliseconds, because checks cost time. */
const CHECK_INTERVAL_MS = 3;
/** The minimum number of connections served per turn, however long that takes. */
const MIN_CONNECTIONS_PER_TURN = 8;
/**
 * After a long turn, the next turns serve fewer connections: the number served in the long turn, divided by this value.
 */
const TURN_FRACTION = 4;

export class FairTurns {
  readonly #parts: { readonly clock: Clock; readonly timers: Pick<Timers, "yield"> };
  readonly #waiting = new Deque<() => void>();
  /** The high-priority queue: small requests from clients that have read all their responses. */
  readonly #first = new Deque<() => void>();
  /** When the turn began, and how many connections it has served. */
  #startMs = -Infinity;
  #served = 0;
  /** Whether {@link #countTurns} runs. */
  #isCounting = false;

  constructor(parts: { readonly clock: Clock; readonly timers: Pick<Timers, "yield"> }) {
    this.#parts = parts;
  }

  /**
   * Whether a connection may be served at `nowMs`; if not, `wake` is called later. `isFirst` gives priority to a small
   * request from a client that has received responses and has read them all.
   */
  mayServe(nowMs: number, isFirst: boolean, wake: () => void): boolean {
    if (!this.#isCounting) {
      if (nowMs - this.#startMs < CHECK_INTERVAL_MS) return true;
      this.#startMs = nowMs;
      void this.#countTurns();
    }
    if (nowMs - this.#startMs < MAX_TURN_MS || this.#served < MIN_CONNECTIONS_PER_TURN) {
      this.#served++;
      return true;
    }
    (isFirst ? this.#first : this.#waiting).pushLast(wake);
    return false;
  }

  /** Runs until no request waits. */
  async #countTurns(): Promise<void> {
    this.#isCounting = true;
    let share = 0;
    do {
      this.#served = 0;
      await this.#parts.timers.yield(true);
      this.#startMs = this.#parts.clock.monotonicMs();
      share = Math.max(share, Math.ceil(this.#served / TURN_FRACTION));
      for (let left = share; left > 1; left--) (this.#first.takeFirst() ?? this.#waiting.takeFirst())?.();
      (this.#waiting.takeFirst() ?? this.#first.takeFirst())?.();
    } while (this.#first.size + this.#waiting.size > 0);
    this.#isCounting = false;
  }
}
