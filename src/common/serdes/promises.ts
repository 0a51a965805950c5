/** Refuses promises from functions that must be synchronous. */

import { UsageError } from "../core/errors.ts";

/**
 * Whether `value` is a promise. Checks for a `then` method, so that it also detects promises from another JavaScript
 * realm, as in Jest.
 */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" &&
    typeof (value as Partial<PromiseLike<unknown>> | null)?.then === "function";
}

/**
 * Returns the result of a user's function, and throws if that result is a promise. Without this check, a filter would
 * treat the promise as true, and other operators would pass the promise on as a value.
 */
export function settled<T>(result: T, operator: string): T {
  if (isPromise(result)) refusePromise(result, `the result of ${operator}`);
  return result;
}

/** Throws if the value is a promise, because nothing would await it or handle its errors. */
export function refusePromise(value: unknown, what: string): void {
  if (!isPromise(value)) return;
  value.then(undefined, () => {});
  throw new UsageError(
    `${what} is a promise, which is not supported; use mapAsync or mapValuesAsync for asynchronous code`,
  );
}
