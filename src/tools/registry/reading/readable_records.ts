/**
 * Converts keys and values to JSON. This works if they were written with a registry schema, or if the reader has
 * specified their format.
 *
 * The CLI and the REST API use it for fetched records. Records are decoded in groups, in a sandboxed helper process
 * unless they are cheap, and are passed on in order. A key or value that cannot be decoded gets a `problem` instead of
 * failing the read.
 */

import type { FetchedRecord, FetchedRecords } from "../../../client/consumer/fetched.ts";
import { concatenate } from "../../../common/core/bytes/byte_writer.ts";
import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { charged, type WorkMeter } from "../../../common/core/work/meter.ts";
import { RecordCursor } from "../../../common/records/record.ts";
import { Pairs } from "../../../common/schemas/pairs.ts";
import { SchemaError } from "../../../common/schemas/schema.ts";
import {
  ID_BYTES,
  mayNameSchema,
  RECORD_PARTS,
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaData,
  schemaDataOf,
  splitSchemaId,
} from "../../../common/schemas/wire_format.ts";
import { type Item, JOB_BYTES, type Outcome, outcomesOf } from "../sandbox/record_jobs.ts";
import { NEWLINE } from "../sandbox/record_work.ts";
import { HelperError } from "../sandbox/helper.ts";
import type { SandboxedSchema } from "../sandbox/sandboxed_schema.ts";
import {
  type FindOptions,
  type FoundSchema,
  FoundSchemas,
  mayBeNumbers,
  NUMBER_BYTES,
  type Use,
} from "./found_schemas.ts";
import { HeldRecord } from "./span.ts";
import { type PlainType, readPlain } from "./plain_types.ts";

/** The minimum size of a group whose latest key or value may be a plain number. */
const NUMBER_SAMPLE_RECORDS = 64;
/**
 * The most records that are decoded together. Larger groups exceed the CPU cache, and survive minor garbage
 * collections.
 */
const GROUP_RECORDS = 512;
/** The Protobuf message-index prefix that selects the first message of a schema. */
const FIRST_MESSAGE = Uint8Array.of(0);
/** Avro's single-object encoding begins with two marker bytes and the fingerprint of the schema. */
const SINGLE_OBJECT = { marker: [0xc3, 0x01], prefixBytes: 10 } as const;
const KEY_HEADER = encodeUtf8(SCHEMA_HEADERS.key);
const VALUE_HEADER = encodeUtf8(SCHEMA_HEADERS.value);
/**
 * How many keys and values are remembered after their decoding exceeded a time or memory limit. Another attempt would
 * be slow, and dashboards request the same records again and again.
 */
const MAX_REMEMBERED = 1_000;

/** The result of decoding a key or value. */
export interface Decoded<Found extends FoundSchema = FoundSchema> {
  /** The decoded key or value as JSON text in UTF-8; null if the bytes were not decoded. */
  readonly json: Uint8Array | null;
  /** With `isFiltered`, for Protobuf: the same JSON, but with 64-bit integers as numbers instead of strings. */
  readonly withNumbers?: Uint8Array;
  /** The registry schema used for decoding; null if none was used. */
  readonly schema: Found | null;
  /** With `namesMessages`: the Protobuf message type, unless it is the first of its schema. */
  readonly message?: string;
  /** The reason why the data was not decoded, or a warning about the decoded JSON. */
  readonly problem: string | null;
  /** Whether decoding exceeded the time or memory limit of the helper process. Such an attempt is slow. */
  readonly isAtLimit?: boolean;
  /** Whether the only problem is that the user supplied one schema, but the record refers to a different schema. */
  readonly isOtherSchema?: boolean;
}

/** A record with its decoded key and value. The decoded form is absent if the key or value refers to no schema. */
export type ReadableRecord<Found extends FoundSchema = FoundSchema> = FetchedRecord & {
  readonly decodedKey?: Decoded<Found> | undefined;
  readonly decodedValue?: Decoded<Found> | undefined;
};

