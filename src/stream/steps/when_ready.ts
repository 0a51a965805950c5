/** Delays the records of a step until something that they need has been loaded, such as their schema. */

import { Deque } from "../../common/core/collections/deque.ts";
import type { Step } from "../graph/node.ts";
import type { Origin, TaskParts } from "../task/task_parts.ts";
import { copyOfHeaders } from "../records.ts";

interface Held {
  readonly origin: Origin;
  readonly record: Parameters<Step>;
}

/**
 * Wraps `step`, so that a record waits until required data, such as its schema, is loaded. `before` returns a promise
 * if the record must wait, and null if the record is ready.
 *
 * While a record waits, the task reads no new input. Records that are already on their way to this step are queued in
 * order.
 */
export function whenReady(
  task: TaskParts,
  step: Step,
  before: (...record: Parameters<Step>) => Promise<void> | null,
): Step {
  const held = new Deque<Held>();
  const goOn = async (firstMissing: Promise<void>) => {
    let missing: Promise<void> | null = firstMissing;
    for (let first = held.first(); first !== undefined; first = held.first()) {
      const { origin, record } = first;
      let failure: { readonly error: unknown } | null = null;
      try {
        while (missing !== null) {
          await missing;
          missing = before(...record);
        }
      } catch (error) {
        failure = { error };
      }
      task.resume(origin, () => {
        if (failure !== null) throw failure.error;
        step(...record);
      });
      held.takeFirst();
      task.work.change(-1, -1);
      missing = Promise.resolve();
    }
  };
  return (key, value, timestamp, headers) => {
    const missing = held.size > 0 ? null : before(key, value, timestamp, headers);
    if (held.size === 0 && missing === null) return step(key, value, timestamp, headers);
    const origin = task.origin();
    const { source } = origin;
    // The key and value may point into the source record's buffer, which is valid only during this call. In that case
    // they are copied before they are queued.
    const owned = (one: unknown) =>
      one === null
        ? null
        : one === task.source.key
        ? source.key
        : one === task.source.value
        ? source.value
        : one;
    const record: Held["record"] = [owned(key), owned(value), timestamp, copyOfHeaders(headers)];
    // Nobody waits for the promise if the record fails. Otherwise `goOn` gets its error.
    missing?.catch(() => {});
    task.afterwards(() => {
      held.pushLast({ origin, record });
      task.work.change(1, 1);
      if (held.size === 1) void goOn(missing ?? Promise.resolve());
    });
  };
}
