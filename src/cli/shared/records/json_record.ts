/** Records as JSON objects, in the form that `sluice consume --format json` prints. */

import { isPlainReading, keptInText, unlessEdited } from "../../../admin/records/same_json.ts";
import type { CopiedBytes } from "../../../admin/records/schema_ids.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import { fromBase64 } from "../../../core/bytes/base64.ts";
import { encodeUtf8 } from "../../../core/bytes/bytes.ts";
import {
  isFields,
  longOf,
  membersOf,
  parseGiven,
  plainNumber,
  printExact,
} from "../../../core/text/exact_json.ts";
import { UsageError } from "../../../core/errors.ts";
import type { Long } from "../../../core/bytes/long.ts";
import { parseMoment } from "../../../core/text/moment.ts";
import { notJson } from "../../../core/text/text_file.ts";
import { NO_TIMESTAMP } from "../../../records/batch.ts";
import {
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaData,
  schemaDataOf,
} from "../../../schemas/wire_format.ts";

type Headers = NonNullable<ProducerRecord["headers"]>;

/** A key or value in JSON that still has to be encoded with a schema. */
export class JsonPart {
  readonly json: string;
  /** An alternative JSON text to try if `json` does not match the schema; null if there is none. */
  readonly otherwise: string | null;
  /** The stored bytes that `json` was decoded from, before any edit; null for a new key or value. */
  readonly original: SchemaData | null;

  constructor(json: string, otherwise: string | null = null, original: SchemaData | null = null) {
    this.original = original;
    this.json = json;
    this.otherwise = otherwise;
  }
}

/** A record whose key and value may still be in JSON, waiting to be encoded with a schema. */
export type Draft =
  & Omit<ProducerRecord, RecordPart>
  & Readonly<Record<RecordPart, Uint8Array | JsonPart | null>>
  & {
    /** The place of the original, if the record was exported. */
    readonly origin?: { readonly partition: number | undefined; readonly offset: number };
  };

/** Whether keys and values are written with a schema. */
export type WithSchemas = Readonly<Record<RecordPart, boolean>>;

export const NO_SCHEMAS: WithSchemas = { key: false, value: false };

/**
 * Fields that the input may contain because `sluice consume --format json` prints them. They are accepted, but are not
 * copied to the record. `decodedKey` and `decodedValue` are read when the record is written with a schema. REST adds
 * `keyText` and `valueText`, which give an unedited key or value its stored bytes.
 */
const ignored: ReadonlySet<string> = new Set(
  [
    "topic",
    "offset",
    "decodedKey",
    "decodedValue",
    "keySchema",
    "valueSchema",
    "keyText",
    "valueText",
    "keyProblem",
    "valueProblem",
    "transaction",
  ],
);
const known: ReadonlySet<string> = new Set([
  ...["key", "keyBase64", "value", "valueBase64", "headers", "partition", "timestamp"],
  ...ignored,
]);

interface Listeners {
  readonly onWarning?: (text: string) => void;
  /** Gets each exported key or value that is stored as its bytes, if those name a schema. */
  readonly onCopy?: (copy: CopiedBytes) => void;
  readonly onUnusedSchema?: (part: RecordPart) => void;
}

/**
 * Parses a record from JSON. Throws {@link UsageError} with the reason. Calls `onWarning` for each field that is not
 * stored as its author may expect. Calls `onUnusedSchema` for a key or value that names a schema, as a REST
 * request may, but is neither encoded already nor written with one.
 */
