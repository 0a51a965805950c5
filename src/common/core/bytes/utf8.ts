/** UTF-8 encoding and decoding with the same results as in Java. */

import { isSameList } from "../collections/lists.ts";

/** The decoder keeps a leading U+FEFF as part of the text, instead of removing it as a byte order mark. */
const utf8Decoder = new TextDecoder("utf-8", { ignoreBOM: true });
const utf8Encoder = new TextEncoder();

/** The maximum length in bytes of a string in the {@link recent} cache. */
const MAX_CACHED_BYTES = 64;
/** Joining characters allocates a string for each one, so it beats the decoder only up to this length. */
const MAX_JOINED_BYTES = 12;
const RECENT_COUNT = 2048;
/** A cache of recently decoded short strings. Every request repeats the same names, and creating strings is slow. */
const recent: string[] = new Array(RECENT_COUNT).fill("");

/** Decodes UTF-8; malformed sequences become U+FFFD, as Java does it. */
export function decodeUtf8(bytes: Uint8Array, from: number, to: number): string {
  if (to - from > MAX_CACHED_BYTES) return utf8Decoder.decode(bytes.subarray(from, to));
  let hash = 0;
  for (let index = from; index < to; index++) {
    const byte = bytes[index]!;
    if (byte > 127) return utf8Decoder.decode(bytes.subarray(from, to));
    hash = (Math.imul(hash, 31) + byte) | 0;
  }
  const slot = (hash ^ (hash >>> 8)) & (RECENT_COUNT - 1);
  const known = recent[slot]!;
  if (equalsAscii(known, bytes, from, to)) return known;
  if (to - from > MAX_JOINED_BYTES) return recent[slot] = utf8Decoder.decode(bytes.subarray(from, to));
  let text = "";
  for (let index = from; index < to; index++) text += String.fromCharCode(bytes[index]!);
  return recent[slot] = text;
}

/** Like {@link decodeUtf8}, but faster for texts that do not repeat, such as the values of records. */
export function decodeUncached(bytes: Uint8Array): string {
  return utf8Decoder.decode(bytes);
}

/** Whether the bytes are ASCII and equal to `text`. */
export function equalsAscii(text: string, bytes: Uint8Array, from: number, to: number): boolean {
  if (text.length !== to - from) return false;
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code !== bytes[from + index] || code > 127) return false;
  }
  return true;
}

/** Decodes UTF-8 bytes; null when they are invalid. */
export function textOf(bytes: Uint8Array): string | null {
  const text = bytes.length > MAX_CACHED_BYTES ? decodeUncached(bytes) : decodeUtf8(bytes, 0, bytes.length);
  if (!text.includes("\uFFFD")) return text;
  const again = encodeUtf8(text);
  return isSameList(again, bytes) ? text : null;
}

/** The UTF-8 bytes of `text`. */
export function encodeUtf8(text: string): Uint8Array<ArrayBuffer> {
  return utf8Encoder.encode(text) as Uint8Array<ArrayBuffer>;
}

/** Encodes `text` at the start of `target`, which must be large enough. Returns the number of bytes written. */
export function encodeUtf8Into(text: string, target: Uint8Array): number {
  return utf8Encoder.encodeInto(text, target).written;
}
