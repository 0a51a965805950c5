/**
 * The input schema of a record in JSON, for `sluice produce`, `sluice stream test` and REST alike. It only validates
 * the fields; input/draft.ts converts them to bytes. A JSON string stands for its UTF-8 bytes, null for no data, and
 * any other JSON value for its JSON text. Binary data has a separate field in base64.
 */

import { PARTITIONER_NAMES } from "../../../client/partitioner.ts";
import { isFields, membersOf, plainNumber } from "../../../common/core/text/exact_json.ts";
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
  quoted,
  type Schema,
  string,
  struct,
} from "../schema.ts";
import type { Origin } from "./input_record.ts";
import { schemaChoice } from "./schema_choice.ts";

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

const headerList = list(header);

/** Reads an object as the list of its members, so that the headers keep their order and their repeated names. */
const newHeaders: typeof headerList = {
  json: {
    anyOf: [headerList.json, mapOf(anyJson()).json],
    description: "An object, or a list when a name is repeated or a value is base64.",
  },
  read(given) {
    if (given === null) return [];
    if (isFields(given)) return headerList.read(membersOf(given).map(([key, value]) => ({ key, value })));
    if (Array.isArray(given)) return headerList.read(given);
    throw new InvalidValue(`${quoted(given)} is not an object, or a list of objects with key and value`);
  },
};

export const keyHash = named(
  "KeyHash",
  struct({ name: oneOf(PARTITIONER_NAMES), partition: partitionIndex }, {
    description:
      "The partitioner that maps the key to this partition. A record that is sent again is partitioned by " +
      "its key, unless its `partition` was changed.",
  }),
);

const ownRecord = named(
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
export type NewRecord = Infer<typeof ownRecord> & { readonly isOfOtherTool?: true };

/** A record to produce, also as kcat or rpk prints it. */
export const newRecord: typeof ownRecord = {
  ...ownRecord,
  read(given): NewRecord {
    const converted = fromOtherTools(given);
    return converted === given
      ? ownRecord.read(given)
      : { ...ownRecord.read(converted), isOfOtherTool: true };
  },
};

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
    ...isOfOtherTool && { isOfOtherTool },
  };
}

// Converts the JSON records of `kcat -J` and `rpk topic consume` to Sluice's form.

type Fields = Readonly<Record<string, unknown>>;

/** rpk uses Sluice's field names, so only their order identifies its records. */
const RPK_FIELDS = /^topic,(key,)?(value,)?(headers,)?timestamp,partition,offset$/;
/** The fields in which kcat and rpk print the bytes of a record as text. */
const TEXTS = ["value", "payload", "key", "headers"];

/** Returns any other value unchanged. Throws `InvalidValue`. */
function fromOtherTools(given: unknown): unknown {
  if (!isFields(given)) return given;
  const { value, payload } = given;
  if (value === undefined && payload !== undefined) return fromKcat(lossless(given));
  if (payload !== undefined && "tstype" in given) {
    throw new InvalidValue(
      'conflicts with "payload", which holds the value in an export of kcat; edit "payload" instead',
    ).inside("value");
  }
  // rpk omits the value of a tombstone, and prints an empty value as "".
  return RPK_FIELDS.test(Object.keys(given).join()) ? { value: null, ...lossless(given) } : given;
}

/** Throws `InvalidValue` if binary data may have been replaced: rpk does that itself, and jq does it to kcat's output. */
function lossless(given: Fields): Fields {
  const lossy = TEXTS.find((name) => hasReplacement(given[name]));
  if (lossy === undefined) return given;
  throw new InvalidValue(
    'contains U+FFFD, which rpk and jq print in place of binary data; export the topic with "sluice consume --format json"',
  ).inside(lossy);
}

/** `field` is a text, or headers in any form. */
function hasReplacement(field: unknown): boolean {
  if (typeof field === "string") return field.includes("\uFFFD");
  return Object.values(field ?? {}).some(hasReplacement);
}

function fromKcat({ payload, ts, tstype: _type, broker: _broker, headers, ...rest }: Fields): Fields {
  return { timestamp: ts, ...rest, value: payload, headers: kcatHeaders(headers) };
}

/** kcat lists names and values alternately. */
function kcatHeaders(given: unknown): unknown {
  if (!Array.isArray(given) || typeof given[0] !== "string" || given.length % 2 !== 0) return given;
  return Array.from(
    { length: given.length / 2 },
    (_, at) => ({ key: given[2 * at], value: given[2 * at + 1] }),
  );
}
