/**
 * The second step from a JSON record to bytes, for commands and REST: encodes keys and values with their schemas. Its
 * input are the drafts of `draftOf`. An exported key or value whose JSON was not edited keeps its original bytes,
 * unless another schema is chosen.
 */

import type { FetchedRecord } from "../../../../client/consumer/fetched.ts";
import { decodeUncached } from "../../../../common/core/bytes/utf8.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import { parseGiven, printExact } from "../../../../common/core/text/exact_json.ts";
import type { RecordHeader } from "../../../../common/records/record.ts";
import type { FoundSchema } from "../../../registry/reading/found_schemas.ts";
import type { Decoded, ReadableRecords, Reading } from "../../../registry/reading/readable_records.ts";
import { LimitError } from "../../../registry/sandbox/helper.ts";
import {
  checkWriter,
  encoded,
  type ItemTask,
  type Outcome,
  outcomesOf,
  whyNotEncoded,
  type Writer,
} from "../../../registry/sandbox/record_jobs.ts";
import type { SandboxedSchema } from "../../../registry/sandbox/sandboxed_schema.ts";
import { MAX_JSON_BYTES, SchemaError } from "../../../../common/schemas/schema.ts";
import {
  RECORD_PARTS,
  type RecordPart,
  SCHEMA_HEADERS,
  type SchemaName,
  TYPE_HEADERS,
  withId,
} from "../../../../common/schemas/wire_format.ts";
import { InvalidValue } from "../../schema.ts";
import { coversJson, hasEditedJson } from "../export_checksum.ts";
import { type Draft, type InputRecord, JsonPart, withWarning } from "../input_record.ts";
import { decodedField } from "../new_record.ts";
import { isUnedited } from "../same_json.ts";
import type { SchemaChoice } from "../schema_choice.ts";
import { editWithoutSchema, type OptionNames, unusedDecoded } from "./draft.ts";

/** The caller's access to the schema registry. */
export interface SchemaLookups {
  /** Resolves to the reason if the schema cannot be used. */
  writerOf(choice: SchemaChoice, part: RecordPart): Promise<Writer | Error>;
  /** Like `writerOf` for the subject `TOPIC-key` or `TOPIC-value`. Resolves to null if there is no such subject. */
  subjectWriter(part: RecordPart): Promise<Writer | Error | null>;
  /** Resolves to null if the registry does not have the schema. */
  schemaOf(name: SchemaName, part: RecordPart): Promise<SandboxedSchema | null>;
}

/** Looks up each schema once for a command or a request, however many records name it. */
export class SchemaResolver {
  readonly #lookups: SchemaLookups;
  readonly #results = new Map<string, Promise<unknown>>();
  /** Many records may share one choice with a long schema text. */
  readonly #keys = { key: new WeakMap<SchemaChoice, string>(), value: new WeakMap<SchemaChoice, string>() };

  constructor(lookups: SchemaLookups) {
    this.#lookups = lookups;
  }

  writerOf(choice: SchemaChoice, part: RecordPart): Promise<Writer | Error> {
    const key = this.#keys[part].get(choice) ?? `choice ${part} ${JSON.stringify(choice)}`;
    this.#keys[part].set(choice, key);
    return this.#once(key, () => this.#lookups.writerOf(choice, part));
  }

  subjectWriter(part: RecordPart): Promise<Writer | Error | null> {
    return this.#once(part, () => this.#lookups.subjectWriter(part));
  }

  schemaOf(name: SchemaName, part: RecordPart): Promise<SandboxedSchema | null> {
    return this.#once(`name ${part} ${name}`, () => this.#lookups.schemaOf(name, part));
  }

  #once<T>(key: string, lookUp: () => Promise<T>): Promise<T> {
    if (!this.#results.has(key)) this.#results.set(key, lookUp());
    return this.#results.get(key) as Promise<T>;
  }
}

export interface Encoding {
  readonly topic: string;
  readonly names: OptionNames;
  readonly schemas: SchemaResolver;
  /** The caller's schemas for all keys and all values. */
  readonly writers?: ReadonlyMap<RecordPart, Writer>;
  /** Decodes records as a consumer of `topic` would. */
  readonly reader: Pick<Reading<FoundSchema>, "maySee"> & { readonly readable: ReadableRecords };
  /** Allows encoding to stop at a schema error. Only the errors among the results are then meaningful. */
  readonly stopsAtError?: boolean;
}

