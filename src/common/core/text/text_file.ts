/**
 * Decodes text files that users or their programs have saved. Windows writes byte-order marks and UTF-16. Older editors
 * write one byte per character.
 */

import { Buffer, isUtf8 } from "node:buffer";
import { decodeUncached, encodeUtf8 } from "../bytes/utf8.ts";
import { messageOf, UsageError } from "../errors.ts";

/** The encoding that a byte-order mark names; UTF-8 if there is none. */
export function encodingOf({ 0: first, 1: second }: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  return first === 0xff && second === 0xfe
    ? "utf-16le"
    : first === 0xfe && second === 0xff
    ? "utf-16be"
    : "utf-8";
}

/**
 * The text in UTF-8, without its byte-order mark. Null if it is invalid, or is UTF-16 without a mark, which has zero
 * bytes.
 */
export function utf8OfFile(bytes: Uint8Array): Uint8Array | null {
  const encoding = encodingOf(bytes);
  let utf8 = bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes;
  try {
    if (encoding !== "utf-8") utf8 = encodeUtf8(new TextDecoder(encoding, { fatal: true }).decode(bytes));
  } catch {
    return null;
  }
  return isUtf8(utf8) && !utf8.includes(0) ? utf8 : null;
}

/** Like {@link utf8OfFile}, as a string. */
export function textOfFile(bytes: Uint8Array): string | null {
  const utf8 = utf8OfFile(bytes);
  return utf8 && decodeUncached(utf8);
}

/** Like `textOfFile`, but throws {@link UsageError} with the file's name when it is neither UTF-8 nor UTF-16. */
export function savedText(name: string, bytes: Uint8Array): string {
  const text = textOfFile(bytes);
  if (text === null) {
    throw new UsageError(`${name} is neither UTF-8 nor UTF-16 with a byte-order mark; save it as UTF-8`);
  }
  return text;
}

/**
 * Like `textOfFile`, but falls back to ISO 8859-1 for invalid UTF-8. Use it for files that Java reads in that encoding,
 * and for files that have non-ASCII characters only in comments.
 */
export function anyText(bytes: Uint8Array): string {
  return textOfFile(bytes) ?? latin1Of(bytes);
}

/** Like `anyText`, but throws {@link UsageError} for UTF-16 without a byte-order mark, which would be misread. */
export function propertiesText(name: string, bytes: Uint8Array): string {
  return bytes.includes(0) ? savedText(name, bytes) : anyText(bytes);
}

/**
 * Returns the error message for a line that is not valid JSON. If the file seems to use CR line endings or UTF-16, the message
 * reports that problem instead of the parser's error.
 */
export function notJson(line: string, error: unknown): string {
  if (line.includes("\0")) return "this file is UTF-16 without a byte-order mark; save it as UTF-8";
  return /\}\s*\r\s*\{/.test(line)
    ? "this file has CR line endings; save it with LF or CRLF"
    : `it is not JSON: ${messageOf(error)}`;
}

/** One character per byte, as Java reads .properties files (ISO 8859-1). */
export function latin1Of(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("latin1");
}