/** A schema that the reader supplies. */
interface GivenSchema {
  readonly schema: SandboxedSchema;
  /** For Protobuf: the indexes of the message type of data without a schema id. By default, those of the first. */
  readonly indexes?: Uint8Array;
  /** For Avro: the fingerprint that data in the single-object encoding must have. */
  readonly fingerprint?: string | null;
}

/** How to read a key or value: as a plain type, or with a schema. */
export type ReadAs = PlainType | GivenSchema;

/** Options for reading and decoding fetched records. */
export interface Reading<Found extends FoundSchema> {
  /** Calls `visit` for each record, and stops when `visit` returns false. The default implementation does not pause. */
  readonly walk?: (visit: (record: FetchedRecord) => boolean | Promise<boolean>) => Promise<void>;
  /** Whether the user is authorized to see a schema. By default, all schemas are visible. */
  readonly maySee?: (schema: Found) => boolean;
  /**
   * Awaited after each group of decoded records, so that the caller can apply back-pressure. Decoded records may be far
   * larger than their encoded bytes.
   */
  readonly onProgress?: () => Promise<void>;
  /** The account to which decoding on this thread is charged. */
  readonly meter?: WorkMeter | undefined;
  readonly namesMessages?: boolean;
  /** Whether a filter will evaluate the records. */
  readonly isFiltered?: boolean;
  readonly readAs?: { readonly [part in RecordPart]?: ReadAs | undefined };
}

export interface ReadableOptions<Found extends FoundSchema> extends FindOptions<Found> {
  /** The maximum size of the JSON text that one key or value is decoded to, in bytes. */
  readonly maxJsonBytes: number;
}

export class BufferedRecord<Found extends FoundSchema = FoundSchema> extends HeldRecord {
  decodedKey: Decoded<Found> | undefined;
  decodedValue: Decoded<Found> | undefined;

  constructor(record: ReadableRecord<Found>) {
    super(record);
    this.decodedKey = record.decodedKey;
    this.decodedValue = record.decodedValue;
  }
}

/** A key or value that is waiting to be decoded in a helper process. */
interface Pending<Found extends FoundSchema> extends Item {
  readonly record: number;
  readonly part: RecordPart;
  /** The registry schema to decode with; null if the user supplied the schema. */
  readonly use: Use<Found> | null;
  /** The registry schema that the record names, if it differs from the schema that the user supplied. */
  writer?: Found | undefined;
  /** The fingerprint with which the data seem to begin, if it is not that of the schema that the user supplied. */
  readonly otherFingerprint?: string | undefined;
  /** The name of the Protobuf message type, if the reader wants it. */
  typeName?: string;
}

export class ReadableRecords<Found extends FoundSchema = FoundSchema> {
  readonly #maxJsonBytes: number;
  readonly #schemas: FoundSchemas<Found>;
  /** Caches the results of comparing a user-supplied schema with a registry schema. */
  readonly #isSame = new Pairs<boolean>();
  readonly #atLimit = new BoundedMap<string, Decoded<Found>>(MAX_REMEMBERED);

  constructor(options: ReadableOptions<Found>) {
    this.#maxJsonBytes = options.maxJsonBytes;
    this.#schemas = new FoundSchemas(options);
  }

