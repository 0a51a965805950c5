/**
 * The first step from a JSON record to bytes, for commands and REST: decides which fields hold the key and the value.
 * Those that need a schema are left to `encodeDrafts`.
 *
 * An exported record can show the same data in several forms: as stored bytes (`value`, `valueBase64`), and as the JSON
 * that its schema decoded (`decodedValue`). Only the first of `decodedValue`, `valueBase64` and `value` may be edited.
 * `valueChecksum` reveals an edit of another form, which is refused. Unedited JSON keeps its stored bytes.
 */

import { printExact } from "../../../../common/core/text/exact_json.ts";
import {
  RECORD_PARTS,
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaData,
  schemaDataOf,
} from "../../../../common/schemas/wire_format.ts";
import { InvalidValue } from "../../schema.ts";
import { coversJson, hasEditedJson } from "../export_checksum.ts";
import { decodedField, type NewRecord, originOf } from "../new_record.ts";
import type { InputRecord } from "../input_record.ts";
import { isPlainReading } from "../same_json.ts";
import type { SchemaChoice } from "../schema_choice.ts";
import { bytesOf, checkReadOnlyForms, type Forms, formsOf, jsonIn } from "./forms.ts";
import { type Draft, JsonPart, type WithSchemas } from "./json_part.ts";

type Headers = NonNullable<InputRecord["headers"]>;

/** How messages name the options that select the schema of keys, the schema of values, and the partitioner. */
export type OptionNames = Readonly<Record<RecordPart | "partitioner", string>>;

export interface Reading {
  readonly names: OptionNames;
  /** Whether the caller has a schema for all keys, and for all values. It overrides those of the record. */
  readonly schemas: WithSchemas;
  /** Whether the schemas that a record names can be looked up. Otherwise its bytes are used. */
  readonly hasRegistry: boolean;
  /**
   * Whether the target's subject encodes all JSON other than strings. REST does this only for records that
   * were decoded.
   */
  readonly encodesJson: boolean;
}

interface Drafting {
  readonly reading: Reading;
  readonly headers: Headers;
  readonly isExported: boolean;
  readonly warnings: string[];
}

/** The warning for an export whose checksum does not cover its decoded form, so that an edit cannot be detected. */
export const unusedDecoded = (part: RecordPart, names: OptionNames) =>
  `the field "${decodedField(part)}" was not used; an edit of it is stored only with ${names[part]}`;

export function editWithoutSchema(part: RecordPart, names: OptionNames): InvalidValue {
  return new InvalidValue(
    `was edited, but no schema is available to encode it; pass ${
      names[part]
    }, or remove it and edit the bytes`,
  ).inside(decodedField(part));
}

/** Throws `InvalidValue` if the fields of the record conflict. */
export function draftOf(given: NewRecord, reading: Reading): Draft & { readonly headers: Headers } {
  const origin = originOf(given);
  const headers = headersOf(given);
  const warnings: string[] = [];
  const drafting = { reading, headers, isExported: origin !== undefined, warnings };
  const rawParts = RECORD_PARTS.filter((part) =>
    typeof given[part === "key" ? "keyBase64" : "valueBase64"] === "string"
  );
  const key = partOf(given, "key", drafting);
  const value = partOf(given, "value", drafting);
  return {
    key,
    value,
    headers,
    partition: given.partition ?? undefined,
    timestamp: given.timestamp ?? undefined,
    origin,
    keyHash: given.keyHash ?? undefined,
    ...warnings.length > 0 && { warnings },
    ...rawParts.length > 0 && { rawParts },
  };
}

const NO_HEADERS: Headers = [];

function headersOf({ headers }: NewRecord): Headers {
  return headers?.map((header, index) => {
    try {
      const forms = formsOf(header, "value");
      checkReadOnlyForms(forms);
      return { key: header.key, value: bytesOf(forms) };
    } catch (error) {
      throw error instanceof InvalidValue ? error.inside(index).inside("headers") : error;
    }
  }) ?? NO_HEADERS;
}

