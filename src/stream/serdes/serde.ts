/** Serializes and deserializes keys and values. */

import { decodeUtf8 } from "../../core/bytes/bytes.ts";
import { UsageError } from "../../core/errors.ts";
import { checked } from "../dsl/options.ts";
import type { KeyForm } from "./key_form.ts";
import type { Header, SourceRecord } from "../records.ts";
import { bytesInQuotes, bytesOfText, isTextInQuotes, roomFor, textOfBytes } from "./small_bytes.ts";
import { exactValueOf, jsonOf, storedText, typeOf, valueOfStored } from "./values.ts";

/** A serde never gets null, which is a missing key or a tombstone. */
export interface Serde<T> {
  serialize(value: T, topic: string): Uint8Array;
  /**
   * Throws for bytes that this serde cannot have written. The bytes may be a view that is valid only during the call.
   */
  deserialize(bytes: Uint8Array, topic: string, headers?: readonly Header[]): T;
  /** Resolves when the schema that the bytes need has been read; null when none is needed. */
  readonly beforeReading?: (
    bytes: Uint8Array,
    topic: string,
    headers: readonly Header[],
  ) => Promise<void> | null;
  readonly beforeWriting?: ((topic: string) => Promise<void> | null) | undefined;
  /** The serde for stores and internal topics, if it differs from this one. */
  readonly inner?: Serde<T>;
  /** Set where a schema of the registry writes the keys or values of topics. */
  readonly schema?: SchemaChoice;
  /** The part of the key that chooses the partition, if it is not the whole key. */
  partitionKey?(key: T, topic: string): Uint8Array;
}

/**
 * Selects the schema for writing keys or values. Reading needs no selection, because the bytes contain the id of their
 * schema.
 */
export interface SchemaChoice {
  /** The subject whose newest version at the program's start is used; `TOPIC-value` or `TOPIC-key` by default. */
  readonly subject?: string;
  /** The name of a Protobuf message that is not the first one of its schema. */
  readonly message?: string;
}

/** The types that the names of serdes stand for. */
export interface NamedTypes {
  readonly json: unknown;
  /** JSON whose integers from 2^53 on are read as `bigint`. */
  readonly "json-bigint": unknown;
  readonly text: string;
  readonly bytes: Uint8Array;
  /** 8 bytes, as Java's `Double`. */
  readonly double: number;
  /** 4 bytes, as Java's `Integer`. */
  readonly int: number;
  /** 8 bytes, as Java's `Long`. Exact within 2^53. */
  readonly long: number;
  /** Avro, JSON Schema or Protobuf, with the schemas of the registry. */
  readonly schema: unknown;
}

export type SerdeName = keyof NamedTypes;
// deno-lint-ignore no-explicit-any -- A serde both takes and gives its type.
export type AnySerde = Serde<any>;

/** The names of the serdes for a type. All names are allowed while the compiler has not inferred the type yet. */
type NameFor<T> = unknown extends T ? SerdeName
  : "json" | { [Name in SerdeName]: NonNullable<T> extends NamedTypes[Name] ? Name : never }[SerdeName];

/** A serde of T, or the name of one. JSON can be any type that the program declares. */
export type SerdeOf<T> = Serde<T> | Serde<NonNullable<T>> | NameFor<T>;

/** How many characters of a value an error message quotes. */
const SHOWN_LENGTH = 40;

function numberSerde(
  bytes: number,
  type: string,
  write: (view: DataView, value: number) => void,
  read: (view: DataView) => number,
): Serde<number> {
  return {
    serialize(value) {
      const written = roomFor(bytes);
      write(new DataView(written.buffer, written.byteOffset), value);
      return written;
    },
    deserialize(found) {
      if (found.length !== bytes) {
        throw new UsageError(`${found.length} bytes are not a valid ${type}; expected ${bytes}`);
      }
      return read(new DataView(found.buffer, found.byteOffset, bytes));
    },
  };
}

/** Types are not checked at run time: JSON may hold a different type than the program declares. */
function wanted<T>(value: T, type: string, fits: boolean): T {
  if (fits) return value;
  const text = String(value);
  throw new UsageError(
    `"${text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}…` : text}" is not a valid ${type}`,
  );
}

/** Also detects bytes of another realm, as in Jest. */
export const isBytes = (value: unknown): value is Uint8Array =>
  ArrayBuffer.isView(value) && typeOf(value) === "Uint8Array";

/** Most keys are text with nothing to escape, which needs no parser. */
export const jsonSerde: Serde<unknown> = {
  serialize: (value) =>
    (typeof value === "string" ? bytesInQuotes(value) : null) ?? bytesOfText(jsonOf(value)),
  deserialize: (bytes) =>
    isTextInQuotes(bytes) ? decodeUtf8(bytes, 1, bytes.length - 1) : JSON.parse(textOfBytes(bytes)),
};

const bigintJsonSerde: Serde<unknown> = {
  serialize: jsonSerde.serialize,
  deserialize: (bytes) => exactValueOf(textOfBytes(bytes)),
  inner: jsonSerde,
};

