/**
 * Decodes, inspects and encodes many keys and values in sandboxed helper processes, or in this process if an item is
 * cheap, which means below a size limit of its schema. Encoding always uses a helper. Each key or value succeeds or
 * fails on its own.
 */

import { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import { ByteWriter } from "../../../common/core/bytes/byte_writer.ts";
import type { WorkMeter } from "../../../common/core/work/meter.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { JsonOutput } from "../../../common/schemas/json_output.ts";
import { SchemaError } from "../../../common/schemas/schema.ts";
import { bareData, withId } from "../../../common/schemas/wire_format.ts";
import { HelperError, LimitError } from "./helper.ts";
import type { Problem, Problems, RecordTask } from "./messages.ts";
import { attempt, prepareOutput, TURN_BYTES, type Work, workOf } from "./record_work.ts";
import type { SandboxedSchema } from "./sandboxed_schema.ts";

/** The maximum number of items and bytes in a job. A larger item gets a job of its own. */
const JOB_ITEMS = 4_096;
export const JOB_BYTES = 256 * 1024;
const JOB_SCHEMAS = 100;

export interface Item {
  readonly schema: SandboxedSchema;
  /**
   * The key or value to process. The caller must not modify these bytes until the item's {@link Outcome} is available.
   */
  readonly bytes: Uint8Array;
  /** The Protobuf message to encode with. Omitted for the first message of the schema. */
  readonly message?: string | undefined;
}

export type ItemTask = Exclude<RecordTask, { readonly kind: "encode" }> | { readonly kind: "encode" };

/**
 * Yields the outcomes of the items in order, a few at a time. The next group is computed only when the caller requests
 * it. If a helper crashes, decoding reports a problem for all remaining items, and other tasks throw. `party` is the
 * owner of the work, such as a topic.
 */
export async function* outcomesOf(
  items: readonly Item[],
  { task, party, meter }: {
    readonly meter?: WorkMeter | undefined;
    readonly task: ItemTask;
    readonly party: string;
  },
): AsyncGenerator<readonly Outcome[]> {
  /**
   * Set when an item made the helper process exceed a time or memory limit and exit. The exit also loses the results of
   * the job's earlier items, so those items are sent again.
   */
  let itemAtLimit = null as { readonly index: number; readonly text: string } | null;
  let size = JOB_ITEMS;
  for (let done = 0; done < items.length;) {
    let outcomes: readonly Outcome[];
    if (itemAtLimit?.index === done) {
      outcomes = [{ bytes: null, problem: { kind: "limit", text: itemAtLimit.text } }];
      itemAtLimit = null;
    } else {
      try {
        const first = items[done]!;
        if (task.kind !== "encode" && first.schema.cheap === null) await first.schema.prepare();
        const cheap = task.kind === "encode" || first.schema.cheap === null
          ? []
          : await first.schema.sandbox.runHere(
            cheapOutcomes(items, { task, from: done, to: itemAtLimit?.index }),
            meter,
          );
        if (cheap.length > 0) {
          done += cheap.length;
          yield cheap;
          continue;
        }
        outcomes = await runJob(
          items.slice(done, Math.min(done + size, itemAtLimit?.index ?? Infinity)),
          task,
          party,
        );
        // A job may stop early, and its remaining items must then be sent to the helper process again. To limit this
        // waste, the next job gets at most twice as many items as this job completed.
        size = Math.min(JOB_ITEMS, 2 * outcomes.length);
      } catch (error) {
        if (error instanceof HelperError && task.kind === "decode") {
          // Reports the error for each item instead of throwing, so that the user still gets the undecoded bytes.
          const problem = { kind: "invalid", text: error.message } as const;
          return yield items.slice(done).map(() => ({ bytes: null, problem }));
        }
        if (!(error instanceof LimitError)) throw error;
        itemAtLimit = { index: done + Math.max(0, error.place), text: error.message };
        continue;
      }
    }
    done += outcomes.length;
    yield outcomes;
  }
}

/** Processes the items from the index `from` on, until one is not cheap. */
function* cheapOutcomes(
  items: readonly Item[],
  { task, from, to = items.length }: {
    readonly task: RecordTask;
    readonly from: number;
    readonly to: number | undefined;
  },
): Steps<Outcome[]> {
  const work = new CheapWork(task);
  // Copying a small item costs less than the views that a reader needs for each new array.
  const input = new ByteWriter();
  const data = new ByteReader(input.buffer);
  const outcomes: Outcome[] = [];
  for (let at = from; at < to && work.resultBytes < TURN_BYTES; at++) {
    if (at > from) yield;
    const { schema, bytes } = items[at]!;
    if (bytes.length > (schema.cheap?.maxBytes ?? -1)) break;
    input.position = 0;
    input.writeRaw(bytes);
    data.restart(input.buffer, 0, bytes.length);
    const outcome = work.run(schema, data);
    if (outcome === null) break;
    outcomes.push(outcome);
  }
  return outcomes;
}

/**
 * Runs one job, which processes one or more items from the start of `items`. Returns the outcomes of the processed
 * items.
 */
async function runJob(items: readonly Item[], task: ItemTask, party: string): Promise<Outcome[]> {
  if (task.kind === "decode" && items[0]!.bytes.length > task.maxJsonBytes) {
    return [{
      bytes: null,
      problem: { kind: "invalid", text: `it is larger than ${task.maxJsonBytes} bytes` },
    }];
  }
  const distinctSchemas: Item[] = [];
  const writer = new ByteWriter(Math.min(JOB_BYTES, items.length * (items[0]!.bytes.length + 32)));
  const large: Uint8Array[] = [];
  for (const item of items) {
    const { schema, bytes, message } = item;
    const isFirst = writer.position === 0;
    if (!isFirst && writer.position + bytes.length > JOB_BYTES) break;
    let index = distinctSchemas.findIndex((one) => one.schema === schema && one.message === message);
    if (index < 0) {
      const problem = await problemOf(schema);
      if (problem !== null && isFirst) {
        return items.slice(0, countWithFirstSchema(items)).map(() => ({ bytes: null, problem }));
      }
      if (problem !== null || distinctSchemas.length === JOB_SCHEMAS) break;
      index = distinctSchemas.push(item) - 1;
    }
    writer.writeInt32(index);
    writer.writeInt32(bytes.length);
    if (bytes.length <= JOB_BYTES) writer.writeRaw(bytes);
    else if (large.push(bytes)) break;
  }
  const whole = task.kind === "encode"
    ? { ...task, messages: distinctSchemas.map(({ message }) => message ?? null) }
    : task;
  const schemas = distinctSchemas.map(({ schema }) => schema.source);
  const { head, body } = await distinctSchemas[0]!.schema.sandbox.run(whole, {
    party,
    schemas,
    body: [writer.written, ...large],
  });
  const outcomes: Outcome[] = [];
  for (const reader = new ByteReader(body); reader.remaining > 0;) {
    outcomes.push({ bytes: reader.readView(reader.readInt32()), problem: null });
  }
  for (const [index, problem] of head.result as Problems) {
    outcomes[index] = { bytes: problem.kind === "invalid" ? null : outcomes[index]!.bytes, problem };
  }
  return outcomes;
}

/** Counts the leading items that have the same schema as the first item. */
function countWithFirstSchema(items: readonly Item[]): number {
  const other = items.findIndex(({ schema }) => schema !== items[0]!.schema);
  return other < 0 ? items.length : other;
}

async function problemOf(schema: SandboxedSchema): Promise<Problem | null> {
  const reason = await schema.whyUnusable();
  return reason === null ? null : { kind: "invalid", text: `the schema cannot be used: ${reason}` };
}

// Decodes or inspects keys and values in this process, which saves the round trip to a sandboxed helper process. There
// is no time or memory limit here, so an item must be cheap: no larger than the size that a helper has found safe for
// its schema.

/** Results share a buffer of this size, and so keep it alive. */
const BUFFER_BYTES = 64 * 1024;

export interface Outcome {
  /** The result. Null if the item is invalid or exceeded a time or memory limit. */
  readonly bytes: Uint8Array | null;
  readonly problem: Problem | null;
}

export class CheapWork {
  /** The size of all results so far. */
  resultBytes = 0;
  readonly #task: RecordTask;
  readonly #works = new Map<SandboxedSchema, Work>();
  #output: JsonOutput;

  constructor(task: RecordTask) {
    this.#task = task;
    this.#output = this.#newOutput();
  }

  /**
   * Returns null if the item is not cheap, or its schema has not been prepared, and for the task "editLoss". The caller
   * must then use a helper process.
   */
  run(schema: SandboxedSchema, data: ByteReader): Outcome | null {
    const { cheap } = schema;
    const task = this.#task;
    if (cheap === null || data.remaining > cheap.maxBytes || task.kind === "editLoss") return null;
    if (task.kind === "decode" && data.remaining > task.maxJsonBytes) return null;
    let work = this.#works.get(schema);
    if (work === undefined) this.#works.set(schema, work = workOf(task, cheap.parsed));
    const output = this.#output;
    const start = output.position;
    const problem = attempt(work, data, output);
    const length = output.position - start;
    this.resultBytes += length;
    if (output.position + 2 * length > BUFFER_BYTES) this.#output = this.#newOutput(BUFFER_BYTES);
    return {
      bytes: problem?.kind === "invalid" ? null : output.buffer.subarray(start, output.position),
      problem,
    };
  }

  #newOutput(capacity?: number): JsonOutput {
    const output = new JsonOutput(capacity);
    prepareOutput(output, this.#task);
    return output;
  }
}

// Encodes keys and values from JSON with their schemas, in a sandboxed helper process. `party` names the owner of the
// work, such as a topic; the sandbox limits how many helpers one owner uses.

/** The schema and options for encoding a key or value. */
export interface Writer {
  /**
   * The schema id to write before the data. If it is null, no prefix is written, as in programs that use no registry.
   */
  readonly id: number | null;
  readonly schema: SandboxedSchema;
  /** The Protobuf message type to encode. Defaults to the schema's first message. */
  readonly message?: string | undefined;
}

/** A key or value as JSON, waiting to be encoded. */
export interface Unwritten {
  readonly writer: Writer;
  /** JSON text in UTF-8, which need not be valid. It must not change until its result is available. */
  readonly json: Uint8Array;
}

/** Throws `SchemaError` if the writer's schema cannot be parsed or lacks the requested Protobuf message. */
export async function checkWriter({ schema, message }: Writer, party: string): Promise<void> {
  await schema.facts();
  if (message !== undefined) {
    await schema.sandbox.run({ kind: "encode", messages: [message] }, { party, schemas: [schema.source] });
  }
}

/**
 * Encodes `parts` and yields the results in order, in groups. Each result is the encoded bytes (with the schema id
 * prefix, if any), or a `SchemaError` if the JSON does not match the schema or exceeds a limit of the sandbox.
 */
export async function* encoded(
  parts: readonly Unwritten[],
  party: string,
): AsyncGenerator<(Uint8Array | SchemaError)[]> {
  const items = parts.map(({ writer: { schema, message }, json }) => ({ schema, message, bytes: json }));
  let index = 0;
  for await (const outcomes of outcomesOf(items, { task: { kind: "encode" }, party })) {
    yield outcomes.map(({ bytes, problem }) => {
      const { id, schema } = parts[index++]!.writer;
      if (problem?.kind === "limit") return new LimitError(problem.text, -1);
      if (bytes === null) return new SchemaError(problem!.text);
      return id === null ? bareData(schema.source.type, bytes) : withId(id, bytes);
    });
  }
}

/**
 * Formats an error of {@link encoded} as text that can follow "the key" or "the value" in a message. `mismatch` is the
 * wording to use if the data does not match the schema.
 */
export function whyNotEncoded(error: SchemaError, mismatch: string): string {
  return `${error instanceof LimitError ? "cannot be checked" : mismatch}: ${error.message}`;
}
