/**
 * The input and output of a group shard, which is the group coordinator for one `__consumer_offsets` partition.
 * Requests and responses are messages of the protocol; records are the keys and values of `__consumer_offsets` before
 * encoding.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import type { RestoreOffsetsRequest } from "../../../common/protocol/own/deleted_topics.ts";
import type {
  ConsumerGroupRecord,
  ShareGroupRecord,
  StreamsGroupRecord,
} from "../../../common/protocol/records/group_record_types.ts";
import type {
  Moment,
  ShardAppend,
  ShardEffects,
  ShardMarker,
  ShardNotice,
  ShardReply,
  ShardTransaction,
  Token,
} from "../shard.ts";
import type { TopicsImage } from "../../../common/metadata/image.ts";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import type { ConsumerGroupDescribeResponse } from "../../../common/protocol/messages/69_consumer_group_describe.ts";
import type { ShareRequest, ShareResponse } from "./share/types.ts";
import type { DeleteGroupsResponse } from "../../../common/protocol/messages/42_delete_groups.ts";
import type { DescribeGroupsResponse } from "../../../common/protocol/messages/15_describe_groups.ts";
import type { HeartbeatRequest, HeartbeatResponse } from "../../../common/protocol/messages/12_heartbeat.ts";
import type { JoinGroupRequest, JoinGroupResponse } from "../../../common/protocol/messages/11_join_group.ts";
import type {
  LeaveGroupRequest,
  LeaveGroupResponse,
} from "../../../common/protocol/messages/13_leave_group.ts";
import type { ListGroupsResponse } from "../../../common/protocol/messages/16_list_groups.ts";
import type {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from "../../../common/protocol/messages/08_offset_commit.ts";
import type {
  OffsetDeleteRequest,
  OffsetDeleteResponse,
} from "../../../common/protocol/messages/47_offset_delete.ts";
import type {
  OffsetFetchRequest,
  OffsetFetchResponse,
} from "../../../common/protocol/messages/09_offset_fetch.ts";
import type {
  TxnOffsetCommitRequest,
  TxnOffsetCommitResponse,
} from "../../../common/protocol/messages/28_txn_offset_commit.ts";
import type { SyncGroupRequest, SyncGroupResponse } from "../../../common/protocol/messages/14_sync_group.ts";
import type {
  GroupMetadataKey,
  GroupMetadataValue,
  OffsetCommitKey,
  OffsetCommitValue,
} from "../../../common/protocol/records/groups/offsets.ts";
import type { AssignedGroupState } from "./assigned/assigned_group.ts";
import type { StreamsRequest, StreamsResponse, StreamsSettings } from "./streams/types.ts";
import type { ActivityEvent } from "./activity/events.ts";

export type { Moment, Token };

/** The configuration of the group coordinator; each field matches the Kafka config of the same name. */
export interface GroupConfig {
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  readonly initialRebalanceDelayMs: number;
  readonly maxSize: number;
  /**
   * `max.message.bytes` of `__consumer_offsets`. It limits the size of a classic group, because one record holds the
   * metadata of all members.
   */
  readonly maxRecordBytes: number;
  /** How long a new member may wait for its first JoinGroup response before it counts as gone. */
  readonly newMemberJoinTimeoutMs: number;
  /** `offset.metadata.max.bytes`, counted in UTF-16 units as Kafka does. */
  readonly offsetMetadataMaxBytes: number;
  /** `offsets.commit.timeout.ms`: how long a response waits for its append to commit. */
  readonly offsetsCommitTimeoutMs: number;
  /** `offsets.retention.minutes`, in milliseconds. */
  readonly offsetsRetentionMs: number;
  readonly offsetsRetentionCheckIntervalMs: number;
  /** The wall-clock time before which the retention period of a group's offsets in a topic does not start; -1 for none. */
  readonly offsetsHeldUntilMs: (groupId: string, topic: string) => number;
  /** Whether only a transaction or an importer may change the offsets that a group has stored for a topic. */
  readonly isProtected: (groupId: string, topic: string) => boolean;
  /**
   * Whether a client is the importer or a local client, if the offsets of `topic` are being imported; otherwise null.
   */
  readonly commitOriginOf: (clientId: string | null, topic: string) => "importer" | "local" | null;
  readonly consumer: ConsumerGroupConfig;
  readonly share: ShareGroupConfig;
  readonly streams: StreamsGroupConfig;
}

