/**
 * Runs schema jobs: parses, compares and edits schemas, and decodes or encodes records. It normally runs inside the
 * sandboxed helper process, and in the main process only if that cannot start helpers. It does not enforce the CPU and
 * memory limits itself.
 */

import { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import { JsonOutput } from "../../../common/schemas/json_output.ts";
import type { ParserOf } from "../../../common/schemas/parse.ts";
import { type Schema, SchemaError, type SchemaSource } from "../../../common/schemas/schema.ts";
import type { EntityName } from "../../../common/schemas/tags.ts";
import { indexesOf } from "../../../common/schemas/wire_format.ts";
import type { Job, Message, Problems, RecordTask, Reply, Task } from "./messages.ts";
import { attempt, prepareOutput, reasonOf, TURN_BYTES, workOf } from "./record_work.ts";

/** How long a job may process records. It then returns the results that it has, so that other jobs can run. */
const TIME_SLICE_MS = 20;
/** Limits on the size of a reply, because the parent process must read all of it. */
const MAX_FINDINGS = 1_000;
const MAX_RESULT_LENGTH = 16 * 1024 * 1024;

const NO_BODY = new Uint8Array(0);

export interface RunnerParts {
  readonly parserOf: ParserOf;
  readonly nowMs: () => number;
  /** The runner writes the index of the key or value that it is processing into this array, or -1 if there is none. */
  readonly place: Int32Array;
}

export class JobRunner {
  readonly #parts: RunnerParts;
  readonly #schemas = new Map<number, SchemaSource | Schema>();
  #output = new JsonOutput();

  constructor(parts: RunnerParts) {
    this.#parts = parts;
  }

  /** Runs one job and returns the reply. The reply's body is valid only until the next job starts. */
  async run({ head: job, body }: Message<Job>): Promise<Message<Reply>> {
    this.#parts.place[0] = -1;
    if (job.forgets) this.#schemas.clear();
    for (const [key, source] of job.added) this.#schemas.set(key, source);
    try {
      const schemas: Schema[] = [];
      for (const key of job.keys) schemas.push(await this.#parsed(key));
      const { task } = job;
      if (isForRecords(task)) return this.#onRecords(task, schemas, body);
      const result = resultOf(task, schemas[0]!, schemas[1]!);
      if (JSON.stringify(result).length > MAX_RESULT_LENGTH) {
        throw new SchemaError(`the result is longer than ${MAX_RESULT_LENGTH} characters`);
      }
      return { head: { result }, body: NO_BODY };
    } catch (error) {
      return { head: { error: reasonOf(error) }, body: NO_BODY };
    }
  }

  async #parsed(key: number): Promise<Schema> {
    const known = this.#schemas.get(key)!;
    if (!("text" in known)) return known;
    const parsed = (await this.#parts.parserOf(known.type))(known.text, new Map(known.references));
    this.#schemas.set(key, parsed);
    return parsed;
  }

  #onRecords(task: RecordTask, schemas: readonly Schema[], body: Uint8Array): Message<Reply> {
    const { nowMs, place } = this.#parts;
    const works = schemas.map((schema, index) => workOf(task, schema, index));
    const items = new ByteReader(body);
    const data = new ByteReader(body);
    // Reuses the output buffer, because allocating new memory costs more than the decoding.
    const output = this.#output = this.#output.capacity > 4 * TURN_BYTES ? new JsonOutput() : this.#output;
    output.reset();
    prepareOutput(output, task);
    const problems: Problems[number][] = [];
    const endMs = nowMs() + TIME_SLICE_MS;
    for (let index = 0; items.remaining > 0; index++) {
      place[0] = index;
      const work = works[items.readInt32()]!;
      data.restart(body, items.take(items.readInt32()), items.position);
      const start = output.position;
      output.writeInt32(0);
      const problem = attempt(work, data, output);
      if (problem !== null) problems.push([index, problem]);
      output.setInt32(start, output.position - start - 4);
      if (output.position > TURN_BYTES || nowMs() > endMs) break;
    }
    return { head: { result: problems }, body: output.written };
  }
}

function isForRecords(task: Task): task is RecordTask {
  return ["decode", "inspect", "editLoss", "encode"].includes(task.kind);
}

export function resultOf(task: Exclude<Task, RecordTask>, schema: Schema, other: Schema): unknown {
  switch (task.kind) {
    case "facts": {
      const { canonical, recordName, hasSeveralMessages, fieldNames, flaw } = schema;
      const { maxCheapBytes, maxCheapJsonBytes } = schema;
      return {
        canonical,
        recordName,
        hasSeveralMessages,
        fieldNames,
        flaw,
        maxCheapBytes,
        maxCheapJsonBytes,
      };
    }
    case "form":
      return schema[task.form] ?? null;
    case "cellTypes":
      return schema.cellTypes(task.message);
    case "indexes":
      return [...indexesOf(schema, task.message)];
    case "tags":
      return tagsIn(schema);
    case "editTags":
      return withEditedTags(schema, task.edit);
    case "isSameInFull":
      return schema.type === other.type && (schema.isSameInFull?.(other) ?? false);
    case "incompatibilities":
      if (schema.type !== other.type) {
        throw new SchemaError(`cannot compare ${schema.type} with ${other.type}`);
      }
      return schema.incompatibilitiesWith(other).slice(0, MAX_FINDINGS);
  }
}

// Finds and changes the tags of a parsed schema.

/** Tags on one record or field. */
export interface EntityTags {
  readonly entity: EntityName;
  readonly tags: readonly string[];
}

export interface TagEdit {
  readonly toAdd: readonly EntityTags[];
  readonly toRemove: readonly EntityTags[];
  /** Tags inherited from another version. They may name records and fields that no longer exist. */
  readonly inherited: readonly EntityTags[];
}

function tagsIn(schema: Schema): EntityTags[] {
  const found: EntityTags[] = [];
  schema.withTags(({ names: [entity], tags }) => {
    if (tags.length > 0) found.push({ entity: entity!, tags });
    return tags;
  });
  return found;
}

/**
 * Returns the text of a schema with its tags edited. Throws {@link SchemaError} if the edit names an unknown record or
 * field.
 */
function withEditedTags(schema: Schema, { toAdd, toRemove, inherited }: TagEdit): string {
  const keyOf = ({ path, type }: EntityName) => `${type} ${path}`;
  const byName = (list: readonly EntityTags[]) => Map.groupBy(list, ({ entity }) => keyOf(entity));
  const added = byName([...inherited, ...toAdd]);
  const removed = byName(toRemove);
  const missing = byName([...toAdd, ...toRemove]);
  const text = schema.withTags(({ names, tags }) => {
    const keys = names.map(keyOf);
    for (const key of keys) missing.delete(key);
    const of = (map: typeof added) => keys.flatMap((key) => map.get(key) ?? []).flatMap((one) => one.tags);
    const unwanted = of(removed);
    return [...new Set([...tags, ...of(added)])].filter((tag) => !unwanted.includes(tag));
  });
  for (const [one] of missing.values()) {
    throw new SchemaError(`No matching path '${one!.entity.path}' found in the schema`);
  }
  return text;
}