/** JSON that does not match its schema. The message continues "the key" or "the value". */
export class SchemaMismatch extends InvalidValue {}

/** A key or value, and the index of its record. */
interface Pending {
  readonly index: number;
  readonly given: JsonPart;
}

/** A key or value that is to be encoded. */
interface Job extends Pending {
  writer: Writer;
  readonly json: Uint8Array;
  /** Null for a new key or value. */
  readonly original: Original | null;
  /** Whether the JSON, the schema and the message type are those of the original, so that its bytes can be stored. */
  isUnchanged: boolean;
  /** Why the copy must not be stored. */
  refusal: InvalidValue | undefined;
}

function jobOf(index: number, given: JsonPart, writer: Writer, original: Original | null): Job {
  return { index, given, writer, json: given.json, original, isUnchanged: false, refusal: undefined };
}

/** The schema that a `JsonPart` selects. */
interface Selected {
  /** Null if the topic has no subject. */
  readonly writer: Writer | Error | null;
  /** Whether the subject of the topic has several Protobuf messages, so that a new record could be any of them. */
  readonly isAmbiguous: boolean;
}

/** Bytes that name no schema are not decoded at all. */
const NO_SCHEMA: Decoded = { json: null, schema: null, problem: "no schema has this id" };

/** Returns for each draft its record, or the reason why it is refused. Other items are passed on. */
export async function encodeDrafts<Other extends Error | null = never>(
  drafts: readonly (Draft | Other)[],
  encoding: Encoding,
): Promise<(InputRecord | Error | Other)[]> {
  const results: Result[] = [...drafts];
  for (const part of RECORD_PARTS) await new PartEncoder(results, part, encoding).run();
  return results as (InputRecord | Error | Other)[];
}

type Result = Draft | Error | null;

/** Encodes either the keys or the values of `results`, in place. */
class PartEncoder {
  readonly #results: Result[];
  readonly #part: RecordPart;
  readonly #encoding: Encoding;

  constructor(results: Result[], part: RecordPart, encoding: Encoding) {
    this.#results = results;
    this.#part = part;
    this.#encoding = encoding;
  }

