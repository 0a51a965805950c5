/** Writes UTF-8 bytes as a JSON string, without decoding them. */

import { isUtf8 } from "node:buffer";
import { viewOf } from "../bytes/buffers.ts";
import type { ByteWriter } from "../bytes/byte_writer.ts";
import { encodeUtf8 } from "../bytes/utf8.ts";
import { BACKSLASH, QUOTE } from "./json_characters.ts";
import { visible } from "./visible.ts";

/** From this size, a text is copied four bytes at a time wherever it has no escapes. */
const MIN_WORD_BYTES = 256;
/** How many bytes are then copied singly after an escape: few if it ends a plain run, and many if escapes are dense. */
const [FEW_BYTES, MANY_BYTES] = [4, 64];
/** As an int32, because a larger constant makes the engines compute with doubles. */
const TOP_BITS = 0x80808080 | 0;

/** Whether one of four bytes is a control character, a quote or a backslash. Each test sets the top bit of such a byte. */
export function hasEscapedByte(word: number): boolean {
  const quotes = (word ^ 0x22222222) - 0x01010101;
  const backslashes = (word ^ 0x5c5c5c5c) - 0x01010101;
  return (((word - 0x20202020) | quotes | backslashes) & ~word & TOP_BITS) !== 0;
}

/** Whether one of four bytes is DEL, or is not ASCII. */
const hasHighByte = (word: number) => ((word | (word + 0x01010101)) & TOP_BITS) !== 0;

/** Marks a byte that is not printable ASCII in {@link BACKSLASHES}. */
const OTHER = 2;
/** How many backslashes precede each byte. A table saves the branches, which are unpredictable in JSON text. */
const BACKSLASHES = new Uint8Array(256).fill(OTHER).fill(0, 0x20, 0x7f);
BACKSLASHES[QUOTE] = BACKSLASHES[BACKSLASH] = 1;

/** The escapes of the characters below U+10000. Each character is examined when it first occurs. */
class Escapes {
  readonly #quote: (text: string) => string;
  #isPlain: Uint8Array | undefined;
  readonly #escapes = new Map<number, Uint8Array>();

  constructor(quote: (text: string) => string) {
    this.#quote = quote;
  }

  /** Returns null for a character that stands for itself. */
  of(code: number): Uint8Array | null {
    return this.#isPlain?.[code] === 1 ? null : this.#escapes.get(code) ?? this.#examine(code);
  }

  #examine(code: number): Uint8Array | null {
    const text = this.#quote(String.fromCharCode(code)).slice(1, -1);
    if (text.length > 1) return this.#escapes.set(code, encodeUtf8(text)).get(code)!;
    (this.#isPlain ??= new Uint8Array(0x10000))[code] = 1;
    return null;
  }
}

const STYLES = {
  /** As `JSON.stringify` writes a string. */
  standard: new Escapes(JSON.stringify),
  /** Safe for a terminal; see {@link visible}. */
  visible: new Escapes((text) => visible(JSON.stringify(text))),
};

export class JsonStringWriter {
  readonly #escapes: Escapes;
  /** The last long source and its view. The next text usually lies in the same buffer. */
  #source: { readonly bytes: Uint8Array; readonly view: DataView } | null = null;

  constructor(style: keyof typeof STYLES) {
    this.#escapes = STYLES[style];
  }

  /** Appends the bytes from `from` up to `end`. Returns false, and appends nothing, if they are not UTF-8. */
  write(output: ByteWriter, bytes: Uint8Array, from: number, end: number): boolean {
    const start = output.position;
    const words = end - from < MIN_WORD_BYTES ? null : this.#viewOf(bytes);
    output.ensure(2 * (end - from) + 2);
    let { buffer, view } = output;
    let to = start;
    let isChecked = false;
    buffer[to++] = QUOTE;
    for (let at = from; at < end;) {
      const runAt = at;
      for (; words !== null && at + 4 <= end; at += 4, to += 4) {
        const word = words.getInt32(at, true);
        if (hasEscapedByte(word) || hasHighByte(word)) break;
        view.setInt32(to, word, true);
      }
      const stop = words === null ? end : Math.min(end, at + (at - runAt > 8 ? FEW_BYTES : MANY_BYTES));
      while (at < stop) {
        const byte = bytes[at]!;
        const backslashes = BACKSLASHES[byte]!;
        if (backslashes !== OTHER) {
          buffer[to] = BACKSLASH;
          to += backslashes;
          buffer[to++] = byte;
          at++;
          continue;
        }
        // Data in the registry's format begins with a zero, and is seldom text. The early check saves escaping it.
        if ((byte > 0x7f || byte === 0) && !(isChecked ||= isUtf8(bytes.subarray(at, end)))) {
          output.position = start;
          return false;
        }
        const next = at + (byte < 0x80 ? 1 : byte < 0xe0 ? 2 : byte < 0xf0 ? 3 : 4);
        const escape = byte < 0xf0 ? this.#escapes.of(codeAt(bytes, at)) : null;
        if (escape === null) {
          while (at < next) buffer[to++] = bytes[at++]!;
          continue;
        }
        at = next;
        output.position = to;
        output.ensure(escape.length + 2 * (end - at) + 1);
        ({ buffer, view } = output);
        for (let index = 0; index < escape.length; index++) buffer[to++] = escape[index]!;
      }
    }
    buffer[to++] = QUOTE;
    output.position = to;
    return true;
  }

  #viewOf(bytes: Uint8Array): DataView {
    if (this.#source?.bytes !== bytes) {
      this.#source = { bytes, view: viewOf(bytes) };
    }
    return this.#source.view;
  }
}

/** Decodes a character of at most three bytes. */
function codeAt(bytes: Uint8Array, at: number): number {
  const first = bytes[at]!;
  if (first < 0x80) return first;
  const second = bytes[at + 1]! & 0x3f;
  return first < 0xe0
    ? (first & 0x1f) << 6 | second
    : (first & 0x0f) << 12 | second << 6 | bytes[at + 2]! & 0x3f;
}
