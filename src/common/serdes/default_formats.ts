/**
 * The formats of keys and values for which the application names none. Strings and bytes are written unchanged, and
 * everything else as JSON. A reader parses a value that is valid JSON, and takes a key as text. Where that would give
 * another type, a header states the type.
 */

import { isUtf8 } from "node:buffer";
import { fitsNumber, isPrintedDouble } from "../schemas/decimal.ts";
import { exactValueOf, ownValueOf } from "../schemas/json/values.ts";
import { typeOf } from "../schemas/typed.ts";
import { type RecordPart, type StatedType, statedTypeIn, TYPE_HEADERS } from "../schemas/wire_format.ts";
import { type AnySerde, type Header, isBytes, plainSerde, textOrBytes } from "./serde.ts";
import { bytesOfText } from "./small_bytes.ts";
import { isJson } from "./values.ts";

/** Matches all valid JSON, and little other text, so that ordinary text costs no exception. */
const MAY_BE_JSON = /^\s*(?:[[{"]|(?:true|false|null|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?)\s*$)/;

/** Parses valid JSON. Anything else is text, or bytes if it is not UTF-8. */
function parsedOrPlain(bytes: Uint8Array, parse: (json: string) => unknown): unknown {
  const text = textOrBytes(bytes);
  if (typeof text !== "string" || !MAY_BE_JSON.test(text)) return text;
  try {
    return parse(text);
  } catch {
    return text;
  }
}

/** How each type of a header is read. Bytes that do not fit it, as after an edit, are read as if there were none. */
const READERS: Readonly<Record<StatedType, (bytes: Uint8Array) => unknown>> = {
  text: textOrBytes,
  bytes: (bytes) => bytes.slice(),
  json: (bytes) => parsedOrPlain(bytes, exactValueOf),
  doubles: (bytes) => parsedOrPlain(bytes, JSON.parse),
  decimals: (bytes) => parsedOrPlain(bytes, ownValueOf),
};

export const readAsType = (type: StatedType, bytes: Uint8Array): unknown => READERS[type](bytes);

/** Returns a serde that reads a key or value as its type header states, and otherwise with `unstated`. */
export function withStatedTypes(part: RecordPart, unstated: AnySerde["deserialize"]): AnySerde {
  return {
    serialize: plainSerde.serialize,
    deserialize(bytes, topic, headers) {
      const type = headers && statedTypeIn(part, headers);
      return type ? readAsType(type, bytes) : unstated(bytes, topic);
    },
  };
}

export const DEFAULT_SERDES: Readonly<Record<RecordPart, AnySerde>> = {
  key: withStatedTypes("key", textOrBytes),
  value: withStatedTypes("value", (bytes) => parsedOrPlain(bytes, exactValueOf)),
};

/** A number that JSON prints like an integer that is too large for a number. */
const LARGE_DOUBLE = 1;
const DECIMAL_LIKE_DOUBLE = 2;

/** Returns the kinds of numbers in a value that a reader would take for another type, as a set of bits. */
function ambiguousNumbersIn(value: unknown): number {
  if (typeof value === "number") return Math.abs(value) > Number.MAX_SAFE_INTEGER ? LARGE_DOUBLE : 0;
  if (typeof value !== "object" || value === null) return 0;
  let found = 0;
  if (Array.isArray(value)) {
    for (let index = 0; index < value.length; index++) found |= ambiguousNumbersIn(value[index]);
    return found;
  }
  if (Object.getPrototypeOf(value) !== Object.prototype) {
    if (ArrayBuffer.isView(value)) return 0;
    if (typeOf(value) === "SluiceDecimal") {
      return !fitsNumber(String(value)) && isPrintedDouble(String(value)) ? DECIMAL_LIKE_DOUBLE : 0;
    }
  }
  for (const name in value) found |= ambiguousNumbersIn(value[name as keyof object]);
  return found;
}

/** Returns the type that a header must state for `given`; null if the default format needs none. */
export function typeToState(part: RecordPart, given: unknown): StatedType | null {
  if (typeof given === "string") {
    return part === "value" && MAY_BE_JSON.test(given) ? "text" : null;
  }
  if (isBytes(given)) return isUtf8(given) ? "bytes" : null;
  const ambiguous = ambiguousNumbersIn(given);
  if (ambiguous & LARGE_DOUBLE && isJson(given)) return "doubles";
  if (ambiguous & DECIMAL_LIKE_DOUBLE) return "decimals";
  return part === "key" ? "json" : null;
}

/** Returns the header without which the default format would read `given` back as another type; null if none is needed. */
export function typeHeaderOf(part: RecordPart, given: unknown): Header | null {
  const type = typeToState(part, given);
  return type === null ? null : headerOfType(part, type);
}

export function headerOfType(part: RecordPart, type: StatedType): Header {
  return { key: TYPE_HEADERS[part], value: bytesOfText(type) };
}
