/** The JSON form of records in the REST interface. */

import type { TopicPartition } from "../../../client/leaders.ts";
import type { ProducerRecord } from "../../../client/producer/options.ts";
import type { FetchedRecord } from "../../../client/consumer/fetched.ts";
import { TRANSACTION_STATES } from "../../../admin/records/fetch_with_states.ts";
import { recordFields } from "../../../admin/records/record_fields.ts";
import { isPlainReading, keptInText, unlessEdited } from "../../../admin/records/same_json.ts";
import type { Long } from "../../../core/bytes/long.ts";
import { isFields, membersOf } from "../../../core/text/exact_json.ts";
import { SCHEMA_TYPES } from "../../../schemas/schema.ts";
import { partitionIndex, timestamp } from "../../../admin/fields.ts";
import {
  anyJson,
  type Infer,
  integer,
  InvalidValue,
  type Json,
  list,
  long,
  mapOf,
  named,
  nullable,
  oneOf,
  optional,
  quoted,
  string,
  struct,
} from "../../../admin/schema.ts";
import { schemaChoice } from "./write/schema_writer.ts";
import { bytesOf, headersOf, shownBytes, type ValueFormat } from "./write/json_values.ts";

const base64 = (what: string) =>
  string({ description: `The ${what} as base64, for bytes that are not UTF-8.`, format: "byte" });
const bytesNote =
  "A string stands for its UTF-8 bytes, null for none, any other JSON value for its JSON text.";

/**
 * The OpenAPI description of record fields that are meaningful only in responses. Requests also accept these fields, so
 * that a client can read a record and send it again unchanged.
 */
const READ_ONLY = "Part of records that were read; not used.";

const decodedNote = (part: string) =>
  `Part of records that were read. It is encoded with ${part}Schema if either was changed; otherwise the original bytes are stored.`;

const storedText = (part: string) =>
  optional(string({
    description: `With \`format=json\`, the stored text if the parsed ${part} does not give it again. ` +
      `A copy is stored with this text unless its ${part} was edited.`,
  }));

const MAX_HEADERS = 1_000;

const header = named(
  "RecordHeader",
  struct({
    key: string({ description: "The name of the header; it may be repeated." }),
    value: optional(anyJson({ description: bytesNote })),
    valueBase64: optional(base64("value")),
  }),
);

const headerList = list(header, { maxItems: MAX_HEADERS });

/** Reads an object as the list of its members, so that the headers keep their order and their repeated names. */
const newHeaders: typeof headerList = {
  json: {
    anyOf: [headerList.json, mapOf(anyJson(), { maxProperties: MAX_HEADERS }).json],
    description: "An object, or a list when a name is repeated or a value is base64.",
  },
  read(given) {
    if (isFields(given)) return headerList.read(membersOf(given).map(([key, value]) => ({ key, value })));
    if (Array.isArray(given)) return headerList.read(given);
    throw new InvalidValue(`${quoted(given)} is not an object, or a list of objects with key and value`);
  },
};

