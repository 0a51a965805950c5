/**
 * Reads and writes keys and values with a registry schema: Avro, JSON Schema or Protobuf. Serialization is synchronous,
 * so callers of a serde first await `beforeReading` or `beforeWriting`, which load and cache the schema. The serde of
 * `sluice/client` is here, and that of stream applications in application_schemas.ts.
 */

import { isSameList } from "../core/collections/lists.ts";
import { messageOf, UsageError } from "../core/errors.ts";
import { decodeValue } from "../schemas/json_output.ts";
import { parserOf } from "../schemas/parse.ts";
import type { OnRounding, Schema } from "../schemas/schema.ts";
import { AS_BASE64, isRecord, typeOf } from "../schemas/typed.ts";
import {
  dataEncoderOf,
  type Encode,
  encoderOf,
  type RecordPart,
  schemaDataOf,
  type SchemaName,
  withId,
} from "../schemas/wire_format.ts";
import type { AnySerde, SchemaChoice, SchemaText } from "./serde.ts";
import { forSchema, isJson, jsonOf } from "./values.ts";

/** An error that every record would have. It ends a stream task, and never causes a record to be skipped. */
export class TaskError extends Error {
  override readonly name: string = "TaskError";
}

/** Thrown when the schema registry does not respond. The instance retries from its last commit after a back-off. */
export class RegistryOutage extends TaskError {
  override readonly name = "RegistryOutage";
}

/**
 * The source of schemas for an application. Its methods reject with {@link RegistryOutage} when a retry may succeed.
 */
export interface SchemaRegistry {
  /** Looks up the schema that a record of `topic` refers to. Resolves with null if the schema is unknown. */
  find(name: SchemaName, topic: string): Promise<{ readonly parsed: Schema } | null>;
  /** The newest version of a subject; null where there is none. */
  newest(subject: string): Promise<{ readonly id: number; readonly parsed: Schema } | null>;
}

export interface SchemaSource {
  registry: SchemaRegistry | null;
  /** Gets each warning once. */
  warn(text: string): void;
}

export const TYPED_HINT = "choose { typed: true } to get exact values with the names and types of the schema";
const ROUNDING_HINT = "give the field an exact type, or round the number first";

/** A schema to write with, and its Protobuf message; by default the first. */
interface WriterSchema {
  readonly id: number;
  readonly parsed: Schema;
  readonly message: string | undefined;
}

export interface Writer extends WriterSchema {
  /** The normalized text of its schema. */
  readonly shape: string;
  readonly ofValue: (value: unknown) => Uint8Array;
  readonly ofJson: Encode;
}

interface Reader {
  /** The schema in whose shape the application gets values. */
  readonly schema: Schema;
  /** Rewrites the data of a record as data of {@link schema}. */
  readonly convert: (written: Uint8Array) => Uint8Array;
  readonly decode: (data: Uint8Array) => unknown;
}

interface CodecOptions {
  readonly part: RecordPart;
  /** Null if each record names its topic. */
  readonly topic: string | null;
  readonly choice: SchemaChoice;
}

/** Builds the readers and writers of a serde, for either keys or values. The serde caches them. */
export class SchemaCodec {
  readonly #source: SchemaSource;
  readonly #options: CodecOptions;
  readonly #warned = new Set<string>();

  constructor(source: SchemaSource, options: CodecOptions) {
    this.#source = source;
    this.#options = options;
  }

  subjectFor(to: string): string {
    const { choice, topic, part } = this.#options;
    return choice.subject ?? `${topic ?? to}-${part}`;
  }

  async newest(subject: string) {
    return await this.#source.registry?.newest(subject).catch(blameRegistry) ?? null;
  }

