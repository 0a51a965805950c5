/** The requests about share groups to a group shard, and their responses. */

import type { Uuid } from "../../../core/ids.ts";
import type {
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from "../../../protocol/messages/76_share_group_heartbeat.ts";
import type { ShareGroupDescribeResponse } from "../../../protocol/messages/77_share_group_describe.ts";
import type { GroupRequestContext, Token } from "../types.ts";

export interface StatePartition {
  readonly topicId: Uuid;
  readonly partition: number;
}

/** A partition to initialize. With the start offset -1 its leader applies `share.auto.offset.reset`. */
export interface StartingPartition extends StatePartition {
  readonly startOffset: number;
}

/**
 * The share coordinator stores the state of a group's partitions, and the group lists these partitions. So a change has
 * three steps: the group records it, the driver sends a request to the share coordinator, and the driver reports the
 * result with "initialized" or "deleted".
 */
export type StateChange =
  /** Changes nothing, and returns the initialized partitions. */
  | { readonly type: "list" }
  | { readonly type: "alter"; readonly partitions: readonly StartingPartition[] }
  /** `topicIds` is null for all topics. */
  | { readonly type: "delete"; readonly topicIds: readonly Uuid[] | null }
  | {
    readonly type: "initialized" | "deleted";
    readonly done: readonly StatePartition[];
    readonly failed: readonly StatePartition[];
  };

/** The partitions for which the driver must send a request to the share coordinator. */
export interface StateWork {
  readonly stateEpoch: number;
  readonly partitions: readonly StartingPartition[];
}

export interface StateChangeResponse extends StateWork {
  readonly errorCode: number;
  readonly errorMessage: string | null;
}

export type ShareRequest =
  & { readonly token: Token; readonly groupId: string }
  & (
    | { type: "shareHeartbeat"; context: GroupRequestContext; request: ShareGroupHeartbeatRequest }
    | { type: "describeShareGroup" }
    | { type: "shareState"; change: StateChange }
  );

export type ShareHeartbeatResponse = ShareGroupHeartbeatResponse & { readonly initialize?: StateWork };
export type DescribedShareGroup = ShareGroupDescribeResponse["groups"][number];
export type ShareResponse = ShareHeartbeatResponse | DescribedShareGroup | StateChangeResponse;
