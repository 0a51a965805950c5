/**
 * The `Serde` interface and the built-in serdes. Also derives their "inner" variants for stores and internal topics,
 * and the bytes that choose a key's partition.
 */

import { UsageError } from "../core/errors.ts";
import { SCHEMA_TYPES } from "../schemas/schema.ts";
import { checkArguments, checkOptions } from "../core/input/options.ts";
import { ANY, STRING } from "../core/input/rules.ts";
import type { KeyForm } from "./key_form.ts";
import type { ReadKeys } from "./read_keys.ts";
import {
  bytesInQuotes,
  bytesOfNumber,
  bytesOfText,
  isTextInQuotes,
  roomFor,
  textOfBytes,
} from "./small_bytes.ts";
import { forSchema, isJson, jsonOf, storedText, valueOfStored } from "./values.ts";
import { typeOf } from "../schemas/typed.ts";
import { exactValueOf, ownValueOf } from "../schemas/json/values.ts";
import { textOf } from "../core/bytes/bytes.ts";

export interface Header {
  readonly key: string;
  readonly value: Uint8Array | null;
}

/** Serializes and deserializes keys or values. It never receives null: missing keys and tombstones bypass the serde. */
export interface Serde<T> {
  /** Serializes a key or value, and throws if the bytes cannot hold all of it. */
  serialize(value: T, topic: string): Uint8Array;
  /**
   * Deserializes a key or value, and throws if the bytes are invalid. The bytes may be a view that is valid only during
   * the call.
   */
  deserialize(bytes: Uint8Array, topic: string, headers?: readonly Header[]): T;
  /**
   * Starts loading the schema that is needed to deserialize `bytes`. Returns a promise to wait for, or null if nothing
   * needs loading.
   */
  readonly beforeReading?: (
    bytes: Uint8Array,
    topic: string,
    headers: readonly Header[],
  ) => Promise<void> | null;
  readonly beforeWriting?: ((topic: string) => Promise<void> | null) | undefined;
  /** The serde to use instead of this one when data is written to state stores and internal topics. */
  readonly inner?: Serde<T>;
  /** Set if the serde uses a schema from the registry. It selects the schema for writing. */
  readonly schema?: SchemaChoice;
  /** Set if the serde is bound to a registry. It has the choices that determine what the application reads. */
  readonly reading?: Pick<SchemaChoice, "typed" | "reader">;
  /**
   * Set if the serde is bound to a registry. Resolves with the schema id, and any message, that it writes to `topic`.
   */
  readonly writerId?: ((topic: string) => Promise<number | string | undefined>) | undefined;
  /** Set if the serde reads keys with a schema. */
  readonly readKeys?: ReadKeys | undefined;
  /** For tests: returns the function that encodes the JSON that `sluice produce` takes. Call `beforeWriting` first. */
  readonly jsonEncoderFor?: (topic: string) => (json: string) => Uint8Array;
  /** Returns the bytes that determine the partition of `key`. Needed only if they differ from the serialized key. */
  partitionKey?(key: T, topic: string): Uint8Array;
}

/** A schema as text. It cannot have references. */
export interface SchemaText {
  readonly type: "AVRO" | "JSON" | "PROTOBUF";
  readonly schema: string;
}

/** Selects the schema for writing keys or values, and the form in which an application gets them. */
export interface SchemaChoice {
  /**
   * The subject whose schema is used for writing. Defaults to `TOPIC-value` or `TOPIC-key`. The application uses the
   * subject's latest version at the time of the application's start.
   */
  readonly subject?: string;
  /** The name of the Protobuf message to write. By default, the first message of the schema. */
  readonly message?: string;
  /**
   * Whether values are typed: with `bigint`, `Decimal`, `Date`, `Uint8Array` and `Map`, and with the field names of the
   * schema. Otherwise they are parsed JSON, and the application warns where that differs. `false` ends the warnings
   * about names and bytes.
   */
  readonly typed?: boolean;
  /** The schema that the application was written for, as text or as its id. Older and newer records get its shape. */
  readonly reader?: SchemaText | number;
}

