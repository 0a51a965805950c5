/** Formats the events of a group for `sluice group describe` and the dashboard. */

import { shortMemberId } from "./member_ids.ts";

interface GroupEvent {
  readonly memberId: string | null;
  readonly clientId: string | null;
  readonly reason: string;
  readonly durationMs: number | null;
}

/** The member, the reason and the duration of an event, as far as it has them. */
export function eventDetails({ memberId, clientId, reason, durationMs }: GroupEvent): string {
  const who = memberId === null ? clientId : shortMemberId({ memberId });
  const shortReason = reason.replace(/[^\s:,]+/g, (word) => shortMemberId({ memberId: word }));
  return [who, shortReason].filter(Boolean).join(": ") +
    (durationMs === null ? "" : ` (took ${durationMs} ms)`);
}
