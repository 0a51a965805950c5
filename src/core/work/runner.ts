/**
 * Runs long work in steps, so that other requests are served in between. This is the only file that sets the length of
 * an event loop turn.
 */

import type { Steps } from "./steps.ts";
import type { Turns } from "./turns.ts";

/** How long work may take in a turn of the event loop, in milliseconds. */
const TURN_MS = 4;
/** The time limit in milliseconds for work that begins after other work has used up the turn. */
const LATE_TURN_MS = 0.5;
/** The time limit in milliseconds for background work in one turn. A request waits for at most one such turn. */
const BACKGROUND_TURN_MS = 0.25;
/** How long background work pauses after a turn while there are clients, in milliseconds. */
const PAUSE_MS = 1;
/** Clients are active until this long after their last request, in milliseconds. */
const ACTIVE_MS = 200;
/** How many short steps run between two checks of the clock. */
const QUICK_STEPS = 8;
/** After a step that takes longer than this, in milliseconds, the clock is checked every time. */
const SLOW_STEP_MS = 0.05;

/** The clock, and the function that ends a turn. */
export interface Loop {
  readonly clock: { monotonicMs(): number };
  readonly timers: {
    yield(): Promise<void>;
    /** Records how long turns took. */
    readonly turns?: Turns;
    /**
     * Present only where computation takes no real time, as in the simulator. Takes a number of steps and returns their
     * simulated duration in ms.
     */
    work?(steps: number): number;
  };
}

/**
 * Information about client activity, which background work needs in order not to delay clients. Short turns would be
 * enough if the process had its own core. On a shared core, the operating system suspends a process that never sleeps
 * for many milliseconds at a time, and its clients wait too. So the work pauses after each turn while there are
 * clients.
 *
 * Measured on two busy cores: without pauses the work did 300 MiB/s, and the p99 of produce requests rose from 1-5 ms
 * to 8-60 ms. With pauses it did 60 MiB/s, and the p99 rose from 1-4 ms to 3-6 ms.
 */
interface Background {
  /** Counts client operations. */
  readonly activity: { readonly operations: number };
  readonly timers: { sleep(delayMs: number): Promise<void> };
  /** True for work that falls behind and must not pause. */
  readonly isUrgent?: boolean;
  /**
   * Shared between consecutive runs of similar work, so that each run knows whether clients were active since the
   * previous one.
   */
  readonly clients?: RecentClients;
}

/** Detects clients by their activity. */
export class RecentClients {
  readonly #activity: Background["activity"];
  #seenOperations: number;
  #activeUntilMs = -Infinity;

  constructor(activity: Background["activity"]) {
    this.#activity = activity;
    this.#seenOperations = activity.operations;
  }

  /** Whether any client was active since the last call, or shortly before it. */
  areActive(nowMs: number): boolean {
    const { operations } = this.#activity;
    if (operations !== this.#seenOperations) {
      this.#seenOperations = operations;
      this.#activeUntilMs = nowMs + ACTIVE_MS;
    }
    return nowMs < this.#activeUntilMs;
  }
}

/** Thrown once at a `yield` of cancelled work; its cleanup steps still run to completion. */
export class Stopped extends Error {
  override readonly name = "Stopped";
}

/** Describes a piece of work that runs in turns, including its name in metrics. */
export interface Work {
  readonly loop: Loop;
  readonly what: string;
  /** Given for work that no request waits for. */
  readonly background?: Background;
  /**
   * Whether to use short turns. Set for work that takes long anyway, so that its request can afford to wait for many
   * turns.
   */
  readonly hasShortTurns?: boolean;
  /** True once the work is cancelled; checked whenever other work may have run. */
  readonly isStopped?: () => boolean;
  /** Called when the work takes more than one turn. It returns a function that is called after the last step. */
  readonly hold?: () => (() => void) | undefined;
}

/**
 * Runs the steps. Returns the result directly if they finish quickly. Otherwise returns a promise, and lets other work
 * run between the steps.
 */
export function runSteps<R>(steps: Steps<R>, work: Work): R | Promise<R> {
  const first = steps.next();
  // Fast path: most work finishes in its first step, and takes less time than reading the clock would.
  if (first.done === true) return first.value;
  const run = new Run(steps, work);
  const step = first.value instanceof Promise ? first : run.takeTurn(steps.next());
  return step.done === true ? step.value : run.goOn(step, work.hold?.());
}

