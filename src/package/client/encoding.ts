/** Validates the records of `send`, and turns them into bytes. */

import { isDeepStrictEqual } from "node:util";
import type { Duration, ReceivedRecord, RecordToSend } from "./index.d.cts";
import type { ProducerRecord } from "../../client/producer/options.ts";
import { UsageError } from "../../common/core/errors.ts";
import { checkOptions, checkValue } from "../../common/core/input/options.ts";
import { ANY, integer, type Rule, STRING } from "../../common/core/input/rules.ts";
import type { RecordHeader } from "../../common/records/record.ts";
import { type AnySerde, isBytes, type Serdes, textOrBytes, textSerde } from "../../common/serdes/serde.ts";
import { typeOf } from "../../common/schemas/typed.ts";
import { PARTITION } from "./calls.ts";
import { type Source, sourceOf } from "./source.ts";
import { RECORD_PARTS, type RecordPart, TYPE_HEADERS } from "../../common/schemas/wire_format.ts";
import { typeHeaderOf } from "../../common/serdes/default_formats.ts";

/** What the records of one `send` have in common. */
export interface Encoding {
  readonly topic: string;
  readonly serdes: Serdes;
  /** The formats that the caller has named. */
  readonly formats: { readonly key?: unknown; readonly value?: unknown };
  readonly schemas: { isForeign(serde: AnySerde): boolean };
  /** Gives a record its due time. */
  delayed(record: ProducerRecord, delay: Duration | Date): ProducerRecord;
  /** Adds the context of a trace. */
  readonly traced?: (record: ProducerRecord) => ProducerRecord;
}

function timeFrom(leastMs: number): Rule {
  const [expected, accepts] = integer(leastMs, Number.MAX_SAFE_INTEGER);
  return [
    `${expected}, or a Date`,
    (value) => accepts(value) || (typeOf(value) === "Date" && Number(value) >= 0),
  ];
}

const FIELDS: Readonly<Record<keyof RecordToSend, Rule>> = {
  key: ANY,
  value: ANY,
  headers: ["an object or an array", (value) => typeOf(value) === "Object" || Array.isArray(value)],
  partition: PARTITION,
  timestamp: timeFrom(0),
  delay: ANY,
};
/** A received record or job also tells where it came from. Its timestamp is -1 if it has none. */
const RECEIVED_FIELDS: Readonly<Record<string, Rule>> = {
  ...FIELDS,
  topic: ANY,
  offset: ANY,
  rawHeaders: ANY,
  tombstone: ANY,
  id: ANY,
  deliveryCount: ANY,
  reject: ANY,
  retryIn: ANY,
  postpone: ANY,
  timestamp: timeFrom(-1),
};
const HEADER_VALUE: Rule = ["a string, a Uint8Array or null", (value) => value === null || isBytes(value)];
const NO_HEADERS: readonly RecordHeader[] = [];

/** The result may share bytes with `record`. Throws {@link UsageError} for an invalid record. */
export function encodeRecord(record: RecordToSend, encoding: Encoding): ProducerRecord {
  const source = sourceOf(record);
  checkOptions("send: a record", record, source === undefined ? FIELDS : RECEIVED_FIELDS);
  const { topic, serdes } = encoding;
  const { key = null, value, headers, partition, timestamp, delay } = record;
  if (value === undefined) throw new UsageError("send: missing value in a record; use null for a tombstone");
  const encoded = source !== undefined ? encodeReceived(record, source, encoding) : withTypes(
    {
      key: bytesOf(key, serdes.keySerde, topic),
      value: bytesOf(value, serdes.valueSerde, topic),
      headers: headers === undefined ? NO_HEADERS : headersOf(headers),
      partition,
      timestamp: timestamp?.valueOf(),
    },
    record,
    encoding,
  );
  const due = delay === undefined ? encoded : encoding.delayed(encoded, delay);
  return encoding.traced?.(due) ?? due;
}

/** Gives each of `parts` the header that states its type if it needs one, in place of any that it had. */
function withTypes(
  encoded: ProducerRecord,
  given: RecordToSend,
  { formats }: Encoding,
  parts: readonly RecordPart[] = RECORD_PARTS,
): ProducerRecord {
  let { headers = NO_HEADERS } = encoded;
  for (const part of parts) {
    const isKey = part === "key";
    const isStated = (isKey ? encoded.key : encoded.value) === null ||
      (isKey ? formats.key : formats.value) !== undefined;
    const header = isStated ? null : typeHeaderOf(part, isKey ? given.key : given.value);
    if (headers.length > 0) headers = headers.filter(({ key }) => key !== TYPE_HEADERS[part]);
    if (header !== null) headers = [...headers, header];
  }
  return headers === encoded.headers ? encoded : { ...encoded, headers };
}

