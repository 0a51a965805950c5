/**
 * Parses records from the bytes of their JSON, for `sluice produce`, `sluice stream test` and REST. Keys and values stay
 * bytes; only the other fields become JavaScript values. The records of `kcat -J` and `rpk topic consume` are read too.
 */

import { decodeUncached, encodeUtf8 } from "../../../../common/core/bytes/utf8.ts";
import { indexOfBytes } from "../../../../common/core/collections/lists.ts";
import { parseExact, WrittenJson } from "../../../../common/core/text/exact_json.ts";
import { OPEN_ARRAY, OPEN_OBJECT, QUOTE } from "../../../../common/core/text/json_characters.ts";
import type { JsonScanner } from "../../../../common/core/text/json_scanner.ts";
import { InvalidValue, quoted, sameName, type Schema, type Shape, unknownField } from "../../schema.ts";
import {
  emptyRecord,
  type GivenData,
  header,
  type NewHeader,
  type NewRecord,
  recordFormat,
} from "../new_record.ts";

/** The most values within a field other than a key, a value or the headers. Parsing more would block a broker. */
const MAX_FIELD_VALUES = 1_000;
/** A field whose JSON is at most this long is remembered, because the next record usually repeats it. */
const MAX_REMEMBERED_BYTES = 4_096;

type Read = (scanner: JsonScanner) => unknown;

interface Field {
  readonly name: string;
  /** The name as compact JSON has it, with its colon. */
  readonly token: Uint8Array;
  readonly read: Read;
  /** The position of the field in a record of rpk; -1 if that lacks it. */
  readonly rpkPosition: number;
  /** The field that has followed this one last. Comparing with its name is cheaper than decoding a name. */
  next: Field | undefined;
}

/** rpk uses Sluice's field names, so only their order identifies its records. */
const RPK_FIELDS = ["topic", "key", "value", "headers", "timestamp", "partition", "offset"];

/** Reads a value that is expected to be small. Throws `InvalidValue` for a large array or object. */
export function smallValue(scanner: JsonScanner): unknown {
  if (scanner.peek() === QUOTE) return scanner.string();
  const number = scanner.naturalNumber();
  if (number >= 0) return number;
  const json = scanner.json();
  if (scanner.valueCount <= MAX_FIELD_VALUES) return parseExact(decodeUncached(json));
  throw new InvalidValue(`has ${scanner.valueCount} JSON values; expected at most ${MAX_FIELD_VALUES}`);
}

/** Reads an array or object once, however many consecutive records have it. Those records then share the result. */
function remembering(read: Read): Read {
  let last: { readonly source: Uint8Array; readonly value: unknown } | undefined;
  return (scanner) => {
    const first = scanner.peek();
    if (first !== OPEN_OBJECT && first !== OPEN_ARRAY) return read(scanner);
    if (last !== undefined && scanner.skipToken(last.source)) return last.value;
    const { position } = scanner;
    const value = read(scanner);
    if (scanner.position - position <= MAX_REMEMBERED_BYTES) {
      last = { source: scanner.copySince(position), value };
    }
    return value;
  };
}

const readerOf = (schema: Schema<unknown>) => remembering((scanner) => schema.read(smallValue(scanner)));

const readData: Read = (scanner) => scanner.data();

const isNot = (wanted: string, scanner: JsonScanner) =>
  new InvalidValue(`${quoted(new WrittenJson(scanner.json()))} is not ${wanted}`);

/** Reads the members of a JSON object into the properties of the same names. */
class ObjectParser {
  /** Whether the last object had only the fields of rpk, in their order. */
  hasRpkOrder = false;
  readonly #names: readonly string[];
  readonly #fields: ReadonlyMap<string, Field>;
  readonly #start: Pick<Field, "next" | "rpkPosition"> = { next: undefined, rpkPosition: -1 };

  /** `readers` replace the schemas of some fields of `shape`, and may add fields that messages do not name. */
  constructor(shape: Shape, readers: Readonly<Record<string, Read>>) {
    this.#names = Object.keys(shape);
    this.#fields = new Map(
      Object.keys({ ...shape, ...readers }).map((name) => [name, {
        name,
        token: encodeUtf8(`"${name}":`),
        read: readers[name] ?? readerOf(shape[name]!),
        rpkPosition: RPK_FIELDS.indexOf(name),
        next: undefined,
      }]),
    );
  }

  read<T extends object>(scanner: JsonScanner, target: T): T {
    if (scanner.peek() !== OPEN_OBJECT) throw isNot("an object", scanner);
    const properties = target as Record<string, unknown>;
    let previous = this.#start;
    this.hasRpkOrder = true;
    for (scanner.open(); scanner.hasMember();) {
      let field = previous.next;
      if (field === undefined || !scanner.skipToken(field.token)) {
        field = previous.next = this.#fieldNamed(scanner.name());
      }
      const { name } = field;
      try {
        if (properties[name] !== undefined) throw new InvalidValue("is given twice");
        properties[name] = field.read(scanner);
      } catch (error) {
        throw error instanceof InvalidValue ? error.inside(name) : error;
      }
      this.hasRpkOrder &&= field.rpkPosition > previous.rpkPosition;
      previous = field;
    }
    return target;
  }

  #fieldNamed(name: string): Field {
    const field = this.#fields.get(name) ?? this.#fields.get(sameName(name, this.#names) ?? name);
    if (field === undefined) throw unknownField(name, this.#names);
    return field;
  }
}

