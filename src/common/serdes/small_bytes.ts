/**
 * Fast allocation, copying and text conversion for the bytes of keys and values. Arrays of middle size are views of a
 * shared large buffer, because allocating a buffer takes much longer than filling it. The shared buffer is never
 * reused, so callers may keep the arrays.
 */

import { Buffer } from "node:buffer";
import { partOf } from "../core/bytes/buffers.ts";
import { encodeUtf8 } from "../core/bytes/bytes.ts";

const SHARED_BYTES = 64 * 1024;
const LARGEST_BYTES = 1024;
/** Engines keep an array of this size on their own heap, which is faster than making a view. */
const INLINE_BYTES = 64;

let shared = new Uint8Array(0);
/** The same memory, for its method that writes text at an offset. */
let sharedBuffer = Buffer.from(shared.buffer);
let usedBytes = 0;

function makeRoom(length: number): void {
  if (usedBytes + length <= shared.length) return;
  shared = new Uint8Array(SHARED_BYTES);
  sharedBuffer = Buffer.from(shared.buffer);
  usedBytes = 0;
}

/** Allocates a zero-filled array of `length` bytes. */
export function roomFor(length: number): Uint8Array<ArrayBuffer> {
  if (length <= INLINE_BYTES || length > LARGEST_BYTES) return new Uint8Array(length);
  makeRoom(length);
  usedBytes += length;
  return shared.subarray(usedBytes - length, usedBytes);
}

/** Copies `bytes`, preceded by `gap` zero bytes. */
export function smallCopyOf(bytes: Uint8Array, gap = 0): Uint8Array<ArrayBuffer> {
  const copy = roomFor(gap + bytes.length);
  copy.set(bytes, gap);
  return copy;
}

/** The UTF-8 bytes of `text`, preceded by `gap` zero bytes. */
export function bytesOfText(text: string, gap = 0): Uint8Array<ArrayBuffer> {
  if (text.length > LARGEST_BYTES) return encodedText(text, gap);
  if (text.length > INLINE_BYTES) {
    // A UTF-16 code unit needs at most three bytes.
    makeRoom(gap + 3 * text.length);
    const from = usedBytes;
    usedBytes += gap + sharedBuffer.write(text, from + gap);
    return shared.subarray(from, usedBytes);
  }
  const bytes = roomFor(gap + text.length);
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code > 127) return encodedText(text, gap);
    bytes[gap + index] = code;
  }
  return bytes;
}

const encodedText = (text: string, gap: number) =>
  gap === 0 ? encodeUtf8(text) : smallCopyOf(encodeUtf8(text), gap);

/** The text of a number as bytes, preceded by `gap` zero bytes. Counts are written without making a string. */
export function bytesOfNumber(value: number, gap = 0): Uint8Array<ArrayBuffer> {
  const count = value | 0;
  if (count !== value || count < 0) return bytesOfText(String(value), gap);
  let end = gap + 1;
  for (let rest = count; rest > 9; rest = rest / 10 | 0) end++;
  const bytes = roomFor(end);
  for (let rest = count; end > gap; rest = rest / 10 | 0) bytes[--end] = ZERO + rest % 10;
  return bytes;
}

const ZERO = 0x30;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/** Encodes a text as JSON if it is short, ASCII and needs no escapes. Otherwise returns null. */
export function bytesInQuotes(text: string): Uint8Array<ArrayBuffer> | null {
  if (text.length + 2 > LARGEST_BYTES) return null;
  const bytes = roomFor(text.length + 2);
  bytes[0] = bytes[text.length + 1] = QUOTE;
  for (let index = 0; index < text.length; index++) {
    const code = text.charCodeAt(index);
    if (code < 32 || code > 126 || code === QUOTE || code === BACKSLASH) return null;
    bytes[index + 1] = code;
  }
  return bytes;
}

/** Whether the bytes are a JSON string without escape sequences. */
export function isTextInQuotes(bytes: Uint8Array): boolean {
  const last = bytes.length - 1;
  if (last < 1 || bytes[0] !== QUOTE || bytes[last] !== QUOTE) return false;
  for (let index = 1; index < last; index++) {
    const byte = bytes[index]!;
    if (byte < 32 || byte === QUOTE || byte === BACKSLASH) return false;
  }
  return true;
}

const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
/** The minimum length at which `TextDecoder` is faster than a list of character codes. */
const DECODED_BYTES = 12;
/** A list of character codes for each short length. One call makes a flat string of it, which is fast to compare. */
const codeLists = Array.from({ length: DECODED_BYTES }, (_, length) => Array.from({ length }, () => 0));

/** Decodes a key or value from UTF-8. `decodeUtf8` is slower here, because it is made for a few names that repeat. */
export function textOfBytes(bytes: Uint8Array, from = 0, to: number = bytes.length): string {
  if (to - from < DECODED_BYTES) {
    const codes = codeLists[to - from]!;
    let bits = 0;
    for (let at = from; at < to; at++) bits |= codes[at - from] = bytes[at]!;
    if (bits <= 127) return String.fromCharCode.apply(null, codes);
  }
  return decoder.decode(to - from === bytes.length ? bytes : partOf(bytes, from, to));
}
