/**
 * Reads a record in JSON, for `sluice produce`, `sluice stream test` and REST alike. A JSON string is stored as its
 * UTF-8 bytes, and any other JSON value as its JSON text. Binary data has a separate field in base64.
 */

import type { ProducerRecord } from "../../client/producer/options.ts";
import { fromBase64 } from "../../core/bytes/base64.ts";
import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { isFields, membersOf, plainNumber, printExact } from "../../core/text/exact_json.ts";
import type { RecordPart } from "../../schemas/wire_format.ts";
import { partitionIndex, timestamp } from "../fields.ts";
import {
  anyJson,
  type Infer,
  integer,
  InvalidValue,
  type Json,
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
import type { Origin } from "./originals.ts";
import { keptInText, unlessEdited } from "./same_json.ts";
import { schemaChoice } from "./schema_choice.ts";
import { PARTITIONER_NAMES } from "../../client/partitioner.ts";
import { fromOtherTools } from "./input/other_tools.ts";
import { BINARY_PLACEHOLDERS } from "./binary_placeholders.ts";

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

const COPY = "Part of records that were read. Without `keyHash`, the partitioner of that topic is looked up.";

const decodedNote = (part: string) =>
  `Part of records that were read. If it or ${part}Schema was changed, it is encoded again; otherwise the original bytes are stored.`;

export const storedText = (part: string) =>
  lenient(string({
    description: `With \`format=json\`, the stored text if the parsed ${part} does not give it again. ` +
      `A copy is stored with this text unless its ${part} was edited.`,
  }));

export const header = named(
  "RecordHeader",
  struct({
    key: {
      json: string({ description: "The name of the header; it may be repeated." }).json,
      // An unpaired surrogate is left to `headersOf`.
      read: (given): string => typeof given === "string" ? given : string().read(given),
    },
    value: optional(anyJson({ description: bytesNote })),
    valueBase64: optional(base64("value")),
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
    value: optional(anyJson({ description: `${bytesNote} A null is a tombstone.` })),
    valueBase64: optional(nullable(base64("value"))),
    valueText: storedText("value"),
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
export type NewRecord = Infer<typeof ownRecord>;

/** A record to produce, also as kcat or rpk prints it. */
export const newRecord: typeof ownRecord = {
  ...ownRecord,
  read: (given) => ownRecord.read(fromOtherTools(given)),
};

/** Takes a warning about a field that is not stored as its author may expect. */
export type OnWarning = (text: string) => void;

export const decodedField = (part: RecordPart) => part === "key" ? "decodedKey" : "decodedValue";

/** Where a record was read or exported from; undefined for a new one. */
export function originOf({ topic, partition, offset: given, timestamp }: NewRecord): Origin | undefined {
  const offset = plainNumber(given);
  if (typeof offset !== "number") return undefined;
  const name = typeof topic === "string" ? topic : undefined;
  return { topic: name, partition: partition ?? undefined, offset, timestamp: timestamp ?? undefined };
}

/** The fields that describe the key or the value. A placeholder for binary data counts as missing. */
export function fieldsOf(given: NewRecord, part: RecordPart) {
  const isKey = part === "key";
  const value = isKey ? given.key : given.value;
  const isBinary = value === (isKey ? BINARY_PLACEHOLDERS.key : BINARY_PLACEHOLDERS.value);
  return {
    isBinary,
    value: isBinary ? undefined : value,
    // jq gives null for a field that a record lacks.
    base64: (isKey ? given.keyBase64 : given.valueBase64) ?? undefined,
    text: isKey ? given.keyText : given.valueText,
    decoded: isKey ? given.decodedKey : given.decodedValue,
    choice: isKey ? given.keySchema : given.valueSchema,
  };
}

/** The bytes of a key or value that is stored without encoding. Throws `InvalidValue`. */
export function partBytes(given: NewRecord, part: RecordPart, onWarning?: OnWarning): Uint8Array | null {
  const { isBinary, value, base64, text } = fieldsOf(given, part);
  if (base64 === undefined && isBinary) {
    throw new InvalidValue(
      `stands for binary data, but its bytes are missing; keep the field "${part}Base64" of the export`,
    ).inside(part);
  }
  if (base64 === undefined && value === undefined && part === "value") {
    throw new InvalidValue("is missing; expected value or valueBase64").inside(part);
  }
  let stored: typeof value;
  try {
    stored = base64 === undefined ? unlessEdited(text, value) : value;
  } catch (error) {
    throw error instanceof InvalidValue ? error.inside(part) : error;
  }
  const kept = onWarning && stored !== value ? keptInText(text, value) : null;
  if (kept !== null) onWarning!(`the ${part} ${kept}; to change it, remove ${part}Text`);
  return bytesOf(part, { value: stored, base64 }, onWarning);
}

function bytesOf(
  name: RecordPart,
  { value, base64 }: { readonly value: Json | undefined; readonly base64: string | undefined },
  onWarning: OnWarning | undefined,
): Uint8Array | null {
  if (base64 !== undefined) {
    if (value !== undefined) {
      onWarning?.(`the field "${name}" was not used; "${name}Base64" was stored instead`);
    }
    const bytes = fromBase64(base64);
    if (bytes === null) throw new InvalidValue("is not base64").inside(`${name}Base64`);
    return bytes;
  }
  if (value === undefined || value === null) return null;
  const text = typeof value === "string" ? value : printExact(value);
  // Different keys would become one, and compaction would delete all but its last record.
  if (name === "key" && !text.isWellFormed()) {
    throw new InvalidValue("contains an unpaired surrogate").inside(name);
  }
  return encodeUtf8(wellFormed(text, onWarning));
}

/** JSON escapes can express an unpaired surrogate, but UTF-8 cannot. */
function wellFormed(text: string, onWarning: OnWarning | undefined): string {
  if (text.isWellFormed()) return text;
  onWarning?.("an unpaired surrogate was stored as U+FFFD, because UTF-8 cannot encode it");
  return text.toWellFormed();
}

const NO_HEADERS: NonNullable<ProducerRecord["headers"]> = [];

/** Converts the headers of a JSON record to bytes. Throws `InvalidValue`. */
export function headersOf({ headers }: NewRecord, onWarning?: OnWarning): typeof NO_HEADERS {
  return headers?.map(({ key, value, valueBase64: base64 }, index) => {
    try {
      return { key: wellFormed(key, onWarning), value: bytesOf("value", { value, base64 }, onWarning) };
    } catch (error) {
      throw error instanceof InvalidValue ? error.inside(index).inside("headers") : error;
    }
  }) ?? NO_HEADERS;
}
