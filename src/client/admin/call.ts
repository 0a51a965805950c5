/** Retries requests if the controller has moved to another node, if a quota refuses them, or if an error is temporary. */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Api, Decoded, Encodable } from "../../common/protocol/schema.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError } from "../errors.ts";
import { LONG_WAIT_MS } from "../leaders.ts";

/** The result for one item of a request. */
export interface Outcome {
  readonly name: string;
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

/** The errors that mean that another controller is active now. */
const MOVED: ReadonlySet<number> = new Set([ErrorCode.NOT_CONTROLLER, ErrorCode.NOT_LEADER_OR_FOLLOWER]);

/** The shortest wait for the controller mutation quota, in milliseconds. */
const MIN_THROTTLE_MS = 100;

/** Whether any part of a response says that another controller is now active. */
function hasMoved(response: unknown): boolean {
  if (typeof response !== "object" || response === null || ArrayBuffer.isView(response)) return false;
  return Object.entries(response).some(([name, value]) =>
    name === "errorCode" ? MOVED.has(value) : hasMoved(value)
  );
}

/**
 * Sends a request to the controller, and retries while brokers respond that another node is the controller. Throws
 * `UnreachableError` when no broker responds. After the request timeout, returns the last response with its error code.
 */
export async function callController<A extends Api>(
  cluster: Cluster,
  api: A,
  request: Encodable<A["request"]>,
): Promise<Decoded<A["response"]>> {
  let retries: Retries | undefined;
  if (cluster.controllerId < 0) await cluster.refresh([]);
  while (true) {
    const response = await cluster.sendToController(api, request);
    if (!hasMoved(response)) return response;
    // A request that has timed out at the controller goes to another broker, which with ZooKeeper refuses it. The time
    // for retries therefore begins only now.
    retries ??= new Retries(cluster.options, { timeoutMs: cluster.options.requestTimeoutMs });
    if (!await retries.next()) return response;
    // The old controller may have committed the change before it resigned, so the outcome is unknown.
    cluster.lostResponses++;
    await cluster.refresh([]);
  }
}

/**
 * Repeats a request while a broker refuses it with a temporary error, such as a coordinator that is still loading.
 * Throws the last error after the request timeout.
 */
export async function askUntilServed<T>(cluster: Cluster, ask: () => Promise<T>): Promise<T> {
  const retries = new Retries(cluster.options, { timeoutMs: cluster.options.requestTimeoutMs });
  while (true) {
    try {
      return await ask();
    } catch (error) {
      const isTransient = error instanceof BrokerError && error.retriable;
      if (isTransient && error.code === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) {
        cluster.options.onLoading?.(error, !retries.isWithin(LONG_WAIT_MS));
      }
      if (!isTransient || !await retries.next()) throw error;
    }
  }
}

/**
 * Sends `items` with `send`, and again those that the controller mutation quota has refused, after the throttle time
 * (KIP-599). Returns the last result of each item. Gives up if the wait would exceed `maxThrottleMs`.
 */
export async function withinMutationQuota<Item extends { readonly name: string }, Result extends Outcome>(
  cluster: Cluster,
  items: readonly Item[],
  send: (
    items: readonly Item[],
  ) => Promise<{ readonly results: readonly Result[]; readonly throttleTimeMs: number }>,
): Promise<Result[]> {
  const { clock, timers, logger, maxThrottleMs = Infinity } = cluster.options;
  const deadlineMs = clock.monotonicMs() + maxThrottleMs;
  let { results, throttleTimeMs } = await send(items);
  while (true) {
    const refused = new Set(
      results.filter(({ errorCode }) => errorCode === ErrorCode.THROTTLING_QUOTA_EXCEEDED).map(({ name }) =>
        name
      ),
    );
    const resumeMs = clock.monotonicMs() + Math.max(throttleTimeMs, MIN_THROTTLE_MS);
    if (refused.size === 0 || resumeMs > deadlineMs) return [...results];
    if (throttleTimeMs >= LONG_WAIT_MS) {
      logger.warn("waiting for the controller mutation quota", { topics: refused.size, throttleTimeMs });
    }
    // Sleeps in parts, so that a closed client does not keep its process alive.
    while (!cluster.isClosed && clock.monotonicMs() < resumeMs) await timers.sleep(MIN_THROTTLE_MS);
    const again = await send(items.filter(({ name }) => refused.has(name)));
    const byName = new Map(again.results.map((result) => [result.name, result]));
    results = results.map((result) => byName.get(result.name) ?? result);
    throttleTimeMs = again.throttleTimeMs;
  }
}