/** Returns a key or value as its final bytes, as null, or as a `JsonPart` that still needs a schema. */
function partOf(given: NewRecord, part: RecordPart, drafting: Drafting): Draft[RecordPart] {
  const { reading, headers, isExported } = drafting;
  const forms = formsOf(given, part);
  const { value, base64, decoded, isBinary } = forms;
  const choice = part === "key" ? given.keySchema : given.valueSchema;
  const schema = reading.schemas[part] ? "caller" : reading.hasRegistry ? choice : undefined;
  if (decoded !== undefined && schema !== undefined) return decodedWithSchema(forms, schema, headers);
  if (part === "value" && (base64 ?? value) === undefined && !isBinary) {
    throw new InvalidValue("is missing; expected value or valueBase64").inside(part);
  }
  checkReadOnlyForms(forms);
  if (decoded !== undefined && reading.hasRegistry) return decodedWithoutSchema(forms, drafting);
  const isJson = value !== undefined && value !== null && typeof value !== "string";
  if (
    isJson && schema === undefined &&
    (reading.encodesJson || (reading.hasRegistry && coversJson(forms.checksum)))
  ) {
    return new JsonPart(printExact(value), { schema: "topic", fallback: bytesOf(forms) });
  }
  if (schema === undefined || (base64 ?? value ?? null) === null) return bytesOf(forms);
  if (schema !== "caller" && schema.id !== undefined && (base64 !== undefined || isExported)) {
    if (originalOf(forms, headers)?.schema === schema.id) return bytesOf(forms);
  }
  if (base64 !== undefined) {
    throw new InvalidValue(`cannot be used with a schema; send the data as JSON in "${part}"`).inside(
      `${part}Base64`,
    );
  }
  if (schema !== "caller" && hasSchemaHeader(headers, part)) {
    throw new InvalidValue(`has ${SCHEMA_HEADERS[part]}, which conflicts with ${part}Schema`).inside(
      "headers",
    );
  }
  return new JsonPart(printExact(value), { schema, otherwise: jsonIn(value) });
}

function decodedWithSchema(forms: Forms, schema: SchemaChoice | "caller", headers: Headers): JsonPart {
  const { value, decoded, checksum } = forms;
  const original = originalOf(forms, headers);
  // Bytes that name no schema can be the original only of a plain type or of a reader's own schema.
  const mayBeOriginal = typeof value === "string" && jsonIn(value) === null &&
    (schema === "caller" || schema.id === undefined);
  checkReadOnlyForms(forms, original === null && value !== undefined && !mayBeOriginal);
  const json = printExact(decoded);
  return new JsonPart(json, { schema, original, checksum, fallback: original && bytesOf(forms) });
}

/**
 * Handles decoded JSON for which no schema was chosen. An edit can use only the schema that the stored record names.
 */
function decodedWithoutSchema(
  forms: Forms,
  { reading, headers, isExported, warnings }: Drafting,
): Draft[RecordPart] {
  const { part, decoded, checksum } = forms;
  const bytes = bytesOf(forms);
  if (isPlainReading(decoded, bytes)) return bytes;
  const json = printExact(decoded);
  const original = schemaDataOf(part, bytes, headers);
  // No schema has the id 0, with which a small long begins.
  if (original !== null && original.schema !== 0) {
    return new JsonPart(json, { schema: "original", original, checksum, fallback: bytes });
  }
  if (hasEditedJson(checksum, json) || (!isExported && checksum === undefined)) {
    throw editWithoutSchema(part, reading.names);
  }
  if (!coversJson(checksum)) warnings.push(unusedDecoded(part, reading.names));
  return bytes;
}

const hasSchemaHeader = (headers: Headers, part: RecordPart) =>
  headers.some(({ key }) => key === SCHEMA_HEADERS[part]);

function originalOf(forms: Forms, headers: Headers): SchemaData | null {
  try {
    return schemaDataOf(forms.part, bytesOf(forms), headers);
  } catch (error) {
    // With a schema, the JSON is enough to write the record.
    if (error instanceof InvalidValue) return null;
    throw error;
  }
}
