/** The JSON form of records in the REST interface. */

import type { TopicPartition } from "../../../client/leaders.ts";
import type { Copy } from "../../../admin/records/originals.ts";
import type { FetchedRecord } from "../../../client/consumer/fetched.ts";
import { TRANSACTION_STATES } from "../../../admin/records/fetch_with_states.ts";
import { recordFields } from "../../../admin/records/record_fields.ts";
import {
  base64,
  checkEdit,
  decodedField,
  header,
  headersOf,
  originOf,
  partBytes,
  type ReadyRecord,
  storedText,
} from "../../../admin/records/new_record.ts";
import { isPlainReading } from "../../../admin/records/same_json.ts";
import type { Long } from "../../../core/bytes/long.ts";
import { SCHEMA_TYPES } from "../../../schemas/schema.ts";
import { RECORD_PARTS } from "../../../schemas/wire_format.ts";
import { partitionIndex } from "../../../admin/fields.ts";
import {
  anyJson,
  type Infer,
  integer,
  list,
  long,
  named,
  oneOf,
  optional,
  string,
  struct,
} from "../../../admin/schema.ts";
import { shownBytes, type ValueFormat } from "./write/json_values.ts";

/** A record with its creation time, and the warning for its sender. */
export type SentRecord = Copy & { readonly timestamp: Long; readonly warning?: string };

/** Converts a JSON record to a record for the producer. Throws `InvalidValue` if its fields conflict. */
export function recordOf(given: ReadyRecord, nowMs: number): SentRecord {
  const { partition, transaction } = given;
  const origin = originOf(given);
  const warnings = [...given.warnings ?? []];
  const onWarning = (text: string) => void (warnings.includes(text) || warnings.push(text));
  const record = {
    key: partBytes(given, "key", onWarning),
    value: partBytes(given, "value", onWarning),
    headers: headersOf(given, onWarning),
    partition: partition ?? undefined,
    timestamp: given.timestamp ?? nowMs,
    ...origin && { origin },
  };
  if (transaction === "aborted" || transaction === "pending") {
    warnings.push(`the original is ${transaction}, but readers of committed records see this copy`);
  }
  for (const part of RECORD_PARTS) {
    checkEdit(given, part, false);
    const field = decodedField(part);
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
