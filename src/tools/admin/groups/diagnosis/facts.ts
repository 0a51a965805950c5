/** The input and the result of the checks that explain why a consumer receives no records. */

import type { GroupDescription } from "../../../../client/group/group_admin.ts";
import type { PartitionLag } from "../../../../client/group/lag.ts";
import type { TopicPartition } from "../../../../client/leaders.ts";
import type { GroupActivity } from "../../../../common/protocol/own/group_activity.ts";
import { type Infer, named, string, struct } from "../../schema.ts";

export const groupFinding = named(
  "GroupFinding",
  struct({
    kind: string({
      description: "Such as `no-offsets`, `open-transaction`, `missing-topic` or `idle-members`.",
    }),
    text: string({ description: "The cause, with advice." }),
  }),
);

export interface GroupFinding extends Infer<typeof groupFinding> {
  /** True if healthy groups have this finding too, for example during a deployment. `doctor` then omits it. */
  readonly mayBeNormal: boolean;
}

export interface GroupFacts {
  readonly description: GroupDescription;
  readonly partitions: readonly PartitionLag[];
  /** The partitions that have records, but no committed offset. */
  readonly uncommitted: readonly TopicPartition[];
  /** Undefined if the coordinator does not report it. */
  readonly activity: GroupActivity | undefined;
}

/** A condition that has lasted this long is no longer a step of an ordinary start, rebalance or transaction. */
export const LASTING_MS = 10_000;
/** Older events cause no finding. */
export const RECENT_MS = 300_000;
/** The maximum number of names in a finding. */
export const MAX_NAMES = 5;

/** Whether a group is stable, and has had time to read and commit since its last known rebalance. */
export function isSettled({ description, activity }: GroupFacts): boolean {
  return description.state === "Stable" &&
    !activity?.events.some(({ kind, ageMs }) => kind === "rebalanced" && ageMs < LASTING_MS);
}