  async run(): Promise<void> {
    const part = this.#part;
    const selections = new Map<JsonPart["schema"], Selected>();
    const jobs: Job[] = [];
    const exported: Pending[] = [];
    for (let index = 0; index < this.#results.length; index++) {
      const draft = this.#results[index] as Result;
      const given = draft === null || draft instanceof Error
        ? null
        : part === "key"
        ? draft.key
        : draft.value;
      if (!(given instanceof JsonPart)) continue;
      const { schema, fallback, original } = given;
      if (schema === "original") {
        exported.push({ index, given });
        continue;
      }
      if (!selections.has(schema)) selections.set(schema, await this.#select(schema));
      const { writer, isAmbiguous } = selections.get(schema)!;
      if (writer === null) this.#set(index, fallback!);
      else if (!(writer instanceof Error)) {
        if (original !== null) jobs.push(await this.#copyJobOf({ index, given }, writer));
        else if (isAmbiguous) this.#set(index, this.#ambiguityError());
        else jobs.push(jobOf(index, given, writer, null));
      } else if (choosesOriginal(given) && fallback !== null && !choiceOf(given)!.required) {
        // The choice is part of an export, and may name a subject of another cluster.
        exported.push({ index, given: new JsonPart(given.json, { ...given, schema: "original" }) });
      } else this.#set(index, writer);
    }
    if (jobs.length + exported.length === 0) return;
    const retries = await this.#encode(jobs.concat(await this.#editsAmong(exported)));
    if (retries.length > 0) await this.#encode(retries);
  }

  async #select(schema: Exclude<JsonPart["schema"], "original">): Promise<Selected> {
    const { writers, schemas } = this.#encoding;
    if (schema === "caller") return { writer: writers!.get(this.#part)!, isAmbiguous: false };
    if (schema !== "topic") return { writer: await schemas.writerOf(schema, this.#part), isAmbiguous: false };
    const writer = await schemas.subjectWriter(this.#part);
    const facts = writer === null || writer instanceof Error ? null : await writer.schema.facts();
    return { writer, isAmbiguous: facts?.hasSeveralMessages === true };
  }

  #ambiguityError(): InvalidValue {
    const part = this.#part;
    const remedy = `pass ${this.#encoding.names[part]}, or edit "${decodedField(part)}" of an export`;
    return new InvalidValue(`could be any Protobuf message of its subject; ${remedy}`).inside(part);
  }

  /** Returns the job for a key or value that has an original. */
  async #copyJobOf({ index, given }: Pending, writer: Writer): Promise<Job> {
    const { schema: name, data } = given.original!;
    const hasSameSchema = given.schema === "original" || choosesOriginal(given) || name === writer.id;
    const schema = hasSameSchema ? writer.schema : await this.#encoding.schemas.schemaOf(name, this.#part);
    return jobOf(index, given, writer, { data, schema, hasSameSchema });
  }

  /**
   * Returns jobs that use the schema which the exported bytes name in this cluster. Without that schema, they are
   * refused, because the id would get the meaning of whichever schema is registered with it later.
   */
  async #editsAmong(exported: readonly Pending[]): Promise<Job[]> {
    const part = this.#part;
    const { names } = this.#encoding;
    const writers = new Map<number, Writer>();
    const jobs: Job[] = [];
    for (
      const [at, { json, schema: found, isAtLimit }] of (await this.#decode(exported)).entries()
    ) {
      const { index, given } = exported[at]!;
      if (found === null && !hasEditedJson(given.checksum, given.text)) {
        // A consumer also leaves data undecoded that could be a plain number, although their schema exists.
        const id = given.original!.schema;
        const schema = await this.#encoding.schemas.schemaOf(id, part);
        if (schema === null || typeof id !== "number") this.#set(index, this.#unknownSchemaError(given));
        else jobs.push(await this.#copyJobOf({ index, given }, { id, schema }));
      } else if (found === null || isAtLimit) {
        if (!coversJson(given.checksum)) {
          this.#results[index] = withWarning(this.#draftAt(index), unusedDecoded(part, names));
        }
        const isEdited = hasEditedJson(given.checksum, given.text);
        this.#set(index, isEdited ? editWithoutSchema(part, names) : given.fallback!);
      } else if (json === null) {
        const reason = `differs from the bytes of the ${part}, which cannot be decoded`;
        this.#set(index, this.#wrongSchemaError(index, found.id, reason));
      } else {
        const { id, schema } = found;
        if (!writers.has(id)) writers.set(id, { id, schema });
        jobs.push(await this.#copyJobOf({ index, given }, writers.get(id)!));
      }
    }
    return jobs;
  }

  /** Decodes the exported bytes as a consumer of the target topic would. */
  async #decode(exported: readonly Pending[]): Promise<Decoded[]> {
    const part = this.#part;
    const { topic, reader: { readable, ...reading } } = this.#encoding;
    const forEachWaiting = async (visit: (record: FetchedRecord) => boolean | Promise<boolean>) => {
      for (const [offset, { index, given }] of exported.entries()) {
        const { headers = [] } = this.#draftAt(index);
        await visit({ offset, timestamp: -1, key: null, value: null, [part]: given.fallback, headers });
      }
    };
    const decoded: Decoded[] = [];
    await readable.forEach({ topic, partition: -1, forEachWaiting }, (record) => {
      decoded.push(record[decodedField(part)] ?? NO_SCHEMA);
      return true;
    }, reading);
    return decoded;
  }

  /** Encodes the jobs, and stores the results. Returns the failed jobs that have an alternative JSON text to try. */
  async #encode(jobs: readonly Job[]): Promise<Job[]> {
    const party = `writing ${this.#encoding.topic}`;
    const copies = jobs.filter(({ original }) => original !== null);
    if (copies.length > 0) await compareCopies(copies, party);
    for (const { index, given, writer, isUnchanged, refusal } of copies) {
      if (refusal) {
        const isOfId = given.schema === "original";
        this.#set(
          index,
          isOfId ? this.#wrongSchemaError(index, writer.id, refusal.message) : refusal.inside(this.#part),
        );
        continue;
      }
      if (!isUnchanged) continue;
      if (given.schema !== "caller" && given.fallback !== null) this.#set(index, given.fallback);
      else this.#setEncoded(index, withId(writer.id!, given.original!.data));
    }
    const changed = jobs.filter(({ isUnchanged, refusal }) => !isUnchanged && !refusal);
    const retries: Job[] = [];
    let done = 0;
    for await (const some of encoded(changed, party)) {
      for (const result of some) {
        const job = changed[done++]!;
        const { otherwise } = job.given;
        if (!(result instanceof SchemaError)) this.#setEncoded(job.index, result);
        else if (otherwise !== null && !(result instanceof LimitError)) {
          const given = new JsonPart(otherwise, { ...job.given, otherwise: null });
          retries.push(
            jobOf(job.index, given, job.writer, job.original && isJson(given.text) ? job.original : null),
          );
        } else {
          this.#set(job.index, this.#mismatch(job, result));
          if (this.#encoding.stopsAtError) return [];
        }
      }
    }
    return retries;
  }

  #mismatch({ index, given, writer }: Job, error: SchemaError): InvalidValue {
    if (given.schema !== "original") {
      return new SchemaMismatch(whyNotEncoded(error, "does not match its schema")).inside(this.#part);
    }
    const reason = whyNotEncoded(error, "does not match their schema");
    return this.#wrongSchemaError(
      index,
      writer.id,
      `differs from the bytes of the ${this.#part}, and ${reason}`,
    );
  }

  #unknownSchemaError({ original }: JsonPart): InvalidValue {
    const part = this.#part;
    return new InvalidValue(
      `was decoded with schema ${
        original!.schema
      }, which was not found in this cluster; copy the schemas first with ` +
        `"sluice schema export" and "sluice schema import", or pass ${this.#encoding.names[part]}`,
    ).inside(decodedField(part));
  }

  #wrongSchemaError(index: number, id: number | null, reason: string): InvalidValue {
    const part = this.#part;
    const { topic, names } = this.#encoding;
    const subject = `${this.#draftAt(index).origin?.topic ?? topic}-${part}`;
    return new InvalidValue(
      `${reason}; if schema id ${id} names another schema in this cluster, pass ${
        names[part]
      } with a subject such as ${subject}`,
    ).inside(decodedField(part));
  }

  #draftAt(index: number): Draft {
    return this.#results[index] as Draft;
  }

