/**
 * The serde for keys and values with a registry schema: Avro, JSON Schema or Protobuf. Serialization is synchronous, so
 * callers first await `beforeReading` or `beforeWriting`, which load and cache the schema.
 *
 * Stores and repartition topics hold JSON instead. For a repartition topic, a key is encoded with the schema only to
 * choose its partition, which is called placing the key.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { isSameList } from "../../common/core/collections/lists.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { decodeValue } from "../../common/schemas/json_output.ts";
import { parserOf } from "../../common/schemas/parse.ts";
import type { OnRounding, Schema } from "../../common/schemas/schema.ts";
import { AS_BASE64, isRecord, typeOf } from "../../common/schemas/typed.ts";
import {
  dataEncoderOf,
  type Encode,
  encoderOf,
  type RecordPart,
  schemaDataOf,
  type SchemaName,
  withId,
} from "../../common/schemas/wire_format.ts";
import { TaskError } from "../task/task_error.ts";
import { ReadKeys, type RoundTrip } from "./read_keys.ts";
import { type AnySerde, jsonSerde, type SchemaChoice, type SchemaText, storedSerde } from "./serde.ts";
import { forSchema, isJson, jsonOf } from "./values.ts";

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

/** The schema whose bytes choose the partitions of the keys in a repartition topic. */
export interface PlacingSchema {
  readonly id: number;
  readonly message?: string | undefined;
}

/** Keeps the placement of keys the same from run to run. Its methods reject with a {@link TaskError}. */
export interface PlacingSchemas {
  /** The schema that `topic` must go on with, if there is one. */
  kept(topic: string): Promise<PlacingSchema | undefined>;
  /**
   * Resolves with the schema to use for `topic`, once that choice is saved. `prefixFor` takes a message of `newest`.
   */
  choose(
    topic: string,
    newest: PlacingSchema,
    prefixFor: (message?: string) => KeyPrefix,
  ): Promise<PlacingSchema>;
}

/** Connects the serdes of an application with the code that runs it, which sets these fields. */
export interface ApplicationSchemas {
  registry: SchemaRegistry | null;
  /** True in a test. Plain JSON then stands for the keys and values whose subject has no schema. */
  isTest: boolean;
  /** True in `sluice/client`, which has no stores, joins and sinks to warn of. */
  isClient?: boolean;
  /** Gets each warning once. */
  warn(text: string): void;
  /**
   * The application's repartition topics. One is its own if no source is joined with it, so that any placement will do.
   */
  repartitions?: ReadonlyMap<string, { readonly isOwn: boolean }>;
  placing?: PlacingSchemas | undefined;
  /** Set if a field of the value that was read last is missing from its JSON. `shape` is the text of its schema. */
  dropped?: { readonly shape: string; readonly text: string } | undefined;
  /** For each repartition topic that is joined with a source: the Protobuf message of that source's keys. */
  joinedMessages?: ReadonlyMap<string, string>;
}

interface SerdeContext {
  readonly schemas: ApplicationSchemas;
  readonly part: RecordPart;
  /** The topic; null for a sink that chooses the topic per record. */
  readonly topic: string | null;
}

/**
 * Returns the serde for the keys or values of a topic. If `serde` uses schemas, the result is bound to the registry.
 * Any other serde is returned unchanged.
 */
export function serdeAt(place: SerdeContext, serde: AnySerde): AnySerde {
  return serde.schema === undefined ? serde : new SchemaSerde(place, serde.schema).serde;
}

/**
 * Rethrows a registry error or an unusable schema as a `TaskError`. This ends the task, because every record would fail
 * in the same way.
 */
export function blameRegistry(error: unknown): never {
  throw error instanceof TaskError ? error : new TaskError(`schema registry: ${messageOf(error)}`);
}

/** Names the bytes with which a key begins: the id of its schema, and its Protobuf message unless that is the first. */
export type KeyPrefix = SchemaName;

