/** The JSON form of records in the REST interface. */

import { TRANSACTION_STATES } from "../../../admin/records/transaction_states.ts";
import { base64, checksum, header, keyHash, storedText } from "../../../admin/records/new_record.ts";
import { SCHEMA_TYPES } from "../../../../common/schemas/schema.ts";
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

const usedSchema = named(
  "UsedSchema",
  struct(
    {
      type: oneOf(SCHEMA_TYPES),
      id: integer({ description: "Its id in the schema registry." }),
      subject: optional(string()),
      version: optional(
        integer({ description: "Missing where `sluice dashboard` does not know it.", minimum: 1 }),
      ),
      message: optional(
        string({ description: "The Protobuf message, unless it is the first of its schema." }),
      ),
    },
    { description: "The schema that a key or value was written with." },
  ),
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
    key: optional(anyJson({ description: "Null for none; a placeholder when the bytes are in base64." })),
    keyBase64: optional(base64("key")),
    keyText: storedText("key"),
    keyChecksum: checksum("key"),
    value: optional(
      anyJson({ description: "Null for a tombstone; a placeholder when the bytes are in base64." }),
    ),
    valueBase64: optional(base64("value")),
    valueText: storedText("value"),
    valueChecksum: checksum("value"),
    headers: list(header),
    keyHash: optional(keyHash),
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