/** The configuration of streams groups; settings that take a group id may be overridden per group. */
export interface StreamsGroupConfig extends GroupTimes {
  /** `group.streams.max.size` */
  readonly maxSize: number;
  settingsOf(groupId: string): StreamsSettings;
}

/** The configuration of share groups; settings that take a group id may be overridden per group. */
export interface ShareGroupConfig extends GroupTimes {
  /** `group.share.max.size` */
  readonly maxSize: number;
  /**
   * How long to wait for the share coordinator to change a partition's state
   * (`group.share.initialize.retry.interval.ms`).
   */
  readonly stateTimeoutMs: number;
}

/** The time settings of groups in which the coordinator assigns the partitions. */
export interface GroupTimes {
  sessionTimeoutMs(groupId: string): number;
  heartbeatIntervalMs(groupId: string): number;
  assignmentIntervalMs(groupId: string): number;
}

/** The configuration of consumer-protocol groups; settings that take a group id may be overridden per group. */
export interface ConsumerGroupConfig extends GroupTimes {
  /** `group.consumer.assignors`: the assignors that members may request; the first is the default. */
  readonly assignors: readonly string[];
  /** `group.consumer.max.size` */
  readonly maxSize: number;
  /** `group.consumer.migration.policy`: whether groups may change their protocol while they have members. */
  readonly migrates: { readonly up: boolean; readonly down: boolean };
  /** `group.consumer.regex.refresh.interval.ms` */
  readonly patternRefreshMs: number;
}

/** Generates the random part of a new member id: a UUID in its 36-character form. */
export type MemberIdSource = () => string;

/** The sender of a request. */
export interface GroupRequestContext {
  /** The version of the request; some responses depend on it. */
  readonly apiVersion: number;
  /** The client id of the request header; empty when null. */
  readonly clientId: string;
  /** The client's address as Kafka writes it: "/" and the IP address. */
  readonly clientHost: string;
}

/** One group of an OffsetFetch request; versions 0 to 7 request a single group. */
export type OffsetFetchGroup = OffsetFetchRequest["groups"][number];
/** The result for one group of an OffsetFetch request. */
export type OffsetFetchGroupResult = NonNullable<OffsetFetchResponse["groups"]>[number];
/** The result for one group of a DescribeGroups request. */
export type DescribedGroup = DescribeGroupsResponse["groups"][number];
/** The result for one group of a ListGroups request. */
export type ListedGroup = ListGroupsResponse["groups"][number];
/** The result for one group of a DeleteGroups request. */
export type DeletedGroup = DeleteGroupsResponse["results"][number];

/** A deleted topic. Offsets for another topic with the same name but a different id are kept. */
export interface DeletedTopic {
  readonly name: string;
  readonly topicId: string;
}

/** The result for one group of a ConsumerGroupDescribe request. */
export type DescribedConsumerGroup = ConsumerGroupDescribeResponse["groups"][number];

/** The client requests that a shard of the group coordinator handles. */
export type GroupRequest =
  | { type: "joinGroup"; token: Token; context: GroupRequestContext; request: JoinGroupRequest }
  | { type: "syncGroup"; token: Token; context: GroupRequestContext; request: SyncGroupRequest }
  | { type: "heartbeat"; token: Token; context: GroupRequestContext; request: HeartbeatRequest }
  | { type: "leaveGroup"; token: Token; context: GroupRequestContext; request: LeaveGroupRequest }
  | { type: "offsetCommit"; token: Token; context: GroupRequestContext; request: OffsetCommitRequest }
  /** A transactional offset commit; `transaction` identifies the producer's transaction. */
  | {
    type: "txnOffsetCommit";
    token: Token;
    context: GroupRequestContext;
    request: TxnOffsetCommitRequest;
    transaction: ShardTransaction;
  }
  /** Commits offsets of a deleted topic, even if the group has members. The response has only an error code. */
  | {
    type: "restoreOffsets";
    token: Token;
    groupId: string;
    topic: string;
    topicId: Uuid;
    offsets: RestoreOffsetsRequest["offsets"];
  }
  /** Commits or aborts a transaction. The transaction may have pending offset commits in this shard. */
  | { type: "endTransaction"; token: Token; marker: ShardMarker }
  | { type: "offsetFetch"; token: Token; group: OffsetFetchGroup; requireStable: boolean }
  | { type: "offsetDelete"; token: Token; request: OffsetDeleteRequest }
  /** Empties a group of any type at once. The response has only an error code. */
  | { type: "removeAllMembers"; token: Token; groupId: string; reason: string }
  /** Makes the members of a classic group join again. The response has only an error code. */
  | { type: "startRebalance"; token: Token; groupId: string; reason: string }
  | { type: "deleteGroups"; token: Token; groupIds: readonly string[] }
  | {
    type: "listGroups";
    token: Token;
    statesFilter: readonly string[];
    typesFilter: readonly string[];
  }
  | { type: "describeGroups"; token: Token; context: GroupRequestContext; groupIds: readonly string[] }
  | ConsumerHeartbeat
  | ShareRequest
  | StreamsRequest
  | { type: "describeConsumerGroups"; token: Token; groupIds: readonly string[]; topics: TopicsImage };