/** Maps the name of each built-in serde to its TypeScript type. */
export interface NamedTypes {
  /** A number that JavaScript cannot hold is read as `bigint` or `Decimal`. */
  readonly json: unknown;
  /** Bytes that are not UTF-8 stay a `Uint8Array`. */
  readonly text: string;
  readonly bytes: Uint8Array;
  /** 8 bytes, as Java's `Double`. */
  readonly double: number;
  /** 4 bytes, as Java's `Integer`. */
  readonly int: number;
  /** 8 bytes, as Java's `Long`. A value from 2^53 on is a `bigint`. */
  readonly long: number;
  /** Avro, JSON Schema or Protobuf, with the schemas of the registry. */
  readonly schema: unknown;
}

export type SerdeName = keyof NamedTypes;
// deno-lint-ignore no-explicit-any -- A serde both takes and gives its type.
export type AnySerde = Serde<any>;

/** The names of the built-in serdes that fit the type `T`. All names are allowed if `T` is not known. */
type NameFor<T> = unknown extends T ? SerdeName
  : "json" | { [Name in SerdeName]: NonNullable<T> extends NamedTypes[Name] ? Name : never }[SerdeName];

/** A serde for `T`, or the name of a built-in serde. "json" is allowed for any `T`. */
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
        throw new UsageError(
          `cannot deserialize ${found.length} bytes as ${type}; expected exactly ${bytes} bytes`,
        );
      }
      return read(new DataView(found.buffer, found.byteOffset, bytes));
    },
  };
}

/**
 * Returns `value`, or throws if `fits` is false. This run-time check is needed because parsed JSON may have a different
 * type than the application declares.
 */
function wanted<T>(value: T, type: string, fits: boolean): T {
  if (fits) return value;
  const text = String(value);
  const shown = text.length > SHOWN_LENGTH ? `${text.slice(0, SHOWN_LENGTH)}…` : text;
  const kind = type === "text"
    ? `; it has the type ${typeof value}, so convert it with String() or choose another serde`
    : "";
  throw new UsageError(`"${shown}" is not a valid ${type}${kind}`);
}

/** Whether `value` is a Uint8Array, even one from another JavaScript realm, as in Jest. */
export const isBytes = (value: unknown): value is Uint8Array =>
  ArrayBuffer.isView(value) && typeOf(value) === "Uint8Array";

/** The JSON of a string without escapes or of a positive number, as most keys and counts are; null for other values. */
function simpleJson(value: unknown): Uint8Array | null {
  if (typeof value === "string") return bytesInQuotes(value);
  return typeof value === "number" && value > 0 && value < Infinity ? bytesOfNumber(value) : null;
}

/** Returns the text of UTF-8 bytes, and a copy of any other bytes. */
export function textOrBytes(bytes: Uint8Array): string | Uint8Array {
  const text = textOfBytes(bytes);
  return text.includes("\ufffd") && textOf(bytes) === null ? bytes.slice() : text;
}

/** Returns the text of JSON. Throws unless it is UTF-8. */
export function jsonTextOf(bytes: Uint8Array): string {
  const text = textOrBytes(bytes);
  if (typeof text === "string") return text;
  throw new UsageError('invalid JSON: the bytes are not UTF-8; use the serde "bytes" to keep them');
}

export const jsonSerde: Serde<unknown> = {
  serialize: (value) => simpleJson(value) ?? bytesOfText(jsonOf(value)),
  deserialize: (bytes) =>
    isTextInQuotes(bytes) ? jsonTextOf(bytes).slice(1, -1) : exactValueOf(jsonTextOf(bytes)),
};

/** The JSON serde for stores and internal topics. It also preserves types that JSON lacks, such as Date and Map. */
export const storedSerde: Serde<unknown> = {
  serialize: (value) => simpleJson(value) ?? bytesOfText(storedText(value)),
  deserialize: (bytes) =>
    isTextInQuotes(bytes) ? textOfBytes(bytes, 1, bytes.length - 1) : valueOfStored(textOfBytes(bytes)),
};

