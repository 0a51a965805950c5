/**
 * Finds the brokers whose next fetch of the metadata log should have reached the quorum leader by now. That is the
 * first sign of a broker that has frozen or lost its network.
 */

import type { NodeId } from "../core/ids.ts";
import type { Platform, Timer } from "../platform/platform.ts";
import { Repeater } from "../platform/time/repeater.ts";
import type { MetadataQuorum } from "./metadata_quorum.ts";

/** The time for a response to reach a broker, and for its next fetch to arrive. */
const ROUND_TRIP_MS = 25;

export interface OverdueWatch extends Pick<Platform, "clock" | "timers"> {
  /** How long the leader holds a fetch that has nothing to return. */
  readonly fetchMaxWaitMs: number;
  readonly onOverdue: (ids: readonly NodeId[]) => void;
}

/**
 * While this node leads, reports each unfenced broker that is not a voter once for each fetch that it misses. A broker
 * that has not found this leader yet counts from the election.
 */
export function watchOverdueBrokers(quorum: MetadataQuorum, watch: OverdueWatch): Timer {
  const { clock, timers, fetchMaxWaitMs, onOverdue } = watch;
  /** When each broker last fetched, or was reported. */
  let sinceMs = new Map<NodeId, number>();
  let dueMs = Infinity;
  const checks = new Repeater(timers, () => {
    const nowMs = clock.monotonicMs();
    const isLate = nowMs > dueMs + ROUND_TRIP_MS;
    dueMs = nowMs + ROUND_TRIP_MS;
    // If this node is late itself, the fetches may be waiting in its sockets.
    if (isLate) return ROUND_TRIP_MS;
    const before = sinceMs;
    sinceMs = new Map();
    if (!quorum.leadership.isActive) return null;
    const { voters, observers } = quorum.describe();
    for (const { id, fenced } of quorum.image.brokers.values()) {
      if (!fenced) sinceMs.set(id, before.get(id) ?? nowMs);
    }
    for (const { id } of voters) sinceMs.delete(id);
    if (sinceMs.size === 0) return null;
    for (const { id, lastFetchMs } of observers) {
      if (lastFetchMs > (sinceMs.get(id) ?? Infinity)) sinceMs.set(id, lastFetchMs);
    }
    const limitMs = nowMs - fetchMaxWaitMs - ROUND_TRIP_MS;
    const overdue = [...sinceMs.keys()].filter((id) => sinceMs.get(id)! <= limitMs);
    for (const id of overdue) sinceMs.set(id, nowMs);
    if (overdue.length > 0) onOverdue(overdue);
    dueMs = Math.max(dueMs, Math.min(...sinceMs.values()) + fetchMaxWaitMs + ROUND_TRIP_MS);
    return dueMs - nowMs;
  }).runAfter(0);
  const subscriptions = [
    quorum.onLeadership(() => checks.runAfter(0)),
    quorum.onImage(() => {
      if (sinceMs.size === 0 && quorum.leadership.isActive) void checks.run();
    }),
  ];
  return {
    cancel() {
      checks.cancel();
      for (const unsubscribe of subscriptions) unsubscribe();
    },
  };
}
