/**
 * Finds and registers the schemas of `sluice produce`, and encodes JSON keys and values with them. The schemas come
 * from `--schema` and `--key-schema`, from the input records, or from the topic's subjects. Nothing here sends records.
 */

import {
  encodeDrafts,
  type Encoding,
  SchemaMismatch,
  SchemaResolver,
} from "../../tools/admin/records/input/encode.ts";
import type { Draft, InputRecord } from "../../tools/admin/records/input_record.ts";
import { InvalidValue } from "../../tools/admin/schema.ts";
import { remoteSchema, type SchemaChoice } from "../../tools/admin/records/schema_choice.ts";
import { CommandError } from "../../common/core/command_error.ts";
import type { FoundSchema } from "../../tools/registry/reading/found_schemas.ts";
import { RegistryError } from "../../tools/registry/errors.ts";
import type { Cluster } from "../../client/cluster.ts";
import { messageOf, UsageError } from "../../common/core/errors.ts";
import { checkWriter, type Writer } from "../../tools/registry/sandbox/record_jobs.ts";
import { contextOf, DEFAULT_CONTEXT } from "../../tools/registry/subjects.ts";
import type { CellTypes } from "../../common/schemas/cell_types.ts";
import { SchemaError } from "../../common/schemas/schema.ts";
import type { RecordPart } from "../../common/schemas/wire_format.ts";
import { type CliContext, sayLine } from "../context.ts";
import { schemaOfFile } from "../shared/schemas/file_schema.ts";
import { openSchemasLazily } from "../../tools/access/schemas/later_sources.ts";
import type { ProduceOptions } from "./command.ts";
import { fieldError, OPTION_NAMES } from "../shared/records/json_record.ts";
import { readableRecordsOf } from "../shared/schemas/readable.ts";

const PARTY = "produce";
/** Stands for the id of a schema until it is registered, so that a checked record has its final size. */
const PROVISIONAL_ID = 2 ** 24 - 1;

/** Encodes keys and values with the schemas of one `sluice produce` command. */
export class RecordEncoder {
  readonly #options: ProduceOptions;
  readonly #context: CliContext;
  readonly #schemas: ReturnType<typeof openSchemasLazily>;
  readonly #writers = new Map<RecordPart, Writer>();
  /** The schemas from files that {@link register} registers. */
  readonly #bodies = new Map<RecordPart, Awaited<ReturnType<typeof schemaOfFile>>["body"]>();
  readonly #encoding: Encoding;
  /** The parts for which the topic is known to have no subject. */
  readonly #lacksSubject = { key: false, value: false };

  constructor(cluster: Cluster, options: ProduceOptions, context: CliContext) {
    this.#options = options;
    this.#context = context;
    this.#schemas = openSchemasLazily(cluster, options, context);
    this.#encoding = {
      topic: options.topic,
      names: OPTION_NAMES,
      writers: this.#writers,
      reader: { readable: readableRecordsOf(this.#schemas, context) },
      schemas: new SchemaResolver({
        writerOf: (choice, part) => this.#findWriter(choice, part),
        subjectWriter: async (part) => {
          const writer = await this.#findSubjectWriter(part);
          this.#lacksSubject[part] = writer === null;
          return writer;
        },
        // The original may come from another cluster, and --no-register needs no registry.
        schemaOf: (name, part) =>
          this.#schemas.find(name, { topic: options.topic, part }).then(
            (found) => found?.schema ?? null,
            () => null,
          ),
      }),
    };
  }

  /** Looks up the schemas, or reads them from their files. Changes nothing. */
  async open(): Promise<void> {
    const { schema, message, keySchema, keyMessage } = this.#options;
    if (keySchema !== undefined) await this.#open("key", keySchema, keyMessage);
    if (schema !== undefined) await this.#open("value", schema, message);
  }

