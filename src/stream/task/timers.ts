/** Timers of one clock: stream time, or the wall clock. */

interface Timer {
  readonly everyMs: number;
  readonly act: (nowMs: number) => void;
  nextMs: number;
}

export class Timers {
  readonly #timers = new Set<Timer>();
  /** When the next timer is due; this keeps the check for each record cheap. */
  nextMs = Infinity;

  /** Calls `act` from `firstMs` on; returns a function that cancels the timer. */
  add(firstMs: number, everyMs: number, act: (nowMs: number) => void): () => void {
    const timer = { everyMs, act, nextMs: firstMs };
    this.#timers.add(timer);
    this.#settle();
    return () => {
      this.#timers.delete(timer);
      this.#settle();
    };
  }

  /** Calls each timer that is due, once, even when it was due several times. */
  run(nowMs: number): void {
    if (nowMs < this.nextMs) return;
    for (const timer of [...this.#timers]) {
      if (timer.nextMs > nowMs || !this.#timers.has(timer)) continue;
      const passed = Math.floor((nowMs - timer.nextMs) / timer.everyMs);
      timer.nextMs += Math.max(1, passed + 1) * timer.everyMs;
      timer.act(nowMs);
    }
    this.#settle();
  }

  #settle(): void {
    this.nextMs = Infinity;
    for (const { nextMs } of this.#timers) this.nextMs = Math.min(this.nextMs, nextMs);
  }
}
