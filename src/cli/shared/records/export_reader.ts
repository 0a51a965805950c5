/**
 * The fast path of `produce --format json`: reads a line of `consume --format json` straight from its bytes, without a
 * JSON parser. It recognizes only the exact layout of that output, with text that has no `\u` escapes and no
 * placeholder for binary data. The caller passes all other lines to the general parser, `jsonRecord`.
 */

import { isUtf8 } from "node:buffer";
import { isPlaceholderAt, LESS_THAN } from "../../../tools/admin/records/binary_placeholders.ts";
import type { InputRecord } from "../../../tools/admin/records/input_record.ts";
import { PARTITIONER_NAMES } from "../../../client/partitioner.ts";
import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const ZERO = 0x30;
const MAX_PARTITION = 2 ** 31 - 1;
const CHUNK_BYTES = 64 * 1024;

const TOKENS = {
  topic: encodeUtf8('{"topic":'),
  partition: encodeUtf8(',"partition":'),
  offset: encodeUtf8(',"offset":'),
  timestamp: encodeUtf8(',"timestamp":'),
  key: encodeUtf8(',"key":'),
  value: encodeUtf8(',"value":'),
  headers: encodeUtf8(',"headers":['),
  firstHeader: encodeUtf8('{"key":'),
  nextHeader: encodeUtf8(',{"key":'),
  keyHash: encodeUtf8(',"keyHash":{"name":'),
  null: encodeUtf8("null"),
  listEnd: encodeUtf8("]"),
  objectEnd: encodeUtf8("}"),
};

/** The byte that each letter after a backslash stands for; 0 for any other letter. */
const UNESCAPED = new Uint8Array(256);
for (const letter of '"\\/bfnrt') UNESCAPED[letter.charCodeAt(0)] = JSON.parse(`"\\${letter}"`).charCodeAt(0);

type Headers = NonNullable<InputRecord["headers"]>;

export class ExportReader {
  #line: Uint8Array = new Uint8Array();
  #at = 0;
  #isRecognized = true;
  /** Holds the unescaped strings. A full chunk is replaced and never reused, so the records stay valid. */
  #chunk = new Uint8Array();
  #used = 0;

  /** Returns null for a line that it does not recognize. */
  read(line: Uint8Array): (InputRecord & { readonly headers: Headers }) | null {
    this.#line = line;
    this.#at = 0;
    this.#isRecognized = true;
    if (!this.#skip(TOKENS.topic)) return null;
    if (this.#used + line.length > this.#chunk.length) {
      this.#chunk = new Uint8Array(Math.max(CHUNK_BYTES, line.length));
      this.#used = 0;
    }
    const topic = this.#string();
    const partition = this.#integer(TOKENS.partition, MAX_PARTITION);
    const offset = this.#integer(TOKENS.offset, Number.MAX_SAFE_INTEGER);
    const timestamp = this.#integer(TOKENS.timestamp, Number.MAX_SAFE_INTEGER);
    const key = this.#bytes(TOKENS.key);
    const value = this.#bytes(TOKENS.value);
    const headers = this.#headers();
    const keyHash = this.#skip(TOKENS.keyHash) ? this.#keyHash() : undefined;
    this.#expect(TOKENS.objectEnd);
    if (!this.#isRecognized || this.#at !== line.length) return null;
    const origin = { topic, partition, offset, timestamp };
    return { key, value, headers, partition, timestamp, origin, keyHash };
  }

  #headers(): Headers {
    const headers: Headers[number][] = [];
    this.#expect(TOKENS.headers);
    while (this.#skip(headers.length === 0 ? TOKENS.firstHeader : TOKENS.nextHeader)) {
      headers.push({ key: this.#string(), value: this.#bytes(TOKENS.value) });
      this.#expect(TOKENS.objectEnd);
    }
    this.#expect(TOKENS.listEnd);
    return headers;
  }

  #keyHash(): InputRecord["keyHash"] {
    const text = this.#string();
    const name = PARTITIONER_NAMES.find((one) => one === text);
    const partition = this.#integer(TOKENS.partition, MAX_PARTITION);
    this.#expect(TOKENS.objectEnd);
    if (name === undefined) this.#isRecognized = false;
    return name && { name, partition };
  }

  /** Moves past `token` if it comes next. */
  #skip(token: Uint8Array): boolean {
    const line = this.#line;
    const at = this.#at;
    if (at + token.length > line.length) return false;
    for (let index = 0; index < token.length; index++) if (line[at + index] !== token[index]) return false;
    this.#at += token.length;
    return true;
  }

  #expect(token: Uint8Array): void {
    if (!this.#skip(token)) this.#isRecognized = false;
  }

  #integer(name: Uint8Array, max: number): number {
    this.#expect(name);
    const line = this.#line;
    const from = this.#at;
    let at = from;
    let value = 0;
    for (; line[at]! >= ZERO && line[at]! <= ZERO + 9; at++) value = 10 * value + (line[at]! - ZERO);
    if (at === from || value > max || (line[from] === ZERO && at > from + 1)) this.#isRecognized = false;
    this.#at = at;
    return value;
  }

  #bytes(name: Uint8Array): Uint8Array | null {
    this.#expect(name);
    if (this.#skip(TOKENS.null)) return null;
    const from = this.#unescape();
    return this.#chunk.subarray(from, this.#used);
  }

  #string(): string {
    const from = this.#unescape();
    return decodeUtf8(this.#chunk, from, this.#used);
  }

  /** Appends the bytes of the next JSON string to the chunk, and returns where they begin. */
  #unescape(): number {
    const line = this.#line;
    const chunk = this.#chunk;
    const from = this.#used;
    let to = from;
    let allBits = 0;
    const isString = this.#isRecognized && line[this.#at] === QUOTE;
    for (let at = this.#at + 1; isString && at < line.length; at++) {
      let byte = line[at]!;
      if (byte === QUOTE) {
        if (allBits > 0x7f && !isUtf8(chunk.subarray(from, to))) break;
        this.#at = at + 1;
        this.#used = to;
        return from;
      }
      if (byte < 0x20 || (byte === LESS_THAN && isPlaceholderAt(line, at))) break;
      if (byte === BACKSLASH) byte = UNESCAPED[line[++at] ?? 0]!;
      if (byte === 0) break;
      allBits |= byte;
      chunk[to++] = byte;
    }
    this.#isRecognized = false;
    return from;
  }
}
