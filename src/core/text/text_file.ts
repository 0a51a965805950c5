/**
 * Decodes text files that users or their programs have saved. Windows writes byte-order marks and UTF-16. Older editors
 * write one byte per character.
 */

import { messageOf, UsageError } from "../errors.ts";
import { textOf } from "../bytes/utf8.ts";

/** How much of a file without a byte order mark is checked for UTF-16. */
const SAMPLE_BYTES = 256;

/** The text without its byte-order mark, from UTF-8 or UTF-16; null when it is neither. */
export function textOfFile(bytes: Uint8Array): string | null {
  const { 0: first, 1: second, 2: third } = bytes;
  if (first === 0xef && second === 0xbb && third === 0xbf) return textOf(bytes.subarray(3));
  if (first === 0xff && second === 0xfe) return utf16(bytes.subarray(2), 0);
  if (first === 0xfe && second === 0xff) return utf16(bytes.subarray(2), 1);
  const lowByte = lowByteOfPairs(bytes);
  return lowByte === null ? textOf(bytes) : utf16(bytes, lowByte);
}

/** Like `textOfFile`, but throws {@link UsageError} with the file's name when it is neither UTF-8 nor UTF-16. */
export function savedText(name: string, bytes: Uint8Array): string {
  const text = textOfFile(bytes);
  if (text === null) throw new UsageError(`${name} is neither UTF-8 nor UTF-16; save it as UTF-8`);
  return text;
}

/**
 * Like `textOfFile`, but falls back to ISO 8859-1 for invalid UTF-8. Use it for files that Java reads in that encoding,
 * and for files that have non-ASCII characters only in comments.
 */
export function anyText(bytes: Uint8Array): string {
  return textOfFile(bytes) ?? latin1Of(bytes);
}

/**
 * Returns the error message for a line that is not valid JSON. If the file seems to use CR line endings, the message
 * reports that problem instead of the parser's error.
 */
export function notJson(line: string, error: unknown): string {
  return /\}\s*\r\s*\{/.test(line)
    ? "this file has CR line endings; save it with LF or CRLF"
    : `it is not JSON: ${messageOf(error)}`;
}

/**
 * Detects UTF-16 by checking whether every second byte at the start is zero. Returns the position (0 or 1) of the low
 * byte in each pair, or null if the text is not UTF-16.
 */
function lowByteOfPairs(bytes: Uint8Array): 0 | 1 | null {
  const length = Math.min(SAMPLE_BYTES, bytes.length & ~1);
  if (length < 4) return null;
  const zeros = [0, 0];
  for (let index = 0; index < length; index++) if (bytes[index] === 0) zeros[index & 1]!++;
  const most = length / 2 * 0.7;
  if (zeros[0] === 0 && zeros[1]! > most) return 0;
  return zeros[1] === 0 && zeros[0]! > most ? 1 : null;
}

/** Decodes UTF-16: little-endian if `lowByte` is 0, big-endian if it is 1. Returns null for an odd number of bytes. */
function utf16(bytes: Uint8Array, lowByte: 0 | 1): string | null {
  if (bytes.length % 2 === 1) return null;
  const ordered = bytes.slice();
  if (lowByte === 1) {
    for (let index = 0; index < ordered.length; index += 2) {
      ordered[index] = bytes[index + 1]!;
      ordered[index + 1] = bytes[index]!;
    }
  }
  return new TextDecoder("utf-16le").decode(ordered);
}

/** One character per byte, as Java reads .properties files (ISO 8859-1). */
export function latin1Of(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}
