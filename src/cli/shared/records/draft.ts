/** A record of a command's input, before its key and value are encoded. */

import type { Copy, Origin } from "../../../admin/records/originals.ts";
import type { SchemaChoice } from "../../../admin/records/schema_choice.ts";
import type { CopiedBytes } from "../../../admin/records/schema_ids.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import type { RecordPart, SchemaData } from "../../../schemas/wire_format.ts";

/** A key or value in JSON that still has to be encoded with a schema. */
export class JsonPart {
  readonly json: string;
  /** An alternative JSON text to try if `json` does not match the schema; null if there is none. */
  readonly otherwise: string | null;
  /** The stored bytes that `json` was decoded from, before any edit; null for a new key or value. */
  readonly original: SchemaData | null;
  /** The schema that the record itself selects; undefined for that of the command. */
  readonly choice: SchemaChoice | undefined;

  constructor(
    json: string,
    { otherwise = null, original = null, choice }: Partial<Omit<JsonPart, "json">> = {},
  ) {
    this.json = json;
    this.otherwise = otherwise;
    this.original = original;
    this.choice = choice;
  }
}

/** A record whose key and value may still be in JSON, waiting to be encoded with a schema. */
export type Draft =
  & Omit<ProducerRecord, RecordPart>
  & Readonly<Record<RecordPart, Uint8Array | JsonPart | null>>
  & {
    readonly origin?: Origin;
    /** The key and value that are stored as exported bytes with a schema id, and must agree with their JSON. */
    readonly copies?: readonly CopiedBytes[];
  };

/** The key of a draft with the places that it names; null if it has no key, or one that is not encoded yet. */
export function placeOf({ key, partition, origin }: Draft): Copy | null {
  return key instanceof Uint8Array ? { key, value: null, partition, ...origin && { origin } } : null;
}

/** Whether keys and values are written with a schema. */
export type WithSchemas = Readonly<Record<RecordPart, boolean>>;

export const NO_SCHEMAS: WithSchemas = { key: false, value: false };
