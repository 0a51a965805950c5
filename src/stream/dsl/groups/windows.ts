/** Defines and validates tumbling, hopping, sliding, session and unlimited windows. Also parses the DSL's durations. */

import { parseDuration } from "../../../common/config/units.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { checked } from "../options.ts";
import { checkArguments } from "../../../common/core/input/options.ts";

/** Milliseconds, or text such as `500ms`, `10s`, `5m`, `1h`, `7d`. */
export type Duration = number | string;

export interface WindowOptions {
  /** How long a window still accepts late records after it has ended. Defaults to 0. */
  readonly grace?: Duration;
  /**
   * When a window emits its value: after every update ("onUpdate", the default), or a single time when stream time
   * closes it ("onClose").
   */
  readonly emit?: "onUpdate" | "onClose";
}

interface Window {
  readonly graceMs: number;
  readonly onClose: boolean;
}

/** Fixed-size windows. A new window begins every `advanceMs`. */
export interface TimeWindows extends Window {
  readonly kind: "time";
  readonly sizeMs: number;
  readonly advanceMs: number;
  /** The time at which the earliest possible window starts, in Unix milliseconds. */
  readonly startMs: number;
}

/** Sliding windows: one window for each set of records whose timestamps differ by at most `differenceMs`. */
export interface SlidingWindows extends Window {
  readonly kind: "sliding";
  readonly differenceMs: number;
}

/** Session windows: a window grows with each record, and ends after `gapMs` without records. */
export interface SessionWindows extends Window {
  readonly kind: "session";
  readonly gapMs: number;
}

export type Windows = TimeWindows | SlidingWindows | SessionWindows;

/**
 * A key in one window. For a time window, `end` is exclusive; for a sliding window, it is inclusive. For a session,
 * `end` is the timestamp of its last record.
 */
export interface Windowed<K> {
  readonly key: K;
  /** The start of the window, in Unix milliseconds. */
  readonly start: number;
  readonly end: number;
}

export function msOf(duration: Duration, what: string, least = 0): number {
  const ms = typeof duration === "number" ? duration : parseDuration(String(duration));
  if (ms !== null && Number.isSafeInteger(ms) && ms >= least) return ms;
  const given = typeof duration === "object" && duration !== null ? "(an object)" : `"${duration}"`;
  throw new UsageError(
    `${what}: invalid duration ${given}; expected at least ${least} ms, such as 500ms or 5m`,
  );
}

function windowOf(options: WindowOptions): Window {
  const { grace = 0, emit = "onUpdate" } = checked("window", options, ["grace", "emit"]);
  if (emit !== "onUpdate" && emit !== "onClose") {
    throw new UsageError(`emit: unknown value "${emit}"; expected onUpdate or onClose`);
  }
  return { graceMs: msOf(grace, "grace"), onClose: emit === "onClose" };
}

/** Adjacent windows that do not overlap. Each record belongs to exactly one window. */
export function tumbling(size: Duration, options: WindowOptions = {}): TimeWindows {
  checkArguments("tumbling", arguments, 2);
  return hopping(size, size, options);
}

/** Fixed-size windows that begin at intervals of `advance`. A record belongs to several windows. */
export function hopping(size: Duration, advance: Duration, options: WindowOptions = {}): TimeWindows {
  checkArguments("hopping", arguments, 3);
  const sizeMs = msOf(size, "window", 1);
  const advanceMs = msOf(advance, "advance", 1);
  if (advanceMs > sizeMs) {
    throw new UsageError(
      `the window advance of ${advanceMs} ms is larger than the window size of ${sizeMs} ms`,
    );
  }
  return { kind: "time", sizeMs, advanceMs, startMs: 0, ...windowOf(options) };
}

/** Returns a single window that never ends. It includes all records from `start` (Unix milliseconds) on. */
export function unlimited(options: { readonly start?: number } = {}): TimeWindows {
  checkArguments("unlimited", arguments, 1);
  const { start = 0 } = checked("unlimited", options, ["start"]);
  if (!Number.isSafeInteger(start) || start < 0) {
    throw new UsageError(`unlimited(): invalid start time ${start}; expected milliseconds since 1970`);
  }
  const sizeMs = Number.MAX_SAFE_INTEGER - start;
  return { kind: "time", sizeMs, advanceMs: sizeMs, startMs: start, ...windowOf({}) };
}

/** Returns sliding windows: one window for each set of records whose timestamps differ by at most `difference`. */
export function sliding(difference: Duration, options: WindowOptions = {}): SlidingWindows {
  checkArguments("sliding", arguments, 2);
  return { kind: "sliding", differenceMs: msOf(difference, "difference"), ...windowOf(options) };
}

/** Windows that end when a key has had no record for `gap`. */
export function session(gap: Duration, options: WindowOptions = {}): SessionWindows {
  checkArguments("session", arguments, 2);
  return { kind: "session", gapMs: msOf(gap, "gap", 1), ...windowOf(options) };
}
