/**
 * Detects when a job calls a `close` that waits for this job: that of its own worker or client, or that of a worker
 * whose job is closing this one's. Such a call must not wait, or it would deadlock.
 *
 * A job is a worker's handler call or a consumer's rebalance callback. `AsyncLocalStorage` identifies the calling job.
 * The file also isolates the async contexts of a worker's jobs from each other.
 */

import { AsyncLocalStorage } from "node:async_hooks";

const scopes = new AsyncLocalStorage<JobScope | null>();
/** The running jobs that wait for a `close`, and the objects that they close. */
const closing = new Map<JobScope, Set<object>>();
const NOBODY: readonly object[] = [];

/** The time from the start of a job until {@link end}. */
export class JobScope {
  /** The objects whose `close` methods wait for this job; none after its end. */
  waiting: readonly object[];

  constructor(waiting: readonly object[]) {
    this.waiting = waiting;
  }

  /** Calls the application's code. Whatever that code starts belongs to this job. */
  run<A extends unknown[], R>(task: (...args: A) => R, ...args: A): R {
    return scopes.run(this, task, ...args);
  }

  end(): void {
    this.waiting = NOBODY;
    if (closing.size > 0) closing.delete(this);
  }
}

/**
 * Returns a function that makes each call of `task` in its own copy of the present async context. A job would otherwise
 * get what the job before it has put into an `AsyncLocalStorage`.
 */
export function isolated<A, B, R>(task: (one: A, other: B) => R): (one: A, other: B) => R {
  const inPresentContext = AsyncLocalStorage.snapshot();
  return (one, other) => inPresentContext(task, one, other);
}

/**
 * Always calls `close`. Resolves at once if closing `owner` waits for the calling job, and otherwise when `close` ends.
 */
export function closeOwner(owner: object, close: () => Promise<void>): Promise<void> {
  const caller = scopes.getStore();
  if (!caller || caller.waiting.length === 0) return close();
  if (waitsFor(owner, caller)) {
    void scopes.run(null, close);
    return Promise.resolve();
  }
  closing.set(caller, (closing.get(caller) ?? new Set<object>()).add(owner));
  return close();
}

/**
 * Whether closing `owner` waits for `job`, directly or through other jobs. The recursion ends, because a wait that
 * would form a cycle is never recorded.
 */
function waitsFor(owner: object, job: JobScope): boolean {
  return job.waiting.includes(owner) ||
    [...closing].some(([other, closed]) =>
      other.waiting.includes(owner) && [...closed].some((next) => waitsFor(next, job))
    );
}
