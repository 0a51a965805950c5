/** Converts records of the REST interface for the screen. */

import { longOf, printExact } from "../../../../core/exact_json.ts";

/** The types that keys and values are read as; the parameters of a request. */
export type ReadAs = Readonly<Record<string, string>>;

/** The schema that a key or value was written with. */
export interface UsedSchema {
  readonly type: string;
  readonly id: number;
  readonly subject: string;
  readonly version: number;
}

interface RecordFields {
  readonly partition: number;
  readonly offset: number;
  readonly key?: string | null;
  readonly keyBase64?: string;
  readonly keySchema?: UsedSchema;
  readonly value?: string | null;
  readonly valueBase64?: string;
  readonly valueSchema?: UsedSchema;
  /** Why it is not decoded, or what is odd in it. */
  readonly keyProblem?: string;
  readonly valueProblem?: string;
  readonly headers: readonly {
    readonly key: string;
    readonly value?: string | null;
    readonly valueBase64?: string;
  }[];
}

/** A record in a response; its numbers keep all digits. */
export interface AnsweredRecord extends RecordFields {
  readonly timestamp: unknown;
  readonly decodedKey?: unknown;
  readonly decodedValue?: unknown;
}

export interface StoredRecord extends RecordFields {
  /** As a bigint where a number does not have all its digits. */
  readonly timestamp: number | bigint;
  /** What schemas make of the key and the value, as JSON text. */
  readonly decodedKey?: string;
  readonly decodedValue?: string;
}

export function storedRecord(
  { timestamp, decodedKey, decodedValue, ...fields }: AnsweredRecord,
): StoredRecord {
  return {
    ...fields,
    timestamp: longOf(timestamp) ?? -1,
    ...(decodedKey === undefined ? {} : { decodedKey: printExact(decodedKey) }),
    ...(decodedValue === undefined ? {} : { decodedValue: printExact(decodedValue) }),
  };
}

/** What its schema makes of the key or the value; undefined without one. */
export function decodedOf(record: StoredRecord, part: "key" | "value"): string | undefined {
  return part === "key" ? record.decodedKey : record.decodedValue;
}
