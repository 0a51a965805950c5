/**
 * What one key shows about all keys of its schema and message. A key has two identities: its bytes choose its partition,
 * and the value that the program reads chooses its row. Equal keys of two schemas can differ in either.
 */

import { isSameList } from "../../core/collections/lists.ts";
import { decodeValue } from "../../schemas/json_output.ts";
import type { Schema } from "../../schemas/schema.ts";
import { isRecord } from "../../schemas/typed.ts";
import { bareData, type SchemaData, schemaDataOf } from "../../schemas/wire_format.ts";
import type { Header } from "../records.ts";
import { blameRegistry, type KeyPrefix, prefixOf, readerSchemaOf, type SchemaRegistry } from "./schemas.ts";
import type { SchemaChoice } from "./serde.ts";
import { sortedKey, storedText } from "./values.ts";

export interface KeyExample extends Omit<SchemaData, "data"> {
  readonly topic: string;
  /** Protobuf's message indexes; empty for other formats. */
  readonly indexes: Uint8Array;
  readonly message?: string | undefined;
  /** Null if the bytes of the key begin with its data. */
  readonly prefix: KeyPrefix | null;
  /** Absent if the registry does not have the schema. */
  readonly read?: ReadKey;
}

/** A key in the schema with which the program reads it. */
interface ReadKey {
  readonly schema: Schema;
  readonly data: Uint8Array;
  readonly isTyped: boolean;
  readonly value: unknown;
}

interface Source {
  readonly topic: string;
  readonly registry: SchemaRegistry | null;
  readonly reading: Pick<SchemaChoice, "typed" | "reader">;
}

const valueOf = ({ schema, isTyped }: Pick<ReadKey, "schema" | "isTyped">, data: Uint8Array): unknown =>
  isTyped ? schema.readTyped(data) : decodeValue(schema, data, () => {});

/** Splits a key into its schema and its data; null if it names no schema. */
export const schemaKeyOf = (key: Uint8Array, headers: readonly Header[]): SchemaData | null =>
  schemaDataOf("key", key, headers);

/** Whether `example` stands for `key`. */
export const isExampleOf = (example: KeyExample, key: SchemaData): boolean =>
  example.schema === key.schema && example.isInHeader === key.isInHeader &&
  example.indexes.every((byte, at) => key.data[at] === byte);

/** Resolves with null if the key is corrupt. Its record then fails, which reports the error. */
export async function exampleOf(key: SchemaData, source: Source): Promise<KeyExample | null> {
  const { topic, registry, reading } = source;
  const { schema: name, isInHeader } = key;
  const named = { topic, schema: name, isInHeader };
  const writer = (await registry?.find(name, topic).catch(blameRegistry))?.parsed;
  if (writer === undefined) return { ...named, indexes: new Uint8Array(0), prefix: isInHeader ? null : name };
  const wanted = await readerSchemaOf(reading, registry, topic);
  try {
    const own = Uint8Array.from(key.data);
    const message = writer.recordNameIn?.(own);
    const data = wanted?.converterFrom(writer)(own) ?? own;
    const how = { schema: wanted ?? writer, isTyped: reading.typed === true };
    return {
      ...named,
      indexes: own.subarray(0, own.length - bareData(writer.type, own).length),
      message,
      prefix: isInHeader ? null : prefixOf(name, writer, message),
      read: { ...how, data, value: valueOf(how, data) },
    };
  } catch {
    return null;
  }
}

/** The value that the program would get for `key` if it had the schema of `other`; undefined if it cannot have it. */
function readLike(key: ReadKey, other: ReadKey): unknown {
  if (key.schema.type !== other.schema.type) return undefined;
  try {
    const data = other.schema.converterFrom(key.schema)(key.data);
    const isSameMessage = other.schema.recordNameIn?.(data) === other.schema.recordNameIn?.(other.data);
    return isSameMessage ? valueOf(other, data) : undefined;
  } catch {
    return undefined;
  }
}

const rowOf = (value: unknown) => storedText(sortedKey(value, () => {}));

/** Typed values have all their fields, also those that JSON leaves out. */
function fieldsOf({ schema, data }: ReadKey): string[] {
  const value = schema.readTyped(data);
  return isRecord(value) ? Object.keys(value).sort() : [];
}

/** Returns two values that show that equal keys of the two examples are different rows; null if they are one row. */
export function twoForms({ read: one }: KeyExample, { read: other }: KeyExample): [unknown, unknown] | null {
  if (one === undefined || other === undefined) return null;
  const [there, back] = [readLike(one, other), readLike(other, one)];
  if (there !== undefined && rowOf(there) !== rowOf(one.value)) return [one.value, there];
  if (back !== undefined && rowOf(back) !== rowOf(other.value)) return [back, other.value];
  const isUnrelated = there === undefined && back === undefined;
  return isUnrelated && !isSameList(fieldsOf(one), fieldsOf(other)) ? [one.value, other.value] : null;
}

/** Returns `key` with its fields in the order that they have in `example`. */
export function orderedLike(key: unknown, example: unknown): unknown {
  if (!isRecord(key) || !isRecord(example)) return key;
  const names = new Set([
    ...Object.keys(example).filter((name) => Object.hasOwn(key, name)),
    ...Object.keys(key),
  ]);
  return Object.fromEntries([...names].map((name) => [name, orderedLike(key[name], example[name])]));
}