/** A record to produce. */
export const newRecord = named(
  "NewRecord",
  struct({
    key: optional(anyJson({ description: `Decides on the partition unless one is given. ${bytesNote}` })),
    keyBase64: optional(base64("key")),
    keyText: storedText("key"),
    value: optional(anyJson({ description: `${bytesNote} A null is a tombstone.` })),
    valueBase64: optional(base64("value")),
    valueText: storedText("value"),
    keySchema: optional(schemaChoice),
    valueSchema: optional(schemaChoice),
    headers: optional(newHeaders),
    partition: optional(nullable(partitionIndex)),
    timestamp: optional(nullable(timestamp)),
    topic: optional(string({ description: READ_ONLY })),
    offset: optional(integer({ description: READ_ONLY })),
    keyProblem: optional(string({ description: READ_ONLY })),
    valueProblem: optional(string({ description: READ_ONLY })),
    transaction: optional(
      string({ description: "Part of records that were read. The copy is not aborted, and gets a warning." }),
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
export type NewRecord = Infer<typeof newRecord>;

/** A new record. Its key and value may already be bytes that were encoded with a schema. */
export type ReadyRecord = Omit<NewRecord, "key" | "value"> & {
  readonly key?: Json | Uint8Array | undefined;
  readonly value?: Json | Uint8Array | undefined;
  readonly warnings?: readonly string[];
};

/** A record with its creation time, and the warning for its sender. */
export type SentRecord = ProducerRecord & { readonly timestamp: Long; readonly warning?: string };

/** Converts a JSON record to a record for the producer. Throws `InvalidValue` if its fields conflict. */
export function recordOf(given: ReadyRecord, nowMs: number): SentRecord {
  const { partition, headers, transaction } = given;
  const record = {
    key: bytesOf("key", unlessEdited(given.keyText, given.key), given.keyBase64),
    value: bytesOf("value", unlessEdited(given.valueText, given.value), given.valueBase64),
    headers: headersOf(headers),
    partition: partition ?? undefined,
    timestamp: given.timestamp ?? nowMs,
  };
  const warnings = [...given.warnings ?? []];
  if (transaction === "aborted" || transaction === "pending") {
    warnings.push(`the original is ${transaction}, but readers of committed records see this copy`);
  }
  for (const [part, field] of [["key", "decodedKey"], ["value", "decodedValue"]] as const) {
    const kept = keptInText(given[`${part}Text`], given[part]);
    if (kept !== null) warnings.push(`the ${part} ${kept}; to change it, remove ${part}Text`);
    const decoded = given[field];
    if (decoded === undefined || given[`${part}Schema`] || isPlainReading(decoded, record[part])) continue;
    warnings.push(`${field} is not used without ${part}Schema, so an edit of it is not stored`);
  }
  return warnings.length === 0 ? record : { ...record, warning: warnings.join("; ") };
}

const usedSchema = named(
  "UsedSchema",
  struct({
    type: oneOf(SCHEMA_TYPES),
    id: integer({ description: "Its id in the schema registry." }),
    subject: optional(string()),
    version: optional(
      integer({ description: "Missing where `sluice dashboard` does not know it.", minimum: 1 }),
    ),
    message: optional(string({ description: "The Protobuf message, unless it is the first of its schema." })),
  }, { description: "The schema that a key or value was written with." }),
);
const decoded = (what: string) =>
  optional(anyJson({ description: `The decoded ${what}; missing without a schema.` }));
const problem = (what: string) =>
  optional(
    string({
      description: `Why the ${what} is not decoded although it names a schema, or a warning about it.`,
    }),
  );

/** The schema of a record in a response. */
export const storedRecord = named(
  "Record",
  struct({
    topic: string(),
    partition: partitionIndex,
    offset: integer({ minimum: 0 }),
    timestamp: long({ description: "Unix milliseconds; -1 when it has none." }),
    key: optional(anyJson({ description: "Null for none; missing when it is not UTF-8." })),
    keyBase64: optional(base64("key")),
    keyText: storedText("key"),
    value: optional(anyJson({ description: "Null for a tombstone; missing when it is not UTF-8." })),
    valueBase64: optional(base64("value")),
    valueText: storedText("value"),
    headers: list(header),
    decodedKey: decoded("key"),
    keySchema: optional(usedSchema),
    decodedValue: decoded("value"),
    valueSchema: optional(usedSchema),
    keyProblem: problem("key"),
    valueProblem: problem("value"),
    transaction: optional(oneOf(TRANSACTION_STATES, {
      description: "Marks a record of a transaction that readers of committed records do not see. " +
        "`pending` means that the transaction is open, or follows an open one.",
    })),
  }),
);

/** A stored record as JSON. */
export type RecordJson = Infer<typeof storedRecord>;

/**
 * Converts a record to a JSON value, without the fields that need decoding with a schema. Long keys and values are not
 * copied, so the result must be serialized with `jsonPieceSteps`.
 */
export function recordJson(record: FetchedRecord, place: TopicPartition, format: ValueFormat): RecordJson {
  const { offset, timestamp, key, value, headers } = record;
  return recordFields({ offset, timestamp, key, value, headers }, place, {
    show: (name, bytes) => shownBytes(name, bytes, format),
    showHeader: (name, bytes) => shownBytes(name, bytes, format === "json" ? "text" : format),
  });
}
