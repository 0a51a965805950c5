/**
 * The interface that all group types share. It is used by offset retention, ListGroups, DeleteGroups and the offset
 * requests. A request for one specific group type uses `GroupShardState.groupOf` instead.
 */

import type { ClassicGroup } from "./classic/classic_group.ts";
import type { ConsumerGroup } from "./consumer/consumer_group.ts";
import type { ShareGroup } from "./share/share_group.ts";
import type { GroupRecord, GroupState, OffsetFetchGroup, RequestOf } from "./types.ts";
import type { StreamsGroup } from "./streams/streams_group.ts";

/** Maps each group type, as ListGroups names it, to its class. */
export interface GroupTypes {
  classic: ClassicGroup;
  consumer: ConsumerGroup;
  share: ShareGroup;
  streams: StreamsGroup;
}

export type Commit = RequestOf<"offsetCommit" | "txnOffsetCommit">;

/** Returns the wall-clock time at which a group last subscribed to a topic; -1 if it never had members. */
export type RetentionStart = (topic: string) => number;

/** The operations common to all group types. The `check` methods return an error code, or NONE. */
export interface Group {
  readonly type: keyof GroupTypes;
  readonly groupId: string;
  readonly state: GroupState;
  /** Null for a group that only stores offsets. */
  readonly protocolType: string | null;
  /** The group epoch; for a classic group, its generation id. */
  readonly epoch: number;
  readonly members: { readonly size: number };
  checkCommit(commit: Commit): number;
  checkOffsetFetch(request: OffsetFetchGroup): number;
  checkOffsetDelete(): number;
  /** Returns a predicate that says whether any member currently subscribes to a topic. */
  subscription(): (topic: string) => boolean;
  /**
   * Returns the function that gives the earliest start of a retention period. Returns null while the group and its
   * offsets must not expire.
   */
  retentionStart(): RetentionStart | null;
  /** The tombstones that delete the group. Tombstones for its offsets are not included. */
  tombstones(): GroupRecord[];
}

export function isOfType<Type extends keyof GroupTypes>(
  group: Group | undefined,
  type: Type,
): group is GroupTypes[Type] {
  return group?.type === type;
}
