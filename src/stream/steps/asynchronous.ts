/**
 * Asynchronous steps, such as calls to a service. Several records are in progress at a time, and their results are
 * passed on in the order in which the records arrived.
 */

import { Deque } from "../../common/core/collections/deque.ts";
import { UsageError } from "../../common/core/errors.ts";
import { type Duration, msOf } from "../dsl/groups/windows.ts";
import type { MakeStep } from "../graph/node.ts";
import { copyOfHeaders } from "../records.ts";
import type { Header } from "../../common/serdes/serde.ts";
import type { Origin } from "../task/task_parts.ts";
import { headersOfNewKey } from "./key_types.ts";
import { checkedPair } from "./pairs.ts";

export interface AsyncOptions {
  /** The maximum number of calls in progress at a time; 16 by default. */
  readonly concurrency?: number;
  /**
   * How long a call may take before its record fails. Both the default and the maximum are 3/4 of the transaction
   * timeout. With at-least-once, there is no default and no maximum.
   */
  readonly timeout?: Duration;
}

interface Waiting {
  readonly origin: Origin;
  readonly key: unknown;
  readonly timestamp: number;
  readonly headers: readonly Header[];
  readonly start: () => Promise<readonly [unknown, unknown]>;
  /** The result of the step; null while it is running. */
  outcome: { readonly pair: readonly [unknown, unknown] } | { readonly error: unknown } | null;
}

class StepTimeout extends Error {
  override readonly name = "StepTimeout";
}

const DEFAULT_CONCURRENCY = 16;

function concurrencyOf({ concurrency = DEFAULT_CONCURRENCY }: AsyncOptions): number {
  if (Number.isSafeInteger(concurrency) && concurrency > 0) return concurrency;
  throw new UsageError(`concurrency: invalid value ${concurrency}; expected 1 or more`);
}

export const mappingLater = (
  // deno-lint-ignore no-explicit-any -- The types are those of the stream that the step is for.
  mapper: (value: any, key: any) => Promise<readonly [unknown, unknown]>,
  options: AsyncOptions,
): MakeStep => {
  const concurrency = concurrencyOf(options);
  const timeoutMs = options.timeout === undefined ? null : msOf(options.timeout, "timeout", 1);
  return mappingInOrder(mapper, { concurrency, timeoutMs });
};

const mappingInOrder =
  (
    mapper: (value: unknown, key: unknown) => Promise<readonly [unknown, unknown]>,
    { concurrency, timeoutMs }: { readonly concurrency: number; readonly timeoutMs: number | null },
  ): MakeStep =>
  (task, next) => {
    const queue = new Deque<Waiting>();
    /** How many records at the head of the queue have been started. */
    let startedCount = 0;

    const startMore = () => {
      while (startedCount < Math.min(concurrency, queue.size)) {
        const waiting = queue.at(startedCount++)!;
        const settle = (outcome: Waiting["outcome"]) => {
          if (waiting.outcome !== null) return;
          timer?.cancel();
          task.work.timers.delete(timer!);
          waiting.outcome = outcome;
          emitFinished();
        };
        const timer = task.limitStep(timeoutMs, (limitMs) => {
          const limit = limitMs === timeoutMs ? "its timeout" : "3/4 of transaction.timeout.ms";
          settle({
            error: new StepTimeout(`an asynchronous step did not finish within ${limitMs} ms (${limit})`),
          });
        });
        if (timer !== undefined) task.work.timers.add(timer);
        waiting.start().then((pair) => settle({ pair }), (error) => settle({ error }));
      }
    };
    const emitFinished = () => {
      for (let first = queue.first(); first !== undefined && first.outcome !== null; first = queue.first()) {
        const { origin, key, timestamp, headers, outcome } = first;
        queue.takeFirst();
        startedCount--;
        task.resume(origin, () => {
          if ("error" in outcome) throw outcome.error;
          const { pair } = outcome;
          next(pair[0] ?? null, pair[1] ?? null, timestamp, headersOfNewKey(headers, key, pair[0]));
        });
        task.work.change(-1, queue.size === concurrency - 1 ? -1 : 0);
      }
      startMore();
    };

    return (key, value, timestamp, headers) => {
      const origin = task.origin();
      const waiting: Waiting = {
        origin,
        key,
        timestamp,
        headers: copyOfHeaders(headers),
        start: async () => checkedPair(await mapper(value, key), "mapAsync"),
        outcome: null,
      };
      task.afterwards(() => {
        queue.pushLast(waiting);
        task.work.change(1, queue.size === concurrency ? 1 : 0);
        startMore();
      });
    };
  };
