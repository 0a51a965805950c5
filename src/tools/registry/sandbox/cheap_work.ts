/**
 * Decodes or inspects keys and values in this process, which saves the round trip to a sandboxed helper process. There
 * is no time or memory limit here, so an item must be cheap: no larger than the size that a helper has found safe for
 * its schema.
 */

import type { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import { JsonOutput } from "../../../common/schemas/json_output.ts";
import type { SandboxedSchema } from "./sandboxed_schema.ts";
import type { Problem, RecordTask } from "./messages.ts";
import { attempt, prepareOutput, type Work, workOf } from "./record_work.ts";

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
