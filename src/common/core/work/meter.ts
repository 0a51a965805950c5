/** Measures the time that work takes on the event loop, so that it can be charged to a quota. */

import type { Steps } from "./steps.ts";

/** The account of the user for whom work is done. */
export interface WorkMeter {
  /** False while no quota could apply. Measuring can then be skipped. */
  readonly isActive: boolean;
  /** Runs `task`, and charges its duration. A call inside another call charges nothing more. */
  measure<T>(task: () => T): T;
  /** Returns a promise if the charges so far exceed the quota. The work must await it before it continues. */
  pause(): Promise<void> | null;
}

/** Wraps `steps`, so that each step is charged to `meter`, and waits while the quota is exceeded. */
export function* metered<R>(steps: Steps<R>, meter: Pick<WorkMeter, "measure" | "pause">): Steps<R> {
  const resume = () => steps.next();
  let next = resume;
  while (true) {
    const step = meter.measure(next);
    if (step.done === true) return step.value;
    next = resume;
    try {
      yield step.value ?? meter.pause() ?? undefined;
    } catch (error) {
      next = () => steps.throw(error);
    }
  }
}

/** Starts `task` when the quota allows it, and charges the part of it that runs at once. */
export function inAccount<T>(meter: WorkMeter | undefined, task: () => Promise<T>): Promise<T> {
  if (meter?.isActive !== true) return task();
  return meter.pause()?.then(() => meter.measure(task)) ?? meter.measure(task);
}

/** Runs `task`, and charges it if there is a meter. */
export function charged<T>(meter: WorkMeter | undefined, task: () => T): T {
  return meter === undefined ? task() : meter.measure(task);
}
