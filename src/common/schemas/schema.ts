/** The common interface of Avro, JSON and Protobuf schemas, used by the registry, the tools and the broker. */

import type { ByteReader } from "../core/bytes/byte_reader.ts";
import type { CellTypes } from "./cell_types.ts";
import type { Sink } from "./encoding.ts";
import type { JsonOutput } from "./json_output.ts";
import type { EditTags } from "./tags.ts";

export const SCHEMA_TYPES = ["AVRO", "JSON", "PROTOBUF"] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

/** The maximum JSON size of one key or value. Without a limit, a few bytes could decode to a huge array. */
export const MAX_JSON_BYTES = 64 * 1024 * 1024;

/**
 * The most work that may run in the calling process instead of a sandboxed helper process. One unit is about the work
 * of writing one byte of JSON, so this takes a millisecond or two.
 */
export const CHEAP_COST = 100_000;

/** The cost of data is estimated only for a schema of up to this length, together with its references. */
export const MAX_ESTIMATED_LENGTH = 64 * 1024;

/** The length of a schema's text, together with those of its references. */
export function totalLength(text: string, references: ReadonlyMap<string, string>): number {
  return [...references.values()].reduce((length, one) => length + one.length, text.length);
}

/** A schema is invalid, or data do not match their schema. The message says what is wrong and what was expected. */
export class SchemaError extends Error {
  override readonly name = "SchemaError";
}

/** Why data that was written with one schema cannot be read with another one. */
export interface Incompatibility {
  /** The name of the violated rule as registry clients know it, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly rule: string;
  /** The location of the incompatibility in the reader's schema. */
  readonly path: string;
  /**
   * A description that calls the two schemas "the reader schema" and "the writer schema". Callers may replace these
   * words, because registry clients expect "new" and "old".
   */
  readonly description: string;
  /** The names of the fields that lead to the incompatibility, such as "address.zip", if `path` has only numbers. */
  readonly field?: string;
  /** Additional detail for some schema types, such as the field name or the missing enum symbols. */
  readonly info?: string;
}

/** A schema's text, with everything that is needed to parse it. */
export interface SchemaSource {
  readonly type: SchemaType;
  readonly text: string;
  /** The names and texts of all schemas that this schema needs, in dependency order. */
  readonly references: readonly (readonly [name: string, text: string])[];
}

/**
 * Receives a warning that a value was changed during encoding, such as a number that lost digits in a float. The text
 * names the field. Other changes, such as a type conversion or a suspicious time unit, come with a `hint` on how to fix
 * them.
 */
export type OnRounding = (text: string, hint?: string) => void;

/** A parsed and validated schema. */
export interface Schema<Model = unknown> {
  readonly type: SchemaType;
  /** The parsed form, for comparisons with schemas of the same type. */
  readonly model: Model;
  /** The canonical text of the schema, which the registry stores and returns. */
  readonly canonical: string;
  /** The normalized text, which is identical for all equivalent schemas (`normalize=true`). */
  readonly normalized: string;
  /** For Avro: the canonical text with all referenced types inlined (`format=resolved`). */
  readonly resolved?: string;
  /** For Avro: the fingerprint in the single-object encoding, in hexadecimal. */
  readonly fingerprint?: string;
  /** For Protobuf: the schema's binary descriptor in base64 (`format=serialized`). */
  readonly serialized?: string;
  /** For Protobuf: the canonical text without custom options and their declarations (`format=ignore_extensions`). */
  readonly withoutExtensions?: string;
  /** The full name of the record or message, for subject name strategies; null where there is none. */
  readonly recordName: string | null;
  /** For Protobuf: whether the file has more than one top-level message. */
  readonly hasSeveralMessages?: boolean | undefined;
  /** For Protobuf: the message indexes that precede the data of a message type. Throws if there is no such type. */
  indexesOf?(message?: string): Uint8Array;
  /** For Protobuf: returns the full name of the message type that `data` uses. Throws for invalid data. */
  recordNameIn?(data: Uint8Array): string;
  /** For Protobuf: returns the full name of a message, whose given name may omit the package; null if there is none. */
  fullNameOf?(message: string): string | null;
  /** The top-level field names. For Protobuf, these are the fields of the first message in the file. */
  readonly fieldNames: readonly string[];
  /** The types for CSV input. `message` selects a Protobuf message other than the first. */
  cellTypes(message?: string): CellTypes;
  /** A defect such as an invalid default, or null. The schema is usable, but a strict registry rejects it. */
  readonly flaw?: string | null;
  /** Calls `edit` for each record and field, and returns the canonical text with the new tags. */
  withTags(edit: EditTags): string;
  /** Whether two schemas are equal once their references are inlined. Only some schema types implement this. */
  isSameInFull?(other: Schema<Model>): boolean;
  /** The reasons why this schema cannot read data of `writer`, a schema of the same type. */
  incompatibilitiesWith(writer: Schema<Model>): readonly Incompatibility[];
  /** Decodes `data` and writes its JSON to `output`. Reports recoverable problems with `output.remark`. */
  writeJson(data: ByteReader, output: JsonOutput): void;
  /** Encodes a JSON text as record data, without the schema id prefix. Throws {@link SchemaError}. */
  encode(json: string, onRounding?: OnRounding): Uint8Array;
  /** For Protobuf: returns a function like {@link encode} for another message type; see {@link jsonEncoderOf}. */
  encoderOf?(message: string): (json: string, onRounding?: OnRounding) => Uint8Array;
  /**
   * Compiles the function that validates a JSON text and appends its data to a sink, without Protobuf's message indexes.
   * `message` selects a Protobuf message other than the first, and may omit the package. Throws {@link SchemaError} if
   * the schema has no such message.
   */
  jsonEncoderOf(message?: string): (json: string, sink: Sink) => void;
  /**
   * Decodes record data to a typed value: a lossless JavaScript value that may contain a bigint, Decimal, Date, Map or
   * Uint8Array. Throws if the data violate the schema.
   */
  readTyped(data: Uint8Array): unknown;
  /** Returns the inverse of {@link readTyped}. JSON Schema has none, because its typed values are written as JSON. */
  typedEncoderOf?(message?: string): (value: unknown, onRounding?: OnRounding) => Uint8Array;
  /** For Avro: like {@link encode}, for a parsed JSON value among whose parts may be bytes, dates and the like. */
  encodeMixed?(value: unknown, onRounding?: OnRounding): Uint8Array;
  /** Returns a function that rewrites data of `writer`, a schema of the same type, as data of this schema. */
  converterFrom(writer: Schema<Model>): (data: Uint8Array) => Uint8Array;
  /** The size up to which decoding any data costs at most {@link CHEAP_COST}; negative if there is no such size. */
  readonly maxCheapBytes: number;
  /** The same for the JSON to encode, if it differs. */
  readonly maxCheapJsonBytes?: number | undefined;
  /** A sentence about a field whose JSON has another name or type than the schema says; null if there is none. */
  readonly jsonSurprise?: string | null;
}

/**
 * Parses a schema. `references` maps reference names to the texts of all schemas that it needs, directly or indirectly,
 * in dependency order. Throws {@link SchemaError}.
 */
export type ParseSchema = (text: string, references: ReadonlyMap<string, string>) => Schema;

/** The type of the schema in a file, by its extension. */
export function schemaTypeOfFile(file: string): SchemaType {
  const name = file.toLowerCase();
  return name.endsWith(".proto") ? "PROTOBUF" : name.endsWith(".json") ? "JSON" : "AVRO";
}
