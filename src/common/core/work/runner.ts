/**
 * Runs long work in steps, so that other requests are served in between. Only this file defines how long work may run
 * in one turn (one iteration of the event loop).
 */

import { charged, metered, type WorkMeter } from "./meter.ts";
import type { Steps } from "./steps.ts";
import type { Turns } from "./turns.ts";

/** How long work may run in one iteration of the event loop, in milliseconds. */
const TURN_MS = 4;
/**
 * The minimum length of the first time slice, in milliseconds. That slice is {@link TURN_MS} minus the time that other
 * work has already used in the current event loop iteration.
 */
const LATE_TURN_MS = 0.5;
/**
 * The time limit in milliseconds for background work in one event loop iteration. So background work delays a request
 * by at most about this long.
 */
const BACKGROUND_TURN_MS = 0.25;
/**
 * Background work that is far behind may run this many times as long as it has waited. Compacting small records costs
 * about ten times as much as appending them.
 */
const BEHIND_SHARE = 24;
/**
 * The time limit in milliseconds for such work in one event loop iteration. If its share needs more, the iteration
 * serves fewer large requests instead.
 */
const MAX_SHARED_TURN_MS = 20;
/** One large request can earn such work several slices. Large requests wait for those, but at most this long. */
const MAX_OWED_MS = 200;
/** How many short steps run between two checks of the clock. */
const QUICK_STEPS = 8;
/** If steps take longer than this on average, in milliseconds, the clock is checked after every step. */
const SLOW_STEP_MS = 0.05;

/** Access to the event loop: a clock, and a way to yield to other work. */
export interface Loop {
  readonly clock: { monotonicMs(): number };
  readonly timers: {
    yield(): Promise<void>;
    /** Records how long work has blocked the event loop. */
    readonly turns?: Turns;
    /**
     * Returns the simulated duration of `steps` steps, in milliseconds. Only a platform whose clock does not advance
     * during computation has this method, such as the simulator.
     */
    work?(steps: number): number;
  };
  /** The account to which the work is charged; absent for work that no quota limits. */
  readonly meter?: WorkMeter | undefined;
}

/**
 * The error that cancels work. The runner throws it into the work's generator at a `yield`. This happens at most one
 * time, so the generator's cleanup code may use `yield` without being cancelled again.
 */
export class Stopped extends Error {
  override readonly name = "Stopped";
}

/** The options for running long work in steps. `what` is the work's name in metrics. */
export interface Work {
  readonly loop: Loop;
  readonly what: string;
  /**
   * Whether the work uses very short time slices, so that it gets all idle time and little of a busy event loop. It is
   * set for background work, and for requests that are slow anyway.
   */
  readonly hasShortTurns?: boolean;
  /** For work with short time slices: returns how far it is behind, from 0 to 1. Its slices grow in proportion. */
  readonly urgency?: () => number;
  /** Returns true once the work is cancelled. It is checked each time the work resumes. */
  readonly isStopped?: () => boolean;
  /**
   * Called when the work has not finished in its first time slice and will continue asynchronously. The callback may
   * return a cleanup function, which is called when the work has ended.
   */
  readonly hold?: () => (() => void) | undefined;
}

/**
 * Runs the steps. Returns the result directly if they finish quickly. Otherwise returns a promise, and lets other work
 * run between the steps.
 */
export function runSteps<R>(given: Steps<R>, work: Work): R | Promise<R> {
  const { meter } = work.loop;
  const steps = meter?.isActive === true ? metered(given, meter) : given;
  const first = steps.next();
  // Fast path: most work finishes in its first step. Reading the clock would take longer than such work.
  if (first.done === true) return first.value;
  const run = new Run(steps, work);
  const step = first.value instanceof Promise ? first : run.runSlice(steps.next());
  return step.done === true ? step.value : run.runRemaining(step, work.hold?.());
}

/** Runs `task` synchronously, and records how long it blocked the event loop. */
export function inOneTurn<T>({ clock, timers, meter }: Loop, what: string, task: () => T): T {
  const startMs = clock.monotonicMs();
  try {
    return charged(meter, task);
  } finally {
    const nowMs = clock.monotonicMs();
    timers.turns?.note(what, nowMs - startMs, nowMs);
  }
}

type Step<R> = IteratorResult<Promise<unknown> | void, R>;

class Run<R> {
  readonly #steps: Steps<R>;
  readonly #work: Work;
  readonly #loop: Loop;
  readonly #isShort: boolean;
  /** The time at which the work must yield to other work. */
  #untilMs: number;
  /** The start time of the current time slice. */
  #startMs: number;
  /**
   * The clock is read only after every few steps:
   * - `#taken` is the number of steps since the last reading.
   * - `#mayTake` is the number of steps allowed between two readings.
   * - `#clockReadMs` is the time of the last reading.
   */
  #taken = 0;
  #mayTake = 1;
  #clockReadMs: number;
  #hasThrownStopped = false;
  /** The part of its share that the work has not been given yet. */
  #owedMs = 0;

