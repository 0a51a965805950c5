/** Parses JSON into JavaScript values without rounding numbers. */

import { isFields, parseExact, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { Decimal, fitsNumber } from "../decimal.ts";

/** Matches every number that JavaScript may round, and also such digits inside strings. */
const LONG_NUMBER = /[\d.]{16,}(?:e[+-]?\d+)?|\de[+-]?\d{3}/gi;

const isLargeInteger = (text: string) => /^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text));

function withExactNumbers(value: unknown): unknown {
  if (typeof value === "number" || value instanceof WrittenNumber) {
    const text = typeof value === "number" ? String(value) : value.text;
    if (isLargeInteger(text)) return BigInt(text);
    return typeof value === "number" || fitsNumber(text) ? plainNumber(value) : new Decimal(text);
  }
  if (Array.isArray(value)) return value.map(withExactNumbers);
  if (!isFields(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, withExactNumbers(one)]));
}

/** Parses JSON. An integer from 2^53 on is a bigint, and any other number that JavaScript would round is a Decimal. */
export function exactValueOf(json: string): unknown {
  const mayRound = json.match(LONG_NUMBER)?.some((text) =>
    String(Number(text)) !== text || isLargeInteger(text)
  );
  return mayRound ? withExactNumbers(parseExact(json)) : JSON.parse(json);
}
