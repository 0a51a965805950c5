/**
 * Serializes JSON responses. Large ones are serialized in steps and sent in chunks, so that they do not block the event
 * loop. A complete text ends with a line break, so that it prints well in a terminal; a list of pieces does not.
 */

import { Buffer } from "node:buffer";
import { membersOf, printExact } from "../../common/core/text/exact_json.ts";
import { LongString } from "../../common/core/text/long_string.ts";
import { ByteWriter } from "../../common/core/bytes/byte_writer.ts";
import { decodeUncached, encodeUtf8 } from "../../common/core/bytes/utf8.ts";
import type { PlainSteps } from "../../common/core/work/steps.ts";
import { type HttpResponse, TextResponse } from "../../common/platform/http_messages.ts";

/**
 * The nesting depth down to which JSON is serialized in small steps. Deeper values are serialized in one step. This
 * depth covers a list of topics with their lists of partitions.
 */
const LEVELS = 4;

/** The chunk size of a long response. */
export const CHUNK_BYTES = 65_536;

/** A part of a response: JSON text, JSON encoded as UTF-8, or a long string. */
export type Piece = string | Uint8Array<ArrayBuffer> | LongString;

/** Collects the pieces of a response that is written as bytes. */
export class PieceWriter {
  /** Replaced by {@link cutIfFull}. */
  bytes = new ByteWriter(CHUNK_BYTES);
  readonly #pieces: Piece[] = [];

  get isEmpty(): boolean {
    return this.bytes.position === 0 && this.#pieces.length === 0;
  }

  /** Adds a long string after the bytes so far. */
  add(text: LongString): void {
    this.#pieces.push(this.#takeText(), text);
  }

  /** Makes the buffer a piece when it is nearly full, so that it is neither copied nor has to grow. */
  cutIfFull(): void {
    if (this.bytes.position < 0.875 * CHUNK_BYTES) return;
    // A buffer that has grown may be mostly empty, and only the size of a piece counts toward the memory limit.
    this.#pieces.push(this.bytes.capacity > CHUNK_BYTES ? this.bytes.toBytes() : this.bytes.written);
    this.bytes = new ByteWriter(CHUNK_BYTES);
  }

  takePieces(): Piece[] {
    return this.isEmpty ? [] : [...this.#pieces.splice(0), this.#takeText()];
  }

  /** A text is sent in one chunk with its neighbours. */
  #takeText(): string {
    const text = decodeUncached(this.bytes.written);
    this.bytes.reset();
    return text;
  }
}

/** A value that is already serialized. */
export class JsonPieces {
  readonly pieces: readonly Piece[];

  constructor(pieces: readonly Piece[]) {
    this.pieces = pieces;
  }
}

/** Returns the approximate size in bytes of one part of a JSON response. */
export function sizeOf(piece: Piece): number {
  return piece instanceof LongString ? piece.bytes.length : Buffer.byteLength(piece);
}

/** Encodes the pieces of a response as byte chunks, lazily. */
export function* chunksOf(pieces: Iterable<Piece>): Generator<Uint8Array<ArrayBuffer>, void> {
  let text = "";
  for (const piece of pieces) {
    for (const part of piece instanceof LongString ? piece.texts() : [piece]) {
      if (typeof part === "string") text += part;
      if (typeof part === "string" && text.length < CHUNK_BYTES) continue;
      for (const bytes of typeof part === "string" ? [encodeUtf8(text)] : [encodeUtf8(text), part]) {
        for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
          yield bytes.subarray(at, at + CHUNK_BYTES);
        }
      }
      text = "";
    }
  }
  if (text !== "") yield encodeUtf8(text);
}

/** A value as JSON text. */
export function jsonText(value: unknown): string {
  return `${printExact(value)}\n`;
}

/** Creates a JSON response for a small value. */
export function jsonResponse(value: unknown, status = 200): HttpResponse {
  return new TextResponse(jsonText(value), { status, headers: { "content-type": "application/json" } });
}

/**
 * Serializes plain data to JSON pieces, yielding between list items. The data may also contain {@link JsonPieces}.
 */
export function* jsonPieceSteps(value: object): PlainSteps<Piece[]> {
  const pieces: Piece[] = [];
  yield* write(value, LEVELS, pieces);
  return pieces;
}

/** Appends the JSON of `value` to `pieces`, and yields after each list item. */
function* write(value: unknown, levels: number, pieces: Piece[]): PlainSteps<void> {
  if (Array.isArray(value) && levels > 0) {
    pieces.push("[");
    for (let at = 0; at < value.length; at++) {
      if (at > 0) pieces.push(",");
      yield* write(value[at], levels - 1, pieces);
      yield;
    }
    pieces.push("]");
  } else if (value instanceof JsonPieces) {
    for (const piece of value.pieces) pieces.push(piece);
  } else if (isPlain(value) && levels > 0) {
    let separator = "{";
    for (const [name, field] of membersOf(value)) {
      if (field === undefined) continue;
      pieces.push(`${separator}${JSON.stringify(name)}:`);
      yield* write(field, levels - 1, pieces);
      separator = ",";
    }
    pieces.push(separator === "{" ? "{}" : "}");
  } else {
    pieces.push(printExact(value) ?? "null");
  }
}

/** Returns whether `value` is a plain object. Class instances, such as exact numbers, have their own serialization. */
function isPlain(value: unknown): value is object {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}
