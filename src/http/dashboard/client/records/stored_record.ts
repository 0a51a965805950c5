/** Converts records from the REST API into the text that the dashboard shows. */

import { isFields, longOf, parseExact, printExact } from "../../../../core/text/exact_json.ts";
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
};

export function storedRecord({ timestamp, decodedKey, decodedValue, ...fields }: RecordJson): StoredRecord {
  return {
    ...fields as unknown as StoredRecord,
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

/** Splits a list such as `value.total, headers.trace` into distinct field paths. */
export function columnsIn(text: string): string[] {
  return [...new Set(text.split(",").map((one) => one.trim()).filter((one) => one !== ""))];
}

/**
 * Returns the field at a path as text, or an empty string if the field is missing. A path refers to the record's value,
 * unless it starts with `key.` or `headers.`.
 */
export function fieldOf(record: StoredRecord, path: string): string {
  const [, part = "value", rest = ""] = /^(?:(key|value|headers)\.)?(.*)$/s.exec(path)!;
  if (part === "headers") {
    const header = record.headers.findLast(({ key }) => key === rest);
    return header?.value ?? header?.valueBase64 ?? "";
  }
  let value: unknown;
  try {
    value = parseExact(textOf(record, part as "key" | "value") ?? "");
  } catch {
    return "";
  }
  for (const name of rest.replaceAll(/\[(\d+)\]/g, ".$1").split(".")) {
    const hasFields = isFields(value) || Array.isArray(value);
    value = hasFields && Object.hasOwn(value as object, name)
      ? (value as Record<string, unknown>)[name]
      : undefined;
  }
  return value === undefined ? "" : typeof value === "string" ? value : printExact(value);
}