  async find(name: SchemaName, topic: string): Promise<Schema | null> {
    return (await this.#source.registry?.find(name, topic).catch(blameRegistry))?.parsed ?? null;
  }

  /** `hint` follows each warning about what the JSON of a record lacks. */
  async readerOf(
    name: SchemaName,
    topic: string,
    { hint, onDroppedField }: { readonly hint: string; readonly onDroppedField?: (text: string) => void },
  ): Promise<Reader> {
    const { part, choice } = this.#options;
    const writer = await this.find(name, topic);
    if (writer === null) {
      throw new UsageError(`the registry has no schema ${name}, which the ${part} refers to`);
    }
    const wanted = await readerSchemaOf(choice, this.#source.registry, topic);
    const schema = wanted ?? writer;
    if (schema.type !== writer.type) {
      throw new UsageError(
        `schema ${name} is ${writer.type}, but that of the option "reader" is ${schema.type}`,
      );
    }
    const convert = wanted?.converterFrom(writer) ?? ((written: Uint8Array) => written);
    if (choice.typed) return { schema, convert, decode: (data) => schema.readTyped(data) };
    const warn = (kind: string, text: string) => this.warnOnce(kind, topic, `${text}; ${hint}`);
    let surprise = choice.typed === undefined && schema.jsonSurprise;
    const decode = (data: Uint8Array) => {
      if (surprise) warn(surprise, surprise);
      surprise = null;
      return decodeValue(schema, data, ({ kind, text }) => {
        warn(kind, text);
        if (kind === "field") onDroppedField?.(text);
      });
    };
    return { schema, convert, decode };
  }

  writerOf(chosen: WriterSchema, to: string): Writer {
    const { id, parsed, message } = chosen;
    const onRounding: OnRounding = (text, hint = ROUNDING_HINT) =>
      this.warnOnce(hint, to, `${text}; ${hint}`);
    try {
      const encode = valueEncoderOf(parsed, { ...this.#options.choice, message }, onRounding);
      return {
        ...chosen,
        shape: parsed.normalized,
        ofValue: (value) => withId(id, encode(value)),
        ofJson: encoderOf(id, parsed, message),
      };
    } catch (error) {
      blameRegistry(error);
    }
  }

  /**
   * If all records use this subject, none can be written, so a `TaskError` ends the task. If the subject depends on a
   * topic that the application chooses per record, a `UsageError` fails only this record.
   */
  missingSubject(to: string): Error {
    const { choice, topic } = this.#options;
    const subject = this.subjectFor(to);
    return new ((choice.subject ?? topic) === null ? UsageError : TaskError)(
      `"${subject}" has no schema to write with; register one with "sluice schema register ${subject} FILE"`,
    );
  }

  /** The error for a value that `writer` could not encode. */
  mismatch(error: unknown, writer: Writer | undefined, to: string): UsageError {
    const isGuess = writer?.parsed.type === "PROTOBUF" && writer.message === undefined;
    const hint = isGuess ? "; if it is another message, name that in schema({ message })" : "";
    return new UsageError(
      `the ${this.#options.part} does not match the schema of "${this.subjectFor(to)}": ${
        messageOf(error)
      }${hint}`,
    );
  }

  hasWarned(kind: string, topic: string): boolean {
    return this.#warned.has(`${topic} ${kind}`);
  }

  warnOnce(kind: string, topic: string, text: string): void {
    if (this.hasWarned(kind, topic)) return;
    this.#warned.add(`${topic} ${kind}`);
    this.#source.warn(`the ${this.#options.part}s of "${topic}": ${text}`);
  }
}

/** The serde of `sluice/client`. It reads with the schema that a record names, and writes with a subject's newest. */
export function clientSerde(source: SchemaSource, part: RecordPart, choice: SchemaChoice): AnySerde {
  const codec = new SchemaCodec(source, { part, topic: null, choice });
  const readers = new Map<SchemaName, Reader>();
  const writers = new Map<string, Writer>();
  const loadReader = async (name: SchemaName, from: string) => {
    readers.set(name, await codec.readerOf(name, from, { hint: TYPED_HINT }));
  };
  const loadWriter = async (to: string) => {
    const newest = await codec.newest(codec.subjectFor(to));
    if (newest === null) throw codec.missingSubject(to);
    writers.set(codec.subjectFor(to), codec.writerOf({ ...newest, message: choice.message }, to));
  };
  return {
    beforeReading(bytes, from, headers) {
      const name = schemaDataOf(part, bytes, headers)?.schema;
      return name === undefined || readers.has(name) ? null : loadReader(name, from);
    },
    deserialize(bytes, _from, headers = []) {
      const found = schemaDataOf(part, bytes, headers);
      if (found === null) throw new UsageError(`the ${part} has no schema id`);
      const { convert, decode } = readers.get(found.schema)!;
      return decode(convert(found.data));
    },
    beforeWriting: (to) => writers.has(codec.subjectFor(to)) ? null : loadWriter(to),
    serialize(value, to) {
      const writer = writers.get(codec.subjectFor(to));
      try {
        return writer!.ofValue(value);
      } catch (error) {
        throw codec.mismatch(error, writer, to);
      }
    },
  };
}

/**
 * Rethrows a registry error or an unusable schema as a `TaskError`. This ends the task, because every record would fail
 * in the same way.
 */
export function blameRegistry(error: unknown): never {
  throw error instanceof TaskError ? error : new TaskError(`schema registry: ${messageOf(error)}`);
}

/** The schema that the application was written for, if it names one. */
export async function readerSchemaOf(
  { reader }: Pick<SchemaChoice, "reader">,
  registry: SchemaRegistry | null,
  topic: string,
): Promise<Schema | null> {
  if (reader === undefined) return null;
  if (typeof reader !== "number") return await parsedText(reader).catch(blameRegistry);
  return (await registry?.find(reader, topic).catch(blameRegistry))?.parsed ??
    blameRegistry(`unknown schema ${reader} in the option "reader"`);
}

export async function parsedText(
  { type, schema }: SchemaText,
  imports: ReadonlyMap<string, string> = new Map(),
): Promise<Schema> {
  return (await parserOf(type))(schema, imports);
}

/** Whether `value` contains a Decimal or a bigint whose digits pass `test`. */
function hasExactNumber(value: unknown, test: (digits: string) => boolean): boolean {
  if (typeof value === "bigint" || typeOf(value) === "SluiceDecimal") return test(String(value));
  if (typeof value !== "object" || value === null) return false;
  const parts = value instanceof Map || value instanceof Set ? [...value.values()] : Object.values(value);
  return parts.some((one) => hasExactNumber(one, test));
}

/** Returns the function that encodes an application's value as data of `schema`. */
export function valueEncoderOf(
  schema: Schema,
  { typed = false, message }: Pick<SchemaChoice, "typed"> & Pick<WriterSchema, "message">,
  onRounding: OnRounding,
): Writer["ofValue"] {
  const ofJson = dataEncoderOf(schema, message);
  const ofTyped = typed ? schema.typedEncoderOf?.(message) : undefined;
  if (ofTyped !== undefined) return (value) => ofTyped(forSchema(value, true), onRounding);
  return (value) => {
    const json = schema.encodeMixed && !isJson(value) ? null : jsonOf(value);
    // The digits of a large number in JSON may differ from its value.
    const hasLarge = json !== null && /\d{16}/.test(json);
    if (json === null || (schema.encodeMixed && hasLarge)) {
      return schema.encodeMixed!(forSchema(value, false), onRounding);
    }
    const data = ofJson(json, (text, hint) => {
      // JSON does not show that a number was a Decimal or a bigint, which must not be rounded.
      if (hasExactNumber(value, (digits) => text.includes(`the number ${digits} is rounded`))) {
        throw new UsageError(`${text}; round it first, or give the field an exact type`);
      }
      onRounding(text, hint);
    });
    if (typed && !isJson(value) && hasBytes(forSchema(value, false))) {
      onRounding(AS_BASE64, "JSON has no bytes, so convert them to text in the application");
    }
    for (
      const number of hasLarge && schema.type === "PROTOBUF" ? misprintedIn(forSchema(value, false)) : []
    ) {
      // A double gets the same bytes from both texts.
      const exact = ofJson(json.replaceAll(String(number), String(BigInt(number))));
      if (!isSameList(exact, data)) {
        onRounding(
          `the number ${BigInt(number)} is rounded to ${number} in an integer`,
          "use a bigint",
        );
      }
    }
    return data;
  };
}

function hasBytes(value: unknown): boolean {
  if (Array.isArray(value) || isRecord(value)) return Object.values(value).some(hasBytes);
  return typeOf(value) === "Uint8Array";
}

/** The numbers in `value` that a 64-bit integer can hold, and whose JSON has other digits than they have. */
function misprintedIn(value: unknown): number[] {
  if (Array.isArray(value) || isRecord(value)) return Object.values(value).flatMap(misprintedIn);
  const isInteger = typeof value === "number" && Number.isInteger(value) && Math.abs(value) < 2 ** 64;
  return isInteger && String(value) !== String(BigInt(value)) ? [value] : [];
}