/** Selects the {@link GroupRequest} variant with the given `type`. */
export type RequestOf<Type extends GroupRequest["type"]> = Extract<GroupRequest, { readonly type: Type }>;

/** A ConsumerGroupHeartbeat request, together with the results of pattern matching. */
export interface ConsumerHeartbeat {
  readonly type: "consumerHeartbeat";
  readonly token: Token;
  readonly context: GroupRequestContext;
  readonly request: ConsumerGroupHeartbeatRequest;
  /** The matching topics for each pattern. The patterns are those that {@link GroupShard.patternsToMatch} returned. */
  readonly matches: ReadonlyMap<string, readonly string[]>;
  /**
   * Changes whenever the result of pattern matching may change: after topics are created or deleted, and after
   * permissions change.
   */
  readonly topicsVersion: number;
}

export type GroupEvent =
  | GroupRequest
  | ShardNotice
  | { type: "topicsDeleted"; topics: readonly DeletedTopic[] };

export type Reply = ShardReply<GroupResponse>;

export type GroupResponse =
  | JoinGroupResponse
  | SyncGroupResponse
  | HeartbeatResponse
  | LeaveGroupResponse
  | OffsetCommitResponse
  | TxnOffsetCommitResponse
  /** The response to an "endTransaction" request. */
  | { readonly errorCode: number }
  | OffsetFetchGroupResult
  | OffsetDeleteResponse
  | { readonly results: readonly DeletedGroup[] }
  | { readonly errorCode: number; readonly groups: readonly ListedGroup[] }
  | { readonly groups: readonly DescribedGroup[] }
  | ConsumerGroupHeartbeatResponse
  | ShareResponse
  | StreamsResponse
  | { readonly groups: readonly DescribedConsumerGroup[] };

/** A record of `__consumer_offsets`. A null value is a tombstone. `valueVersion` is the version to encode. */
export type GroupRecord =
  | {
    readonly type: "offsetCommit";
    readonly key: OffsetCommitKey;
    readonly value: OffsetCommitValue | null;
    readonly valueVersion: number;
  }
  | {
    readonly type: "groupMetadata";
    readonly key: GroupMetadataKey;
    readonly value: GroupMetadataValue | null;
    readonly valueVersion: number;
  }
  | ConsumerGroupRecord
  | ShareGroupRecord
  | StreamsGroupRecord;

export type Append = ShardAppend<GroupRecord>;

/** A change of a group's state, for logs and metrics. */
export interface Transition {
  readonly groupId: string;
  readonly from: ClassicGroupState;
  readonly to: ClassicGroupState;
  readonly generationId: number;
  /** A short reason for the state change. */
  readonly reason: string;
}

/** The output of one step of the shard: the actions that its caller must carry out. */
export interface Effects extends ShardEffects<GroupRecord, GroupResponse> {
  readonly transitions: readonly Transition[];
  readonly activity: readonly ActivityEvent[];
  /**
   * The ids of groups whose join or assignment was rejected because the group's record would exceed the log's size
   * limit.
   */
  readonly tooLarge: readonly string[];
}

/** The state of a group of any kind. */
export type GroupState = ClassicGroupState | AssignedGroupState;

/** The states of a classic group under the names that DescribeGroups and ListGroups show. */
export type ClassicGroupState =
  | "Empty"
  | "PreparingRebalance"
  | "CompletingRebalance"
  | "Stable"
  | "Dead";

/** Partitions by the id of their topic. */
export type Assignment = ReadonlyMap<Uuid, readonly number[]>;
