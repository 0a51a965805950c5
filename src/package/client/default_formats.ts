/**
 * The formats of keys and values for which the application names none. Strings and bytes are written unchanged, and
 * everything else as JSON. Where a reader would take those bytes for another type, a header states the type.
 */

import { isUtf8 } from "node:buffer";
import type { RecordHeader } from "../../common/records/record.ts";
import { exactValueOf } from "../../common/schemas/json/values.ts";
import { type RecordPart, TYPE_HEADERS } from "../../common/schemas/wire_format.ts";
import {
  type AnySerde,
  isBytes,
  jsonSerde,
  jsonTextOf,
  plainSerde,
  textOrBytes,
} from "../../stream/serdes/serde.ts";
import { bytesOfText, textOfBytes } from "../../stream/serdes/small_bytes.ts";
import { isJson } from "../../stream/serdes/values.ts";

const STRUCTURE_START = /^\s*[[{]/;
const SCALAR = /^(?:true|false|null|-?\d[\d.e+-]*)$/;

/** Whether text is a boolean, null or a number that JavaScript prints in the same way. */
function isScalar(text: string): boolean {
  if (!SCALAR.test(text)) return false;
  if (/^[tfn]/.test(text)) return true;
  return String(Number(text)) === text && typeof exactValueOf(text) === "number";
}

/** Parses a JSON object, an array or a scalar. Any other text stays as it is. */
function parsedText(text: string): unknown {
  if (!STRUCTURE_START.test(text) && !isScalar(text)) return text;
  try {
    return exactValueOf(text);
  } catch {
    return text;
  }
}

function defaultSerde(part: RecordPart): AnySerde {
  return {
    serialize: plainSerde.serialize,
    deserialize(bytes, topic, headers) {
      const stated = headers?.findLast(({ key }) => key === TYPE_HEADERS[part])?.value;
      const type = stated && textOfBytes(stated);
      if (type === "bytes") return bytes.slice();
      if (type === "doubles") return JSON.parse(jsonTextOf(bytes));
      if (type === "json") return jsonSerde.deserialize(bytes, topic);
      const text = textOrBytes(bytes);
      return type === "text" || part === "key" || typeof text !== "string" ? text : parsedText(text);
    },
  };
}

export const DEFAULT_SERDES: Readonly<Record<RecordPart, AnySerde>> = {
  key: defaultSerde("key"),
  value: defaultSerde("value"),
};

/** "doubles" is JSON whose large integers were JavaScript numbers, and so must not become bigints. */
type StatedType = "text" | "bytes" | "json" | "doubles";

/** Whether a value has a number that JSON prints like an integer that is too large for a number. */
function hasLargeDouble(value: unknown): boolean {
  if (typeof value === "number") return Number.isInteger(value) && !Number.isSafeInteger(value);
  return typeof value === "object" && value !== null && Object.values(value).some(hasLargeDouble);
}

function typeToState(part: RecordPart, given: unknown, bytes: Uint8Array): StatedType | null {
  if (typeof given === "string") {
    return part === "value" && (STRUCTURE_START.test(given) || isScalar(given)) ? "text" : null;
  }
  if (isBytes(given)) return isUtf8(given) ? "bytes" : null;
  if (hasLargeDouble(given) && isJson(given)) return "doubles";
  if (part === "key") return "json";
  return bytes[0] === 0x7b || bytes[0] === 0x5b || isScalar(textOfBytes(bytes)) ? null : "json";
}

/** Returns the header without which the default format would read `given` back as another type; null if none is needed. */
export function typeHeaderOf(part: RecordPart, given: unknown, bytes: Uint8Array): RecordHeader | null {
  const type = typeToState(part, given, bytes);
  return type === null ? null : { key: TYPE_HEADERS[part], value: bytesOfText(type) };
}
