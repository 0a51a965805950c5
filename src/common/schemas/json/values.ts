/** Parses JSON into JavaScript values without rounding numbers. */

import { isFields, parseExact, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { Decimal, fitsNumber, isPrintedDouble } from "../decimal.ts";

/** Matches every number that JavaScript may round, and also such digits inside strings. */
const LONG_NUMBER = /[\d.]{16,}(?:e[+-]?\d+)?|\de[+-]?\d{3}/gi;

const isLargeInteger = (text: string) => /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text));

function withExactNumbers(value: unknown, isNumber: (text: string) => boolean): unknown {
  if (typeof value === "number" || value instanceof WrittenNumber) {
    const text = typeof value === "number" ? String(value) : value.text;
    if (isLargeInteger(text)) return BigInt(text);
    return typeof value === "number" || isNumber(text) ? plainNumber(value) : new Decimal(text);
  }
  if (Array.isArray(value)) return value.map((one) => withExactNumbers(one, isNumber));
  if (!isFields(value)) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [name, withExactNumbers(one, isNumber)]),
  );
}

/**
 * Parses JSON from any program. An integer from 2^53 on is a bigint. Any other number that JavaScript would round is a
 * Decimal, unless it is a double that was printed with more digits than it needs.
 */
export const exactValueOf = (json: string): unknown => parse(json, isPrintedDouble);

/** Like {@link exactValueOf}, for JSON whose doubles Sluice has printed. All longer numbers in it are decimals. */
export const ownValueOf = (json: string): unknown => parse(json, fitsNumber);

function parse(json: string, isNumber: (text: string) => boolean): unknown {
  const mayRound = json.match(LONG_NUMBER)?.some((text) =>
    String(Number(text)) !== text || isLargeInteger(text)
  );
  return mayRound ? withExactNumbers(parseExact(json), isNumber) : JSON.parse(json);
}