export function jsonRecord(
  text: string,
  schemas = NO_SCHEMAS,
  { onWarning, onCopy, onUnusedSchema }: Listeners = {},
): Draft & { readonly headers: Headers; readonly transaction?: unknown } {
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
  const fields = parsed;
  for (const name of Object.keys(fields)) {
    if (known.has(name)) continue;
    const hint = "value" in fields ? "" : '. To send the object as a value, wrap it: {"value": ...}';
    throw new UsageError(`unknown record field "${name}"; expected ${wanted()}${hint}`);
  }
  if (!("value" in fields) && !("valueBase64" in fields)) {
    throw new UsageError('missing "value"; use null for a tombstone');
  }
  const partition = wholeNumber(fields, "partition");
  const timestamp = timestampOf(fields["timestamp"]);
  const offset = plainNumber(fields["offset"]);
  const record = {
    ...(typeof offset === "number" ? { origin: { partition, offset } } : {}),
    key: schemas.key ? jsonPartOf(fields, "key") : bytesOf(fields, "key"),
    value: schemas.value ? jsonPartOf(fields, "value") : bytesOf(fields, "value", onWarning),
    headers: headersOf(fields["headers"], onWarning).filter(({ key }) => !isOutdated(key, schemas)),
    ...(partition === undefined ? {} : { partition }),
    ...(timestamp === undefined ? {} : { timestamp }),
    ...(fields["transaction"] === undefined ? {} : { transaction: fields["transaction"] }),
  };
  for (const part of ["key", "value"] as const) {
    const bytes = record[part];
    if (onWarning) reportUnused(fields, { part, bytes, onWarning });
    if (bytes instanceof JsonPart) continue;
    const { headers } = record;
    const decoded = fields[part === "key" ? "decodedKey" : "decodedValue"];
    const namesSchema = bytes !== null && schemaDataOf(part, bytes, headers) !== null;
    if (decoded === undefined) {
      if (fields[`${part}Schema`] && bytes !== null && !namesSchema) onUnusedSchema?.(part);
    } else if (isPlainReading(decoded, bytes)) continue;
    else if (namesSchema) onCopy?.({ part, bytes, headers, decoded });
    else onWarning?.(unusedDecoded(part));
  }
  return record;
}

/** Reports the forms of a key or value that `bytes` were not made from, because they may have been edited. */
function reportUnused(
  fields: Readonly<Record<string, unknown>>,
  { part, bytes, onWarning }: Required<Pick<Listeners, "onWarning">> & {
    readonly part: RecordPart;
    readonly bytes: Draft[RecordPart];
  },
): void {
  const [decoded, base64] = part === "key" ? ["decodedKey", "keyBase64"] : ["decodedValue", "valueBase64"];
  const onUnused = (field: string, why: string) => onWarning(`the field "${field}" was not used; ${why}`);
  const hasBoth = fields[part] !== undefined && fields[base64] !== undefined;
  if (bytes instanceof JsonPart) {
    if (hasBoth || fields[part] === null) onUnused(part, `"${decoded}" was stored instead`);
    return;
  }
  if (hasBoth) onUnused(part, `"${base64}" was stored instead`);
  else if (keptInText(fields[`${part}Text`], fields[part]) !== null) {
    onUnused(
      part,
      `its numbers that count as rounded have the digits of "${part}Text"; remove that to change them`,
    );
  }
}

/** The warning for decoded JSON that may differ from the bytes that were stored. */
export function unusedDecoded(part: RecordPart): string {
  const [field, flag] = part === "key" ? ["decodedKey", "--key-schema"] : ["decodedValue", "--schema"];
  return `the field "${field}" was not used; an edit of it is stored only with ${flag}`;
}

function wanted(): string {
  return [...known].filter((name) => !ignored.has(name)).join(", ");
}

/**
 * Whether `header` holds the schema id of a key or value that is about to be encoded again. The old id is then
 * obsolete.
 */
function isOutdated(header: string, schemas: WithSchemas): boolean {
  return (schemas.key && header === SCHEMA_HEADERS.key) || (schemas.value && header === SCHEMA_HEADERS.value);
}

