/** Converts the bytes of keys, values and headers to JSON fields, for REST responses that return records. */

import { isUtf8 } from "node:buffer";
import { CHUNK_BYTES } from "../../../json.ts";
import { LongString } from "../../../../../common/core/text/long_string.ts";
import type { Json } from "../../../../admin/schema.ts";
import { jsonBytes } from "../../../../admin/records/record_fields.ts";
import { parseGiven } from "../../../../../common/core/text/exact_json.ts";

/** The size limit for parsing a key or value as JSON. Parsing a larger one would block the broker for too long. */
const MAX_PARSED_BYTES = 4_194_304;

/**
 * The formats for showing bytes. "text" shows UTF-8 bytes as text. "json" also parses them if they are valid JSON.
 * "base64" always shows base64.
 */
export const valueFormats = ["text", "json", "base64"] as const;
export type ValueFormat = (typeof valueFormats)[number];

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
  if (format === "base64") return { [`${name}Base64`]: bytes.toBase64() };
  const shown = jsonBytes(name, bytes);
  const text = shown[name];
  return format === "json" && typeof text === "string" ? parsedFields(name, text) : shown;
}

/**
 * Returns `text` in the field `name`, parsed if it is JSON. Adds the original text in a field with the suffix `Text` if
 * producing the parsed value would store different bytes, for example because of whitespace or a number that a double
 * cannot hold.
 */
function parsedFields(name: string, text: string): { readonly [field: string]: Json } {
  // A quick check before parsing: most texts are not JSON, and throwing a parse error is slow.
  if (!/^\s*[[{"\d\-tfn]/.test(text)) return { [name]: text };
  try {
    const value = parseGiven(text) as Json;
    // Only a tombstone has a null value.
    if (value === null) return { [name]: text };
    const isExact = typeof value !== "string" && JSON.stringify(JSON.parse(text)) === text;
    return isExact ? { [name]: value } : { [name]: value, [`${name}Text`]: text };
  } catch {
    return { [name]: text };
  }
}
