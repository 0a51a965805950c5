/**
 * The clock and timers, using only the global APIs that every runtime has. They stay real when a user's test installs
 * fake timers, because the other end of a connection does not wait for those.
 */

import { Turns } from "../../core/work/turns.ts";
import type { Clock, Timer, Timers } from "../platform.ts";
import { TurnQueue } from "./deno/turn_queue.ts";

/** The longest delay that `setTimeout` takes; a longer one would fire at once. */
const LONGEST_DELAY_MS = 2 ** 31 - 1;

/** The fake timers of Vitest, Jest and Sinon keep what they replace on their clock, with "_" before its name. */
const faker = (globalThis.setTimeout as { clock?: Record<string, unknown> }).clock;

function real<Name extends keyof typeof globalThis>(name: Name): (typeof globalThis)[Name] {
  return (faker?.[`_${name}`] ?? globalThis[name]) as (typeof globalThis)[Name];
}

const setTimeout = real("setTimeout");
const clearTimeout = real("clearTimeout");
const setImmediate = real("setImmediate");
const performance = real("performance");
const Date = real("Date");

/** The machine's clocks. */
export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
};

/** A `setTimeout` that never fires early and takes delays of any length. */
class SystemTimer implements Timer {
  readonly #dueMs: number;
  readonly #task: () => void;
  #handle: ReturnType<typeof globalThis.setTimeout> | undefined;

  constructor(delayMs: number, task: () => void) {
    this.#task = task;
    this.#dueMs = performance.now() + delayMs;
    this.#arm(delayMs);
  }

  #arm(delayMs: number): void {
    const wholeMs = Math.min(Math.max(Math.ceil(delayMs), 0), LONGEST_DELAY_MS);
    this.#handle = setTimeout(() => this.#onTimeout(), wholeMs);
  }

  /**
   * Sets the timer again if it fired early. Runtimes round delays, so a timeout can come up to a millisecond too soon.
   */
  #onTimeout(): void {
    const leftMs = this.#dueMs - performance.now();
    if (leftMs > 0) this.#arm(leftMs);
    else this.#task();
  }

  cancel(): void {
    clearTimeout(this.#handle);
  }
}

const nextTurn = (task: () => void) => void setImmediate(task);

/**
 * Bun and Node poll the network in every iteration of the event loop, so waiting for a poll just means waiting for the
 * next iteration.
 */
const turnQueue = new TurnQueue({ nextTurn, afterNetwork: nextTurn, nowMs: () => performance.now() });

/** The runtime's timers. */
export const systemTimers: Timers = {
  after: (delayMs, task) => new SystemTimer(delayMs, task),
  sleep: (delayMs) => new Promise((resolve) => new SystemTimer(delayMs, resolve)),
  // After little work (`isShort`), waiting for the next event loop iteration is enough. `turnQueue` would also wait for
  // a network poll, but Bun and Node poll before each iteration anyway.
  yield: (isShort) => isShort === true ? new Promise(nextTurn) : turnQueue.next(),
  turns: new Turns(nextTurn),
};
