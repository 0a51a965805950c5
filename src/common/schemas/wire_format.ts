/**
 * Confluent's wire format. The schema id is either a prefix of the key or value, or in a record header. For Protobuf,
 * the message indexes follow the id in both cases.
 */

import { decodeUtf8 } from "../core/bytes/utf8.ts";
import { concatenate, textOf } from "../core/bytes/bytes.ts";
import { javaUuid } from "../core/bytes/uuid.ts";
import type { Sink } from "./encoding.ts";
import { type Schema, SchemaError } from "./schema.ts";

/** The parts of a record that can have a schema. */
export const RECORD_PARTS = ["key", "value"] as const;
export type RecordPart = typeof RECORD_PARTS[number];

/** A schema's id or its GUID. An id is valid in one registry, but a GUID is the same in all registries. */
export type SchemaName = number | string;

/** A key or value that was written with a schema. */
export interface SchemaData {
  readonly schema: SchemaName;
  /** The encoded key or value, without the schema id. */
  readonly data: Uint8Array;
  readonly isInHeader: boolean;
}

type Headers = readonly { readonly key: string; readonly value: Uint8Array | null }[];

/** The first byte of a schema identifier gives its kind: 0 for a 4-byte id, 1 for a 16-byte GUID. */
const ID = 0;
export const ID_BYTES = 5;
const GUID = 1;
const GUID_BYTES = 17;
/** Registries count schemas from 1, so bytes that begin with a larger id are other binary data. */
const MAX_SCHEMA_ID = 2 ** 24;

/** The names of the record headers that carry the schema id of the key and of the value. */
export const SCHEMA_HEADERS = { key: "__key_schema_id", value: "__value_schema_id" } as const;

/** The headers in which the client and stream applications state the type of a key or value with ambiguous bytes. */
export const TYPE_HEADERS = { key: "sluice-key-type", value: "sluice-value-type" } as const;

/**
 * "doubles" is JSON whose large integers were JavaScript numbers, and so must not become bigints. "decimals" is JSON
 * with a Decimal that looks like a printed double, and so must not be rounded. The state stores of stream applications
 * save an index into this list, so new types go at its end.
 */
export const STATED_TYPES = ["text", "bytes", "json", "doubles", "decimals"] as const;
export type StatedType = (typeof STATED_TYPES)[number];

/** Returns the type that the headers of a record state for its key or value; null if they state none that is known. */
export function statedTypeIn(
  part: RecordPart,
  headers: readonly { readonly key: string; readonly value: Uint8Array | null }[],
): StatedType | null {
  if (headers.length === 0) return null;
  const stated = headers.findLast(({ key }) => key === TYPE_HEADERS[part])?.value;
  const name = stated && decodeUtf8(stated, 0, stated.length);
  return STATED_TYPES.find((type) => type === name) ?? null;
}

export function hasTypeHeader(headers: readonly { readonly key: string }[], part: RecordPart): boolean {
  const name = part === "key" ? TYPE_HEADERS.key : TYPE_HEADERS.value;
  for (let at = 0; at < headers.length; at++) if (headers[at]!.key === name) return true;
  return false;
}

/**
 * Splits a key or value into its schema id and its data, or returns null if it has no id. The id is in a record header,
 * or is a prefix of the bytes. Plain data that starts with the byte 0 or 1 may be mistaken for an id.
 */
export function schemaDataOf(
  part: RecordPart,
  bytes: Uint8Array | null,
  headers: Headers,
): SchemaData | null {
  if (bytes === null) return null;
  // Uses the last header, as Confluent's clients do. A copied record may still have its old header before the new one.
  for (let at = headers.length - 1; at >= 0; at--) {
    const { key, value } = headers[at]!;
    const named = key === SCHEMA_HEADERS[part] && value !== null ? splitSchemaId(value) : null;
    if (named === null) continue;
    const data = named.data.length === 0 ? bytes : concatenate([named.data, bytes]);
    return { schema: named.schema, data, isInHeader: true };
  }
  return splitSchemaId(bytes);
}

/** Whether a key or value names a schema in a header, or begins with a plausible schema id. */
export function hasSchema(
  record: Readonly<Record<RecordPart, Uint8Array | null>> & { readonly headers: Headers },
  part: RecordPart,
): boolean {
  const named = schemaDataOf(part, record[part], record.headers);
  if (named === null) return false;
  return named.isInHeader ||
    (typeof named.schema === "number" && named.schema > 0 && named.schema < MAX_SCHEMA_ID);
}

