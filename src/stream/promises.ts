/** Refuses promises from functions that must be synchronous. */

import { UsageError } from "../core/errors.ts";

/** Also detects a promise of another realm, as in Jest. */
function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" &&
    typeof (value as Partial<PromiseLike<unknown>> | null)?.then === "function";
}

/**
 * Returns the result of an operator's function. Throws for a promise: it would pass every filter, and the next operator
 * would get it as a value.
 */
export function settled<T>(result: T, operator: string): T {
  if (isPromise(result)) refusePromise(result, `the result of ${operator}`);
  return result;
}

/** Throws for a promise: nothing would wait for it or handle its errors. */
export function refusePromise(value: unknown, what: string): void {
  if (!isPromise(value)) return;
  value.then(undefined, () => {});
  throw new UsageError(`${what} is a promise, which is not awaited; in a stream program, use mapAsync or mapValuesAsync`);
}
