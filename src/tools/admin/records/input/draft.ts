/**
 * The first step from a JSON record to bytes, for commands and REST: decides which fields hold the key and the value.
 * Those that need a schema are left to `encodeDrafts`.
 *
 * An exported record can show the same data in several forms: as stored bytes (`value`, `valueBase64`), and as the JSON
 * that its schema decoded (`decodedValue`). Only the first of `decodedValue`, `valueBase64` and `value` may be edited.
 * `valueChecksum` reveals an edit of another form, which is refused. Unedited JSON keeps its stored bytes.
 */

import { fromBase64 } from "../../../../common/core/bytes/base64.ts";
import { decodeUncached, encodeUtf8 } from "../../../../common/core/bytes/utf8.ts";
import { jsonBytesOf } from "../../../../common/core/text/json_scanner.ts";
import {
  hasTypeHeader,
  RECORD_PARTS,
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaData,
  schemaDataOf,
  TYPE_HEADERS,
} from "../../../../common/schemas/wire_format.ts";
import { InvalidValue } from "../../schema.ts";
import { BINARY_PLACEHOLDERS, placeholderIn } from "../binary_placeholders.ts";
import { coversJson, hasEditedBytes, hasEditedJson, isUndecoded } from "../export_checksum.ts";
import { type Draft, type InputRecord, JsonPart, type WithSchemas } from "../input_record.ts";
import { decodedField, type GivenData, type NewHeader, type NewRecord, originOf } from "../new_record.ts";
import { isPlainReading, matchesStoredText } from "../same_json.ts";
import type { SchemaChoice } from "../schema_choice.ts";

type Headers = NonNullable<InputRecord["headers"]>;

/** How messages name the options that select the schema of keys and the schema of values. */
export type OptionNames = Readonly<Record<RecordPart, string>>;

export interface Reading {
  readonly names: OptionNames;
  /** Whether the caller has a schema for all keys, and for all values. It overrides those of the record. */
  readonly schemas: WithSchemas;
  /** Whether the schemas that a record names can be looked up. Otherwise its bytes are used. */
  readonly hasRegistry: boolean;
  /**
   * Whether the target may have a subject that encodes all JSON other than strings in this part. Without this function,
   * as in REST, a subject encodes only records that were decoded.
   */
  encodesJson?(part: RecordPart): boolean;
  /** The timestamp of a record that has none. By default it gets one when it is sent. */
  readonly nowMs?: number;
}

interface Drafting {
  readonly reading: Reading;
  readonly headers: Headers;
  readonly isExported: boolean;
  warnings: string[] | undefined;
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
  const drafting: Drafting = { reading, headers, isExported: origin !== undefined, warnings: undefined };
  return {
    key: partOf(keyFormsOf(given), given.keySchema, drafting),
    value: partOf(valueFormsOf(given), given.valueSchema, drafting),
    headers: withoutOutdatedTypes(headers, given),
    partition: given.partition ?? undefined,
    hash: undefined,
    timestamp: given.timestamp ?? reading.nowMs,
    origin,
    keyHash: given.keyHash ?? undefined,
    warnings: drafting.warnings,
    rawParts: rawPartsOf(given),
  };
}

function rawPartsOf({ keyBase64, valueBase64 }: NewRecord): readonly RecordPart[] | undefined {
  if (typeof keyBase64 === "string") return typeof valueBase64 === "string" ? RECORD_PARTS : ["key"];
  return typeof valueBase64 === "string" ? ["value"] : undefined;
}

const NO_HEADERS: Headers = [];

/** A type header describes the bytes that were exported, so an edit of the key or value drops it. */
function withoutOutdatedTypes(headers: Headers, given: NewRecord): Headers {
  if ((given.keyChecksum ?? given.valueChecksum) === undefined || headers.length === 0) return headers;
  const outdated: string[] = RECORD_PARTS.filter((part) => hasTypeHeader(headers, part)).filter((part) => {
    const forms = part === "key" ? keyFormsOf(given) : valueFormsOf(given);
    // If decoded data are edited, their encoding drops the header.
    return forms.checksum !== undefined && forms.decoded === undefined &&
      hasEditedBytes(forms.checksum, bytesOf(forms));
  }).map((part) => TYPE_HEADERS[part]);
  return headers.filter(({ key }) => !outdated.includes(key));
}

/** The parser gives consecutive records with equal headers the same list. */
let lastHeaders: { readonly given: NewRecord["headers"]; readonly headers: Headers } | undefined;

function headersOf({ headers: given }: NewRecord): Headers {
  if (given === undefined) return NO_HEADERS;
  if (given === lastHeaders?.given) return lastHeaders.headers;
  const headers = given.map((header, index) => {
    try {
      const forms = headerFormsOf(header);
      checkReadOnlyForms(forms);
      return { key: header.key!, value: bytesOf(forms) };
    } catch (error) {
      throw error instanceof InvalidValue ? error.inside(index).inside("headers") : error;
    }
  });
  lastHeaders = { given, headers };
  return headers;
}