  #set(index: number, result: Uint8Array | Error): void {
    if (result instanceof Error) return void (this.#results[index] = result);
    const draft = this.#draftAt(index);
    this.#results[index] = this.#part === "key" ? { ...draft, key: result } : { ...draft, value: result };
  }

  /** New bytes do not have the previous schema or type, so a header that names it is removed. */
  #setEncoded(index: number, bytes: Uint8Array): void {
    this.#set(index, bytes);
    const draft = this.#draftAt(index);
    if (draft.headers === undefined || draft.headers.length === 0) return;
    const isKept = ({ key }: RecordHeader) =>
      key !== SCHEMA_HEADERS[this.#part] && key !== TYPE_HEADERS[this.#part];
    if (!draft.headers.every(isKept)) {
      this.#results[index] = { ...draft, headers: draft.headers.filter(isKept) };
    }
  }
}

function isJson(text: string): boolean {
  try {
    printExact(parseGiven(text));
    return true;
  } catch (error) {
    if (error instanceof SyntaxError || error instanceof RangeError) return false;
    throw error;
  }
}

const choiceOf = ({ schema }: JsonPart) => typeof schema === "string" ? undefined : schema;

/** Whether a record chooses the schema of its original by id. A GUID cannot be compared with an id, and is accepted. */
function choosesOriginal(given: JsonPart): boolean {
  const id = choiceOf(given)?.id;
  const name = given.original?.schema;
  return id !== undefined && (name === id || typeof name === "string");
}

// Compares an exported key or value that is produced again (a "copy") with its original bytes, before its JSON is
// encoded with a schema. If it is unchanged, the caller can store those bytes. An edited one keeps the original's
// Protobuf message type, and is refused if it would lose a part of the original.