  /**
   * Passes every record to `visit`, as `FetchedRecords.forEach` does. Records with schemas are decoded first.
   */
  async forEach(
    fetched: Pick<FetchedRecords, "topic" | "partition" | "forEachWaiting">,
    visit: (record: ReadableRecord<Found>) => boolean,
    reading: Reading<Found> = {},
  ): Promise<void> {
    const { walk = (visitEach) => fetched.forEachWaiting(visitEach), readAs } = reading;
    const hasReadAs = readAs?.key !== undefined || readAs?.value !== undefined;
    let group = [] as BufferedRecord<Found>[];
    let bytes = 0;
    // The number of records to decode at once. It starts small and grows, so that a caller that needs only a few
    // records gets them quickly.
    let size = 1;
    const flushGroup = () => {
      const records = group;
      group = [];
      bytes = 0;
      size = Math.min(GROUP_RECORDS, size * 8);
      return this.#decodeAndVisit(records, fetched, visit, reading);
    };
    await walk((record) => {
      if (group.length === 0 && !hasReadAs && !mayHaveSchema(record)) return visit(record);
      const held = new BufferedRecord<Found>(record);
      const { keySpan: key, valueSpan: value } = held;
      group.push(held);
      bytes += (key?.length ?? 0) + (value?.length ?? 0);
      // An eight-byte key or value may be a plain number whose first bytes only look like a schema id. That is easier
      // to detect across many records, so more records are collected before decoding starts.
      const mayBeNumber = key?.length === NUMBER_BYTES || value?.length === NUMBER_BYTES;
      return group.length < (mayBeNumber ? Math.max(size, NUMBER_SAMPLE_RECORDS) : size) &&
          bytes < JOB_BYTES || flushGroup();
    });
    if (group.length > 0) await flushGroup();
  }

  /** Decodes a group of records and passes each to `visit`. Resolves to false if `visit` stopped the iteration. */
  async #decodeAndVisit(
    records: readonly BufferedRecord<Found>[],
    { topic, partition }: Pick<FetchedRecords, "topic" | "partition">,
    visit: (record: ReadableRecord<Found>) => boolean,
    reading: Reading<Found>,
  ): Promise<boolean> {
    const cacheKeyOf = ({ record, part, bytes }: Pending<Found>) =>
      `${topic} ${partition} ${records[record]!.offset} ${
        records[record]!.timestamp
      } ${part} ${bytes.length}`;
    const pending = (await this.#prepare(records, topic, reading)).filter((one) => {
      const known = this.#atLimit.size === 0 ? undefined : this.#atLimit.get(cacheKeyOf(one));
      if (known !== undefined) put(records[one.record]!, one.part, known);
      return known === undefined;
    });
    let done = 0;
    let visited = 0;
    const visitReady = () =>
      charged(reading.meter, () => {
        for (const end = pending[done]?.record ?? records.length; visited < end; visited++) {
          const record = records[visited]!;
          if (!visit(record)) return false;
          record.decodedKey = record.decodedValue = undefined;
        }
        return true;
      });
    if (!visitReady()) return false;
    if (reading.namesMessages) await nameMessages(pending, `reading ${topic}`);
    const { meter, isFiltered: withNumbers = false } = reading;
    const task = { kind: "decode", maxJsonBytes: this.#maxJsonBytes, withNumbers } as const;
    for await (const outcomes of outcomesOf(pending, { task, party: `reading ${topic}`, meter })) {
      outcomes.forEach(({ problem }, index) => {
        const ambiguity = problem && pending[done + index]!.use?.ambiguity;
        if (ambiguity) ambiguity.hasNumbers = true;
      });
      for (const outcome of outcomes) {
        const one = pending[done++]!;
        const read = split(decodedOf(one, outcome), one.schema);
        const decoded = one.typeName === undefined ? read : { ...read, message: one.typeName };
        put(records[one.record]!, one.part, decoded);
        if (!decoded.isAtLimit) continue;
        this.#atLimit.set(cacheKeyOf(one), { ...decoded, isAtLimit: false });
      }
      if (!visitReady()) return false;
      await reading.onProgress?.();
    }
    return true;
  }

  /** Decides how each key and value is read, and immediately decodes those that need no schema. */
  async #prepare(
    records: readonly BufferedRecord<Found>[],
    topic: string,
    { readAs = {}, maySee = () => true }: Reading<Found>,
  ): Promise<Pending<Found>[]> {
    const named = RECORD_PARTS.map((part) => records.map((one) => schemaDataIn(one, part)));
    const [keys, values] = await Promise.all(
      RECORD_PARTS.map((part, at) =>
        this.#schemas.find(typeof readAs[part] === "string" ? [] : named[at]!, { topic, part, maySee })
      ),
    );
    const pending: Pending<Found>[] = [];
    records.forEach((held, record) => {
      for (let at = 0; at < RECORD_PARTS.length; at++) {
        const part = RECORD_PARTS[at]!;
        const span = part === "key" ? held.keySpan : held.valueSpan;
        if (span === null) continue;
        const chosen = readAs[part];
        const data = named[at]![record] ?? null;
        if (typeof chosen === "string") put(held, part, { schema: null, ...readPlain(chosen, span.view) });
        else if (chosen !== undefined) {
          const use = data && (part === "key" ? keys : values)!(data, span.length);
          const writer = use === null || typeof use === "string" ? undefined : use.found;
          for (const [index, one] of readingsOf(chosen, span.view, data).entries()) {
            pending.push({
              record,
              part,
              schema: chosen.schema,
              ...one,
              use: null,
              writer: index === 0 ? writer : undefined,
            });
          }
        } else if (data !== null) {
          const use = (part === "key" ? keys : values)!(data, span.length);
          if (typeof use === "string") {
            // Id 0 is not reported as a problem: schema ids start at 1, and every small long looks like id 0.
            const isNumber = data.schema === 0 && !data.isInHeader;
            if (!isNumber) put(held, part, { json: null, schema: null, problem: use });
          } else {
            pending.push({ record, part, schema: use.found.schema, bytes: data.data, use });
          }
        }
      }
    });
    for (const one of pending) {
      const { schema, writer } = one;
      if (writer === undefined) continue;
      const isSame = this.#isSame.get(schema, writer) ??
        this.#isSame.set(schema, writer, await isSameSchema(schema, writer.schema));
      if (isSame) one.writer = undefined;
    }
    return pending;
  }
}

