/** The requests and responses of streams groups (KIP-1071), as the broker exchanges them with the group coordinator. */

import type {
  StreamsGroupHeartbeatRequest,
  StreamsGroupHeartbeatResponse,
} from "../../../../common/protocol/messages/88_streams_group_heartbeat.ts";
import type { StreamsGroupDescribeResponse } from "../../../../common/protocol/messages/89_streams_group_describe.ts";
import type { Token } from "../../shard.ts";
import type { InternalTopic } from "./topology.ts";

/** The configs of one streams group; each field matches the group config of the same name. */
export interface StreamsSettings {
  readonly initialRebalanceDelayMs: number;
  readonly numStandbyReplicas: number;
  readonly rackAwareAssignmentTags: readonly string[];
  readonly taskOffsetIntervalMs: number;
  readonly acceptableRecoveryLag: number;
}

export interface StreamsHeartbeat {
  readonly type: "streamsHeartbeat";
  readonly token: Token;
  readonly context: { readonly apiVersion: number; readonly clientId: string; readonly clientHost: string };
  readonly request: StreamsGroupHeartbeatRequest;
}

export type StreamsRequest =
  | StreamsHeartbeat
  | { readonly type: "describeStreamsGroup"; readonly token: Token; readonly groupId: string };

export interface StreamsHeartbeatResponse extends StreamsGroupHeartbeatResponse {
  /** The internal topics that the caller must create, with the permissions of the member. */
  readonly missingTopics?: readonly InternalTopic[];
}

export type DescribedStreamsGroup = StreamsGroupDescribeResponse["groups"][number] & {
  /** The internal topics that the members wait for. If there are any, the first of the problems names them. */
  readonly missingTopics?: readonly InternalTopic[];
};

export type StreamsResponse = StreamsHeartbeatResponse | DescribedStreamsGroup;
