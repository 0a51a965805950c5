/** The types of the share group requests that a group shard handles, and of their responses. */

import type { Uuid } from "../../../../common/core/ids.ts";
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from "../../../../common/protocol/messages/76_share_group_heartbeat.ts";
import type { ShareGroupDescribeResponse } from "../../../../common/protocol/messages/77_share_group_describe.ts";
import type { StateWrite } from "../../share/types.ts";
import type { GroupRequestContext, Token } from "../types.ts";

export interface StatePartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

/**
 * A partition whose share state is to be initialized. If `startOffset` is -1, the partition leader applies
 * `share.auto.offset.reset`.
 */
export interface StartingPartition extends StatePartition {
  readonly startOffset: number;
  /** The state of an undeleted partition, which is written as soon as the partition is initialized. */
  readonly restored?: StateWrite & { readonly leaderEpoch: number };
}

/**
 * A change to the share state of a group's partitions. The share coordinator stores that state; the group only lists
 * the partitions. A change has three steps:
 * - The group shard writes a record that marks the change as in progress.
 * - The shard's caller sends the request to the share coordinator.
 * - The caller reports the result to the shard, as "initialized" or "deleted".
 */
export type StateChange =
  /** A read-only request: it lists the partitions whose share state is initialized. */
  | { readonly type: "list" }
  | { readonly type: "alter"; readonly partitions: readonly StartingPartition[] }
  /** Deletes the share state of `topicIds`, or of all topics if that is null. */
  | { readonly type: "delete"; readonly topicIds: readonly Uuid[] | null }
  | {
    readonly type: "initialized" | "deleted";
    readonly done: readonly StatePartition[];
    readonly failed: readonly StatePartition[];
  };

/** The partitions for which the shard's caller must send a request to the share coordinator. */
export interface StateWork {
  readonly stateEpoch: number;
  readonly partitions: readonly StartingPartition[];
}

export interface StateChangeResponse extends StateWork {
  /** For a deletion: the topic names that the group has stopped holding. */
  readonly droppedNames?: ReadonlySet<string>;
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export type ShareRequest =
  & { readonly token: Token; readonly groupId: string }
  & (
    | { type: "shareHeartbeat"; context: GroupRequestContext; request: ShareGroupHeartbeatRequest }
    | { type: "describeShareGroup"; wantsTopicNames?: boolean }
    | { type: "shareState"; change: StateChange }
  );

export type ShareHeartbeatResponse = ShareGroupHeartbeatResponse & { readonly initialize?: StateWork };
export type DescribedShareGroup = ShareGroupDescribeResponse["groups"][number];
export type ShareResponse = ShareHeartbeatResponse | DescribedShareGroup | StateChangeResponse;
