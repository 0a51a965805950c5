/** Parses the JSON text of a key or value that is to be encoded. */

import { messageOf } from "../../core/errors.ts";
import {
  checkNesting,
  endOfString,
  MAX_NESTING,
  parseDigits,
  repeatedName,
  WrittenNumber,
} from "../../core/text/exact_json.ts";
import { SchemaError } from "../schema.ts";

const QUOTE = 0x22;
const MINUS = 0x2d;
const POINT = 0x2e;
const ZERO = 0x30;
const COLON = 0x3a;
/** JavaScript prints any number of up to 15 digits as it was written, apart from its zeros and exponent. */
const MAX_PLAIN_LENGTH = 15;

const isDigit = (code: number) => code >= ZERO && code <= ZERO + 9;

/** Like `parseExact`, but also refuses an object that has a name twice. Throws {@link SchemaError}. */
export function parsedJson(json: string): unknown {
  let members = 0;
  let brackets = 0;
  let keepsDigits = true;
  for (let at = 0; at < json.length; at++) {
    const code = json.charCodeAt(at);
    if (code === QUOTE) at = endOfString(json, at + 1);
    else if (code === COLON) members++;
    else if (code === 0x5b || code === 0x7b) brackets++;
    else if (code === MINUS || isDigit(code)) {
      const end = endOfNumber(json, at + 1);
      keepsDigits &&= isPrintedAsWritten(json, at, end);
      at = end - 1;
    }
  }
  let value: unknown;
  try {
    if (brackets > MAX_NESTING) checkNesting(json);
    value = keepsDigits ? JSON.parse(json) : parseDigits(json);
  } catch (error) {
    throw new SchemaError(`The value is not JSON: ${messageOf(error)}`);
  }
  if (members === memberCount(value)) return value;
  throw new SchemaError(
    `The value has the name ${JSON.stringify(repeatedName(json, Infinity))} twice in one object`,
  );
}

/** Returns the end of a number's digits and point. An exponent begins there. */
function endOfNumber(json: string, from: number): number {
  let at = from;
  while (at < json.length && (isDigit(json.charCodeAt(at)) || json.charCodeAt(at) === POINT)) at++;
  return at;
}

function isPrintedAsWritten(json: string, from: number, to: number): boolean {
  if (to < json.length && (json.charCodeAt(to) | 0x20) === 0x65) return false; // e or E
  const first = json.charCodeAt(from) === MINUS ? from + 1 : from;
  const isTiny = json.charCodeAt(first) === ZERO && json.startsWith("0.000000", first);
  if (to - first > MAX_PLAIN_LENGTH || isTiny) {
    const written = json.slice(from, to);
    return String(Number(written)) === written;
  }
  if (json.charCodeAt(to - 1) !== ZERO) return true;
  for (let at = first; at < to; at++) if (json.charCodeAt(at) === POINT) return false;
  return first === from || to - first > 1; // -0
}

function memberCount(value: unknown): number {
  if (typeof value !== "object" || value === null || value instanceof WrittenNumber) return 0;
  let count = 0;
  if (Array.isArray(value)) { for (const item of value) count += memberCount(item); }
  else for (const name in value) count += 1 + memberCount((value as Record<string, unknown>)[name]);
  return count;
}
