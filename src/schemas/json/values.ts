/** Parses JSON into JavaScript values without rounding numbers, and finds the numbers that JSON.parse may round. */

import { isFields, parseExact, plainNumber, WrittenNumber } from "../../core/text/exact_json.ts";
import { Decimal, fitsNumber } from "../decimal.ts";

/** Converts the numbers of a value from `parseExact`. */
function mapNumbers(value: unknown, convert: (number: number | WrittenNumber) => unknown): unknown {
  if (typeof value === "number" || value instanceof WrittenNumber) return convert(value);
  if (Array.isArray(value)) return value.map((one) => mapNumbers(one, convert));
  if (!isFields(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapNumbers(one, convert)]));
}

/** Parses JSON. An integer from 2^53 on is a bigint, and any other number that JavaScript would round is a Decimal. */
export function typedValueOf(json: string): unknown {
  return mapNumbers(parseExact(json), (number) => {
    const text = typeof number === "number" ? String(number) : number.text;
    if (/^-?\d+$/.test(text) && !Number.isSafeInteger(Number(text))) return BigInt(text);
    return typeof number === "number" || fitsNumber(text) ? plainNumber(number) : new Decimal(text);
  });
}

/** Calls `visit` with the text of each number in `json` that JavaScript may round. */
export function eachLongNumber(json: string, visit: (text: string) => void): void {
  if (!/\d(?:[eE]|[\d.]{15})/.test(json)) return;
  mapNumbers(parseExact(json), (number) => number instanceof WrittenNumber && visit(number.text));
}