/** Returns a key or value as its final bytes, as null, or as a `JsonPart` that still needs a schema. */
function partOf(forms: Forms, choice: SchemaChoice | undefined, drafting: Drafting): Draft[RecordPart] {
  const { reading, headers, isExported } = drafting;
  const { part, value, base64, decoded, isBinary } = forms;
  const schema = (part === "key" ? reading.schemas.key : reading.schemas.value)
    ? "caller"
    : reading.hasRegistry
    ? choice
    : undefined;
  if (decoded !== undefined && schema !== undefined) return decodedWithSchema(forms, schema, headers);
  if (part === "value" && (base64 ?? value) === undefined && !isBinary) {
    throw new InvalidValue("is missing; expected value or valueBase64").inside(part);
  }
  checkReadOnlyForms(forms);
  if (decoded !== undefined && reading.hasRegistry) return decodedWithoutSchema(forms, drafting);
  const isJson = value !== undefined && value !== null && !value.isString;
  if (
    isJson && schema === undefined &&
    (reading.encodesJson?.(part) || (reading.hasRegistry && coversJson(forms.checksum)))
  ) {
    return new JsonPart(value.utf8, { schema: "topic", fallback: bytesOf(forms) });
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
  return new JsonPart(jsonOf(value!, part), { schema, otherwise: jsonIn(value) });
}

function decodedWithSchema(forms: Forms, schema: SchemaChoice | "caller", headers: Headers): JsonPart {
  const { part, value, decoded, checksum } = forms;
  const original = originalOf(forms, headers);
  // Bytes that name no schema can be the original only of a plain type or of a reader's own schema.
  const mayBeOriginal = value?.isString === true && jsonIn(value) === null &&
    (schema === "caller" || schema.id === undefined);
  checkReadOnlyForms(forms, original === null && value !== undefined && !mayBeOriginal);
  const json = jsonOf(decoded ?? null, decodedField(part));
  return new JsonPart(json, { schema, original, checksum, fallback: original && bytesOf(forms) });
}

/**
 * Handles decoded JSON for which no schema was chosen. An edit can use only the schema that the stored record names.
 */
function decodedWithoutSchema(
  forms: Forms,
  drafting: Drafting,
): Draft[RecordPart] {
  const { reading, headers, isExported } = drafting;
  const { part, decoded, checksum } = forms;
  const bytes = bytesOf(forms);
  const json = jsonOf(decoded ?? null, decodedField(part));
  if (isPlainReading(json, bytes)) return bytes;
  const original = schemaDataOf(part, bytes, headers);
  // No schema has the id 0, with which a small long begins.
  if (original !== null && original.schema !== 0) {
    return new JsonPart(json, { schema: "original", original, checksum, fallback: bytes });
  }
  if (hasEditedJson(checksum, decodeUncached(json)) || (!isExported && checksum === undefined)) {
    throw editWithoutSchema(part, reading.names);
  }
  if (!coversJson(checksum)) (drafting.warnings ??= []).push(unusedDecoded(part, reading.names));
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
interface Forms {
  readonly part: RecordPart;
  /** Whether the field `key` or `value` has the placeholder for binary data. `value` is then undefined. */
  readonly isBinary: boolean;
  readonly value: GivenData;
  readonly base64: string | undefined;
  readonly text: string | undefined;
  readonly decoded: GivenData;
  readonly checksum: string | undefined;
}

/** jq gives null for a field that a record lacks. */
const ifText = (field: unknown) => typeof field === "string" ? field : undefined;

const keyFormsOf = ({ key, keyBase64, keyText, keyChecksum, decodedKey }: NewRecord) =>
  formsOf("key", key, ifText(keyBase64), ifText(keyText), ifText(keyChecksum), decodedKey);
const valueFormsOf = ({ value, valueBase64, valueText, valueChecksum, decodedValue }: NewRecord) =>
  formsOf("value", value, ifText(valueBase64), ifText(valueText), ifText(valueChecksum), decodedValue);
const headerFormsOf = ({ value, valueBase64 }: NewHeader) => formsOf("value", value, ifText(valueBase64));

/**
 * Throws `InvalidValue` if a filter has put a placeholder into other data, or has added a decoded form to an export that
 * was not decoded.
 */
function formsOf(
  part: RecordPart,
  value: GivenData,
  base64: string | undefined,
  text?: string,
  checksum?: string,
  decoded?: GivenData,
): Forms {
  const placeholder = value ? placeholderIn(value.utf8) : undefined;
  const isBinary = placeholder !== undefined && placeholder === BINARY_PLACEHOLDERS[part] &&
    value!.utf8.length === placeholder.length;
  if (isUndecoded(checksum) && (decoded ?? null) !== null) {
    throw new InvalidValue(
      `was added to an export that was not decoded; export the record with its schema, or set the whole "${part}"`,
    ).inside(decodedField(part));
  }
  const forms = {
    part,
    isBinary,
    value: isBinary ? undefined : value,
    base64,
    text,
    decoded: isUndecoded(checksum) ? undefined : decoded,
    checksum,
  };
  // Binary data has no stored text.
  if (placeholder === undefined || isBinary || text !== undefined) return forms;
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

/** Returns the content of `value` if it is a string that begins like a JSON object or array; otherwise null. */
function jsonIn(value: GivenData): Uint8Array | null {
  if (!value?.isString || !value.isWellFormed) return null;
  return /^\s*[[{]/.test(decodeUncached(value.utf8)) ? value.utf8 : null;
}

/** JSON escapes can express half of a surrogate pair, but UTF-8 cannot. */
const unpairedSurrogate = (field: string) => new InvalidValue("contains an unpaired surrogate").inside(field);

function jsonOf(data: NonNullable<GivenData> | null, field: string): Uint8Array {
  if (data?.isWellFormed === false) throw unpairedSurrogate(field);
  return jsonBytesOf(data);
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
  if (value?.isWellFormed === false) throw unpairedSurrogate(part);
  try {
    if (text === undefined || !matchesStoredText(text, decodeUncached(jsonBytesOf(value)))) {
      return value && value.utf8;
    }
  } catch (error) {
    throw error instanceof InvalidValue ? error.inside(part) : error;
  }
  if (!text.isWellFormed()) throw unpairedSurrogate(part);
  return encodeUtf8(text);
}
