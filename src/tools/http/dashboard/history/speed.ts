/**
 * Computes rates per second from successive samples of offsets, for the dashboard's charts. A counter, or position, is
 * one end offset or committed offset. The rate of a series is the sum over its counters.
 */

import { mapSteps, type PlainSteps } from "../../../../common/core/work/steps.ts";

interface Interval {
  readonly seconds: number;
  /** The increase of each series during the interval, by series name; NaN if it is unknown. */
  readonly moved: ReadonlyMap<string, number>;
}

export class Speed {
  readonly #intervals: number;
  readonly #totalsOf: (position: string) => readonly string[];
  #last: { readonly atMs: number; readonly positions: ReadonlyMap<string, number> } | null = null;
  #recent: Interval[] = [];
  /** How many samples in a row were the same object as the one before. */
  #repeats = 0;
  #rates: ReadonlyMap<string, number> = new Map();

  /**
   * `intervals` is the number of recent sampling intervals over which rates are averaged. `totalsOf` maps a counter's
   * name to the names of all chart series that include the counter.
   */
  constructor(intervals: number, totalsOf: (position: string) => readonly string[]) {
    this.#intervals = intervals;
    this.#totalsOf = totalsOf;
  }

  /** The current rates per second, keyed by series name. */
  get rates(): ReadonlyMap<string, number> {
    return this.#rates;
  }

  /**
   * Adds the values of all counters at one point in time. A new counter is skipped until its second sample, and a
   * decrease counts as 0. A sample that is not newer than the last one is ignored.
   *
   * `doubtfulSeriesOf` is called for each counter that has increased. If it names any series, the increase may be no
   * traffic: those series have no rate while it is in their average, and the other series leave it out.
   */
  *add(
    atMs: number,
    positions: ReadonlyMap<string, number>,
    doubtfulSeriesOf: (position: string) => readonly string[] = () => [],
  ): PlainSteps<void> {
    const last = this.#last;
    if (last !== null && atMs <= last.atMs) return;
    this.#last = { atMs, positions };
    if (last === null) return;
    const seconds = (atMs - last.atMs) / 1_000;
    this.#repeats = positions === last.positions ? this.#repeats + 1 : 0;
    if (this.#repeats > this.#intervals) {
      // All rates are 0 already.
      this.#recent = [...this.#recent.slice(1), { seconds, moved: this.#recent[0]!.moved }];
      return;
    }
    const moved = new Map<string, number>();
    for (const [name, value] of positions) {
      const before = last.positions.get(name);
      if (before === undefined) continue;
      const doubtful = value > before ? doubtfulSeriesOf(name) : [];
      const increase = doubtful.length > 0 ? 0 : Math.max(0, value - before);
      for (const total of this.#totalsOf(name)) moved.set(total, (moved.get(total) ?? 0) + increase);
      for (const series of doubtful) moved.set(series, NaN);
      yield;
    }
    const interval = { seconds, moved };
    this.#recent = [...this.#recent, interval].slice(-this.#intervals);
    const rates = new Map<string, number>();
    yield* mapSteps([...moved.keys()], (name) => {
      const rate = this.#average(name);
      if (!Number.isNaN(rate)) rates.set(name, rate);
    });
    this.#rates = rates;
  }

  /** Clears all state, after a period without data. */
  reset(): void {
    this.#last = null;
    this.#repeats = 0;
    this.#recent = [];
    this.#rates = new Map();
  }

  #average(name: string): number {
    let moved = 0;
    let seconds = 0;
    for (const interval of this.#recent) {
      const one = interval.moved.get(name);
      if (one === undefined) continue;
      moved += one;
      seconds += interval.seconds;
    }
    return seconds === 0 ? 0 : moved / seconds;
  }
}