/** As {@link storedSerde}, for a table that is restored from the JSON in its source topic. */
const sourceStoredSerde: Serde<unknown> = {
  serialize: storedSerde.serialize,
  deserialize: (bytes) => valueOfStored(jsonTextOf(bytes), exactValueOf),
};

/**
 * As {@link storedSerde}, for values only. It also keeps -0. A `Buffer` comes back as plain bytes, which applications
 * rely on being written to JSON sinks as Base64.
 */
const storedValueSerde: Serde<unknown> = {
  serialize: (value) => simpleJson(value) ?? bytesOfText(storedText(value, true, false)),
  deserialize: storedSerde.deserialize,
};

export const textSerde: Serde<string> = {
  serialize(value) {
    // Bytes that were read in place of a text are written back as they are.
    if (isBytes(value) && textOf(value) === null) return value;
    const bytes = bytesOfText(wanted(value, "text", typeof value === "string"));
    // Only ASCII has one byte for each character.
    if (bytes.length === value.length || value.isWellFormed()) return bytes;
    throw new UsageError(
      "a text with half of a surrogate pair has no UTF-8 form; cut text by characters, as [...text] does",
    );
  },
  deserialize: (bytes) => textOrBytes(bytes) as string,
};

/**
 * The default serde for the results of an operator whose input is not JSON. It writes strings and bytes unchanged, and
 * other types as JSON.
 *
 * A reader cannot tell from these bytes which type was written. Stores and internal topics need the type, so they use
 * JSON for all values instead.
 */
