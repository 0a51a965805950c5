/** Reads the durations and delays that applications pass, so that all options of one kind take the same values. */

import type { Duration } from "./index.d.cts";
import { UsageError } from "../../common/core/errors.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import { msOf } from "../../stream/dsl/groups/windows.ts";

/** About 23 days. Timers and protocol fields have 32 bits, and some timeouts are added to others. */
const LONGEST_TIMEOUT_MS = 2_000_000_000;

/** A fraction is rounded up, because callers that add jitter pass fractions. */
export function durationMsOf(duration: Duration, what: string, least = 0): number {
  return msOf(typeof duration === "number" && duration > 0 ? Math.ceil(duration) : duration, what, least);
}

/** Like {@link durationMsOf}, for a time limit. It accepts `Infinity`, and caps the result at about 23 days. */
export function timeoutMsOf(timeout: Duration, what: string, least = 1): number {
  return Math.min(timeout === Infinity ? Infinity : durationMsOf(timeout, what, least), LONGEST_TIMEOUT_MS);
}

/** Returns the milliseconds from `nowMs` to the end of a delay; 0 if it has passed, as with `dueMs - Date.now()`. */
export function delayMsOf(delay: Duration | Date, what: string, nowMs: number): number {
  const isDate = typeOf(delay) === "Date";
  if (isDate && Number.isNaN(Number(delay))) throw new UsageError(`${what}: invalid date`);
  const duration = isDate ? Number(delay) - nowMs : delay as Duration;
  return typeof duration === "number" && duration < 0 ? 0 : durationMsOf(duration, what);
}
