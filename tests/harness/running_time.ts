/**
 * Time that passes only while this process runs. When the machine is busy or stops the process, no timeout ends in the
 * meantime: what tests do comes before what they wait for.
 */

import { systemTimers } from "../../src/common/platform/adapters/system_time.ts";
import type { Clock, Timer, Timers } from "../../src/common/platform/platform.ts";

/** The most that passes between two turns of the loop in which timers are looked at. */
const STEP_MS = 20;

interface Due {
  readonly atMs: number;
  readonly task: () => void;
}

class RunningTime implements Timers {
  readonly #startMs = Date.now();
  #passedMs = 0;
  #lookedMs = performance.now();
  readonly #due = new Set<Due>();
  #next: ReturnType<typeof setTimeout> | undefined;
  /** What the next look is for; Infinity while none is planned. */
  #lookAtMs = Infinity;

  readonly clock: Clock = {
    wallMs: () => Math.floor(this.#startMs + this.#nowMs()),
    monotonicMs: () => this.#nowMs(),
  };

  after(delayMs: number, task: () => void): Timer {
    const due = { atMs: this.#nowMs() + Math.max(0, delayMs), task };
    this.#due.add(due);
    this.#arm();
    return {
      cancel: () => {
        if (this.#due.delete(due)) this.#arm();
      },
    };
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => void this.after(delayMs, resolve));
  }

  yield(isShort?: boolean): Promise<void> {
    return systemTimers.yield(isShort);
  }

  #nowMs(): number {
    const nowMs = performance.now();
    this.#passedMs += Math.min(nowMs - this.#lookedMs, STEP_MS);
    this.#lookedMs = nowMs;
    return this.#passedMs;
  }

  #arm(): void {
    const firstMs = Math.min(...this.#due.values().map(({ atMs }) => atMs));
    // A timer that is set anew again and again would never end.
    if (firstMs >= this.#lookAtMs && firstMs < Infinity) return;
    clearTimeout(this.#next);
    this.#lookAtMs = firstMs;
    if (firstMs === Infinity) return;
    const leftMs = Math.ceil(firstMs - this.#nowMs());
    this.#next = setTimeout(() => this.#look(), Math.min(Math.max(leftMs, 0), STEP_MS));
  }

  /** Runs what is due, the earliest first. */
  #look(): void {
    this.#lookAtMs = Infinity;
    const nowMs = this.#nowMs();
    const due = [...this.#due].filter(({ atMs }) => atMs <= nowMs).sort((a, b) => a.atMs - b.atMs);
    for (const one of due) if (this.#due.delete(one)) one.task();
    this.#arm();
  }
}

/** One for all, as the system's clocks and timers are. */
export const runningTime = new RunningTime();
