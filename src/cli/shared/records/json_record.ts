/** Makes a record of a line of JSON, in the form that `sluice consume --format json` prints. */

import {
  checkEdit,
  decodedField,
  headersOf,
  type NewRecord,
  newRecord,
  type OnWarning,
  originOf,
  overriddenField,
  partBytes,
} from "../../../admin/records/new_record.ts";
import { isPlainReading } from "../../../admin/records/same_json.ts";
import type { SchemaChoice } from "../../../admin/records/schema_choice.ts";
import type { CopiedBytes } from "../../../admin/records/schema_ids.ts";
import { InvalidValue } from "../../../admin/schema.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import { isFields, parseGiven, printExact } from "../../../core/text/exact_json.ts";
import { UsageError } from "../../../core/errors.ts";
import { notJson } from "../../../core/text/text_file.ts";
import { RECORD_PARTS, type RecordPart, SCHEMA_HEADERS, schemaDataOf } from "../../../schemas/wire_format.ts";
import { type Draft, JsonPart, NO_SCHEMAS, type WithSchemas } from "./draft.ts";

type JsonDraft = Draft & {
  readonly headers: NonNullable<ProducerRecord["headers"]>;
  readonly transaction?: unknown;
};

interface Reading {
  readonly onWarning?: OnWarning;
  /** Whether `keySchema` and `valueSchema` select a schema for a key or value that has no bytes yet. */
  readonly takesChoices?: boolean;
}

/** Parses a record from JSON. Throws {@link UsageError} with the reason. */
export function jsonRecord(text: string, schemas = NO_SCHEMAS, reading: Reading = {}): JsonDraft {
  // Detects the start of pretty-printed JSON, or of a list of records that spans many lines.
  if (/^\s*[[{]\s*$/.test(text)) {
    throw new UsageError(
      `invalid JSON: "${text.trim()}" is incomplete; expected one JSON object per line, as jq -c writes it`,
    );
  }
  let parsed: unknown;
  try {
    parsed = parseGiven(text);
  } catch (error) {
    throw new UsageError(notJson(text, error));
  }
  if (!isFields(parsed)) throw new UsageError('expected an object such as {"key":"a","value":"b"}');
  try {
    return draftOf(newRecord.read(parsed), schemas, reading);
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    const hint = "value" in parsed || "valueBase64" in parsed
      ? ""
      : '. To send the object as a value, wrap it: {"value": ...}; null is a tombstone';
    throw new UsageError(`field "${error.pointer.slice(1)}" ${error.message}${hint}`);
  }
}

function draftOf(given: NewRecord, schemas: WithSchemas, { onWarning, takesChoices }: Reading): JsonDraft {
  const origin = originOf(given);
  const partOf = (part: RecordPart) => {
    checkEdit(given, part, schemas[part]);
    const named = part === "key" ? given.keySchema : given.valueSchema;
    const isNew = named && given[decodedField(part)] === undefined && given[`${part}Base64`] === undefined;
    const choice = takesChoices && isNew && !schemas[part] ? named : undefined;
    return schemas[part] || choice
      ? jsonPartOf(given, part, { choice, onWarning })
      : partBytes(given, part, onWarning);
  };
  const [key, value] = [partOf("key"), partOf("value")];
  // The schema id in a header is obsolete when the key or value is encoded again.
  const all = headersOf(given, onWarning);
  const headers = schemas.key || schemas.value
    ? all.filter((one) => !RECORD_PARTS.some((part) => schemas[part] && one.key === SCHEMA_HEADERS[part]))
    : all;
  const copies: CopiedBytes[] = [];
  for (const part of RECORD_PARTS) {
    const bytes = part === "key" ? key : value;
    const decoded = given[decodedField(part)];
    if (decoded === undefined || bytes instanceof JsonPart || isPlainReading(decoded, bytes)) continue;
    if (bytes !== null && schemaDataOf(part, bytes, headers) !== null) {
      copies.push({ part, bytes, headers, decoded });
    } else onWarning?.(unusedDecoded(part));
  }
  const { partition = null, timestamp = null, transaction } = given;
  // Assignments take a fraction of the time of spreads, and this runs for every line.
  const draft: { -readonly [K in keyof JsonDraft]: JsonDraft[K] } = { key, value, headers };
  if (partition !== null) draft.partition = partition;
  if (timestamp !== null) draft.timestamp = timestamp;
  if (origin !== undefined) draft.origin = origin;
  if (copies.length > 0) draft.copies = copies;
  if (transaction !== undefined) draft.transaction = transaction;
  return draft;
}

export const unusedDecoded = (part: RecordPart) =>
  `the field "${decodedField(part)}" was not used; an edit of it is stored only with ${schemaFlag(part)}`;

export const schemaFlag = (part: RecordPart) => part === "key" ? "--key-schema" : "--schema";

function jsonPartOf(
  given: NewRecord,
  part: RecordPart,
  { choice, onWarning }: {
    readonly choice: SchemaChoice | undefined;
    readonly onWarning: OnWarning | undefined;
  },
): JsonPart | null {
  const decoded = given[decodedField(part)];
  if (decoded !== undefined) {
    const warning = overriddenField(given, part);
    if (warning !== null) onWarning?.(warning);
    return new JsonPart(printExact(decoded), { original: originalOf(given, part) });
  }
  if (given[`${part}Base64`] !== undefined) {
    throw new InvalidValue(`cannot be used with a schema; put the data as JSON in the field "${part}"`)
      .inside(`${part}Base64`);
  }
  const value = given[part] ?? null;
  if (value === null) return null;
  // Without a schema, `sluice consume` prints a JSON value as a string. So if this string looks like a JSON object or
  // array, there are two attempts to encode it: first as a string, then as the JSON that it contains.
  const mayBeJson = typeof value === "string" && /^\s*[[{]/.test(value) && value.isWellFormed();
  return new JsonPart(printExact(value), { otherwise: mayBeJson ? value : null, choice });
}

function originalOf(given: NewRecord, part: RecordPart) {
  try {
    return schemaDataOf(part, partBytes(given, part), headersOf(given));
  } catch (error) {
    // The decoded JSON is enough to write the record.
    if (error instanceof InvalidValue) return null;
    throw error;
  }
}
