/** The options of `suppress`, which delays the changes of a table. */

import { UsageError } from "../../common/core/errors.ts";
import type { Suppressed } from "../steps/suppress.ts";
import { checkArguments, checked } from "./options.ts";
import { type Duration, msOf } from "./groups/windows.ts";

/** Limits for the buffer of suppressed changes. An omitted limit means unlimited. */
export interface BufferOptions {
  readonly maxRecords?: number;
  readonly maxBytes?: number;
}

/** Passes on only the final result of each window. The task fails when the buffer has no room for more windows. */
export function untilWindowCloses(
  options: BufferOptions = {},
): (closesAfterMs: number | undefined) => Suppressed {
  checkArguments("untilWindowCloses", arguments, 1);
  return (closesAfterMs) => {
    if (closesAfterMs === undefined) {
      throw new UsageError(
        "suppress: untilWindowCloses() requires a windowed table; call windowedBy() before the aggregation",
      );
    }
    return { until: "windowCloses", ms: closesAfterMs, ...limits(options), emitsEarly: false };
  };
}

/**
 * Passes on at most one change per key in each period of length `limit`. When the buffer is full, the oldest changes
 * are passed on early.
 */
export function untilTimeLimit(limit: Duration, options: BufferOptions = {}): Suppressed {
  checkArguments("untilTimeLimit", arguments, 2);
  return { until: "timeLimit", ms: msOf(limit, "suppress"), ...limits(options), emitsEarly: true };
}

function limits(options: BufferOptions) {
  const { maxRecords = Infinity, maxBytes = Infinity } = checked("suppress", options, [
    "maxRecords",
    "maxBytes",
  ]);
  return { maxRecords, maxBytes };
}
