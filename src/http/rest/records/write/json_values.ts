/**
 * Converts between bytes and JSON values, in the same way as `sluice produce` and `sluice consume` with `--format
 * json`. A JSON string is stored as its UTF-8 bytes. Any other JSON value is stored as its JSON text. Binary data uses
 * a separate field in base64.
 */

import type { ProducerRecord } from "../../../../client/producer/options.ts";
import type { NewRecord } from "../record_json.ts";
import { isUtf8 } from "node:buffer";
import { CHUNK_BYTES, LongString } from "../../../json.ts";
import type { Json } from "../../../../admin/schema.ts";
import { InvalidValue } from "../../../../admin/schema.ts";
import { jsonBytes } from "../../../../admin/records/record_fields.ts";
import { parseGiven, printExact } from "../../../../core/text/exact_json.ts";
import { fromBase64, toBase64 } from "../../../../core/bytes/base64.ts";
import { encodeUtf8 } from "../../../../core/bytes/bytes.ts";

/** The size limit for parsing a key or value as JSON. Parsing a larger one would block the broker for too long. */
const MAX_PARSED_BYTES = 4_194_304;

/**
 * The formats for showing bytes. "text" shows UTF-8 bytes as text. "json" also parses them if they are valid JSON.
 * "base64" always shows base64.
 */
export const valueFormats = ["text", "json", "base64"] as const;
export type ValueFormat = (typeof valueFormats)[number];

/**
 * Returns the bytes of a field, given as either `value` or `base64`. Returns null if neither is given or `value` is
 * null.
 */
export function bytesOf(
  name: string,
  value: Json | Uint8Array | undefined,
  base64: string | undefined,
): Uint8Array | null {
  checkOneForm(name, value, base64);
  if (base64 !== undefined) return base64Bytes(`${name}Base64`, base64);
  if (value === undefined || value === null) return null;
  if (value instanceof Uint8Array) return value;
  const text = typeof value === "string" ? value : printExact(value);
  // Rejects unpaired surrogates. JSON escapes can express them, but UTF-8 cannot encode them.
  if (!text.isWellFormed()) throw new InvalidValue("contains an unpaired surrogate").inside(name);
  return encodeUtf8(text);
}

/** Throws `InvalidValue` if a field is given both as `value` and as `base64`. */
export function checkOneForm(name: string, value: unknown, base64: string | undefined): void {
  if (value === undefined || base64 === undefined) return;
  throw new InvalidValue(`conflicts with ${name}Base64; expected one of them`).inside(name);
}

function base64Bytes(name: string, text: string): Uint8Array {
  const bytes = fromBase64(text);
  if (bytes === null) throw new InvalidValue("is not base64").inside(name);
  return bytes;
}

/**
 * Returns an object with `bytes` in the field `name`. Bytes that are not text go into a field with the suffix `Base64`.
 */
export function shownBytes(
  name: string,
  bytes: Uint8Array | null,
  format: ValueFormat,
): { readonly [field: string]: Json } {
  if (bytes === null) return { [name]: null };
  if (bytes.length > (format === "json" ? MAX_PARSED_BYTES : CHUNK_BYTES)) {
    const isBase64 = format === "base64" || !isUtf8(bytes);
    const problem = format === "json" && !isBase64 &&
      { [`${name}Problem`]: `it is shown as text, because it has more than ${MAX_PARSED_BYTES} bytes` };
    return {
      [isBase64 ? `${name}Base64` : name]: new LongString(bytes, { isBase64 }) as unknown as Json,
      ...problem,
    };
  }
  if (format === "base64") return { [`${name}Base64`]: toBase64(bytes) };
  const shown = jsonBytes(name, bytes);
  const text = shown[name];
  return format === "json" && typeof text === "string" ? parsedFields(name, text) : shown;
}

/**
 * Shows a text parsed if it is JSON. Adds the text itself where the parsed value would be stored as other bytes, also
 * if only a JSON library that reads numbers as doubles would change them.
 */
function parsedFields(name: string, text: string): { readonly [field: string]: Json } {
  // A quick check before parsing: most texts are not JSON, and throwing a parse error is slow.
  if (!/^\s*[[{"\d\-tfn]/.test(text)) return { [name]: text };
  try {
    const value = parseGiven(text) as Json;
    const isExact = value !== null && typeof value !== "string" && JSON.stringify(JSON.parse(text)) === text;
    return isExact ? { [name]: value } : { [name]: value, [`${name}Text`]: text };
  } catch {
    return { [name]: text };
  }
}

const NO_HEADERS: NonNullable<ProducerRecord["headers"]> = [];

/** Converts the headers of a JSON record to bytes. Throws `InvalidValue`. */
export function headersOf(headers: NewRecord["headers"]): NonNullable<ProducerRecord["headers"]> {
  if (headers === undefined) return NO_HEADERS;
  return headers.map(({ key, value, valueBase64 }, index) => {
    try {
      return { key, value: bytesOf("value", value, valueBase64) };
    } catch (error) {
      throw error instanceof InvalidValue ? error.inside(index).inside("headers") : error;
    }
  });
}