export const plainSerde: Serde<unknown> = {
  serialize(value, topic) {
    if (typeof value === "string") return textSerde.serialize(value, topic);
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

/** Returns a serde that uses schemas from the schema registry to write and read keys or values. */
export function schema<T = unknown>(choice: SchemaChoice = {}): Serde<T> {
  checkArguments("schema", arguments, 1);
  checkOptions("schema", choice, { subject: STRING, message: STRING, typed: ANY, reader: ANY });
  const { typed = false, reader } = choice;
  if (typeof typed !== "boolean") {
    throw new UsageError(`schema: invalid typed ${typed}; expected true or false`);
  }
  if (reader !== undefined && !Number.isInteger(reader)) {
    checkedSchemaText(reader as SchemaText, "schema: reader");
  }
  return { ...jsonSerde as Serde<T>, schema: choice };
}

/** Throws {@link UsageError} unless `text` has the form of a schema's text. `what` names it in the message. */
export function checkedSchemaText(text: SchemaText, what: string): SchemaText {
  if (SCHEMA_TYPES.includes(text?.type) && typeof text.schema === "string") return text;
  throw new UsageError(
    `${what} is invalid; expected { type, schema } with the type ${SCHEMA_TYPES.join(", ")} and a text`,
  );
}

const isLong = (value: unknown) =>
  typeof value === "bigint" ? BigInt.asIntN(64, value) === value : Number.isSafeInteger(value);

const named: { readonly [Name in SerdeName]: Serde<NamedTypes[Name]> } = {
  json: jsonSerde,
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
    (view, value) => view.setBigInt64(0, BigInt(wanted(value, "long", isLong(value)))),
    (view) => {
      const long = view.getBigInt64(0);
      return (Number.isSafeInteger(Number(long)) ? Number(long) : long) as number;
    },
  ),
  schema: schema(),
};

/** Returns the serde for an option that is a serde object or the name of a built-in serde. */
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

/** Returns the variant of `serde` that writes values to stores and internal topics. */
export function innerOf(serde: AnySerde): AnySerde {
  const inner = serde.inner ?? serde;
  return inner === jsonSerde ? storedSerde : inner;
}

/** As {@link innerOf}, for a store that is restored from the source topic which `serde` reads. */
export function sourceInnerOf(serde: AnySerde): AnySerde {
  return serde === jsonSerde ? sourceStoredSerde : innerOf(serde);
}

/** As {@link innerOf}, for values that go to an internal topic or into a list. */
export function innerValueOf(serde: AnySerde): AnySerde {
  const inner = innerOf(serde);
  return inner === storedSerde ? storedValueSerde : inner;
}

/**
 * Returns the serde that writes keys to internal topics in place of `serde`. Both serdes put a given key into the same
 * partition, so that an internal topic can be joined with an external topic.
 */
export function innerKeyOf(serde: AnySerde): AnySerde {
  if (serde === jsonSerde) return storedSerde;
  if (serde.inner === undefined) return serde;
  const { beforeWriting, writerId } = serde;
  return {
    ...innerOf(serde),
    partitionKey: (key, topic) => partitionKeyOf(serde, key, topic),
    beforeWriting,
    writerId,
  };
}

/** The name of the built-in format in which a store's serde writes; undefined for plain bytes and for other serdes. */
export function formatOf(serde: AnySerde): string | undefined {
  if (isOfJson(serde)) return "json";
  return (["text", "int", "long", "double"] as const).find((name) => named[name] === serde);
}

/** The name of a built-in serde; undefined for any other. */
export const serdeNameOf = (serde: AnySerde): string | undefined =>
  Object.entries(named).find(([, one]) => one === serde)?.[0];

/** Whether the serde of a store or an internal topic writes JSON. */
export function isOfJson(serde: AnySerde): boolean {
  return serde.serialize === storedSerde.serialize;
}

/**
 * Normalizes an object key, for example its property order, before `serde` writes it to a store or repartition topic.
 */
export function keyInForm(form: KeyForm, serde: AnySerde, key: unknown): unknown {
  if (typeof key !== "object") return key;
  return isOfJson(serde) ? form.ofJson(key) : form.of(key);
}

/** The serdes for the keys and the values of a topic's records. */
export interface Serdes {
  readonly keySerde: AnySerde;
  readonly valueSerde: AnySerde;
}

/**
 * Starts loading a schema that is needed to deserialize a record. Returns a promise to wait for, or null if no schema
 * is missing.
 */
export function missingFor(
  { keySerde, valueSerde }: Serdes,
  topic: string,
  record: Readonly<Record<"key" | "value", Uint8Array | null>> & { readonly headers: readonly Header[] },
): Promise<void> | null {
  // The fields of a fetched record are getters that allocate.
  if (keySerde.beforeReading === undefined && valueSerde.beforeReading === undefined) return null;
  const { key, value, headers } = record;
  const ofKey = key === null ? null : keySerde.beforeReading?.(key, topic, headers);
  return ofKey ?? (value === null ? null : valueSerde.beforeReading?.(value, topic, headers)) ?? null;
}

/** Returns the bytes that are hashed to choose the partition for `key`. By default, they are the serialized key. */
export function partitionKeyOf(serde: AnySerde, key: unknown, topic: string): Uint8Array {
  return serde.partitionKey?.(key, topic) ?? serde.serialize(key, topic);
}

/**
 * Returns a new key as it goes to a topic that is joined with keys of a schema. As in JSON, except that an integer
 * keeps all its digits, and that typed keys keep the values which `serde` takes.
 */
export function keyBesideSchema(
  key: unknown,
  serde: AnySerde,
  { topic, isTyped }: { readonly topic: string; readonly isTyped: boolean },
): unknown {
  if (isJson(key)) return key;
  const json = () => ownValueOf(jsonOf(key));
  if (!isTyped) return json();
  const typed = forSchema(key, true);
  try {
    partitionKeyOf(serde, typed, topic);
    return typed;
  } catch {
    // Its JSON may fit, as that of a date fits a string. Otherwise the write reports the error.
    return json();
  }
}

/** Returns the default serde for an operator's results, if the operator's input uses `serde`. */
export function serdeAfter(serde: AnySerde): AnySerde {
  return serde === jsonSerde ? serde : plainSerde;
}
