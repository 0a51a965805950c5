/**
 * Plans the fetches of a share group worker. The worker has a fixed number of job slots, and each fetched record needs
 * one slot. The free slots are divided among the fetches to the brokers.
 *
 * A fetch may wait long for records only if the worker is idle. The reason is that a waiting fetch keeps its slots
 * reserved, and delays acknowledgements on the same connection.
 */

import type { FetchLimits, ShareSession } from "./session.ts";

type Planned = Pick<
  ShareSession,
  "isDry" | "hasLocks" | "fetchedMs" | "acquiredMs" | "renewalMs" | "retries"
>;

const LONG_WAIT_MS = 500;
/**
 * The maximum wait time of a fetch when the worker has too few free job slots to fetch from all brokers at once. The
 * wait is short, so that the worker can poll the brokers in turn.
 */
const TURN_WAIT_MS = 50;
/** How often to fetch from a broker that returned no records, while another broker has records. In milliseconds. */
const PROBE_INTERVAL_MS = 100;
/**
 * While a job is running, a fetch may wait for at most this fraction of the time that the job has run so far. A waiting
 * fetch delays the job's acknowledgement, because both use the same connection.
 */
const ACKNOWLEDGEMENT_DELAY = 0.25;

/**
 * Returns the time at which a share session may fetch again, on the monotonic clock. `all` lists the worker's share
 * sessions that have partitions.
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
