/**
 * Detects when a job calls `close` on its own worker or client. That call must not wait for the job, or it would
 * deadlock.
 */

import { AsyncLocalStorage } from "node:async_hooks";

const scopes = new AsyncLocalStorage<JobScope | null>();
let running = 0;

/** The time from the start of a job until {@link end}. */
export class JobScope {
  /** The objects whose `close` methods wait for this job; none after its end. */
  waiting: readonly object[];

  constructor(waiting: readonly object[]) {
    this.waiting = waiting;
    running++;
  }

  /** Calls the program's code. Whatever that code starts belongs to this job. */
  run<A extends unknown[], R>(task: (...args: A) => R, ...args: A): R {
    return scopes.run(this, task, ...args);
  }

  end(): void {
    this.waiting = [];
    // Before version 24, Node runs a hook for every promise, timer and write while a storage is enabled.
    if (--running === 0) scopes.disable();
  }
}

/** Calls `close` and waits for it, unless the caller is a running job of `owner`. */
export function closeOwner(owner: object, close: () => Promise<void>): Promise<void> {
  if (!scopes.getStore()?.waiting.includes(owner)) return close();
  void scopes.run(null, close);
  return Promise.resolve();
}