/** The stored form of a key or value. */
interface Original {
  /** The data, without the schema id. */
  readonly data: Uint8Array;
  /** The schema that the data name; null if the registry does not have it. */
  readonly schema: SandboxedSchema | null;
  /** Whether the copy is to be written with that same schema. */
  readonly hasSameSchema: boolean;
}

/** Whether no JSON library has changed the JSON, so that every difference from the original is meant. */
const isExact = ({ given }: Job) => choiceOf(given)?.exact === true;

/** Sets the writer and the verdict of each copy. `party` names the caller to the schema sandbox. */
async function compareCopies(all: readonly Job[], party: string): Promise<void> {
  const decoded: Job[] = [];
  const known = all.filter(({ original }) => original!.schema);
  await eachOriginal(known, { kind: "decode", maxJsonBytes: MAX_JSON_BYTES }, party, (copy, { bytes }) => {
    if (bytes === null) return;
    decoded.push(copy);
    try {
      const isSame = isSameList(bytes, copy.json) ||
        (isExact(copy)
          ? printExact(parseGiven(decodeUncached(bytes))) === copy.given.text
          : isUnedited(decodeUncached(bytes), copy.given.text));
      copy.isUnchanged = isSame && copy.original!.hasSameSchema;
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      copy.refusal = error;
    }
  });
  await keepMessageTypes(all, new Set(decoded), party);
  const changed = decoded.filter((copy) => !copy.isUnchanged && !isExact(copy));
  await eachOriginal(changed, { kind: "editLoss" }, party, (copy, { problem }) => {
    if (problem?.kind !== "remark") return;
    copy.refusal ??= new InvalidValue(
      `would lack a part of the original (${problem.text}); to accept that, send the JSON without the other fields of the export`,
    );
  });
}

/** Gives each Protobuf copy whose writer names no message type that of its original. */
async function keepMessageTypes(all: readonly Job[], decoded: ReadonlySet<Job>, party: string) {
  const copies = all.filter(({ writer }) => writer.schema.source.type === "PROTOBUF");
  const names = new Map<Job, string>();
  const named = copies.filter((one) => decoded.has(one) && one.original!.schema!.source.type === "PROTOBUF");
  await eachOriginal(named, { kind: "inspect", checksData: false }, party, (copy, { bytes }) => {
    if (bytes !== null) names.set(copy, decodeUncached(bytes));
  });
  const writers = new Map<Writer, Map<string, Writer | null>>();
  for (const copy of copies) {
    const { writer, original } = copy;
    const message = names.get(copy);
    if (writer.message !== undefined) {
      copy.isUnchanged &&= writer.message === message;
      continue;
    }
    if (message !== undefined) {
      const byName = writers.get(writer) ?? writers.set(writer, new Map()).get(writer)!;
      if (!byName.has(message)) byName.set(message, await withMessage(writer, message, party));
      copy.writer = byName.get(message) ?? writer;
    }
    // The first message of one schema is the natural match for the first of another.
    const wasFirst = original!.data[0] === 0 || (original!.schema?.source.type ?? "PROTOBUF") !== "PROTOBUF";
    if (copy.writer !== writer || wasFirst) continue;
    const why = message === undefined
      ? "has an original whose message type is unknown"
      : `has a schema that has no message "${message}"`;
    copy.refusal ??= new InvalidValue(`${why}; name the message to write`);
  }
}

/** Null if the writer's schema has no such message. */
async function withMessage(writer: Writer, message: string, party: string): Promise<Writer | null> {
  try {
    await checkWriter({ ...writer, message }, party);
    return { ...writer, message };
  } catch (error) {
    if (error instanceof SchemaError) return null;
    throw error;
  }
}

async function eachOriginal(
  copies: readonly Job[],
  task: ItemTask,
  party: string,
  visit: (copy: Job, outcome: Outcome) => void,
): Promise<void> {
  const items = copies.map(({ original }) => ({ schema: original!.schema!, bytes: original!.data }));
  let done = 0;
  for await (const some of outcomesOf(items, { task, party })) {
    for (const outcome of some) visit(copies[done++]!, outcome);
  }
}
