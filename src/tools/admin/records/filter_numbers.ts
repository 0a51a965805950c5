/**
 * Comparison and arithmetic for record filters. They work as in JavaScript, except that "long" numbers, which a double
 * would round, keep their digits. These include decimals as well as 64-bit integers.
 */

import { plainNumber, WrittenNumber } from "../../../common/core/text/exact_json.ts";
import { Decimal, fitsNumber, isDecimal } from "../../../common/schemas/decimal.ts";

/** A long integer is a `bigint`, and any other number that JavaScript would round is a {@link WrittenNumber}. */
type Numeric = number | bigint | WrittenNumber;

/** Longer numbers are rounded, so that the time of an operation stays bounded. */
const MAX_DIGITS = 400;
/** A quotient that does not end is cut off after at least this many digits. */
const QUOTIENT_DIGITS = 40;

const isBounded = (text: string) =>
  text.length <= MAX_DIGITS && !/e[+-]?\d{3}/i.test(text) && isDecimal(text);

export function numberOf(text: string): Numeric {
  const rounded = Number(text);
  if (text.length < 16 || !isBounded(text)) return rounded;
  if (/^-?\d+$/.test(text)) return Number.isSafeInteger(rounded) ? rounded : BigInt(text);
  return fitsNumber(text) ? rounded : new WrittenNumber(text);
}

export const isLong = (value: unknown) => typeof value === "bigint" || value instanceof WrittenNumber;
export const isNumeric = (value: unknown) => typeof value === "number" || isLong(value);

/** Converts an operand of arithmetic to a number. */
export function numeric(value: unknown): Numeric {
  return isLong(value) ? value : typeof value === "string" ? numberOf(value) : Number(value);
}

/** Returns two numbers as integers of the same scale; null if one is not finite or too long. */
function scaled(a: Numeric, b: Numeric): [bigint, bigint, scale: number] | null {
  const texts = [a, b].map((one) => one instanceof WrittenNumber ? one.text : String(one));
  if (!texts.every(isBounded)) return null;
  const [one, two] = texts.map((text) => new Decimal(text)) as [Decimal, Decimal];
  const scale = Math.max(one.scale, two.scale);
  const integer = (decimal: Decimal) => decimal.unscaled * 10n ** BigInt(scale - decimal.scale);
  return [integer(one), integer(two), scale];
}

const nearest = (value: unknown) => Number(plainNumber(value));

/** Makes a comparison see all digits of a long number, also of one in a text that is compared with a number. */
export function comparison(compare: (a: number, b: number) => boolean) {
  return (left: unknown, right: unknown): boolean => {
    if (typeof left === "number" && typeof right === "number") return compare(left, right);
    const [a, b] = isNumeric(left) || isNumeric(right)
      ? [left, right].map((one) => typeof one === "string" ? numberOf(one) : one)
      : [left, right];
    const exact = (isLong(a) || isLong(b)) && isNumeric(a) && isNumeric(b) && scaled(a, b);
    // JavaScript's operators take bigints as they take numbers.
    const [one, two] = exact || [plainNumber(a), plainNumber(b)];
    return compare(one as number, two as number);
  };
}

/** Calculates with two integers of one scale. Returns the result with its scale, or null for a division by zero. */
type Exact = (a: bigint, b: bigint, scale: number) => readonly [bigint, scale: number] | null;

/** Makes an operator keep all digits if an operand is long, or if integers give a long result. */
function arithmetic(operate: (a: number, b: number) => number, exactly: Exact) {
  return (left: unknown, right: unknown): Numeric => {
    const [a, b] = [numeric(left), numeric(right)];
    const rounded = operate(nearest(a), nearest(b));
    const overflows = Math.abs(rounded) > Number.MAX_SAFE_INTEGER && Number.isSafeInteger(a) &&
      Number.isSafeInteger(b);
    const operands = isLong(a) || isLong(b) || overflows ? scaled(a, b) : null;
    const result = operands && exactly(...operands);
    if (result === null) return rounded;
    const text = String(new Decimal(`${result[0]}e-${result[1]}`));
    return numberOf(text.includes(".") ? text.replace(/(?<!0)0+$/, "").replace(/\.$/, "") : text);
  };
}

export const add = arithmetic((a, b) => a + b, (a, b, scale) => [a + b, scale]);
export const subtract = arithmetic((a, b) => a - b, (a, b, scale) => [a - b, scale]);
export const multiply = arithmetic((a, b) => a * b, (a, b, scale) => [a * b, 2 * scale]);
export const remainder = arithmetic((a, b) => a % b, (a, b, scale) => b === 0n ? null : [a % b, scale]);
export const divide = arithmetic((a, b) => a / b, (a, b, scale) => {
  const digits = scale + QUOTIENT_DIGITS + String(b).length;
  return b === 0n ? null : [a * 10n ** BigInt(digits) / b, digits];
});
