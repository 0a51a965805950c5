/** Repeats a task, such as a heartbeat or a periodic check. Runs never overlap. */

import type { Clock, Timer, Timers } from "../platform.ts";

/** The pause before the next run in milliseconds; null waits for {@link Repeater.run}. */
type Pause = number | null;

/** Each run chooses the pause before the next one. A task that fails is not repeated. */
export class Repeater implements Timer {
  readonly #timers: Timers;
  readonly #task: () => Pause | Promise<Pause>;
  #timer: Timer | null = null;
  #running: Promise<void> | null = null;
  #queued: Promise<void> | null = null;
  #isCancelled = false;

  constructor(timers: Timers, task: () => Pause | Promise<Pause>) {
    this.#timers = timers;
    this.#task = task;
  }

  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** Runs the task as soon as possible; resolves after a run that began after this call. */
  run(): Promise<void> {
    return this.#queued ??= Promise.resolve().then(async () => {
      if (this.#running !== null) await this.#running;
      this.#queued = null;
      this.#start();
      await this.#running;
    });
  }

  /** Replaces the current pause. A run in progress replaces it again when it ends. */
  runAfter(pauseMs: Pause): this {
    this.#timer?.cancel();
    this.#timer = pauseMs === null || this.#isCancelled ? null : this.#timers.after(pauseMs, () => {
      this.#timer = null;
      if (this.#running === null && this.#queued === null) this.#start();
    });
    return this;
  }

  /** Stops repeating the task. A run in progress still finishes. */
  cancel(): void {
    this.#isCancelled = true;
    this.runAfter(null);
  }

  #start(): void {
    if (this.#isCancelled) return;
    this.runAfter(null);
    const pause = this.#task();
    if (!(pause instanceof Promise)) return void this.runAfter(pause);
    this.#running = pause.then((pauseMs) => {
      this.#running = null;
      this.runAfter(pauseMs);
    });
  }
}

/**
 * Periodic tasks run at multiples of this time, because waking the process costs more than most of them. The monotonic
 * clock starts with the process, so different nodes do not run in step.
 */
const TICK_MS = 250;

/** Shortens a pause that is a multiple of `TICK_MS`, so that it ends on a tick. */
function untilTickMs(nowMs: number, pauseMs: number): number {
  return pauseMs > 0 && pauseMs % TICK_MS === 0 ? pauseMs - Math.round(nowMs) % TICK_MS : pauseMs;
}

/** Milliseconds, or a function that returns them before each pause, with the first pause if it differs. */
export type Interval = number | { readonly intervalMs: () => number; readonly firstMs?: number | undefined };

/**
 * Calls `task` until the result is cancelled, with a pause before each call. A pause that is a multiple of 250 ms is
 * shortened to end on a tick. The task learns by how many milliseconds it is late.
 */
export function every(
  { clock, timers }: { readonly clock: Pick<Clock, "monotonicMs">; readonly timers: Timers },
  interval: Interval,
  task: (lateMs: number) => unknown,
): Timer {
  const { intervalMs, firstMs } = typeof interval === "number" ? { intervalMs: () => interval } : interval;
  let dueMs = 0;
  const schedule = (wantedMs: number) => {
    const nowMs = clock.monotonicMs();
    const pauseMs = untilTickMs(nowMs, wantedMs);
    dueMs = nowMs + pauseMs;
    return pauseMs;
  };
  const next = () => schedule(intervalMs());
  return new Repeater(timers, () => {
    const result = task(Math.max(0, clock.monotonicMs() - dueMs));
    return result instanceof Promise ? result.then(next) : next();
  }).runAfter(schedule(firstMs ?? intervalMs()));
}