/** JSON for stores and internal topics, extended so that values of non-JSON types also come back unchanged. */
export const storedSerde: Serde<unknown> = {
  serialize: (value) =>
    (typeof value === "string" ? bytesInQuotes(value) : null) ?? bytesOfText(storedText(value)),
  deserialize: (bytes) =>
    isTextInQuotes(bytes) ? decodeUtf8(bytes, 1, bytes.length - 1) : valueOfStored(textOfBytes(bytes)),
};

export const textSerde: Serde<string> = {
  serialize: (value) => bytesOfText(wanted(value, "text", typeof value === "string")),
  deserialize: (bytes) => textOfBytes(bytes),
};

/**
 * The serde for values that a program derives from text. It writes text unchanged and all other types as JSON. The
 * bytes do not show which form was used, so stores and internal topics use JSON for both.
 */
export const plainSerde: Serde<unknown> = {
  serialize(value, topic) {
    if (typeof value === "string") return bytesOfText(value);
    return isBytes(value) ? value : jsonSerde.serialize(value, topic);
  },
  deserialize(bytes, topic) {
    try {
      return jsonSerde.deserialize(bytes, topic);
    } catch {
      return textSerde.deserialize(bytes, topic);
    }
  },
  inner: jsonSerde,
};

/** A serde that writes keys or values with a schema of the registry, and reads data that were written with a schema. */
export function schema<T = unknown>(choice: SchemaChoice = {}): Serde<T> {
  return { ...jsonSerde as Serde<T>, schema: checked("schema", choice, ["subject", "message"]) };
}

const named: { readonly [Name in SerdeName]: Serde<NamedTypes[Name]> } = {
  json: jsonSerde,
  "json-bigint": bigintJsonSerde,
  text: textSerde,
  bytes: {
    serialize: (value) => wanted(value, "bytes", isBytes(value)),
    deserialize: (bytes) => bytes.slice(),
  },
  double: numberSerde(
    8,
    "double",
    (view, value) => view.setFloat64(0, wanted(value, "double", typeof value === "number")),
    (view) => view.getFloat64(0),
  ),
  int: numberSerde(
    4,
    "int",
    (view, value) => view.setInt32(0, wanted(value, "int", value === (value | 0))),
    (view) => view.getInt32(0),
  ),
  long: numberSerde(
    8,
    "long",
    (view, value) => view.setBigInt64(0, BigInt(wanted(value, "long", Number.isSafeInteger(value)))),
    (view) => Number(view.getBigInt64(0)),
  ),
  schema: schema(),
};

/** The serde that an option names. */
export function serdeOf(option: AnySerde | SerdeName): AnySerde {
  if (typeof option !== "string") {
    if (typeof option?.serialize === "function" || typeof option?.deserialize === "function") return option;
    throw new UsageError(
      `invalid serde of type ${typeof option}; expected a name, or an object with serialize and deserialize`,
    );
  }
  if (!Object.hasOwn(named, option)) {
    throw new UsageError(`unknown serde "${option}"; expected ${Object.keys(named).join(", ")} or an object`);
  }
  return named[option];
}

/** The serde for the values of stores and internal topics. */
export function innerOf(serde: AnySerde): AnySerde {
  const inner = serde.inner ?? serde;
  return inner === jsonSerde ? storedSerde : inner;
}

/**
 * The serde for the keys of internal topics. It keeps a key in the same partition as in other topics, so that the
 * topics can be joined.
 */
export function innerKeyOf(serde: AnySerde): AnySerde {
  if (serde === jsonSerde) return storedSerde;
  if (serde.inner === undefined) return serde;
  const { beforeWriting } = serde;
  return {
    ...innerOf(serde),
    partitionKey: (key, topic) => partitionKeyOf(serde, key, topic),
    beforeWriting,
  };
}

/** Whether the serde of a store or an internal topic writes JSON. */
export function isOfJson(serde: AnySerde): boolean {
  return serde.serialize === storedSerde.serialize;
}

/** A key in the form in which `serde` should write it to a store or a repartition topic. */
export function keyInForm(form: KeyForm, serde: AnySerde, key: unknown): unknown {
  if (typeof key !== "object") return key;
  return isOfJson(serde) ? form.ofJson(key) : form.of(key);
}

/** How the records of a topic are written. */
export interface Serdes {
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
}

/** Resolves when the serdes have the schemas that a record needs; null when they need none. */
export function missingFor(
  { keySerde, valueSerde }: Serdes,
  topic: string,
  { key, value, headers }: Pick<SourceRecord, "key" | "value" | "headers">,
): Promise<void> | null {
  const ofKey = key === null ? null : keySerde.beforeReading?.(key, topic, headers);
  return ofKey ?? (value === null ? null : valueSerde.beforeReading?.(value, topic, headers)) ?? null;
}

/** The bytes that choose the partition of a key. */
export function partitionKeyOf(serde: AnySerde, key: unknown, topic: string): Uint8Array {
  return serde.partitionKey?.(key, topic) ?? serde.serialize(key, topic);
}

/** The serde for values that a program derives from values of `serde`. */
export function serdeAfter(serde: AnySerde): AnySerde {
  return serde === jsonSerde || serde === bigintJsonSerde ? serde : plainSerde;
}
