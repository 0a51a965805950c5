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
