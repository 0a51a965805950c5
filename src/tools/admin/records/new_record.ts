/**
 * A record in JSON, for `sluice produce`, `sluice stream test` and REST alike: its fields, and their description in the
 * OpenAPI document. input/record_parser.ts reads it, and input/draft.ts converts it to bytes. A JSON string stands for
 * its UTF-8 bytes, null for no data, and any other JSON value for its JSON text. Binary data has a separate field in
 * base64.
 */

import { PARTITIONER_NAMES } from "../../../client/partitioner.ts";
import type { Long } from "../../../common/core/bytes/long.ts";
import { plainNumber } from "../../../common/core/text/exact_json.ts";
import type { JsonData } from "../../../common/core/text/json_scanner.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";
import { partitionIndex, timestamp } from "../fields.ts";
import {
  anyJson,
  type Infer,
  integer,
  InvalidValue,
  list,
  mapOf,
  named,
  nullable,
  oneOf,
  optional,
  type Schema,
  string,
  struct,
} from "../schema.ts";
import type { Origin } from "./input_record.ts";
import { type SchemaChoice, schemaChoice } from "./schema_choice.ts";

/** A field of exported records. Nothing depends on it being valid, so it is described, but not checked. */
const lenient = <T>({ json }: Schema<T>) => optional<T>({ json, read: (value) => value as T });

export const base64 = (what: string) =>
  string({ description: `The ${what} as base64, for bytes that are not UTF-8.`, format: "byte" });
const bytesNote =
  "A string stands for its UTF-8 bytes, null for none, any other JSON value for its JSON text.";

/**
 * The OpenAPI description of record fields that are meaningful only in responses. Requests also accept these fields, so
 * that a client can read a record and send it again unchanged.
 */
const READ_ONLY = "Part of records that were read; not used.";

const COPY = "Part of records that were read. It marks the record as a copy.";

const decodedNote = (part: string) =>
  `Part of records that were read. If it or ${part}Schema was changed, it is encoded again; otherwise the original bytes are stored.`;

export const storedText = (part: string) =>
  lenient(string({
    description: `With \`format=json\`, the stored text if the parsed ${part} does not give it again. ` +
      `A copy is stored with this text unless its ${part} was edited.`,
  }));

export const checksum = (part: string) =>
  lenient(string({
    description:
      `Set if the record shows its ${part} in two forms, or did not decode it. When it is sent again, this tells what was edited.`,
  }));

export const header = named(
  "RecordHeader",
  struct({
    key: string({ description: "The name of the header; it may be repeated." }),
    value: optional(anyJson({ description: bytesNote })),
    valueBase64: optional(nullable(base64("value"))),
  }),
);

const newHeaders = {
  ...list(header),
  json: {
    anyOf: [list(header).json, mapOf(anyJson()).json],
    description: "An object, or a list when a name is repeated or a value is base64.",
  },
};

export const keyHash = named(
  "KeyHash",
  struct(
    { name: oneOf(PARTITIONER_NAMES), partition: partitionIndex },
    {
      description:
        "The partitioner that maps the key to this partition. A record that is sent again is partitioned by " +
        "its key, unless its `partition` was changed.",
    },
  ),
);

export const recordFormat = named(
  "NewRecord",
  struct({
    key: optional(anyJson({ description: `Decides on the partition unless one is given. ${bytesNote}` })),
    keyBase64: optional(nullable(base64("key"))),
    keyText: storedText("key"),
    keyChecksum: checksum("key"),
    value: optional(anyJson({ description: `${bytesNote} A null is a tombstone.` })),
    valueBase64: optional(nullable(base64("value"))),
    valueText: storedText("value"),
    valueChecksum: checksum("value"),
    keySchema: optional(schemaChoice),
    valueSchema: optional(schemaChoice),
    headers: optional(newHeaders),
    partition: optional(nullable(partitionIndex)),
    keyHash: optional(nullable(keyHash)),
    timestamp: optional(nullable(timestamp)),
    topic: lenient(string({ description: COPY })),
    offset: lenient(integer({ description: COPY })),
    keyProblem: lenient(string({ description: READ_ONLY })),
    valueProblem: lenient(string({ description: READ_ONLY })),
    transaction: lenient(
      string({
        description: "Part of records that were read. REST refuses an aborted or pending record.",
      }),
    ),
    decodedKey: optional(anyJson({ description: decodedNote("key") })),
    decodedValue: optional(
      anyJson({ description: decodedNote("value") }),
    ),
  }, {
    description: "A record to store, also in the form in which others are read. A null value is a tombstone.",
    atLeastOne: ["value", "valueBase64"],
  }),
);

/** A key or value as it is given: undefined if its field is missing. */
export type GivenData = JsonData | null | undefined;

export interface NewHeader {
  key: string | undefined;
  value: GivenData;
  valueBase64: string | null | undefined;
}

/** Returns a record of {@link recordFormat} without any field. All records get this shape, which keeps them fast. */
export function emptyRecord() {
  return {
    key: undefined as GivenData,
    keyBase64: undefined as string | null | undefined,
    keyText: undefined as unknown,
    keyChecksum: undefined as unknown,
    keySchema: undefined as SchemaChoice | undefined,
    keyProblem: undefined as unknown,
    decodedKey: undefined as GivenData,
    value: undefined as GivenData,
    valueBase64: undefined as string | null | undefined,
    valueText: undefined as unknown,
    valueChecksum: undefined as unknown,
    valueSchema: undefined as SchemaChoice | undefined,
    valueProblem: undefined as unknown,
    decodedValue: undefined as GivenData,
    headers: undefined as readonly NewHeader[] | undefined,
    partition: undefined as number | null | undefined,
    keyHash: undefined as Infer<typeof keyHash> | null | undefined,
    timestamp: undefined as Long | null | undefined,
    topic: undefined as unknown,
    offset: undefined as unknown,
    transaction: undefined as unknown,
    // Only kcat prints these four fields.
    payload: undefined as GivenData,
    ts: undefined as Long | null | undefined,
    tstype: undefined as unknown,
    broker: undefined as unknown,
    /** Whether the record has the form in which kcat or rpk prints it. */
    isOfOtherTool: false,
  };
}
export type NewRecord = ReturnType<typeof emptyRecord>;

export const decodedField = (part: RecordPart) => part === "key" ? "decodedKey" : "decodedValue";

/** Throws `InvalidValue` for a record of an aborted or open transaction, because its copy would be committed. */
export function mustBeCommitted({ transaction }: Pick<NewRecord, "transaction">): void {
  if (transaction !== "aborted" && transaction !== "pending") return;
  throw new InvalidValue(
    `is "${transaction}", but readers of committed records would see a copy; leave the record out, or remove this field`,
  ).inside("transaction");
}

/** Where a record was read or exported from; undefined for a new one. */
export function originOf(
  { topic, partition, offset: given, timestamp, isOfOtherTool }: NewRecord,
): Origin | undefined {
  const offset = plainNumber(given);
  if (typeof offset !== "number") return undefined;
  const name = typeof topic === "string" ? topic : undefined;
  return {
    topic: name,
    partition: partition ?? undefined,
    offset,
    timestamp: timestamp ?? undefined,
    isOfOtherTool,
  };
}
