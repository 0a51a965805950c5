/**
 * Decodes, inspects and encodes many keys and values in sandboxed helper processes, or in this process if an item is
 * cheap, which means below a size limit of its schema. Encoding always uses a helper. Each key or value succeeds or
 * fails on its own.
 */

import type { WorkMeter } from "../../../common/core/work/meter.ts";
import { ByteReader } from "../../../common/core/bytes/byte_reader.ts";
import { ByteWriter } from "../../../common/core/bytes/byte_writer.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { CheapWork, type Outcome } from "./cheap_work.ts";
import type { SandboxedSchema } from "./sandboxed_schema.ts";
import { HelperError, LimitError } from "./helper.ts";
import type { Problem, Problems, RecordTask } from "./messages.ts";
import { TURN_BYTES } from "./record_work.ts";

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