function jsonPartOf(fields: Readonly<Record<string, unknown>>, name: RecordPart): JsonPart | null {
  const decoded = fields[name === "key" ? "decodedKey" : "decodedValue"];
  if (decoded !== undefined) return new JsonPart(printExact(decoded), null, originalOf(fields, name));
  if (fields[`${name}Base64`] !== undefined) {
    throw new UsageError(
      `the field "${name}Base64" cannot be used with a schema; put the data as JSON in the field "${name}"`,
    );
  }
  const value = fields[name] ?? null;
  if (value === null) return null;
  // Without a schema, `sluice consume` prints a JSON value as a string. So if this string looks like a JSON object or
  // array, there are two attempts to encode it: first as a string, then as the JSON that it contains.
  const mayBeJson = typeof value === "string" && /^\s*[[{]/.test(value) && value.isWellFormed();
  return new JsonPart(printExact(value), mayBeJson ? value : null);
}

function originalOf(fields: Readonly<Record<string, unknown>>, name: RecordPart): SchemaData | null {
  try {
    return schemaDataOf(name, bytesOf(fields, name), headersOf(fields["headers"]));
  } catch (error) {
    // The decoded JSON is enough to write the record.
    if (error instanceof UsageError) return null;
    throw error;
  }
}

/**
 * Returns the bytes of a key or value field. A string is encoded as UTF-8, and any other JSON value as its JSON text.
 */
function bytesOf(
  fields: Readonly<Record<string, unknown>>,
  name: RecordPart,
  onWarning?: Listeners["onWarning"],
): Uint8Array | null {
  const base64 = fields[`${name}Base64`];
  if (base64 !== undefined) return base64Bytes(`${name}Base64`, base64);
  const value = unlessEdited(fields[`${name}Text`], fields[name]);
  if (value === undefined || value === null) return null;
  return encodeUtf8(
    typeof value === "string" ? wellFormed(value, `the ${name}`, onWarning) : printExact(value),
  );
}

/**
 * Replaces unpaired surrogates, which UTF-8 cannot encode. Throws {@link UsageError} for one without `onWarning`. A key
 * is always refused, because different keys would become one, and compaction would delete all but its last record.
 */
function wellFormed(text: string, what: string, onWarning: Listeners["onWarning"]): string {
  if (text.isWellFormed()) return text;
  if (!onWarning) throw new UsageError(`${what} contains an unpaired surrogate, which UTF-8 cannot encode`);
  onWarning("an unpaired surrogate was stored as U+FFFD, because UTF-8 cannot encode it");
  return text.toWellFormed();
}

function base64Bytes(name: string, text: unknown): Uint8Array {
  const bytes = typeof text === "string" ? fromBase64(text) : null;
  if (bytes === null) throw new UsageError(`invalid field "${name}"; expected base64 text`);
  return bytes;
}

function wholeNumber(fields: Readonly<Record<string, unknown>>, name: string): number | undefined {
  const value = plainNumber(fields[name]);
  if (value === undefined || value === null) return undefined;
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 0) return value;
  throw new UsageError(`invalid field "${name}"; expected a non-negative integer`);
}

function timestampOf(value: unknown): Long | undefined {
  if (value === undefined || value === null) return undefined;
  const ms = typeof value === "string" ? parseMoment(value) : longOf(value);
  if (ms !== null && ms >= NO_TIMESTAMP) return ms;
  throw new UsageError(
    '"timestamp": expected milliseconds since 1970 or a time such as 2026-01-31T12:00:00Z',
  );
}

/**
 * Parses headers. They are either an object, or a list of objects with key and value. Only the list can repeat a key.
 */
function headersOf(value: unknown, onWarning?: Listeners["onWarning"]): Headers {
  if (value === undefined || value === null) return [];
  if (Array.isArray(value)) return value.map((one) => headerOf(one, onWarning));
  if (isFields(value)) {
    return membersOf(value).map(([key, text]) => headerOf({ key, value: text }, onWarning));
  }
  throw new UsageError('"headers": expected an object, or a list of objects with key and value');
}

function headerOf(value: unknown, onWarning: Listeners["onWarning"]): Headers[number] {
  const fields = isFields(value) ? value : {};
  const key = fields["key"];
  if (typeof key !== "string") throw new UsageError('"headers": expected a string as key');
  return { key: wellFormed(key, "a header name", onWarning), value: bytesOf(fields, "value", onWarning) };
}
