/** The events that a group shard reports for the log and for `sluice group describe`. */

import type { LogFields } from "../../../../common/core/logger.ts";
import type { ActivityKind } from "../../../../common/protocol/own/group_activity.ts";

export interface ActivityEvent {
  readonly kind: ActivityKind;
  readonly groupId: string;
  readonly member?: { readonly memberId: string; readonly clientId: string; readonly clientHost: string };
  readonly reason: string;
  readonly errorCode?: number;
  readonly durationMs?: number;
  /** Fields for the log only. They may name topics that a user who describes the group must not see. */
  readonly details?: LogFields;
  /** Set for a departing consumer if its group has had no commit since the monotonic time of its join. */
  readonly uncommitted?: { readonly topics: readonly string[]; readonly sinceMs: number };
}

/** Why a member is no longer in its group. */
export interface Departure {
  readonly kind: "left" | "removed";
  readonly reason: string;
}

// The reasons for which a member leaves a group of any type, or is removed from it.

const removed = (reason: string): Departure => ({ kind: "removed", reason });

export const GROUP_IS_FULL = removed("the group has reached its maximum size");

export function sessionExpired(timeoutMs: number): Departure {
  return removed(`its session expired: no heartbeat within session.timeout.ms=${timeoutMs}`);
}

/** `action` is the step of the rebalance that the member missed, such as "rejoin". */
export function missedRebalance(action: string, timeoutMs: number): Departure {
  return removed(
    `it did not ${action} within the rebalance timeout of ${timeoutMs} ms (max.poll.interval.ms)`,
  );
}

export function replacedBy({ memberId }: { readonly memberId: string }): Departure {
  return removed(`member ${memberId} joined with the same group.instance.id`);
}

/** A request to leave, from the member itself or from an admin client. Few clients give a reason (KIP-800). */
export function leftBy(
  member: { readonly clientId: string },
  { clientId, reason }: { readonly clientId: string; readonly reason?: string | null },
): Departure {
  if (clientId !== member.clientId) {
    return removed(`requested by client ${clientId}${reason ? `: ${reason}` : ""}`);
  }
  return {
    kind: "left",
    reason: reason || "the client asked to leave",
  };
}
