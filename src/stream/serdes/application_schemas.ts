/**
 * The schema serde of stream applications. It adds to `SchemaCodec` what stores, joins and sinks need.
 *
 * Stores and repartition topics hold JSON. For a repartition topic, a key is encoded with the schema only to choose its
 * partition, which is called placing the key.
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { UsageError } from "../../common/core/errors.ts";
import { decodeValue } from "../../common/schemas/json_output.ts";
import type { Schema } from "../../common/schemas/schema.ts";
import { type RecordPart, schemaDataOf, type SchemaName } from "../../common/schemas/wire_format.ts";
import {
  readerSchemaOf,
  SchemaCodec,
  type SchemaSource,
  TaskError,
  TYPED_HINT,
  valueEncoderOf,
  type Writer,
} from "../../common/serdes/schemas.ts";
import { ReadKeys, type RoundTrip } from "../../common/serdes/read_keys.ts";
import { type AnySerde, jsonSerde, type SchemaChoice, storedSerde } from "../../common/serdes/serde.ts";

const RESET_HINT = ', and run "sluice stream reset" if stores have rows of this topic';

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
export interface ApplicationSchemas extends SchemaSource {
  /** True in a test. Plain JSON then stands for the keys and values whose subject has no schema. */
  isTest: boolean;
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
  return serde.schema === undefined ? serde : new ApplicationSerde(place, serde.schema).serde;
}

/** Names the bytes with which a key begins: the id of its schema, and its Protobuf message unless that is the first. */
export type KeyPrefix = SchemaName;

export function prefixOf(id: SchemaName, schema: Schema, message: string | undefined): KeyPrefix {
  const name = message === undefined ? null : schema.fullNameOf?.(message) ?? null;
  return name === null || name === schema.recordName ? id : `${id} with message ${name}`;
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

class ApplicationSerde {
  readonly #context: SerdeContext;
  readonly #choice: SchemaChoice;
  readonly #codec: SchemaCodec;
  readonly #readers = new Map<SchemaName, (data: Uint8Array) => unknown>();
  /** By {@link #writerName}. A test has null for a subject without a schema. */
  readonly #writers = new Map<string, Writer | null>();
  /** The normalized texts of the schemas in whose shape the application has got values. */
  readonly #shapes = new Set<string>();
  readonly #keys: ReadKeys | undefined;

  constructor(place: SerdeContext, choice: SchemaChoice) {
    const { schemas, part, topic } = place;
    this.#context = place;
    this.#choice = choice;
    this.#codec = new SchemaCodec(schemas, { part, topic, choice });
    this.#keys = part !== "key" ? undefined : new ReadKeys({
      expected: () => this.#expectedKeys(),
      warn: (kind, text) => this.#codec.warnOnce(kind, topic ?? "a pattern", text),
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
      serialize: (value, to) => this.#serialize(value, to),
    };
  }

  #serialize(value: unknown, to: string): Uint8Array {
    const { schemas: { dropped, repartitions }, part } = this.#context;
    const writer = this.#writers.get(this.#writerName(to));
    if (writer === null) return jsonSerde.serialize(value, to);
    if (writer !== undefined) {
      const { shape } = writer;
      if (this.#shapes.size > Number(this.#shapes.has(shape))) this.#warnOfShape(to);
      if (part === "value" && dropped?.shape === shape && !repartitions?.has(to)) {
        throw new UsageError(`the copy would lack data of the record: ${dropped.text}; ${TYPED_HINT}`);
      }
    }
    try {
      return writer!.ofValue(value);
    } catch (error) {
      // These bytes only choose a partition. A key of a later version or of another message goes by its value.
      if (repartitions?.get(to)?.isOwn) return storedSerde.serialize(value, to);
      throw this.#codec.mismatch(error, writer, to);
    }
  }

  /** A sink without a serde of its own writes with the source's subject. */
  #warnOfShape(to: string): void {
    if (this.#context.part === "key" || to === this.#context.topic || this.#codec.hasWarned("shape", to)) {
      return;
    }
    this.#codec.warnOnce(
      "shape",
      to,
      `they are written with the schema that was the newest of "${
        this.#codec.subjectFor(to)
      }" at the application's start, but ` +
        "some were read with another one, so fields may get defaults or change their type; give to() a serde " +
        'such as { value: "schema" }, and the source the same schema as its "reader"',
    );
  }

  /** Each repartition topic has a writer of its own. All other topics share that of their subject. */
  #writerName(to: string): string {
    return this.#context.schemas.repartitions?.has(to) ? to : this.#codec.subjectFor(to);
  }

  async #writerId(to: string): Promise<KeyPrefix | undefined> {
    const { schemas, topic } = this.#context;
    if (topic === null) return undefined;
    const writer = this.#writers.get(this.#writerName(to));
    if (writer) return prefixOf(writer.id, writer.parsed, writer.message);
    const kept = await schemas.placing?.kept(to);
    if (kept !== undefined) {
      const parsed = await this.#codec.find(kept.id, topic);
      return parsed === null ? kept.id : prefixOf(kept.id, parsed, kept.message);
    }
    const newest = await this.#codec.newest(this.#codec.subjectFor(to));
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
    const parsed = id === newest.id ? newest.parsed : await this.#codec.find(id, this.#context.topic ?? to);
    if (parsed !== null) return { id, message, parsed };
    throw new TaskError(
      `the registry has no schema ${id}, with which "${to}" places its keys; import it again, or run ` +
        '"sluice stream reset"',
    );
  }

  async #expectedKeys(): Promise<RoundTrip | null> {
    const { schemas: { registry }, topic } = this.#context;
    const schema = await readerSchemaOf(this.#choice, registry, topic ?? "") ??
      (topic === null ? null : (await this.#codec.newest(this.#codec.subjectFor(topic)))?.parsed);
    return schema ? roundTripOf(schema, this.#choice) : null;
  }

  async #loadReader(name: SchemaName, topic: string): Promise<void> {
    const { schemas, part } = this.#context;
    const { schema, convert, decode } = await this.#codec.readerOf(name, topic, {
      hint: TYPED_HINT + RESET_HINT,
      onDroppedField(text) {
        if (part === "value") schemas.dropped = { shape: schema.normalized, text };
      },
    });
    this.#shapes.add(schema.normalized);
    this.#readers.set(name, (written) => {
      const data = convert(written);
      if (this.#keys) seeKey(this.#keys, { name, schema, data, typed: this.#choice.typed });
      return decode(data);
    });
  }

  async #loadWriter(to: string): Promise<void> {
    const { isTest } = this.#context.schemas;
    const subject = this.#codec.subjectFor(to);
    const newest = await this.#codec.newest(subject);
    if (newest === null) {
      if (!isTest) throw this.#codec.missingSubject(to);
      this.#codec.warnOnce(
        subject,
        to,
        `the test has no schema for "${subject}", so they are treated as JSON without validation`,
      );
      return void this.#writers.set(this.#writerName(to), null);
    }
    // A test reads what it has written at once, without a chance to wait for the schema.
    if (isTest) await this.#loadReader(newest.id, to);
    const chosen = await this.#chosen(to, newest);
    this.#writers.set(this.#writerName(to), this.#codec.writerOf(chosen, to));
  }
}
