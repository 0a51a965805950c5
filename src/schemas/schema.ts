/** The interface of schemas of all types, for the registry, the tools and the broker. */

import type { ByteReader } from "../core/bytes/byte_reader.ts";
import type { JsonOutput } from "./json_output.ts";
import type { EditTags } from "./tags.ts";

export const SCHEMA_TYPES = ["AVRO", "JSON", "PROTOBUF"] as const;
export type SchemaType = (typeof SCHEMA_TYPES)[number];

/**
 * The maximum size of the JSON of one key or value. A limit is needed, because a few bytes can decode to any number of
 * values.
 */
export const MAX_JSON_BYTES = 64 * 1024 * 1024;

/** An invalid schema, or data that do not match it. The message says what is wrong and what was expected. */
export class SchemaError extends Error {
  override readonly name = "SchemaError";
}

/** Why data that was written with one schema cannot be read with another one. */
export interface Incompatibility {
  /** The rule, by the name that clients of a registry know, such as READER_FIELD_MISSING_DEFAULT_VALUE. */
  readonly rule: string;
  /** Where in the schema of the reader. */
  readonly path: string;
  /**
   * A sentence that calls the two schemas "the reader schema" and "the writer schema". Callers may replace these words,
   * because clients of a registry expect "new" and "old".
   */
  readonly description: string;
  /** The subject of the rule for some types, such as the field or the missing symbols. */
  readonly info?: string;
}

/** A schema with all that is needed to parse it. */
export interface SchemaSource {
  readonly type: SchemaType;
  readonly text: string;
  /** The texts of all schemas that this schema needs, by name, each before the schemas that use it. */
  readonly references: readonly (readonly [name: string, text: string])[];
}

/** A schema that was parsed and found sound. */
export interface Schema<Model = unknown> {
  readonly type: SchemaType;
  /** The parsed form, for comparisons with schemas of the same type. */
  readonly model: Model;
  /** The normalized text, which is stored and returned. */
  readonly canonical: string;
  /** The text that is the same for all schemas that mean the same (`normalize=true`). */
  readonly normalized: string;
  /** For Avro: the canonical text with all referenced types inlined (`format=resolved`). */
  readonly resolved?: string;
  /** The base64 of its binary form, for types that have one (`format=serialized`). */
  readonly serialized?: string;
  /** For Protobuf: the canonical text without custom options and their declarations (`format=ignore_extensions`). */
  readonly withoutExtensions?: string;
  /** The full name of the record or message, for subject name strategies; null where there is none. */
  readonly recordName: string | null;
  /**
   * The full name of the message type in a record's data, for schemas that can have several. Throws for invalid data.
   */
  recordNameIn?(data: Uint8Array): string;
  /** The names of the fields of a record, or of the first message. */
  readonly fieldNames: readonly string[];
  /**
   * A defect that leaves the schema usable, but for which a registry may reject it. Null or omitted when there is none.
   */
  readonly flaw?: string | null;
  /** The canonical text with the tags that `edit` returns for each record and field. */
  withTags(edit: EditTags): string;
  /** Whether two schemas are equal after their references are resolved; for types that support it. */
  isSameInFull?(other: Schema<Model>): boolean;
  /** The reasons why this schema cannot read data of `writer`, a schema of the same type. */
  incompatibilitiesWith(writer: Schema<Model>): readonly Incompatibility[];
  /** Decodes a record's data, which follow the schema id, to JSON text. Throws {@link SchemaError}. */
  decode(data: Uint8Array): string;
  /** Decodes for `JsonOutput.append`, as far as the data can be shown. */
  writeJson(data: ByteReader, output: JsonOutput): void;
  /** The data of a record, without the schema id in front. Throws {@link SchemaError}. */
  encode(json: string): Uint8Array;
  /**
   * For Protobuf: {@link encode} for a message other than the first, by its name with or without the package. Throws
   * {@link SchemaError} when the schema has no message with this name.
   */
  encoderOf?(message: string): (json: string) => Uint8Array;
}

/**
 * Parses a schema. `references` has the texts of all schemas that it needs, directly or indirectly, by reference name,
 * each before the schemas that use it. Throws {@link SchemaError}.
 */
export type ParseSchema = (text: string, references: ReadonlyMap<string, string>) => Schema;

/** The type of the schema in a file, by its extension. */
export function schemaTypeOfFile(file: string): SchemaType {
  const name = file.toLowerCase();
  return name.endsWith(".proto") ? "PROTOBUF" : name.endsWith(".json") ? "JSON" : "AVRO";
}
