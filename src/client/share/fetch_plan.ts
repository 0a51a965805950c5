/**
 * Plans the fetches of a share group worker. The worker has a fixed number of job slots, and each fetched record needs
 * one slot. The free slots are divided among the fetches to the brokers.
 *
 * A fetch does not wait for records while another session has a backlog, and waits less while its own session has
 * running jobs. The reason is that a waiting fetch keeps its slots reserved, and delays acknowledgements on the same
 * connection.
 *
 * There is one session per topic and broker. Its `rank` is the topic's priority, with 0 first. It is "dry" if its last
 * fetch returned no records or failed; otherwise it has a backlog. A "probe" is a fetch of a dry session while another
 * session has a backlog. An "idle" session has no request in flight.
 */

import type { FetchLimits, ShareSession } from "./session.ts";

type Planned = Pick<
  ShareSession,
  "rank" | "isDry" | "hasLocks" | "fetchedMs" | "acquiredMs" | "renewalMs" | "retries"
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

/** The rank of the first topic that may have records; Infinity if none has. Later topics wait for it. */
function backlogRank(all: readonly Planned[]): number {
  let first = Infinity;
  for (const { isDry, rank } of all) if (!isDry && rank < first) first = rank;
  return first;
}

/**
 * Chooses among the sessions that may fetch. Before each fetch from a backlog, the more urgent topics are probed, but only
 * once: slow probes would otherwise take all turns.
 */
function mostUrgent<S extends Planned>(due: S[], all: readonly Planned[]): S[] {
  const backlog = backlogRank(all);
  if (backlog === 0 || backlog === Infinity) return due;
  const servedMs = Math.max(...all.filter(({ rank }) => rank === backlog).map(({ fetchedMs }) => fetchedMs));
  const owed = due.filter(({ rank, fetchedMs }) => rank === backlog || fetchedMs <= servedMs);
  const first = Math.min(...owed.map(({ rank }) => rank));
  return owed.filter(({ rank }) => rank === first);
}

/**
 * Returns the time at which a share session may fetch again, on the monotonic clock. `all` lists the worker's share
 * sessions that have partitions. Returns Infinity while a topic of higher priority has a backlog.
 */
export function fetchDueMs(session: Planned, all: readonly Planned[]): number {
  const backlog = backlogRank(all);
  if (session.rank > backlog) return Infinity;
  const isProbe = session.isDry && backlog < Infinity;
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
  const due = mostUrgent(idle.filter((one) => fetchDueMs(one, all) <= nowMs), all)
    .sort((a, b) => a.fetchedMs - b.fetchedMs);
  const hasBacklog = all.length > 1 && backlogRank(all) < Infinity;
  const waitMs = hasBacklog ? 0 : freeSlots < due.length ? TURN_WAIT_MS : LONG_WAIT_MS;
  const plan = new Map<S, FetchLimits>();
  let left = freeSlots;
  for (const [index, session] of due.entries()) {
    if (left <= 0) break;
    const maxRecords = Math.ceil(left / (due.length - index));
    const untilOutcomeMs = session.hasLocks
      ? Math.min((nowMs - session.acquiredMs) * ACKNOWLEDGEMENT_DELAY + 1, session.renewalMs - nowMs)
      : Infinity;
    // A broker loads the group's state at the first fetch. Without a wait, an urgent topic would look empty.
    const isFirst = session.fetchedMs === -Infinity && all.some(({ rank }) => rank > session.rank);
    const maxWaitMs = Math.min(isFirst ? LONG_WAIT_MS : waitMs, untilOutcomeMs);
    plan.set(session, { maxRecords, maxWaitMs: Math.max(0, Math.ceil(maxWaitMs)) });
    left -= maxRecords;
  }
  return plan;
}
