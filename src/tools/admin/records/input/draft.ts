/**
 * The first step from a JSON record to bytes, for commands and REST: decides which fields hold the key and the value.
 * Those that need a schema are left to `encodeDrafts`.
 *
 * An exported record can show the same data in several forms: as stored bytes (`value`, `valueBase64`), and as the JSON
 * that its schema decoded (`decodedValue`). Only the first of `decodedValue`, `valueBase64` and `value` may be edited.
 * `valueChecksum` reveals an edit of another form, which is refused. Unedited JSON keeps its stored bytes.
 */

import { fromBase64 } from "../../../../common/core/bytes/base64.ts";
import { encodeUtf8 } from "../../../../common/core/bytes/utf8.ts";
import { printExact } from "../../../../common/core/text/exact_json.ts";
import {
  hasTypeHeader,
  RECORD_PARTS,
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaData,
  schemaDataOf,
  TYPE_HEADERS,
} from "../../../../common/schemas/wire_format.ts";
import { InvalidValue, type Json } from "../../schema.ts";
import { BINARY_PLACEHOLDERS, placeholderIn } from "../binary_placeholders.ts";
import { coversJson, hasEditedBytes, hasEditedJson, isUndecoded } from "../export_checksum.ts";
import { type Draft, type InputRecord, JsonPart, type WithSchemas } from "../input_record.ts";
import { decodedField, type NewRecord, originOf } from "../new_record.ts";
import { isPlainReading, unlessEdited } from "../same_json.ts";
import type { SchemaChoice } from "../schema_choice.ts";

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
    headers: withoutOutdatedTypes(headers, given),
    partition: given.partition ?? undefined,
    timestamp: given.timestamp ?? undefined,
    origin,
    keyHash: given.keyHash ?? undefined,
    ...warnings.length > 0 && { warnings },
    ...rawParts.length > 0 && { rawParts },
  };
}

const NO_HEADERS: Headers = [];

/** A type header describes the bytes that were exported, so an edit of the key or value drops it. */
function withoutOutdatedTypes(headers: Headers, given: NewRecord): Headers {
  if (headers.length === 0) return headers;
  const outdated: string[] = RECORD_PARTS.filter((part) => hasTypeHeader(headers, part)).filter((part) => {
    const forms = formsOf(given, part);
    // If decoded data are edited, their encoding drops the header.
    return forms.checksum !== undefined && forms.decoded === undefined &&
      hasEditedBytes(forms.checksum, bytesOf(forms));
  }).map((part) => TYPE_HEADERS[part]);
  return headers.filter(({ key }) => !outdated.includes(key));
}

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

// Reads the forms in which a JSON record shows a key, a value or a header value, and detects conflicting edits.
// `valueText` is the exact stored text of a parsed `value`.

/** The fields that describe one key or value; undefined if the record lacks them. */
export interface Forms {
  readonly part: RecordPart;
  /** Whether the field `key` or `value` has the placeholder for binary data. `value` is then undefined. */
  readonly isBinary: boolean;
  readonly value: Json | undefined;
  readonly base64: string | undefined;
  readonly text: string | undefined;
  readonly decoded: Json | undefined;
  readonly checksum: string | undefined;
}

/** jq gives null for a field that a record lacks. */
const ifText = (field: unknown) => typeof field === "string" ? field : undefined;

/**
 * `given` is a record or a header. Throws `InvalidValue` if a filter has put a placeholder into other data, or has added
 * a decoded form to an export that was not decoded.
 */
