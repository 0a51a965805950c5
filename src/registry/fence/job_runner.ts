/** Runs jobs inside the sandboxed helper process. Only this file parses users' schemas and decodes their records. */

import { ByteReader } from "../../core/bytes/byte_reader.ts";
import { messageOf } from "../../core/errors.ts";
import { decodeUtf8, encodeUtf8 } from "../../core/bytes/utf8.ts";
import { JsonOutput } from "../../schemas/json_output.ts";
import type { ParserOf } from "../../schemas/parse.ts";
import { MAX_JSON_BYTES, type Schema, SchemaError, type SchemaSource } from "../../schemas/schema.ts";
import { tagsIn, withEditedTags } from "./tag_edits.ts";
import { dataEncoderOf } from "../../schemas/wire_format.ts";
import type { Job, Message, Problem, Problems, RecordTask, Reply, Task } from "./messages.ts";

/**
 * How long a job may process records, and how much output it may produce. At either limit, the job returns the results
 * that it has so far, so that other jobs can run.
 */
const TURN_MS = 20;
const TURN_BYTES = 1024 * 1024;
/** Limits on the size of a reply, because the parent process must read all of it. */
const MAX_FINDINGS = 1_000;
const MAX_MESSAGE_LENGTH = 2_000;
const MAX_RESULT_LENGTH = 16 * 1024 * 1024;

const NO_BODY = new Uint8Array(0);

export interface RunnerParts {
  readonly parserOf: ParserOf;
  readonly nowMs: () => number;
  /** The runner writes the index of the key or value that it is processing into this array, or -1 if there is none. */
  readonly place: Int32Array;
}

/** Writes the result for one item. Throws if no result can be produced. */
type Work = (data: ByteReader, output: JsonOutput) => Problem | null;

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
    const [items, data] = [new ByteReader(body), new ByteReader(body)];
    // Reuses the output buffer, because allocating new memory costs more than the decoding.
    const output = this.#output = this.#output.capacity > 4 * TURN_BYTES ? new JsonOutput() : this.#output;
    output.reset();
    output.maxBytes = task.kind === "decode" ? task.maxJsonBytes : MAX_JSON_BYTES;
    output.purpose = task.kind === "inspect" ? "check" : "text";
    const problems: Problems[number][] = [];
    const endMs = nowMs() + TURN_MS;
    for (let index = 0; items.remaining > 0; index++) {
      place[0] = index;
      const work = works[items.readInt32()]!;
      data.restart(body, items.take(items.readInt32()), items.position);
      const start = output.position;
      output.writeInt32(0);
      try {
        const problem = work(data, output);
        if (problem !== null) problems.push([index, problem]);
      } catch (error) {
        output.position = start + 4;
        problems.push([index, { kind: "invalid", text: reasonOf(error) }]);
      }
      output.setInt32(start, output.position - start - 4);
      if (output.position > TURN_BYTES || nowMs() > endMs) break;
    }
    return { head: { result: problems }, body: output.written };
  }
}

function isForRecords(task: Task): task is RecordTask {
  return task.kind === "decode" || task.kind === "inspect" || task.kind === "encode";
}

function resultOf(task: Exclude<Task, RecordTask>, schema: Schema, other: Schema): unknown {
  switch (task.kind) {
    case "facts": {
      const { canonical, recordName, fieldNames, flaw } = schema;
      return { canonical, recordName, fieldNames, flaw };
    }
    case "form":
      return schema[task.form] ?? null;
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

function workOf(task: RecordTask, schema: Schema, index: number): Work {
  const decode: Work = (data, output) => {
    const remark = output.append(schema, data);
    return remark &&
      { kind: remark.isBreach ? "breach" : "remark", text: remark.text.slice(0, MAX_MESSAGE_LENGTH) };
  };
  if (task.kind === "decode") return decode;
  if (task.kind === "encode") {
    const encode = dataEncoderOf(schema, task.messages[index] ?? undefined);
    return (json, output) => {
      output.writeRaw(encode(decodeUtf8(json.bytes, json.position, json.end)));
      return null;
    };
  }
  return (data, output) => {
    const start = output.position;
    const bytes = data.bytes.subarray(data.position, data.end);
    const problem = task.checksData ? decode(data, output) : null;
    output.position = start;
    output.writeRaw(encodeUtf8(`${schema.recordNameIn?.(bytes) ?? schema.recordName}`));
    return problem;
  };
}

/**
 * Returns the message for a job's error. An error fails only its own job. That is true even for a stack overflow caused
 * by a deeply nested schema.
 */
function reasonOf(error: unknown): string {
  if (error instanceof RangeError && /call stack/.test(error.message)) return "it is nested too deeply";
  return messageOf(error).slice(0, MAX_MESSAGE_LENGTH);
}