  async #open(part: RecordPart, name: string, message: string | undefined): Promise<void> {
    const found = this.#options.unregistered || this.#context.platform.disk.exists(name)
      ? await this.#fromFile(name, part)
      : await this.#schemas.newest(name) ?? await this.#numbered(name, part);
    if (found === null) {
      throw new CommandError(
        `schema "${name}" not found: no file and no registry subject has this name, and it is no SUBJECT@VERSION or id that the registry has`,
      );
    }
    const writer = { id: found.id, schema: found.schema, message };
    await checkWriter(writer, PARTY).catch((error) => {
      throw error instanceof SchemaError ? new UsageError(error.message) : error;
    });
    this.#writers.set(part, writer);
    if (contextOf(name) !== DEFAULT_CONTEXT) await this.#warnOfOtherSchema(name, writer, part);
  }

  /** Finds a schema by `SUBJECT@VERSION` or by its id. Resolves with null if the name has neither form. */
  async #numbered(name: string, part: RecordPart): Promise<FoundSchema | null> {
    const [, subject, number] = /^(?:(.+)@)?([1-9]\d{0,8})$/s.exec(name) ?? [];
    if (number === undefined) return null;
    return subject === undefined
      ? await this.#schemas.find(Number(number), { topic: this.#options.topic, part })
      : await this.#schemas.version(subject, Number(number));
  }

  /**
   * Warns if consumers would resolve the schema id to a different schema. Schema ids are unique only within one
   * registry context, and a record stores the id without its context.
   */
  async #warnOfOtherSchema(subject: string, { id, schema }: Writer, part: RecordPart): Promise<void> {
    const { topic } = this.#options;
    const read = id === null ? null : await this.#schemas.find(id, { topic, part });
    if (read === null || JSON.stringify(read.schema.source) === JSON.stringify(schema.source)) return;
    await sayLine(
      this.#context,
      `warning: schema id ${id} of "${subject}" also identifies a different schema in another registry ` +
        `context; consumers of "${topic}" will use that other schema unless you give them the context or ` +
        "the schema",
    );
  }

  async #fromFile(file: string, part: RecordPart): Promise<Writer> {
    const { body, schema } = await schemaOfFile(file, this.#schemas.sandbox, this.#context);
    if (this.#options.unregistered) return { id: null, schema };
    this.#bodies.set(part, body);
    return { id: PROVISIONAL_ID, schema };
  }

  /** Returns false once a lookup has found no subject. Later JSON of that part is then stored without a detour. */
  readonly mayHaveSubject = (part: RecordPart): boolean =>
    !(part === "key" ? this.#lacksSubject.key : this.#lacksSubject.value);

  /** Whether a part has a schema that {@link register} has yet to register. Its records can only be checked. */
  awaitsId(part: RecordPart): boolean {
    return this.#bodies.has(part);
  }

  /** Registers the schemas from files. If a subject already has its schema, the existing id is used. */
  async register(): Promise<void> {
    for (const [part, body] of this.#bodies) {
      const id = await this.#schemas.register(`${this.#options.topic}-${part}`, body);
      this.#writers.set(part, { ...this.#writers.get(part)!, id });
      this.#bodies.delete(part);
    }
  }

  /** The cell types of the schemas that will encode CSV rows. */
  async cellTypes(): Promise<Record<RecordPart, CellTypes | undefined>> {
    return {
      key: this.#options.keyColumn === undefined ? undefined : await this.#cellTypesOf("key"),
      value: await this.#cellTypesOf("value"),
    };
  }

  async #cellTypesOf(part: RecordPart): Promise<CellTypes | undefined> {
    const writer = this.#writers.get(part) ?? await this.#encoding.schemas.subjectWriter(part);
    if (writer instanceof Error) throw new CommandError(writer.message);
    return await writer?.schema.cellTypes(writer.message);
  }

  /** Encodes the drafts. Returns for each draft either its record, or the reason why it does not match the schema. */
  async encode(drafts: readonly (Draft | Error | null)[]): Promise<(InputRecord | Error | null)[]> {
    const results = await encodeDrafts(drafts, this.#encoding);
    return results.map((result) =>
      result instanceof InvalidValue ? new UsageError(this.#reasonOf(result)) : result
    );
  }

  #reasonOf(error: InvalidValue): string {
    const part = error.pointer.slice(1);
    return error instanceof SchemaMismatch ? `the ${part} ${error.message}` : fieldError(error);
  }

  async #findWriter(choice: SchemaChoice, part: RecordPart): Promise<Writer | SchemaError> {
    try {
      const { id, schema } = await remoteSchema(choice, this.#schemas, { topic: this.#options.topic, part });
      const writer = { id, schema, message: choice.message };
      await checkWriter(writer, PARTY);
      return writer;
    } catch (error) {
      if (!(error instanceof SchemaError || error instanceof RegistryError)) throw error;
      return new SchemaError(`${part}Schema: ${error.message}`);
    }
  }

  /** A registry that fails does not stop plain records. A sample of the topic then shows whether it has a schema. */
  hasSubject(subject: string): Promise<boolean> {
    return this.#schemas.newest(subject).then((found) => found !== null, () => false);
  }

  /** A failed lookup is an error, because it does not show that the subject is missing. */
  async #findSubjectWriter(part: RecordPart): Promise<Writer | Error | null> {
    const subject = `${this.#options.topic}-${part}`;
    try {
      const found = await this.#schemas.newest(subject);
      if (found === null) return null;
      const writer = { id: found.id, schema: found.schema };
      await checkWriter(writer, PARTY);
      return writer;
    } catch (error) {
      if (error instanceof (await import("../../tools/access/schemas/registry.ts")).NoRegistry) return null;
      return new Error(`cannot read the subject "${subject}": ${messageOf(error)}`);
    }
  }

  close(): void {
    this.#schemas.close();
  }
}
