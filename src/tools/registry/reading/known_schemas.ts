/**
 * The fast path of `ReadableRecords`: decodes a record to JSON synchronously, in this process and directly from its
 * batch. The record must be valid, small enough to need no sandbox, and prefixed with the id of a schema that was
 * passed to `add`. The caller decodes all other records in groups.
 */

import { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import type { RecordCursor } from "../../../common/records/record.ts";
import {
  ID_BYTES,
  idAt,
  mayNameSchema,
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaName,
} from "../../../common/schemas/wire_format.ts";
import { CheapWork } from "../sandbox/cheap_work.ts";
import type { Decoded, ReadableRecord } from "./readable_records.ts";
import type { FoundSchema } from "./found_schemas.ts";

/** The caller may apply back-pressure after this many bytes of JSON. */
const PAUSE_BYTES = 256 * 1024;

/** Like its cursor, it is valid only until the next record. It makes no views of bytes that nobody reads. */
class DecodedCursor<Found extends FoundSchema> implements ReadableRecord<Found> {
  decodedKey: Decoded<Found> | undefined = undefined;
  decodedValue: Decoded<Found> | undefined = undefined;
  readonly offset: number;
  readonly timestamp: RecordCursor["timestamp"];
  readonly headers: RecordCursor["headers"];
  readonly #cursor: RecordCursor;

  constructor(cursor: RecordCursor) {
    this.#cursor = cursor;
    this.offset = cursor.offset;
    this.timestamp = cursor.timestamp;
    this.headers = cursor.headers;
  }

  get key(): Uint8Array | null {
    return this.#cursor.key;
  }

  get value(): Uint8Array | null {
    return this.#cursor.value;
  }
}

export class KnownSchemas<Found extends FoundSchema> {
  readonly #keys = new Map<SchemaName, Found>();
  readonly #values = new Map<SchemaName, Found>();
  readonly #work: CheapWork;
  readonly #data = new ByteReader(new Uint8Array(0));
  #pauseAt = PAUSE_BYTES;

  constructor(maxJsonBytes: number) {
    this.#work = new CheapWork({ kind: "decode", maxJsonBytes });
  }

  add(part: RecordPart, name: SchemaName, found: Found): void {
    (part === "key" ? this.#keys : this.#values).set(name, found);
  }

  /** Returns null if the record must take the slow path. */
  decode(cursor: RecordCursor): ReadableRecord<Found> | null {
    if (this.#keys.size + this.#values.size === 0) return null;
    const record = new DecodedCursor<Found>(cursor);
    if (record.headers.length > 0 && record.headers.some(namesSchema)) return null;
    const key = this.#decoded(this.#keys, cursor.payload, cursor.keyAt, cursor.keyEnd);
    if (key === null) return null;
    const value = this.#decoded(this.#values, cursor.payload, cursor.valueAt, cursor.valueEnd);
    if (value === null) return null;
    record.decodedKey = key;
    record.decodedValue = value;
    return record;
  }

  /** Returns true, and restarts the count, once `PAUSE_BYTES` of JSON have been decoded. */
  takePause(): boolean {
    if (this.#work.resultBytes < this.#pauseAt) return false;
    this.#pauseAt = this.#work.resultBytes + PAUSE_BYTES;
    return true;
  }

  /** Returns undefined for a key or value without a schema id, and null if it must take the slow path. */
  #decoded(
    schemas: ReadonlyMap<SchemaName, Found>,
    bytes: Uint8Array,
    at: number,
    end: number,
  ): Decoded<Found> | undefined | null {
    if (end - at < ID_BYTES || !mayNameSchema(bytes[at])) return undefined;
    const found = schemas.get(idAt(bytes, at));
    if (found === undefined) return null;
    this.#data.restart(bytes, at + ID_BYTES, end);
    const outcome = this.#work.run(found.schema, this.#data);
    return outcome?.problem === null ? { json: outcome.bytes, schema: found, problem: null } : null;
  }
}

function namesSchema({ key }: { readonly key: string }): boolean {
  return key === SCHEMA_HEADERS.key || key === SCHEMA_HEADERS.value;
}
