/** The clocks and timers of one machine: they drift against the world's time, and the wall clock may jump. */

import type { Clock, Timer, Timers } from "../../src/common/platform/platform.ts";
import type { Life } from "./life.ts";
import type { Scheduler } from "./scheduler.ts";

/** When every simulated world begins, in Unix milliseconds. */
export const BEGINNING_MS = 1_760_000_000_000;

/** A turn of the loop takes some time, or code that yields until time has passed would wait for ever. */
const YIELD_US = 20;

/** The cost of each item that a request iterates over. It is high, so that work in slices is often interrupted. */
const ITEM_US = 200;

/** No simulation lasts so long. */
const FOREVER_MS = 1e12;

/** The offsets of a machine's clocks from the world's time. */
export interface ClockSettings {
  /** How much faster the machine's clocks are, in parts per million. */
  readonly driftPpm: number;
  /** The wall clock at the beginning of the simulation, in Unix milliseconds. */
  readonly wallMs: number;
  /** The monotonic clock at the beginning of the simulation, in milliseconds. */
  readonly monotonicMs: number;
}

export class MachineClock implements Clock {
  readonly #scheduler: Scheduler;
  readonly #rate: number;
  readonly #settings: ClockSettings;
  #jumpedMs = 0;
  /** The latest time before a jump. */
  #peakMs = 0;

  constructor(scheduler: Scheduler, settings: ClockSettings) {
    this.#scheduler = scheduler;
    this.#settings = settings;
    this.#rate = 1 + settings.driftPpm / 1e6;
  }

  wallMs(): number {
    const passedMs = this.#scheduler.nowUs * this.#rate / 1000;
    return Math.floor(this.#settings.wallMs + passedMs) + this.#jumpedMs;
  }

  /** The latest time that the wall clock has shown. */
  latestWallMs(): number {
    return Math.max(this.#peakMs, this.wallMs());
  }

  monotonicMs(): number {
    return this.#monotonicMsAt(this.#scheduler.nowUs);
  }

  /** Sets the wall clock forward, or back with a negative number, as an operator or NTP does. */
  jump(byMs: number): void {
    this.#peakMs = this.latestWallMs();
    this.#jumpedMs += byMs;
  }

  /** The world time that passes during `delayMs` on this machine; never too short. */
  worldUs(delayMs: number): number {
    const now = this.#scheduler.nowUs;
    const from = this.monotonicMs();
    if (delayMs > FOREVER_MS) return FOREVER_MS * 1000;
    let us = Math.max(0, Math.ceil(delayMs * 1000 / this.#rate));
    while (this.#monotonicMsAt(now + us) - from < delayMs) us++;
    return us;
  }

  #monotonicMsAt(worldUs: number): number {
    return this.#settings.monotonicMs + worldUs * this.#rate / 1000;
  }
}

/** The timers of one process. */
export class MachineTimers implements Timers {
  /** The work done since the last yield, and when. */
  #worked = { us: 0, atUs: 0 };
  readonly #scheduler: Scheduler;
  readonly #clock: MachineClock;
  readonly #life: Life;

  constructor(scheduler: Scheduler, clock: MachineClock, life: Life) {
    this.#scheduler = scheduler;
    this.#clock = clock;
    this.#life = life;
  }

  after(delayMs: number, task: () => void): Timer {
    return this.#scheduler.after(this.#clock.worldUs(delayMs), "timer", this.#life, task);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  yield(): Promise<void> {
    const afterUs = YIELD_US + this.#workedUs;
    this.#worked.us = 0;
    return new Promise((resolve) => void this.#scheduler.after(afterUs, "yield", this.#life, resolve));
  }

  /** The clock stands still within a turn, so the cost of the work is added before the next turn. */
  work(things: number): number {
    this.#worked = { us: this.#workedUs + things * ITEM_US, atUs: this.#scheduler.nowUs };
    return things * ITEM_US / 1000;
  }

  /** Work of earlier turns is over. It has slept or waited for the disk since, and must not delay whoever yields next. */
  get #workedUs(): number {
    return this.#worked.atUs === this.#scheduler.nowUs ? this.#worked.us : 0;
  }
}
