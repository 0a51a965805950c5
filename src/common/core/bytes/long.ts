/**
 * Represents Kafka's int64 at full precision: as a plain number if that is exact, and as a bigint otherwise. Nearly all
 * values are small. Each value has exactly one representation, so `===`, `<` and `>` work on any two.
 */

/** An int64: a number if its absolute value is at most 2^53-1, and a bigint otherwise. */
export type Long = number | bigint;

export const MIN_LONG: Long = -(2n ** 63n);
export const MAX_LONG: Long = 2n ** 63n - 1n;

/** The canonical form of an int64. A value that does not fit in 64 bits wraps around, as in Java. */
export function toLong(value: bigint): Long {
  const wrapped = BigInt.asIntN(64, value);
  const number = Number(wrapped);
  return Number.isSafeInteger(number) ? number : wrapped;
}

/**
 * Converts an int64 to the nearest number. Calls `Number(...)` only for a bigint, to avoid a problem in JavaScriptCore:
 * that engine endlessly recompiles code that subtracts from the result of `Number(...)`.
 */
export function toNumber(value: Long): number {
  return typeof value === "number" ? value : Number(value);
}

/**
 * Converts an integer to an int64, clamped to the int64 range. The clamping matters for the largest int64, 2^63-1,
 * which JavaScript rounds up to 2^63.
 */
export function nearestLong(value: number): Long {
  if (Number.isSafeInteger(value)) return value;
  return value >= 2 ** 63 ? MAX_LONG : value < -(2 ** 63) ? MIN_LONG : BigInt(value);
}

export function addLongs(a: Long, b: Long): Long {
  if (typeof a === "number" && typeof b === "number") {
    const sum = a + b;
    if (Number.isSafeInteger(sum)) return sum;
  }
  return toLong(BigInt(a) + BigInt(b));
}

export function subtractLongs(a: Long, b: Long): Long {
  if (typeof a === "number" && typeof b === "number") {
    const difference = a - b;
    if (Number.isSafeInteger(difference)) return difference;
  }
  return toLong(BigInt(a) - BigInt(b));
}

/** Parses decimal digits with an optional minus; null for anything else, and for values that do not fit in 64 bits. */
export function parseLong(text: string): Long | null {
  if (!/^-?\d{1,30}$/.test(text)) return null;
  const value = BigInt(text);
  return value === BigInt.asIntN(64, value) ? toLong(value) : null;
}
