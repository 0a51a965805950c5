/** A record whose key or value still has to be encoded with a schema. */

import type { RecordPart, SchemaData } from "../../../../common/schemas/wire_format.ts";
import type { InputRecord } from "../input_record.ts";
import type { SchemaChoice } from "../schema_choice.ts";

/** A key or value in JSON. */
export class JsonPart {
  readonly json: string;
  /** The schema to encode with: the record's choice, the caller's, that of `original`, or the target topic's newest. */
  readonly schema: SchemaChoice | "caller" | "original" | "topic";
  /** An alternative JSON text to try if `json` does not match the schema; null if there is none. */
  readonly otherwise: string | null;
  /** The stored data that `json` was decoded from, before any edit; null for a new key or value. */
  readonly original: SchemaData | null;
  /** The result if nothing is encoded, because the JSON is unchanged or its schema is missing. */
  readonly fallback: Uint8Array | null;
  /** The checksum of the export, which tells whether `json` was edited. */
  readonly checksum: string | undefined;

  constructor(
    json: string,
    { schema = "caller", otherwise = null, original = null, fallback = null, checksum }: Partial<JsonPart> =
      {},
  ) {
    this.json = json;
    this.schema = schema;
    this.otherwise = otherwise;
    this.original = original;
    this.fallback = fallback;
    this.checksum = checksum;
  }
}

export type Draft =
  & Omit<InputRecord, RecordPart>
  & Readonly<Record<RecordPart, Uint8Array | JsonPart | null>>;

export function isEncoded(draft: Draft): draft is InputRecord {
  return !(draft.key instanceof JsonPart || draft.value instanceof JsonPart);
}

/** Whether keys and values are written with a schema. */
export type WithSchemas = Readonly<Record<RecordPart, boolean>>;

export const NO_SCHEMAS: WithSchemas = { key: false, value: false };