/** Runs `task` in this turn, and records how long it blocked other work. */
export function inOneTurn<T>({ clock, timers }: Loop, what: string, task: () => T): T {
  const startMs = clock.monotonicMs();
  try {
    return task();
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
  /** When this turn began. */
  #startMs: number;
  /**
   * The number of steps since the clock was last read, the number of steps until it is read again, and the time of the
   * last reading.
   */
  #taken = 0;
  #mayTake = 1;
  #lookedMs: number;
  /** Null when the work is not in the background. */
  readonly #clients: RecentClients | null;
  #isGivenUp = false;

  constructor(steps: Steps<R>, work: Work) {
    this.#steps = steps;
    this.#work = work;
    const loop = this.#loop = work.loop;
    this.#startMs = this.#lookedMs = loop.clock.monotonicMs();
    this.#isShort = work.background !== undefined || work.hasShortTurns === true;
    this.#untilMs = this.#startMs +
      (this.#isShort
        ? BACKGROUND_TURN_MS
        : Math.max(LATE_TURN_MS, TURN_MS - (loop.timers.turns?.spentMs ?? 0)));
    const { background } = work;
    this.#clients = background === undefined
      ? null
      : background.clients ?? new RecentClients(background.activity);
  }

  /** Runs steps from `first` on. Returns the step that ended the turn: the work's last step, or a step that waits. */
  takeTurn(first: Step<R>): Step<R> {
    let step = first;
    while (step.done !== true && !(step.value instanceof Promise) && !this.#isOver()) {
      step = this.#steps.next();
    }
    const nowMs = this.#loop.clock.monotonicMs();
    this.#loop.timers.turns?.note(this.#work.what, nowMs - this.#startMs, nowMs);
    return step;
  }

  /** Runs all steps after `from`, in as many turns as they need. `onOver` is called after the last step. */
  async goOn(from: Step<R>, onOver?: () => void): Promise<R> {
    let step = from;
    try {
      while (step.done !== true) step = this.takeTurn(await this.#next(step.value));
    } finally {
      onOver?.();
    }
    return step.value;
  }

  /** The next step, after waiting for `awaited` or letting other work run. */
  async #next(awaited: Promise<unknown> | void): Promise<Step<R>> {
    const { clock } = this.#loop;
    const fromMs = clock.monotonicMs();
    let failure: { readonly error: unknown } | null = null;
    try {
      await (awaited instanceof Promise ? awaited : this.#giveWay());
      if (!this.#isGivenUp && this.#work.isStopped?.() === true) {
        this.#isGivenUp = true;
        throw new Stopped(`${this.#work.what} was cancelled`);
      }
    } catch (error) {
      failure = { error };
    }
    // The waiting time is not counted for this work, because other work may have run during the wait.
    this.#startMs = this.#lookedMs = clock.monotonicMs();
    // Does not start a fresh turn. Many requests may have waited for the same promise, and they must not each take a
    // full turn now.
    if (awaited instanceof Promise && this.#isShort) {
      this.#untilMs += this.#startMs - fromMs;
    }
    return failure === null ? this.#steps.next() : this.#steps.throw(failure.error);
  }

  async #giveWay(): Promise<void> {
    const { clock, timers } = this.#loop;
    const { background } = this.#work;
    const mustPause = background !== undefined && background.isUrgent !== true &&
      this.#clients!.areActive(clock.monotonicMs());
    await (mustPause ? background.timers.sleep(PAUSE_MS) : timers.yield());
    this.#untilMs = clock.monotonicMs() + (this.#isShort ? BACKGROUND_TURN_MS : TURN_MS);
    this.#mayTake = 1;
  }

  /** Whether the turn must end; called after each step. */
  #isOver(): boolean {
    if (++this.#taken < this.#mayTake) return false;
    const { clock, timers } = this.#loop;
    if (timers.work !== undefined) this.#untilMs -= timers.work(this.#taken);
    const nowMs = clock.monotonicMs();
    this.#mayTake = nowMs - this.#lookedMs > SLOW_STEP_MS * this.#taken ? 1 : QUICK_STEPS;
    this.#lookedMs = nowMs;
    this.#taken = 0;
    return nowMs >= this.#untilMs;
  }
}