  constructor(steps: Steps<R>, work: Work) {
    this.#steps = steps;
    this.#work = work;
    const loop = this.#loop = work.loop;
    this.#startMs = this.#clockReadMs = loop.clock.monotonicMs();
    this.#isShort = work.hasShortTurns === true;
    this.#untilMs = this.#startMs +
      (this.#isShort
        ? BACKGROUND_TURN_MS
        : Math.max(LATE_TURN_MS, TURN_MS - (loop.timers.turns?.spentMs ?? 0)));
  }

  /**
   * Runs steps, starting with `first`, until the work finishes, waits for a promise, or uses up its time slice. Returns
   * the last step.
   */
  runSlice(first: Step<R>): Step<R> {
    let step = first;
    while (step.done !== true && !(step.value instanceof Promise) && !this.#countStepAndCheckDeadline()) {
      step = this.#steps.next();
    }
    const nowMs = this.#loop.clock.monotonicMs();
    this.#loop.timers.turns?.note(this.#work.what, nowMs - this.#startMs, nowMs);
    return step;
  }

  /** Runs all steps after `from`, yielding to the event loop as needed. `onEnd` is called after the last step. */
  async runRemaining(from: Step<R>, onEnd?: () => void): Promise<R> {
    let step = from;
    try {
      while (step.done !== true) step = this.runSlice(await this.#next(step.value));
    } finally {
      onEnd?.();
    }
    return step.value;
  }

  /**
   * If `awaited` is a promise, waits for it. Otherwise yields to the event loop. Then runs the next step and returns
   * that step.
   */
  async #next(awaited: Promise<unknown> | void): Promise<Step<R>> {
    const { clock, timers } = this.#loop;
    const fromMs = clock.monotonicMs();
    const share = (this.#work.urgency?.() ?? 0) * BEHIND_SHARE;
    const turns = share > 0 ? timers.turns : undefined;
    let failure: { readonly error: unknown } | null = null;
    const goesFirst = this.#owedMs > 0 && !(awaited instanceof Promise);
    // A limit holds during a wait for the disk too, so that the work resumes soon after its read has finished.
    if (turns !== undefined) turns.bulkLimitMs = goesFirst ? 0 : MAX_SHARED_TURN_MS / share;
    try {
      await (awaited instanceof Promise ? awaited : this.#yieldToLoop(share));
      if (!this.#hasThrownStopped && this.#work.isStopped?.() === true) {
        this.#hasThrownStopped = true;
        throw new Stopped(`${this.#work.what} was cancelled`);
      }
    } catch (error) {
      failure = { error };
    }
    if (turns !== undefined) turns.bulkLimitMs = Infinity;
    // Restarts the time measurement. Other work may have run during the wait, and its time must not count for this
    // work.
    this.#startMs = this.#clockReadMs = clock.monotonicMs();
    // After waiting for a promise, the work gets only the rest of its previous time slice. One promise may wake many
    // requests at the same time. If each of them got a full new slice, they would block the event loop for too long.
    // The wait itself counts against a normal slice, but not against a short one.
    if (awaited instanceof Promise && this.#isShort) {
      this.#untilMs += this.#startMs - fromMs;
    }
    return failure === null ? this.#steps.next() : this.#steps.throw(failure.error);
  }

  /** Work with short slices may then run `share` times as long as it has waited. */
  async #yieldToLoop(share: number): Promise<void> {
    const { clock, timers } = this.#loop;
    const fromMs = clock.monotonicMs();
    await timers.yield();
    const nowMs = clock.monotonicMs();
    if (this.#owedMs === 0 || share === 0) this.#owedMs = Math.min((nowMs - fromMs) * share, MAX_OWED_MS);
    const sharedMs = Math.min(this.#owedMs, MAX_SHARED_TURN_MS);
    this.#owedMs -= sharedMs;
    this.#untilMs = nowMs + (this.#isShort ? Math.max(BACKGROUND_TURN_MS, sharedMs) : TURN_MS);
    this.#mayTake = 1;
  }

  /** Returns whether the current time slice is used up. Called after each step. */
  #countStepAndCheckDeadline(): boolean {
    if (++this.#taken < this.#mayTake) return false;
    const { clock, timers } = this.#loop;
    if (timers.work !== undefined) this.#untilMs -= timers.work(this.#taken);
    const nowMs = clock.monotonicMs();
    this.#mayTake = nowMs - this.#clockReadMs > SLOW_STEP_MS * this.#taken ? 1 : QUICK_STEPS;
    this.#clockReadMs = nowMs;
    this.#taken = 0;
    return nowMs >= this.#untilMs;
  }
}
