/** Works around a limit of the validator: it compares doubles, which cannot tell integers above 2^53 apart. */

import { splitNumber } from "../../core/text/exact_json.ts";

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|[\d.][\d.eE+-]*/g;

/** Returns the absolute values of all numbers in a JSON text that are at least 2^53. */
export function largeNumbersIn(json: string): bigint[] {
  return (json.match(STRING_OR_NUMBER) ?? []).flatMap((token) => magnitudeOf(token) ?? []);
}

function magnitudeOf(token: string): bigint | undefined {
  const number = Number(token);
  if (number >= 2 ** 53 && number < Infinity) return BigInt(/^\d+$/.test(token) ? token : number);
  return undefined;
}

/**
 * Creates substitutes for large numbers that would round to the same double. Returns null if no two numbers collide.
 * - `put` replaces the large numbers in a JSON text with distinct doubles that sort in the same order.
 * - `takeBack` restores the original numbers in an error message.
 */
export function standInsFor(json: string, ofSchema: readonly bigint[]) {
  if (!/\d{16}/.test(json)) return null;
  const sorted = [...new Set([...ofSchema, ...largeNumbersIn(json)])].sort((a, b) => a < b ? -1 : 1);
  if (new Set(sorted.map(Number)).size === sorted.length) return null;
  const standIns = new Map<unknown, string>(sorted.map((one, rank) => [one, String(2 ** 53 + 2 * rank)]));
  return {
    put: (text: string) =>
      text.replace(STRING_OR_NUMBER, (token) => standIns.get(magnitudeOf(token)) ?? token),
    takeBack: (text: string) =>
      text.replace(/\d{16}/g, (one) => `${sorted[(Number(one) - 2 ** 53) / 2] ?? one}`),
  };
}

/** Detects fractions that parsing rounds away, as in 1.00000000000000000001. They are errors in integer fields. */
export function lostFractionIn(json: string, check: (value: unknown) => string | null): string | null {
  if (!/[\d.]{17}|\d[eE]-/.test(json)) return null;
  const isLost = (token: string) => Number.isInteger(Number(token)) && splitNumber(token).hasFraction;
  const marked = json.replace(STRING_OR_NUMBER, (token) => isLost(token) ? "0.1234321" : token);
  const problem = marked === json ? null : check(JSON.parse(marked));
  const found = /^(.*) is -?0\.1234321(, but must be of type [a-z ]+)$/s.exec(problem ?? "");
  return found && `${found[1]} has a fraction${found[2]}`;
}
