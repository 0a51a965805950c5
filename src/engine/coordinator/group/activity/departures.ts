/** The reasons for which a member leaves a group of any type, or is removed from it. */

import type { Departure } from "./types.ts";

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