const headerParser = new ObjectParser(header.fields, { value: readData });

/** The headers of kcat, which lists names and values alternately. */
class KcatHeaders extends Array<NewHeader> {
  static override get [Symbol.species]() {
    return Array;
  }
}

/** The members of an object keep their order and their repeated names. */
function readHeaders(scanner: JsonScanner): NewHeader[] {
  const first = scanner.peek();
  if (first !== OPEN_OBJECT && first !== OPEN_ARRAY) {
    const given = scanner.json();
    if (decodeUncached(given) === "null") return [];
    throw new InvalidValue(
      `${quoted(new WrittenJson(given))} is not an object, or a list of objects with key and value`,
    );
  }
  scanner.open();
  const isKcat = first === OPEN_ARRAY && scanner.peek() === QUOTE;
  const headers: NewHeader[] = isKcat ? new KcatHeaders() : [];
  try {
    while (first === OPEN_OBJECT ? scanner.hasMember() : scanner.hasItem()) {
      const one: NewHeader = { key: undefined, value: undefined, valueBase64: undefined };
      if (first === OPEN_ARRAY && !isKcat) headerParser.read(scanner, one);
      else {
        one.key = isKcat ? smallValue(scanner) as string : scanner.name();
        if (isKcat && !scanner.hasItem()) throw new InvalidValue("has a name, but no value");
        one.value = scanner.data();
      }
      if (typeof one.key !== "string" || !one.key.isWellFormed()) checkHeaderName(one);
      headers.push(one);
    }
  } catch (error) {
    throw error instanceof InvalidValue ? error.inside(headers.length) : error;
  }
  return headers;
}

/** Lets the schema of a header throw its error. */
const checkHeaderName = ({ key }: NewHeader) => header.read({ key });

const KCAT_FIELDS = ["payload", "ts", "tstype", "broker"] as const;

const recordParser = new ObjectParser(recordFormat.fields, {
  key: readData,
  value: readData,
  decodedKey: readData,
  decodedValue: readData,
  headers: remembering(readHeaders),
  payload: readData,
  ts: readerOf(recordFormat.fields.timestamp),
  tstype: smallValue,
  broker: smallValue,
});

/** Reads the next value of `scanner` as a record. Throws `InvalidValue` or `SyntaxError`. */
export function parseRecord(scanner: JsonScanner): NewRecord {
  const record = recordParser.read(scanner, emptyRecord());
  const { value, payload, topic, timestamp, partition, offset } = record;
  if (value === undefined && payload !== undefined) return fromKcat(record);
  if (
    payload !== undefined || record.ts !== undefined || record.tstype !== undefined ||
    record.broker !== undefined || record.headers instanceof KcatHeaders
  ) {
    throw notOfKcat(record);
  }
  if (
    recordParser.hasRpkOrder && topic !== undefined && timestamp !== undefined && partition !== undefined &&
    offset !== undefined
  ) {
    mustBeLossless(record, "value");
    // rpk omits the value of a tombstone, and prints an empty value as "".
    record.value ??= null;
    record.isOfOtherTool = true;
  }
  if (record.value !== undefined || record.valueBase64 !== undefined) return record;
  throw new InvalidValue("is missing; expected value or valueBase64").inside("value");
}

function fromKcat(record: NewRecord): NewRecord {
  mustBeLossless(record, "payload");
  record.value = record.payload;
  if (record.timestamp === undefined) record.timestamp = record.ts;
  record.isOfOtherTool = true;
  return record;
}

/** Returns the error for a record that has a part of kcat's form, but not its `payload` alone. */
function notOfKcat(record: NewRecord): InvalidValue {
  if (record.payload !== undefined && record.tstype !== undefined) {
    return new InvalidValue(
      'conflicts with "payload", which holds the value in an export of kcat; edit "payload" instead',
    ).inside("value");
  }
  const name = KCAT_FIELDS.find((one) => record[one] !== undefined);
  return name === undefined
    ? new InvalidValue(`${quoted(record.headers![0]!.key)} is not an object`).inside(0).inside("headers")
    : unknownField(name, Object.keys(recordFormat.fields));
}

const REPLACEMENT = encodeUtf8("\uFFFD");

/** Throws `InvalidValue` if binary data may have been replaced: rpk does that itself, and jq does it to kcat's output. */
function mustBeLossless(record: NewRecord, valueField: "value" | "payload"): void {
  const isLossy = (data: GivenData) => data && indexOfBytes(data.utf8, REPLACEMENT) >= 0;
  const field = isLossy(record[valueField])
    ? valueField
    : isLossy(record.key)
    ? "key"
    : record.headers?.some(({ key, value }) => key!.includes("\uFFFD") || isLossy(value)) && "headers";
  if (!field) return;
  throw new InvalidValue(
    'contains U+FFFD, which rpk and jq print in place of binary data; export the topic with "sluice consume --format json"',
  ).inside(field);
}
