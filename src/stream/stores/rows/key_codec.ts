/**
 * Converts store keys to ids: strings with one character per key byte. An id works as a map key, sorts like the bytes,
 * and can be converted back.
 */

import type { KeyForm } from "../../../common/serdes/key_form.ts";
import {
  type AnySerde,
  isOfJson,
  keyInForm,
  serdeNameOf,
  serdeOf,
  textSerde,
} from "../../../common/serdes/serde.ts";
import { roomFor } from "../../../common/serdes/small_bytes.ts";

/**
 * The maximum number of bytes passed to one `String.fromCharCode` call, because engines limit the number of arguments.
 */
const PIECE_BYTES = 4_096;
/** Matches a text whose JSON is ASCII, and is that text in quotes. */
const NEEDS_NO_ESCAPE = /^[ !#-[\]-~]*$/;
const OPENING_BRACKET = 0x5b;
const OPENING_BRACE = 0x7b;

function isAscii(text: string): boolean {
  for (let index = 0; index < text.length; index++) if (text.charCodeAt(index) > 127) return false;
  return true;
}

export function idOfBytes(bytes: Uint8Array): string {
  if (bytes.length <= PIECE_BYTES) return String.fromCharCode.apply(null, bytes as unknown as number[]);
  let id = "";
  for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
    id += idOfBytes(bytes.subarray(at, at + PIECE_BYTES));
  }
  return id;
}

/**
 * Converts an id, which has one character per key byte, back to bytes. The result has `more` spare bytes at its end.
 */
export function bytesOfId(id: string, more = 0): Uint8Array {
  const bytes = roomFor(id.length + more);
  for (let index = 0; index < id.length; index++) bytes[index] = id.charCodeAt(index);
  return bytes;
}

export class KeyCodec<K> {
  readonly #serde: AnySerde;
  readonly #store: string;
  readonly isText: boolean;
  readonly isJson: boolean;
  /** False for a serde of the application. */
  readonly isBuiltIn: boolean;
  /** Whether keys are integers or doubles of a fixed size. */
  readonly isBinaryNumber: boolean;
  readonly #form: KeyForm;
  /** Caches the last id, because an aggregate looks up a row and then writes the same row. */
  #last: { readonly key: string; readonly id: string } | null = null;

  constructor(serde: AnySerde, store: string, form: KeyForm) {
    this.#form = form;
    this.#serde = serde;
    this.#store = store;
    this.isJson = isOfJson(serde);
    this.isBuiltIn = this.isJson || serdeNameOf(serde) !== undefined;
    this.isText = serde === textSerde;
    this.isBinaryNumber = (["int", "long", "double"] as const).some((name) => serde === serdeOf(name));
  }

  idOf(key: K): string {
    if (typeof key !== "string") {
      const inForm = keyInForm(this.#form, this.#serde, key);
      const bytes = this.#serde.serialize(inForm, this.#store);
      return idOfBytes(bytes);
    }
    if (this.isText) return isAscii(key) ? key : idOfBytes(this.#serde.serialize(key, this.#store));
    if (this.#last?.key !== key) {
      const id = this.isJson && NEEDS_NO_ESCAPE.test(key)
        ? `"${key}"`
        : idOfBytes(this.#serde.serialize(key, this.#store));
      this.#last = { key, id };
    }
    return this.#last.id;
  }

  /**
   * Returns the row id for the key of a changelog record.
   *
   * Throws if the key looks like a windowed key and cannot be deserialized. This store has no windows, so such a key
   * means that a different application wrote the changelog.
   */
  restoredId(bytes: Uint8Array): string {
    const { length } = bytes;
    // Detects keys that have a window, which are invalid in this store. A windowed key has a timestamp near its end,
    // and the first byte of a timestamp is zero. For speed, the full check runs only if that byte is zero.
    if (length >= 12 && (bytes[length - 12] === 0 || bytes[length - 8] === 0)) {
      this.#serde.deserialize(bytes, this.#store);
    }
    // Sorts the properties of object keys. Keys from a table's source topic may have their properties in any order.
    const isObject = this.isJson && (bytes[0] === OPENING_BRACE || bytes[0] === OPENING_BRACKET);
    // A number that JavaScript cannot hold has another form in a store than in a source topic.
    const mayBeExact = this.isJson && length >= 16 && /^[-\d]/.test(String.fromCharCode(bytes[0]!));
    return (isObject && this.#form.isSorted) || mayBeExact
      ? this.idOf(this.#serde.deserialize(bytes, this.#store))
      : idOfBytes(bytes);
  }

  keyOf(id: string): K {
    if (this.isText && isAscii(id)) return id as K;
    return this.#serde.deserialize(bytesOfId(id), this.#store);
  }
}
