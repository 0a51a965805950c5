/**
 * Helpers for the typed values of all schema formats. A typed value is the lossless JavaScript form that applications
 * use: unlike JSON, it may contain a bigint, Decimal, Date, Map or Uint8Array. src/manual/schema-values.md lists the
 * mapping.
 */

import { decodeUtf8, textOf } from "../core/bytes/utf8.ts";
import { WrittenNumber } from "../core/text/exact_json.ts";

/** Returns the name of a value's built-in type. Also works for objects from another JavaScript realm, as in Jest. */
export const typeOf = (value: unknown): string => Object.prototype.toString.call(value).slice(8, -1);

/** Decodes the text of a field. If it is not UTF-8, tells `reader`, and returns it with replacement characters. */
export function textIn(
  bytes: Uint8Array,
  from: number,
  to: number,
  reader: { onBreach(reason: string): void },
): string {
  const text = decodeUtf8(bytes, from, to);
  if (text.includes("\uFFFD") && textOf(bytes.subarray(from, to)) === null) {
    reader.onBreach("the text is not UTF-8");
  }
  return text;
}

/** The warning for bytes that a typed sink writes as text. */
export const AS_BASE64 = "a Uint8Array is written as Base64 text";
/** The advice for a typed value that is converted to the type of its field. */
export const TYPE_HINT = "convert the value in the application, or give the field the value's type";

/** Whether a value has named fields, unlike arrays, maps, dates, bytes and numbers of any kind. */
export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && Object.prototype.toString.call(value) === "[object Object]" &&
    !(value instanceof WrittenNumber);
}

/** Returns the entries of a `Map` or of an object; null for any other value. */
export function entriesOf(value: unknown): (readonly [unknown, unknown])[] | null {
  if (isRecord(value)) return Object.entries(value);
  return typeOf(value) === "Map" ? [...value as Map<unknown, unknown>] : null;
}