/** Looks up the type of each Protobuf message that is not the first of its schema. */
async function nameMessages(pending: readonly Pending<FoundSchema>[], party: string): Promise<void> {
  const items = pending.filter(({ schema, bytes }) => schema.source.type === "PROTOBUF" && bytes[0] !== 0);
  let done = 0;
  try {
    for await (const some of outcomesOf(items, { task: { kind: "inspect", checksData: false }, party })) {
      for (const { bytes } of some) {
        const item = items[done++]!;
        if (bytes !== null) item.typeName = decodeUtf8(bytes, 0, bytes.length);
      }
    }
  } catch (error) {
    // Decoding needs the same helper, and reports its failure for each record.
    if (!(error instanceof HelperError)) throw error;
  }
}

/** Returns false if a record has nothing to decode. It reads single bytes, because most records of most topics end here. */
function mayHaveSchema(record: FetchedRecord): boolean {
  if (!(record instanceof RecordCursor)) return true;
  const { payload, keyAt, valueAt } = record;
  return (record.keyEnd - keyAt >= ID_BYTES && mayNameSchema(payload[keyAt])) ||
    (record.valueEnd - valueAt >= ID_BYTES && mayNameSchema(payload[valueAt])) ||
    record.hasHeader(KEY_HEADER) || record.hasHeader(VALUE_HEADER);
}

function schemaDataIn(record: HeldRecord, part: RecordPart): SchemaData | null {
  if (record.headers.length > 0) return schemaDataOf(part, record[part], record.headers);
  const span = part === "key" ? record.keySpan : record.valueSpan;
  return span && splitSchemaId(span.bytes, span.from, span.to);
}

/**
 * Returns the byte sequences to try when decoding with a user-supplied schema.
 *
 * Data that seems to start with a schema id is tried twice: without those first bytes, and with them. The bytes may be
 * ordinary data that only looks like an id.
 */
