/**
 * Reads a record in JSON, for `sluice produce`, `sluice stream test` and REST alike. A JSON string is stored as its
 * UTF-8 bytes, and any other JSON value as its JSON text. Binary data has a separate field in base64.
 */

import type { ProducerRecord } from "../../client/producer/options.ts";
import { fromBase64 } from "../../core/bytes/base64.ts";
import { encodeUtf8 } from "../../core/bytes/bytes.ts";
import { isFields, membersOf, plainNumber, printExact } from "../../core/text/exact_json.ts";
import { type RecordPart, SCHEMA_HEADERS } from "../../schemas/wire_format.ts";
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
  optional,
  quoted,
  type Schema,
  string,
  struct,
} from "../schema.ts";
import type { Origin } from "./originals.ts";
import { isSameJson, keptInText, unlessEdited } from "./same_json.ts";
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

const COPY =
  "Part of records that were read. Such a copy goes by its key if its partition does not fit here.";

const decodedNote = (part: string) =>
  `Part of records that were read. It is encoded with ${part}Schema if either was changed; otherwise the original bytes are stored.`;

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
export type NewRecord = Infer<typeof newRecord>;

/** A new record. Its key and value may already be bytes that were encoded with a schema. */
export type ReadyRecord = Omit<NewRecord, "key" | "value"> & {
  readonly key?: Json | Uint8Array | undefined;
  readonly value?: Json | Uint8Array | undefined;
  readonly warnings?: readonly string[];
};

/** Takes a warning about a field that is not stored as its author may expect. */
export type OnWarning = (text: string) => void;

export const decodedField = (part: RecordPart) => part === "key" ? "decodedKey" : "decodedValue";

/** Where a record was read or exported from; undefined for a new one. */
export function originOf({ topic, partition, offset: given, timestamp }: ReadyRecord): Origin | undefined {
  const offset = plainNumber(given);
  if (typeof offset !== "number") return undefined;
  const name = typeof topic === "string" ? topic : undefined;
  return { topic: name, partition: partition ?? undefined, offset, timestamp: timestamp ?? undefined };
}

/** The bytes of a key or value that is stored without encoding. Throws `InvalidValue`. */
export function partBytes(given: ReadyRecord, part: RecordPart, onWarning?: OnWarning): Uint8Array | null {
  const [value, base64, text] = part === "key"
    ? [given.key, given.keyBase64, given.keyText]
    : [given.value, given.valueBase64, given.valueText];
  const kept = onWarning && text !== undefined && base64 === undefined ? keptInText(text, value) : null;
  if (kept !== null) onWarning!(`the ${part} ${kept}; to change it, remove ${part}Text`);
  return bytesOf(part, { value: unlessEdited(text, value), base64 }, onWarning);
}

function bytesOf(
  name: RecordPart,
  { value, base64 }: { readonly value: Json | Uint8Array | undefined; readonly base64: string | undefined },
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
  if (value instanceof Uint8Array) return value;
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
export function headersOf({ headers }: ReadyRecord, onWarning?: OnWarning): typeof NO_HEADERS {
  return headers?.map(({ key, value, valueBase64: base64 }, index) => {
    try {
      return { key: wellFormed(key, onWarning), value: bytesOf("value", { value, base64 }, onWarning) };
    } catch (error) {
      throw error instanceof InvalidValue ? error.inside(index).inside("headers") : error;
    }
  }) ?? NO_HEADERS;
}

/** Throws `InvalidValue` for an export whose key or value was edited in a field that its other fields would override. */
export function checkEdit(given: ReadyRecord, part: RecordPart, hasSchema: boolean): void {
  const [bytes, decoded] = [part === "key" ? "keyBase64" : "valueBase64", decodedField(part)] as const;
  if (given[part] === undefined) return;
  const isOverridden = given[bytes] !== undefined || (hasSchema && isReplaced(given, part));
  if (!isOverridden || originOf(given) === undefined) return;
  const others = [bytes, decoded].filter((name) => given[name] !== undefined).map((name) => `"${name}"`);
  throw new InvalidValue(`conflicts with the exported ${part}; to store it, remove ${others.join(" and ")}`)
    .inside(part);
}

/** Beside its decoded JSON, an export has the stored bytes: as text, or parsed if they are that JSON. */
function isReplaced(given: ReadyRecord, part: RecordPart): boolean {
  const [value, decoded] = [given[part], given[decodedField(part)]];
  if (decoded === undefined || typeof value === "string") return false;
  if (value === null) return true;
  const isParsed = given.headers?.some(({ key }) => key === SCHEMA_HEADERS[part]);
  return !isParsed && !isSameJson(printExact(decoded), printExact(value));
}

/** The warning about a key or value that is encoded from its decoded JSON, although its other fields differ; or null. */
export function overriddenField(given: ReadyRecord, part: RecordPart): string | null {
  const value = given[part];
  if (value !== null && (value === undefined || given[`${part}Base64`] === undefined)) return null;
  return `the field "${part}" was not used; "${decodedField(part)}" was stored instead`;
}
