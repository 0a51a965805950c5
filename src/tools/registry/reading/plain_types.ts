/**
 * Decodes keys and values that have no schema, in the formats of Kafka's Java serializers. The caller specifies the
 * type.
 */

import { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import { decodeUtf8, encodeUtf8, textOf } from "../../../common/core/bytes/utf8.ts";
import { javaUuid } from "../../../common/core/bytes/uuid.ts";
import { visible } from "../../../common/core/text/visible.ts";

export const PLAIN_TYPES = ["long", "int", "short", "double", "uuid", "hex", "string"] as const;
export type PlainType = (typeof PLAIN_TYPES)[number];

const UUID = /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i;
/** Larger data is not converted to JSON, because the conversion would block the broker's thread. */
const MAX_BYTES = 1024 * 1024;

/**
 * For each type: a description of the expected bytes, and a function that converts them to JSON. The function returns
 * null for invalid bytes.
 */
const READERS: Readonly<
  Record<PlainType, readonly [wanted: string, read: (bytes: Uint8Array) => string | null]>
> = {
  long: ["8 bytes", (bytes) => bytes.length === 8 ? `${new ByteReader(bytes).readLong()}` : null],
  int: ["4 bytes", (bytes) => bytes.length === 4 ? `${new ByteReader(bytes).readInt32()}` : null],
  short: ["2 bytes", (bytes) => bytes.length === 2 ? `${new ByteReader(bytes).readInt16()}` : null],
  double: ["8 bytes", (bytes) => bytes.length === 8 ? numberText(new ByteReader(bytes).readFloat64()) : null],
  uuid: ["16 bytes, or the text of a UUID", (bytes) => {
    const text = bytes.length === 16 ? javaUuid(bytes) : decodeUtf8(bytes, 0, bytes.length);
    return UUID.test(text) ? `"${text}"` : null;
  }],
  hex: ["any bytes", (bytes) => `"${bytes.toHex()}"`],
  string: ["UTF-8", (bytes) => {
    const text = textOf(bytes);
    return text === null ? null : visible(JSON.stringify(text));
  }],
};

/** Converts bytes of the given type to JSON, or returns the reason why they are invalid for that type. */
export function readPlain(
  type: PlainType,
  bytes: Uint8Array,
): { readonly json: Uint8Array | null; readonly problem: string | null } {
  const [wanted, read] = bytes.length > MAX_BYTES
    ? [`at most ${MAX_BYTES} bytes`, () => null]
    : READERS[type];
  const json = read(bytes);
  if (json !== null) return { json: encodeUtf8(json), problem: null };
  return { json, problem: `invalid ${type} of ${bytes.length} bytes; expected ${wanted}` };
}

function numberText(value: number): string {
  return Object.is(value, -0) ? "-0.0" : Number.isFinite(value) ? `${value}` : `"${value}"`;
}
