/** Detects a `close` that a job calls, which must not wait for that job. */

import { AsyncLocalStorage } from "node:async_hooks";

/** The worker and the client that wait for the calling job; empty after its end. */
const owners = new AsyncLocalStorage<Set<object>>();

/** Runs a job that `waiting` wait for when they close. */
export async function runAsJobOf<T>(waiting: readonly object[], run: () => Promise<T>): Promise<T> {
  const own = new Set(waiting);
  try {
    return await owners.run(own, run);
  } finally {
    own.clear();
  }
}

/** Calls `close` and waits for it, unless the caller is a running job of `owner`. */
export function closeOwner(owner: object, close: () => Promise<void>): Promise<void> {
  if (!owners.getStore()?.has(owner)) return close();
  void owners.run(new Set(), close);
  return Promise.resolve();
}
