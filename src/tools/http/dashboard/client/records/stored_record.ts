/** Converts records from the REST API into the text that the dashboard shows. */

import { longOf, printExact } from "../../../../../common/core/text/exact_json.ts";
import type { RecordJson } from "../../../rest/records/record_json.ts";

export type UsedSchema = NonNullable<RecordJson["valueSchema"]>;

export interface Header {
  readonly key: string;
  readonly value?: string | null;
  readonly valueBase64?: string;
}

/** A record as the REST API returns it in its `text` format. */
export type StoredRecord = Omit<RecordJson, "key" | "value" | "headers" | "decodedKey" | "decodedValue"> & {
  readonly key?: string | null;
  readonly value?: string | null;
  readonly headers: readonly Header[];
  /** The decoded key and value, as JSON text. */
  readonly decodedKey?: string;
  readonly decodedValue?: string;
  /** The plain types that the search has read the key and value as. */
  readonly keyAs?: string | undefined;
  readonly valueAs?: string | undefined;
  /** While a topic is followed: the number of records that arrived just before this one, and are not shown. */
  readonly skippedBefore?: number;
};

export function storedRecord(
  { timestamp, key, value, decodedKey, decodedValue, ...fields }: RecordJson,
): StoredRecord {
  return {
    ...fields as unknown as StoredRecord,
    // Beside base64, these fields only have a placeholder.
    ...(fields.keyBase64 === undefined ? { key: key as string | null } : {}),
    ...(fields.valueBase64 === undefined ? { value: value as string | null } : {}),
    headers: fields.headers.map(({ key, value, valueBase64 }) =>
      typeof valueBase64 === "string" ? { key, valueBase64 } : { key, value: value as string | null }
    ),
    timestamp: longOf(timestamp) ?? -1,
    ...(decodedKey === undefined ? {} : { decodedKey: printExact(decodedKey) }),
    ...(decodedValue === undefined ? {} : { decodedValue: printExact(decodedValue) }),
  };
}

/** A record that was found with these query parameters. */
export function recordAs(
  json: RecordJson,
  { keyAs, valueAs }: Readonly<Record<string, string>>,
): StoredRecord {
  return { ...storedRecord(json), keyAs, valueAs };
}

/** The decoded key or value; undefined without a schema or type. */
export function decodedOf(record: StoredRecord, part: "key" | "value"): string | undefined {
  return part === "key" ? record.decodedKey : record.decodedValue;
}

/**
 * Returns a record's key or value as text. Prefers the decoded form, then the stored text, then base64. Returns null
 * for a null key or value.
 */
export function textOf(record: StoredRecord, part: "key" | "value"): string | null {
  const base64 = record[`${part}Base64`];
  return decodedOf(record, part) ?? (base64 === undefined ? record[part] ?? null : `base64 ${base64}`);
}

/** A record with its exact bytes, as a line that `sluice produce --format json` and REST take. */
export function jsonLineOf({ key, keyBase64, value, valueBase64, headers }: StoredRecord): string {
  return JSON.stringify({
    ...keyBase64 === undefined ? { key } : { keyBase64 },
    ...valueBase64 === undefined ? { value } : { valueBase64 },
    ...headers.length > 0 && { headers },
  });
}
