/** Finds the shortest decimal form of a 32-bit float, and detects precision loss in float and double fields. */

import { WrittenNumber } from "../core/text/exact_json.ts";
import { Decimal, DOUBLE_DIGITS, fitsNumber, isDecimal } from "./decimal.ts";
import { typeOf } from "./typed.ts";

/** Returns the number with the fewest digits that rounds to the same 32-bit float. */
export function shortestFloat(float: number): number {
  if (float === 0) return float;
  // Two numbers of up to 6 digits never round to the same float, so a price needs no search.
  const thousandths = Math.round(float * 1000) / 1000;
  if (Math.abs(float) < 1000 && Math.fround(thousandths) === float) return thousandths;
  // Trying fewer than 6 digits is normally needless: `Number` drops trailing zeros, so 1.50000 becomes 1.5.
  for (let digits = Math.abs(float) < 2 ** -126 ? 1 : 6; digits < 9; digits++) {
    const short = Number(float.toPrecision(digits));
    if (Math.fround(short) === float) return short;
  }
  return float;
}

export interface Rounding {
  readonly text: string;
  /** Whether the number is exact, like a `Decimal`, and so must be refused. Rounding a double is only worth a warning. */
  readonly isRefused: boolean;
}

/**
 * Describes the digits that a number loses in a field of `type`; null if it loses none. `given` is a number of any
 * class, or the text of one.
 */
export function roundingOf(given: unknown, type: "float" | "double"): Rounding | null {
  // Small enough to be inlined: nearly all numbers are doubles already.
  return typeof given === "number" && type === "double" ? null : roundingOfDigits(given, type);
}

function roundingOfDigits(given: unknown, type: "float" | "double"): Rounding | null {
  const value = typeof given === "number"
    ? given
    : given instanceof WrittenNumber
    ? given.text
    : String(given);
  const stored = type === "float" ? Math.fround(Number(value)) : Number(value);
  if (stored === value || !Number.isFinite(stored)) return null;
  const shown = type === "float" ? shortestFloat(stored) : stored;
  if (shown === value) return null;
  // Protobuf's JSON allows texts such as ".5", which are no decimals.
  if (!isDecimal(String(value))) return null;
  if (shown === Number(value) && fitsNumber(String(value))) return null;
  const exact = new Decimal(value);
  const forms = [shown, stored, Number.isInteger(stored) ? BigInt(stored) : stored];
  if (forms.some((form) => exact.compare(form) === 0)) return null;
  const text = `the number ${String(value).slice(0, 60)} is rounded to ${shown} in a ${type}`;
  const isDouble = typeof given === "number" ||
    (typeOf(given) !== "SluiceDecimal" && typeof given !== "bigint" &&
      (exact.scale > 0
        ? String(exact.unscaled).replace(/^-|0+$/g, "").length <= DOUBLE_DIGITS
        : fitsNumber(String(value))));
  return isDouble
    ? { text, isRefused: false }
    : { text: `${text}; round it first, or give the field an exact type`, isRefused: true };
}

/** Whether a value is one of the strings for non-finite numbers, which JSON cannot represent. */
export function isNotFinite(value: unknown): boolean {
  return value === "NaN" || value === "Infinity" || value === "-Infinity";
}
