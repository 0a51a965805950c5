/**
 * A replica does not hold its own pauses against other nodes, because their messages may be waiting in its sockets.
 * Without this rule, controllers that lack CPU time would replace each leader before it has become active.
 *
 * Only the timeouts that detect failures are extended. Held fetches and back-offs end on time, so that a slow replica
 * does not become slower. A replica that runs normally notices a failed leader as soon as before.
 */

import type { Replica } from "../state/replica.ts";
import { quorumDeadlineMs } from "./leader.ts";

/** Postpones the running timeouts by the pauses since the last step. `totalMs` is the length of all pauses so far. */
export function extendTimeouts(replica: Replica, totalMs: number): void {
  const pauseMs = totalMs - replica.pausedMs;
  if (pauseMs <= 0) return;
  replica.pausedMs = totalMs;
  replica.peers.postpone(pauseMs);
  replica.leaderHeardMs = Math.min(replica.nowMs, replica.leaderHeardMs + pauseMs);
  const { state } = replica;
  if (state.role === "follower") state.fetchDeadlineMs += pauseMs;
  else if (state.role === "leader") {
    const deadlineMs = quorumDeadlineMs(replica, state);
    if (deadlineMs !== Infinity) state.leadsUntilMs = deadlineMs + pauseMs;
  } else if (state.role !== "resigned") state.electionDeadlineMs += pauseMs;
}