function readingsOf(
  { schema: { source }, indexes = FIRST_MESSAGE, fingerprint }: GivenSchema,
  bytes: Uint8Array,
  named: SchemaData | null,
): Pick<Pending<FoundSchema>, "bytes" | "otherFingerprint">[] {
  if (named?.isInHeader) return [{ bytes: named.data }];
  const { marker, prefixBytes } = SINGLE_OBJECT;
  if (fingerprint && bytes.length >= prefixBytes && marker.every((byte, at) => bytes[at] === byte)) {
    const found = bytes.subarray(marker.length, prefixBytes).toHex();
    return [
      found === fingerprint ? { bytes: bytes.subarray(prefixBytes) } : { bytes, otherFingerprint: found },
    ];
  }
  const whole = { bytes: source.type === "PROTOBUF" ? concatenate([indexes, bytes]) : bytes };
  return named === null ? [whole] : [{ bytes: named.data }, whole];
}

/**
 * Whether two schemas are equal, apart from their formatting and their use of references. Returns false if either
 * schema cannot be parsed.
 */
async function isSameSchema(a: SandboxedSchema, b: SandboxedSchema): Promise<boolean> {
  try {
    return await a.textIn("normalized") === await b.textIn("normalized") || await a.isSameInFull(b);
  } catch (error) {
    if (error instanceof SchemaError || error instanceof HelperError) return false;
    throw error;
  }
}

/**
 * Chooses between two decoding attempts, one with a schema id prefix and one without. Returns the attempt that
 * succeeded. If both succeeded, reports the data as ambiguous.
 */
function betterOf<Found extends FoundSchema>(first: Decoded<Found>, second: Decoded<Found>): Decoded<Found> {
  if (second.problem !== null) return first;
  if (first.problem !== null && !first.isOtherSchema) return second;
  return {
    json: null,
    schema: null,
    problem: "cannot decode the record unambiguously: it matches the given schema both with and without a " +
      "schema id prefix",
  };
}

function decodedOf<Found extends FoundSchema>(
  { use, schema, writer, otherFingerprint }: Pending<Found>,
  { bytes, problem }: Outcome,
): Decoded<Found> {
  const found = use?.found ?? null;
  if (use?.ambiguity?.hasNumbers) return { json: null, schema: null, problem: mayBeNumbers(use.found.id) };
  const other = writer && `it was written with schema ${writer.id}, which differs from the given schema`;
  if (problem === null) {
    return other === undefined
      ? { json: bytes, schema: found, problem }
      : { json: bytes, schema: found, problem: `${other}, so the JSON may be wrong`, isOtherSchema: true };
  }
  // Data without a prefix may begin with the marker too, so the fingerprint counts only if they are not valid as a whole.
  if (otherFingerprint !== undefined) {
    const problem = `it is a single object of another Avro schema, with the fingerprint ${otherFingerprint}`;
    return { json: null, schema: null, problem };
  }
  // Discards JSON that was decoded with errors if the schema belongs to another topic. Unrelated bytes can often be
  // decoded in part as Avro or Protobuf by accident. Bytes do not parse as JSON by accident, so the result of a JSON
  // Schema is kept.
  const isAccident = use?.isForeign && problem.kind === "breach" && schema.source.type !== "JSON";
  const text = `${found === null ? "the given schema" : `schema ${found.id}`}: ${problem.text}`;
  return {
    json: isAccident ? null : bytes,
    schema: found,
    problem: other === undefined ? text : `${text}; ${other}`,
    isAtLimit: problem.kind === "limit",
  };
}

/** Moves the second line of a Protobuf message's JSON, which only a filtered read has, to `withNumbers`. */
function split<Found extends FoundSchema>(
  decoded: Decoded<Found>,
  { source }: SandboxedSchema,
): Decoded<Found> {
  const { json } = decoded;
  const at = json !== null && source.type === "PROTOBUF" ? json.indexOf(NEWLINE) : -1;
  return at < 0 ? decoded : { ...decoded, json: json!.subarray(0, at), withNumbers: json!.subarray(at + 1) };
}

function put<Found extends FoundSchema>(
  record: BufferedRecord<Found>,
  part: RecordPart,
  decoded: Decoded<Found>,
): void {
  if (part === "key") record.decodedKey = record.decodedKey ? betterOf(record.decodedKey, decoded) : decoded;
  else record.decodedValue = record.decodedValue ? betterOf(record.decodedValue, decoded) : decoded;
}
