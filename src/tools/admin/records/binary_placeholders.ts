/** The texts that stand for binary data in exported records. */

import { printExact } from "../../../common/core/text/exact_json.ts";
import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";

/**
 * The fields `key` and `value` have these texts if the bytes are in base64. If they were missing, a filter such as
 * `jq '{key, value}'` would make them null, and turn the record into a tombstone.
 */
export const BINARY_PLACEHOLDERS = {
  key: "<binary: see keyBase64>",
  value: "<binary: see valueBase64>",
} as const;

/** The first byte of a placeholder. */
export const LESS_THAN = 0x3c;

const TEXTS = Object.values(BINARY_PLACEHOLDERS);
const ENCODED = TEXTS.map((text) => encodeUtf8(text));

export function isPlaceholderAt(bytes: Uint8Array, at: number): boolean {
  return ENCODED.some((one) => one.every((byte, index) => bytes[at + index] === byte));
}

export function containsPlaceholder(bytes: Uint8Array): boolean {
  for (let at = bytes.indexOf(LESS_THAN); at >= 0; at = bytes.indexOf(LESS_THAN, at + 1)) {
    if (isPlaceholderAt(bytes, at)) return true;
  }
  return false;
}

/** Returns a placeholder that occurs in any string of a JSON value. */
export function placeholderIn(json: unknown): string | undefined {
  if (json === undefined) return undefined;
  const printed = typeof json === "string" ? json : printExact(json);
  return TEXTS.find((text) => printed.includes(text));
}
