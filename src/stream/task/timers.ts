/** Periodic timers. All timers of one set use the same clock, which is either stream time or the wall clock. */

interface Timer {
  readonly everyMs: number;
  readonly act: (nowMs: number) => void;
  nextMs: number;
}

export class Timers {
  readonly #timers = new Set<Timer>();
  /** The time at which the earliest timer is due. It is cached so that the check after each record is cheap. */
  nextMs = Infinity;

  /** Adds a timer that calls `act` at `firstMs` and then every `everyMs`. Returns a function that cancels the timer. */
  add(firstMs: number, everyMs: number, act: (nowMs: number) => void): () => void {
    const timer = { everyMs, act, nextMs: firstMs };
    this.#timers.add(timer);
    this.#updateNextMs();
    return () => {
      this.#timers.delete(timer);
      this.#updateNextMs();
    };
  }

  /** Calls each timer that is due. A timer that has missed several intervals is called only once. */
  run(nowMs: number): void {
    if (nowMs < this.nextMs) return;
    for (const timer of [...this.#timers]) {
      if (timer.nextMs > nowMs || !this.#timers.has(timer)) continue;
      const passed = Math.floor((nowMs - timer.nextMs) / timer.everyMs);
      timer.nextMs += Math.max(1, passed + 1) * timer.everyMs;
      timer.act(nowMs);
    }
    this.#updateNextMs();
  }

  #updateNextMs(): void {
    this.nextMs = Infinity;
    for (const { nextMs } of this.#timers) this.nextMs = Math.min(this.nextMs, nextMs);
  }
}
