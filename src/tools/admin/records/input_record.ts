/** Records that are about to be produced, some of which come from an export. */

import type { ProducerRecord } from "../../../client/producer/options.ts";
import { decodeUncached } from "../../../common/core/bytes/utf8.ts";
import type { RecordPart, SchemaData } from "../../../common/schemas/wire_format.ts";
import type { KeyHash } from "./key_hash.ts";
import type { SchemaChoice } from "./schema_choice.ts";

/** The place and time of the original of a record that was read or exported. */
export interface Origin {
  readonly topic: string | undefined;
  readonly partition: number | undefined;
  readonly offset: number;
  readonly timestamp: ProducerRecord["timestamp"];
  /** True for an export of kcat or rpk, which does not state whether the key selected the partition. */
  readonly isOfOtherTool: boolean;
}

/** A record from the input of a command or a REST request. */
export type InputRecord = ProducerRecord & {
  readonly origin?: Origin | undefined;
  readonly keyHash?: KeyHash | undefined;
  /** The parts that the sender has given in Base64, and that are stored as they are. */
  readonly rawParts?: readonly RecordPart[] | undefined;
  /** Further partitions in which a tombstone is stored, because they may have its key. */
  readonly alsoIn?: readonly number[];
  /** Whether a newer record with this key precedes it in its request. It is then sent first, for compaction. */
  readonly isSuperseded?: boolean;
  /** How the stored record may differ from what its sender expects. */
  readonly warnings?: readonly string[] | undefined;
};

export function withWarning<T extends Pick<InputRecord, "warnings">>(record: T, text: string): T {
  return { ...record, warnings: [...record.warnings ?? [], text] };
}

/** A key or value in JSON. */
export class JsonPart {
  /** The JSON text in UTF-8. */
  readonly json: Uint8Array;
  /** The schema to encode with: the record's choice, the caller's, that of `original`, or the target topic's newest. */
  readonly schema: SchemaChoice | "caller" | "original" | "topic";
  /** An alternative JSON text to try if `json` does not match the schema; null if there is none. */
  readonly otherwise: Uint8Array | null;
  /** The stored data that `json` was decoded from, before any edit; null for a new key or value. */
  readonly original: SchemaData | null;
  /** The result if nothing is encoded, because the JSON is unchanged or its schema is missing. */
  readonly fallback: Uint8Array | null;
  /** The checksum of the export, which tells whether `json` was edited. */
  readonly checksum: string | undefined;

  constructor(
    json: Uint8Array,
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

  get text(): string {
    return decodeUncached(this.json);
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