function formsOf(given: NewRecord, part: RecordPart): Forms {
  const isKey = part === "key";
  const value = isKey ? given.key : given.value;
  const isBinary = value === (isKey ? BINARY_PLACEHOLDERS.key : BINARY_PLACEHOLDERS.value);
  const checksum = ifText(isKey ? given.keyChecksum : given.valueChecksum);
  const decoded = isKey ? given.decodedKey : given.decodedValue;
  if (isUndecoded(checksum) && (decoded ?? null) !== null) {
    throw new InvalidValue(
      `was added to an export that was not decoded; export the record with its schema, or set the whole "${part}"`,
    ).inside(decodedField(part));
  }
  const forms = {
    part,
    isBinary,
    value: isBinary ? undefined : value,
    base64: ifText(isKey ? given.keyBase64 : given.valueBase64),
    text: ifText(isKey ? given.keyText : given.valueText),
    decoded: isUndecoded(checksum) ? undefined : decoded,
    checksum,
  };
  // Binary data has no stored text.
  const placeholder = forms.text === undefined ? placeholderIn(forms.value) : undefined;
  if (placeholder === undefined) return forms;
  const field = forms.decoded === undefined ? `${part}Base64` : decodedField(part);
  throw new InvalidValue(
    `contains "${placeholder}", the placeholder for binary data; put the new ${part} in "${field}" instead`,
  ).inside(part);
}

/**
 * Throws `InvalidValue` if a read-only form conflicts with the first one. `isReplaced` stands in for a missing checksum,
 * and tells whether `value` was edited.
 */
function checkReadOnlyForms(forms: Forms, isReplaced = false): void {
  const edited = editedForm(forms, isReplaced);
  if (edited === null) return;
  const { part, base64, decoded } = forms;
  const fields = [
    ...decoded === undefined ? [] : [decodedField(part)],
    ...base64 === undefined ? [] : [`${part}Base64`],
    part,
  ];
  const overriding = fields.slice(0, fields.indexOf(edited)).join('" and "');
  const other = overriding && `, or remove "${overriding}" to replace the whole ${part}`;
  throw new InvalidValue(`conflicts with another form of the ${part}; edit "${fields[0]}" instead${other}`)
    .inside(
      edited,
    );
}

/** Returns the name of a read-only field that is not as it was exported, or null. */
function editedForm(forms: Forms, isReplaced: boolean): string | null {
  const { part, value, base64, decoded, checksum } = forms;
  if (value !== undefined && base64 !== undefined) return part;
  if (checksum && hasEditedText(forms)) return `${part}Text`;
  if (decoded === undefined || (base64 ?? value) === undefined) return null;
  const isEdited = checksum === undefined ? isReplaced : hasEditedBytes(checksum, bytesOf(forms));
  if (!isEdited) return null;
  return base64 === undefined ? part : `${part}Base64`;
}

function hasEditedText({ text, checksum }: Forms): boolean {
  return text !== undefined && checksum !== undefined && hasEditedBytes(checksum, encodeUtf8(text));
}

/** Returns `value` if it is a string that begins like a JSON object or array; otherwise null. It is not parsed. */
function jsonIn(value: unknown): string | null {
  return typeof value === "string" && /^\s*[[{]/.test(value) && value.isWellFormed() ? value : null;
}

/** The bytes that the forms other than the decoded one stand for. Throws `InvalidValue`. */
function bytesOf({ part, isBinary, value, base64, text }: Forms): Uint8Array | null {
  if (base64 !== undefined) {
    const bytes = fromBase64(base64);
    // The decoder also skips spaces and surplus bits, so it would take much plain text.
    if (bytes === null || bytes.toBase64({ omitPadding: true }) !== base64.replace(/[\r\n=]/g, "")) {
      throw new InvalidValue("is not base64").inside(`${part}Base64`);
    }
    return bytes;
  }
  if (isBinary) {
    throw new InvalidValue(
      `stands for binary data, but its bytes are missing; keep the field "${part}Base64" of the export`,
    ).inside(part);
  }
  if (value === undefined) return null;
  let stored = value;
  try {
    if (text !== undefined) stored = unlessEdited(text, value);
  } catch (error) {
    throw error instanceof InvalidValue ? error.inside(part) : error;
  }
  if (stored === null) return null;
  const printed = typeof stored === "string" ? stored : printExact(stored);
  // JSON escapes can express half of a surrogate pair, but UTF-8 cannot.
  if (!printed.isWellFormed()) throw new InvalidValue("contains an unpaired surrogate").inside(part);
  return encodeUtf8(printed);
}
