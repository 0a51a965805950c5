/**
 * Decodes, inspects and encodes many keys and values in sandboxed helper processes, or in this process if an item is
 * cheap, which means below a size limit of its schema. Each key or value succeeds or
 * fails on its own.
 */

import { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import { ByteWriter } from "../../../common/core/bytes/byte_writer.ts";
import type { WorkMeter } from "../../../common/core/work/meter.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { JsonOutput } from "../../../common/schemas/json_output.ts";
import { SchemaError } from "../../../common/schemas/schema.ts";
import type { Framing } from "../../../common/schemas/wire_format.ts";
import { HelperError, LimitError } from "./helper.ts";
import type { Problem, Problems, RecordTask } from "./messages.ts";
import { attempt, encodingWork, prepareOutput, TURN_BYTES, type Work, workOf } from "./record_work.ts";
import type { SandboxedSchema } from "./sandboxed_schema.ts";

/** The maximum number of items and bytes in a job. A larger item gets a job of its own. */
const JOB_ITEMS = 4_096;
export const JOB_BYTES = 256 * 1024;
const JOB_SCHEMAS = 100;

/** The `Framing` is for the task "encode". */
export interface Item extends Framing {
  readonly schema: SandboxedSchema;
  /**
   * The key or value to process. The caller must not modify these bytes until the item's {@link Outcome} is available.
   */
  readonly bytes: Uint8Array;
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
        if (first.schema.cheap === null) await first.schema.prepare();
        const cheap = first.schema.cheap === null ? [] : await first.schema.sandbox.runHere(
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
    readonly task: ItemTask;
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
    const item = items[at]!;
    const { schema, bytes } = item;
    if (bytes.length > work.maxBytesOf(schema)) break;
    input.position = 0;
    input.writeRaw(bytes);
    data.restart(input.buffer, 0, bytes.length);
    outcomes.push(work.run(schema, data, item)!);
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
    const { schema, bytes } = item;
    const isFirst = writer.position === 0;
    if (!isFirst && writer.position + bytes.length > JOB_BYTES) break;
    let index = distinctSchemas.findIndex((one) => one.schema === schema && isSameFraming(one, item));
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
    ? { ...task, framings: distinctSchemas.map(({ id, message }) => ({ id, message })) }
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

const isSameFraming = (one: Framing, other: Framing) => one.id === other.id && one.message === other.message;

/** Counts the leading items that have the same schema as the first item. */
function countWithFirstSchema(items: readonly Item[]): number {
  const other = items.findIndex(({ schema }) => schema !== items[0]!.schema);
  return other < 0 ? items.length : other;
}

async function problemOf(schema: SandboxedSchema): Promise<Problem | null> {
  const reason = await schema.whyUnusable();
  return reason === null ? null : { kind: "invalid", text: `the schema cannot be used: ${reason}` };
}

// Processes keys and values in this process, which saves the round trip to a sandboxed helper process. There is no time
// or memory limit here, so an item must be cheap: no larger than the size that is safe for its schema.

/** Results share a buffer of this size, and so keep it alive. */
const BUFFER_BYTES = 64 * 1024;

const NO_FRAMING: Framing = {};

export interface Outcome {
  /** The result. Null if the item is invalid or exceeded a time or memory limit. */
  readonly bytes: Uint8Array | null;
  readonly problem: Problem | null;
}

class CheapWork {
  /** The size of all results so far. */
  resultBytes = 0;
  readonly #task: ItemTask;
  readonly #works = new Map<SandboxedSchema, { readonly work: Work; readonly framing: Framing }>();
  #output: JsonOutput;
  #lastLength = 0;

  constructor(task: ItemTask) {
    this.#task = task;
    this.#output = this.#newOutput();
  }

  /** The size of the largest cheap item; negative if the schema has not been prepared, and for the task "editLoss". */
  maxBytesOf({ cheap }: SandboxedSchema): number {
    const task = this.#task;
    if (cheap === null || task.kind === "editLoss") return -1;
    if (task.kind === "encode") return cheap.maxJsonBytes;
    return task.kind === "decode" ? Math.min(cheap.maxBytes, task.maxJsonBytes) : cheap.maxBytes;
  }

  /** Returns null if the item is not cheap. The caller must then use a helper process. */
  run(schema: SandboxedSchema, data: ByteReader, framing = NO_FRAMING): Outcome | null {
    if (data.remaining > this.maxBytesOf(schema)) return null;
    let known = this.#works.get(schema);
    if (known === undefined || !isSameFraming(known.framing, framing)) {
      const task = this.#task;
      const { parsed } = schema.cheap!;
      const work = task.kind === "encode" ? encodingWork(parsed, framing) : workOf(task, parsed);
      this.#works.set(schema, known = { work, framing });
    }
    // A new buffer saves growing the present one, which would copy the earlier results.
    if (this.#output.position + 2 * this.#lastLength > this.#output.capacity) {
      this.#output = this.#newOutput(BUFFER_BYTES);
    }
    const output = this.#output;
    const start = output.position;
    const problem = attempt(known.work, data, output);
    this.resultBytes += this.#lastLength = output.position - start;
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

// Encodes keys and values from JSON with their schemas. `party` names the owner of the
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
  if (message !== undefined) await schema.indexesOf(message, party);
}

/**
 * Encodes `parts` and yields the results in order, in groups. Each result is the encoded bytes (with the schema id
 * prefix, if any), or a `SchemaError` if the JSON does not match the schema or exceeds a limit of the sandbox. Results
 * share buffers, which are never reused.
 */
export async function* encoded(
  parts: readonly Unwritten[],
  party: string,
): AsyncGenerator<(Uint8Array | SchemaError)[]> {
  const items = parts.map(({ writer: { schema, id, message }, json }) => ({
    schema,
    id,
    message,
    bytes: json,
  }));
  for await (const outcomes of outcomesOf(items, { task: { kind: "encode" }, party })) {
    yield outcomes.map(({ bytes, problem }) =>
      bytes ??
        (problem!.kind === "limit" ? new LimitError(problem!.text, -1) : new SchemaError(problem!.text))
    );
  }
}

/**
 * Formats an error of {@link encoded} as text that can follow "the key" or "the value" in a message. `mismatch` is the
 * wording to use if the data does not match the schema.
 */
export function whyNotEncoded(error: SchemaError, mismatch: string): string {
  return `${error instanceof LimitError ? "cannot be checked" : mismatch}: ${error.message}`;
}
