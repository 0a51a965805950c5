/** The texts that stand for binary data in exported records. */

import { encodeUtf8, equalsAscii } from "../../../common/core/bytes/utf8.ts";

/**
 * The fields `key` and `value` have these texts if the bytes are in base64. If they were missing, a filter such as
 * `jq '{key, value}'` would make them null, and turn the record into a tombstone.
 */
export const BINARY_PLACEHOLDERS = {
  key: "<binary: see keyBase64>",
  value: "<binary: see valueBase64>",
} as const;

/** The first byte of a placeholder. */
const LESS_THAN = 0x3c;

const TEXTS = Object.values(BINARY_PLACEHOLDERS);
const ENCODED = TEXTS.map((text) => encodeUtf8(text));

/** A shorter text contains no placeholder. */
export const MIN_PLACEHOLDER_BYTES = Math.min(...TEXTS.map(({ length }) => length));

function isPlaceholderAt(bytes: Uint8Array, at: number): boolean {
  return ENCODED.some((one) => one.every((byte, index) => bytes[at + index] === byte));
}

export function containsPlaceholder(bytes: Uint8Array): boolean {
  return placeholderIn(bytes) !== undefined;
}

/** Returns a placeholder that occurs in a text. */
export function placeholderIn(bytes: Uint8Array): string | undefined {
  if (bytes.length < MIN_PLACEHOLDER_BYTES) return undefined;
  for (let at = bytes.indexOf(LESS_THAN); at >= 0; at = bytes.indexOf(LESS_THAN, at + 1)) {
    if (isPlaceholderAt(bytes, at)) {
      return TEXTS.find((text) => equalsAscii(text, bytes, at, at + text.length));
    }
  }
  return undefined;
}