/**
 * Encodes a record that was read. Each part that the application has not changed keeps its bytes, unless `send` names a
 * format for it. Changes are detected by decoding the original bytes again.
 */
function encodeReceived(record: RecordToSend, source: Source, encoding: Encoding): ProducerRecord {
  const { rawHeaders } = record as ReceivedRecord;
  const { headers, partition, timestamp, delay } = record;
  // Retention counts from the timestamp, so a job that is sent again needs a new one.
  const isNewJob = (source.isJob || delay !== undefined) && timestamp === source.timestamp;
  const bytesOfPart = (part: "key" | "value") => {
    const now = record[part] ?? null;
    const raw = source[part];
    // A named format encodes anew, but must not turn the JSON text null into a tombstone.
    const mayKeep = raw !== null && (encoding.formats[part] === undefined || now === null);
    const isKept = mayKeep &&
      isSame(now, source.serdes[`${part}Serde`].deserialize(raw, source.topic, rawHeaders));
    if (isKept && encoding.schemas.isForeign(source.serdes[`${part}Serde`])) {
      throw new UsageError(
        `send: the ${part} has a schema id of another cluster; pass { ${part}: "schema" } to encode it with a schema of this one`,
      );
    }
    return isKept ? raw : bytesOf(now, encoding.serdes[`${part}Serde`], encoding.topic);
  };
  const key = bytesOfPart("key");
  const value = bytesOfPart("value");
  const own = headers === undefined ? NO_HEADERS : receivedHeadersOf(headers, rawHeaders);
  const isType = ({ key }: RecordHeader) => key === TYPE_HEADERS.key || key === TYPE_HEADERS.value;
  const encoded = {
    key,
    value,
    headers: own.some(isType) ? own : [...own, ...rawHeaders.filter(isType)],
    // The partition from which the record came means nothing in another topic.
    partition: partition === source.partition ? undefined : partition,
    timestamp: timestamp === -1 || isNewJob ? undefined : timestamp?.valueOf(),
  };
  return withTypes(encoded, record, encoding, RECORD_PARTS.filter((part) => encoded[part] !== source[part]));
}

/** In Jest, the application's objects have other prototypes than the client's. */
function isSame(now: unknown, read: unknown): boolean {
  if (isDeepStrictEqual(now, read)) return true;
  if (typeof now !== "object" || now instanceof Object) return false;
  try {
    return isDeepStrictEqual(structuredClone(now), structuredClone(read));
  } catch {
    // The application has added something that was never read, such as a function.
    return false;
  }
}

/** Keeps the stored headers, with their repeats and their bytes, for each name whose text is unchanged. */
function receivedHeadersOf(
  given: NonNullable<RecordToSend["headers"]>,
  raw: readonly RecordHeader[],
): RecordHeader[] {
  if (Array.isArray(given)) return headersOf(given);
  const read = new Map(raw.map(({ key, value }) => [key, value && textOrBytes(value)]));
  const now = new Map<string, unknown>(Object.entries(given));
  const isKept = ({ key }: RecordHeader) => isSame(now.get(key), read.get(key));
  return [...raw.filter(isKept), ...headersOf(given).filter((header) => !isKept(header))];
}

function bytesOf(value: unknown, serde: AnySerde, topic: string): Uint8Array | null {
  if (value === null) return null;
  const bytes = serde.serialize(value, topic);
  if (bytes instanceof Uint8Array || isBytes(bytes)) return bytes;
  throw new UsageError(`send: serialize returned a value of type ${typeOf(bytes)}; expected a Uint8Array`);
}

function headersOf(given: NonNullable<RecordToSend["headers"]>): RecordHeader[] {
  const pairs = Array.isArray(given)
    ? given.map((one) => [one?.key, one?.value])
    : Object.entries(given).filter(([, value]) => value !== undefined);
  return pairs.map(([key, one]) => {
    const value = typeof one === "string" ? textSerde.serialize(one, "") : one;
    checkValue("send: the name of a header", key, STRING);
    checkValue(`send: header "${key}"`, value, HEADER_VALUE);
    return { key, value };
  });
}

/** Copies bytes, arrays and plain objects deeply, so that the caller may reuse its own while a record waits. */
export function snapshotOf<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (isBytes(value)) return new Uint8Array(value) as T;
  if (Array.isArray(value)) return value.map(snapshotOf) as T;
  if (Object.getPrototypeOf(Object.getPrototypeOf(value) ?? {}) !== null) return value;
  const isReceived = sourceOf(value) !== undefined;
  const copy = (name: string, one: unknown) => isReceived && name === "rawHeaders" ? one : snapshotOf(one);
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, copy(name, one)])) as T;
}