/** Whether a key or value is text, such as JSON, without a schema id. */
export function isPlainText(
  record: Readonly<Record<RecordPart, Uint8Array | null>> & { readonly headers?: Headers | undefined },
  part: RecordPart,
): boolean {
  const bytes = part === "key" ? record.key : record.value;
  if (bytes === null || (bytes[0] === ID && bytes.length >= ID_BYTES)) return false;
  return schemaDataOf(part, bytes, record.headers ?? []) === null && textOf(bytes) !== null;
}

/** Whether a key or value with this first byte may begin with a schema's id or GUID. */
export function mayNameSchema(firstByte: number | undefined): boolean {
  return firstByte === ID || firstByte === GUID;
}

/** Returns the schema id whose {@link ID_BYTES} bytes begin at `at`, or -1 if they are no id. */
function idAt(bytes: Uint8Array, at: number): number {
  if (bytes[at] !== ID) return -1;
  return ((bytes[at + 1]! << 24) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 8) | bytes[at + 4]!) >>> 0;
}

/** Like {@link schemaDataOf} without headers, for the key or value between `from` and `to`. */
export function splitSchemaId(bytes: Uint8Array, from = 0, to = bytes.length): SchemaData | null {
  if (bytes[from] === ID && to - from >= ID_BYTES) {
    return { schema: idAt(bytes, from), data: bytes.subarray(from + ID_BYTES, to), isInHeader: false };
  }
  if (bytes[from] !== GUID || to - from < GUID_BYTES) return null;
  const schema = javaUuid(bytes.subarray(from + 1, from + GUID_BYTES));
  return { schema, data: bytes.subarray(from + GUID_BYTES, to), isInHeader: false };
}

/** Encodes the JSON text of a key or value. Throws {@link SchemaError} when it does not match the schema. */
export type Encode = (json: string) => Uint8Array;

/**
 * Returns a function that encodes JSON with `schema` and prefixes the schema `id`. `message` selects a Protobuf message
 * type (by default the first). Throws {@link SchemaError} if there is no such message.
 */
export function encoderOf(id: number, schema: Schema, message?: string): Encode {
  const encode = dataEncoderOf(schema, message);
  return (json) => withId(id, encode(json));
}

/** Like {@link encoderOf}, but without the schema id prefix. */
export function dataEncoderOf(schema: Schema, message?: string): Schema["encode"] {
  if (message === undefined) return (json, onRounding) => schema.encode(json, onRounding);
  return schema.encoderOf?.(message) ?? refuseMessage(schema);
}

function refuseMessage({ type }: Schema): never {
  throw new SchemaError(`a message type can be chosen only for Protobuf; the schema is ${type}`);
}

/** How JSON is written with a schema. */
export interface Framing {
  /**
   * The schema id to write before the data. With null, Protobuf's message indexes are omitted too, as by programs that
   * use no registry.
   */
  readonly id?: number | null | undefined;
  /** The Protobuf message type. Defaults to the schema's first message. */
  readonly message?: string | undefined;
}

/** Like `Schema.jsonEncoderOf`, but the function first writes the schema id and the message indexes. */
export function prefixedEncoderOf(
  schema: Schema,
  { id, message }: Framing,
): (json: string, sink: Sink) => void {
  const indexes = indexesOf(schema, message);
  const write = schema.jsonEncoderOf(message);
  if (id === null) return write;
  const prefix = id === undefined ? indexes : withId(id, indexes);
  return (json, sink) => {
    for (let at = 0; at < prefix.length; at++) sink.writer.writeUint8(prefix[at]!);
    write(json, sink);
  };
}

/** The bytes between the schema id and the data. Throws {@link SchemaError} if there is no such Protobuf message. */
export function indexesOf(schema: Schema, message: string | undefined): Uint8Array {
  if (schema.indexesOf !== undefined) return schema.indexesOf(message);
  return message === undefined ? new Uint8Array(0) : refuseMessage(schema);
}

export function withId(id: number, data: Uint8Array): Uint8Array {
  return concatenate([Uint8Array.of(ID, id >>> 24, id >>> 16, id >>> 8, id), data]);
}
