/**
 * Divides a worker's free job slots among the fetches that it sends to its brokers. A fetch reserves its slots until
 * the response arrives. It also delays acknowledgements on its connection. For these reasons, only an idle worker sends
 * fetches with a long wait.
 */

import type { FetchLimits, ShareSession } from "./session.ts";

type Planned = Pick<
  ShareSession,
  "isDry" | "hasLocks" | "fetchedMs" | "acquiredMs" | "renewalMs" | "retries"
>;

const LONG_WAIT_MS = 500;
/**
 * The maximum wait of a fetch when there are fewer free slots than brokers. The wait is short, so that the worker can
 * poll the brokers in turn.
 */
const TURN_WAIT_MS = 50;
/** While one broker has records, a broker that had none is polled at this interval. */
const PROBE_INTERVAL_MS = 100;
/**
 * Limits how long a waiting fetch may delay a job's acknowledgement. The limit is this fraction of the time that the
 * job has already run.
 */
const ACKNOWLEDGEMENT_DELAY = 0.25;

/**
 * Returns the time at which a session may fetch again, on the monotonic clock. `all` lists the sessions that have
 * partitions.
 */
export function fetchDueMs(session: Planned, all: readonly Planned[]): number {
  const isProbe = session.isDry && all.some(({ isDry }) => !isDry);
  return Math.max(session.retries.notBeforeMs, isProbe ? session.fetchedMs + PROBE_INTERVAL_MS : 0);
}

/**
 * Plans the fetches to start now, and returns their limits by session. Only `idle` sessions fetch, and together they
 * request at most `freeSlots` records.
 */
export function planFetches<S extends Planned>(
  idle: readonly S[],
  { all, freeSlots, nowMs }: {
    readonly all: readonly S[];
    readonly freeSlots: number;
    readonly nowMs: number;
  },
): Map<S, FetchLimits> {
  const due = idle.filter((one) => fetchDueMs(one, all) <= nowMs).sort((a, b) => a.fetchedMs - b.fetchedMs);
  const hasBacklog = all.length > 1 && all.some(({ isDry }) => !isDry);
  const waitMs = hasBacklog ? 0 : freeSlots < due.length ? TURN_WAIT_MS : LONG_WAIT_MS;
  const plan = new Map<S, FetchLimits>();
  let left = freeSlots;
  for (const [index, session] of due.entries()) {
    if (left <= 0) break;
    const maxRecords = Math.ceil(left / (due.length - index));
    const untilOutcomeMs = session.hasLocks
      ? Math.min((nowMs - session.acquiredMs) * ACKNOWLEDGEMENT_DELAY + 1, session.renewalMs - nowMs)
      : Infinity;
    plan.set(session, { maxRecords, maxWaitMs: Math.max(0, Math.ceil(Math.min(waitMs, untilOutcomeMs))) });
    left -= maxRecords;
  }
  return plan;
}
