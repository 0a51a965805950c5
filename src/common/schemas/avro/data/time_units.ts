/**
 * Finds numbers that are written to a time field in another unit than its own. A number does not carry its unit, so one
 * that is copied from `timestamp-micros` to `timestamp-nanos` becomes a time in 1970. This is a heuristic: the encoder
 * reports the result as a warning, and does not convert the number.
 */

import { WrittenNumber } from "../../../core/text/exact_json.ts";
import type { PrimitiveType } from "../types.ts";

const UNITS = [["millis", 1], ["micros", 1e3], ["nanos", 1e6]] as const;
/** A number that one unit puts in these years is, in the other units, before April 1970 or after the year 9999. */
const [FIRST_MS, LAST_MS] = [Date.UTC(1980, 0), Date.UTC(2200, 0)];
const DAY_MS = 86_400_000;

export const UNIT_HINT =
  "convert it to the field's unit (a bigint for a long, a number for an int), or write the time as text";

/** Returns a sentence if `value` looks like a time in another unit than that of `type`; otherwise null. */
export function unitMistakeOf(type: PrimitiveType, given: unknown, isTyped: boolean): string | null {
  const value = given instanceof WrittenNumber ? Number(given.text) : given;
  const logical = type.attributes.get("logicalType");
  if (typeof logical !== "string" || (typeof value !== "bigint" && typeof value !== "number")) return null;
  const unit = /^(local-)?timestamp-/.test(logical)
    ? unitOfTimestamp(Number(value))
    : isTyped && /^time-(millis|micros)$/.test(logical)
    ? unitOfTime(value)
    : undefined;
  if (unit === undefined || logical.endsWith(unit)) return null;
  return `the number ${value} looks like a time in ${unit}, but is written as ${logical}`;
}

const unitOfTimestamp = (count: number) =>
  UNITS.find(([, perMs]) => count >= FIRST_MS * perMs && count < LAST_MS * perMs)?.[0];

/** The size of a time of day says little. But a typed `time-millis` is a number, and a `time-micros` is a bigint. */
function unitOfTime(value: number | bigint): string | undefined {
  return value <= 0 ? undefined : typeof value === "number" && value < DAY_MS ? "millis" : "micros";
}
