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
  const allowedMs = fetchMaxWaitMs + ROUND_TRIP_MS;
  const isWatched = (id: NodeId) =>
    quorum.image.brokers.get(id)?.fenced === false && !quorum.voters.some((voter) => voter.id === id);
  /** When each watched broker last fetched, or was reported. */
  const sinceMs = new Map<NodeId, number>();
  let dueMs = Infinity;
  const checks = new Repeater(timers, () => {
    const nowMs = clock.monotonicMs();
    const lateMs = nowMs - dueMs;
    dueMs = nowMs + ROUND_TRIP_MS;
    // If this node is late itself, so are its responses, and the next fetches may be waiting in its sockets.
    if (lateMs > ROUND_TRIP_MS) {
      for (const [id, atMs] of sinceMs) {
        sinceMs.set(id, Math.min(nowMs, Math.max(atMs, quorum.lastFetchMs(id)) + lateMs));
      }
      return ROUND_TRIP_MS;
    }
    const { isActive } = quorum.leadership;
    for (const id of sinceMs.keys()) {
      if (!isActive || !isWatched(id)) sinceMs.delete(id);
    }
    if (!isActive) return null;
    const overdue: NodeId[] = [];
    for (const id of quorum.image.brokers.keys()) {
      if (!isWatched(id)) continue;
      const lastMs = Math.max(sinceMs.get(id) ?? nowMs, quorum.lastFetchMs(id));
      const isOverdue = lastMs <= nowMs - allowedMs;
      if (isOverdue) overdue.push(id);
      sinceMs.set(id, isOverdue ? nowMs : lastMs);
    }
    if (sinceMs.size === 0) return null;
    if (overdue.length > 0) onOverdue(overdue);
    dueMs = Math.max(dueMs, Math.min(...sinceMs.values()) + allowedMs);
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