export function prefixOf(id: SchemaName, schema: Schema, message: string | undefined): KeyPrefix {
  const name = message === undefined ? null : schema.fullNameOf?.(message) ?? null;
  return name === null || name === schema.recordName ? id : `${id} with message ${name}`;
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

export async function parsedText({ type, schema }: SchemaText): Promise<Schema> {
  return (await parserOf(type))(schema, new Map());
}

/** Whether `value` contains a Decimal or a bigint whose digits pass `test`. */
function hasExactNumber(value: unknown, test: (digits: string) => boolean): boolean {
  if (typeof value === "bigint" || typeOf(value) === "SluiceDecimal") return test(String(value));
  if (typeof value !== "object" || value === null) return false;
  const parts = value instanceof Map || value instanceof Set ? [...value.values()] : Object.values(value);
  return parts.some((one) => hasExactNumber(one, test));
}

/** Returns the function that encodes an application's value as data of `schema`. */
function valueEncoderOf(
  schema: Schema,
  { typed = false, message }: Pick<SchemaChoice, "typed"> & Pick<PlacingSchema, "message">,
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

function roundTripOf(
  schema: Schema,
  { typed = false, message }: Pick<SchemaChoice, "typed"> & Pick<PlacingSchema, "message">,
): RoundTrip {
  const encoderFor = (typed: boolean) => valueEncoderOf(schema, { typed, message }, () => {});
  const ofTyped = encoderFor(true);
  const ofJson = encoderFor(false);
  if (!typed) return (key) => decodeValue(schema, ofJson(key), () => {});
  return (key) => {
    try {
      return schema.readTyped(ofTyped(key));
    } catch {
      // Its JSON may fit, as that of a bigint fits an `int`.
      return schema.readTyped(ofJson(key));
    }
  };
}

/** Tells `keys` of a key with the schema `name`, whose `data` the application reads with `schema`. */
export function seeKey(
  keys: ReadKeys,
  { name, schema, data, typed = false }: {
    readonly name: SchemaName;
    readonly schema: Schema;
    readonly data: Uint8Array;
    readonly typed: boolean | undefined;
  },
): void {
  const message = schema.recordNameIn?.(data);
  keys.see(
    message === undefined ? name : `${name} ${message}`,
    () => roundTripOf(schema, { typed, message }),
  );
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

const TYPED_HINT = "choose { typed: true } to get exact values with the names and types of the schema";
const RESET_HINT = ', and run "sluice stream reset" if stores have rows of this topic';

interface Writer {
  readonly prefix: KeyPrefix;
  /** Whether it writes the first Protobuf message only because no other is known. */
  readonly isGuess: boolean;
  /** The normalized text of its schema. */
  readonly shape: string;
  readonly ofValue: (value: unknown) => Uint8Array;
  readonly ofJson: Encode;
}

class SchemaSerde {
  readonly #context: SerdeContext;
  readonly #choice: SchemaChoice;
  readonly #readers = new Map<SchemaName, (data: Uint8Array) => unknown>();
  /** By {@link #writerName}. A test has null for a subject without a schema. */
  readonly #writers = new Map<string, Writer | null>();
  /** The normalized texts of the schemas in whose shape the application has got values. */
  readonly #shapes = new Set<string>();
  readonly #warned = new Set<string>();
  readonly #keys: ReadKeys | undefined;

  constructor(place: SerdeContext, choice: SchemaChoice) {
    this.#context = place;
    this.#choice = choice;
    const { part, topic } = place;
    this.#keys = part !== "key" || place.schemas.isClient ? undefined : new ReadKeys({
      expected: () => this.#expectedKeys(),
      warn: (kind, text) => this.#warnOnce(kind, topic ?? "a pattern", text),
    });
  }

  get serde(): AnySerde {
    const { schemas, part } = this.#context;
    return {
      inner: jsonSerde,
      reading: this.#choice,
      readKeys: this.#keys,
      writerId: (to) => this.#writerId(to),
      beforeReading: (bytes, from, headers) => {
        const name = schemaDataOf(part, bytes, headers)?.schema;
        return name === undefined || this.#readers.has(name) ? null : this.#loadReader(name, from);
      },
      deserialize: (bytes, from, headers = []) => {
        if (part === "value") schemas.dropped = undefined;
        const found = schemaDataOf(part, bytes, headers);
        if (found !== null) return this.#readers.get(found.schema)!(found.data);
        if (!schemas.isTest) throw new UsageError(`the ${part} has no schema id`);
        return jsonSerde.deserialize(bytes, from);
      },
      beforeWriting: (to) => this.#writers.has(this.#writerName(to)) ? null : this.#loadWriter(to),
      jsonEncoderFor: (to) => this.#writers.get(this.#writerName(to))?.ofJson ?? encodeUtf8,
      serialize: (value, to) => {
        const subject = this.#subjectFor(to);
        const write = this.#writers.get(this.#writerName(to));
        if (write === null) return jsonSerde.serialize(value, to);
        if (write && this.#shapes.size > Number(this.#shapes.has(write.shape))) this.#warnOfShape(to);
        if (
          part === "value" && write && schemas.dropped?.shape === write.shape &&
          !schemas.repartitions?.has(to)
        ) {
          throw new UsageError(
            `the copy would lack data of the record: ${schemas.dropped.text}; ${TYPED_HINT}`,
          );
        }
        try {
          return write!.ofValue(value);
        } catch (error) {
          // These bytes only choose a partition. A key of a later version or of another message goes by its value.
          if (schemas.repartitions?.get(to)?.isOwn) return storedSerde.serialize(value, to);
          const hint = write?.isGuess ? "; if it is another message, name that in schema({ message })" : "";
          throw new UsageError(
            `the ${part} does not match the schema of "${subject}": ${messageOf(error)}${hint}`,
          );
        }
      },
    };
  }

  /** A sink without a serde of its own writes with the source's subject. */
  #warnOfShape(to: string): void {
    if (this.#context.schemas.isClient) return;
    if (this.#context.part === "key" || to === this.#context.topic || this.#warned.has(`${to} shape`)) return;
    this.#warnOnce(
      "shape",
      to,
      `they are written with the schema that was the newest of "${
        this.#subjectFor(to)
      }" at the application's start, but ` +
        "some were read with another one, so fields may get defaults or change their type; give to() a serde " +
        'such as { value: "schema" }, and the source the same schema as its "reader"',
    );
  }

  #subjectFor(other: string): string {
    const { topic, part } = this.#context;
    return this.#choice.subject ?? `${topic ?? other}-${part}`;
  }

  /** Each repartition topic has a writer of its own. All other topics share that of their subject. */
  #writerName(to: string): string {
    return this.#context.schemas.repartitions?.has(to) ? to : this.#subjectFor(to);
  }

  async #writerId(to: string): Promise<KeyPrefix | undefined> {
    const { schemas, topic } = this.#context;
    if (topic === null) return undefined;
    const writer = this.#writers.get(this.#writerName(to));
    if (writer) return writer.prefix;
    const kept = await schemas.placing?.kept(to);
    if (kept !== undefined) {
      const parsed = await this.#find(kept.id, topic);
      return parsed === null ? kept.id : prefixOf(kept.id, parsed, kept.message);
    }
    const newest = await this.#newest(this.#subjectFor(to));
    // Repartition topics that are joined only with each other agree on a message when they begin.
    if (newest === null || schemas.repartitions?.get(to)?.isOwn) return newest?.id;
    return prefixOf(newest.id, newest.parsed, this.#messageFor(to, newest.parsed));
  }

  /** The message that the application names, or else that of the source with which `to` is joined. */
  #messageFor(to: string, schema: Schema): string | undefined {
    const joined = this.#context.schemas.joinedMessages?.get(to);
    return this.#choice.message ?? (joined && schema.fullNameOf?.(joined)) ?? undefined;
  }

  /** The schema to write with: the newest one, unless `to` is a repartition topic that has begun with another. */
  async #chosen(to: string, newest: { readonly id: number; readonly parsed: Schema }) {
    const { placing, repartitions } = this.#context.schemas;
    const usual = { id: newest.id, message: this.#messageFor(to, newest.parsed) };
    const prefixFor = (message?: string) => prefixOf(newest.id, newest.parsed, message);
    const { id, message } = placing && repartitions?.has(to)
      ? await placing.choose(to, usual, prefixFor)
      : usual;
    const parsed = id === newest.id ? newest.parsed : await this.#find(id, this.#context.topic ?? to);
    if (parsed !== null) return { id, message, parsed };
    throw new TaskError(
      `the registry has no schema ${id}, with which "${to}" places its keys; import it again, or run ` +
        '"sluice stream reset"',
    );
  }

  async #expectedKeys(): Promise<RoundTrip | null> {
    const { schemas: { registry }, topic } = this.#context;
    const schema = await readerSchemaOf(this.#choice, registry, topic ?? "") ??
      (topic === null ? null : (await this.#newest(this.#subjectFor(topic)))?.parsed);
    return schema ? roundTripOf(schema, this.#choice) : null;
  }

  async #newest(subject: string) {
    return await this.#context.schemas.registry?.newest(subject).catch(blameRegistry) ?? null;
  }

  async #find(name: SchemaName, topic: string): Promise<Schema | null> {
    return (await this.#context.schemas.registry?.find(name, topic).catch(blameRegistry))?.parsed ?? null;
  }

  async #loadReader(name: SchemaName, topic: string): Promise<void> {
    const writer = await this.#find(name, topic);
    if (writer === null) {
      throw new UsageError(`the registry has no schema ${name}, which the ${this.#context.part} refers to`);
    }
    const wanted = await readerSchemaOf(this.#choice, this.#context.schemas.registry, topic);
    const { typed } = this.#choice;
    const schema = wanted ?? writer;
    const hint = this.#context.schemas.isClient ? TYPED_HINT : TYPED_HINT + RESET_HINT;
    const warn = (kind: string, text: string) => this.#warnOnce(kind, topic, `${text}; ${hint}`);
    if (schema.type !== writer.type) {
      throw new UsageError(
        `schema ${name} is ${writer.type}, but that of the option "reader" is ${schema.type}`,
      );
    }
    this.#shapes.add(schema.normalized);
    const converter = wanted?.converterFrom(writer);
    let surprise = typed === undefined && schema.jsonSurprise;
    this.#readers.set(name, (written) => {
      const data = converter?.(written) ?? written;
      if (this.#keys) seeKey(this.#keys, { name, schema, data, typed });
      if (typed) return schema.readTyped(data);
      if (surprise) warn(surprise, surprise);
      surprise = null;
      return decodeValue(schema, data, ({ kind, text }) => {
        warn(kind, text);
        if (this.#context.schemas.isClient) return;
        if (kind === "field" && this.#context.part === "value") {
          this.#context.schemas.dropped = { shape: schema.normalized, text };
        }
      });
    });
  }

  async #loadWriter(to: string): Promise<void> {
    const { schemas, topic } = this.#context;
    const subject = this.#subjectFor(to);
    const newest = await this.#newest(subject);
    if (newest === null && schemas.isTest) {
      this.#warnOnce(
        subject,
        to,
        `the test has no schema for "${subject}", so they are treated as JSON without validation`,
      );
      return void this.#writers.set(this.#writerName(to), null);
    }
    if (newest === null) {
      // If all records use this subject, none can be written, so a `TaskError` ends the task. If the subject depends on
      // a topic that the application chooses per record, a `UsageError` fails only this record.
      throw new ((this.#choice.subject ?? topic) === null ? UsageError : TaskError)(
        `"${subject}" has no schema to write with; register one with "sluice schema register ${subject} ` +
          'FILE"',
      );
    }
    // A test reads what it has written at once, without a chance to wait for the schema.
    if (schemas.isTest) await this.#loadReader(newest.id, to);
    const { id, message, parsed } = await this.#chosen(to, newest);
    try {
      const onRounding = this.#onRounding(to, "give the field an exact type, or round the number first");
      const encode = valueEncoderOf(parsed, { ...this.#choice, message }, onRounding);
      this.#writers.set(this.#writerName(to), {
        prefix: prefixOf(id, parsed, message),
        shape: parsed.normalized,
        isGuess: parsed.type === "PROTOBUF" && message === undefined,
        ofValue: (value) => withId(id, encode(value)),
        ofJson: encoderOf(id, parsed, message),
      });
    } catch (error) {
      blameRegistry(error);
    }
  }

  #onRounding(topic: string, usualHint: string): OnRounding {
    return (text, hint = usualHint) => this.#warnOnce(hint, topic, `${text}; ${hint}`);
  }

  #warnOnce(kind: string, topic: string, text: string): void {
    if (this.#warned.has(`${topic} ${kind}`)) return;
    this.#warned.add(`${topic} ${kind}`);
    this.#context.schemas.warn(`the ${this.#context.part}s of "${topic}": ${text}`);
  }
}
