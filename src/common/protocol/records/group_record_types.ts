/**
 * The `__consumer_offsets` record types that store consumer groups (KIP-848), share groups (KIP-932) and streams groups
 * (KIP-1071). They all have only version 0.
 */

import type { Decoded, Message } from "../schema.ts";
import * as consumer from "./groups/consumer_group.ts";
import * as share from "./groups/share_group.ts";
import * as streams from "./groups/streams_group.ts";

export interface RecordType {
  /** Kafka's type number, which is written before the key. */
  readonly prefix: number;
  readonly key: Message;
  readonly value: Message;
}

/** A key with its value; a null value is a tombstone. */
type RecordOf<Types extends Readonly<Record<string, RecordType>>> = {
  [T in keyof Types]: {
    readonly type: T;
    readonly key: Decoded<Types[T]["key"]>;
    readonly value: Decoded<Types[T]["value"]> | null;
  };
}[keyof Types];

const consumerRecordTypes = {
  consumerGroup: {
    prefix: 3,
    key: consumer.consumerGroupMetadataKey,
    value: consumer.consumerGroupMetadataValue,
  },
  partitionMetadata: {
    prefix: 4,
    key: consumer.consumerGroupPartitionMetadataKey,
    value: consumer.consumerGroupPartitionMetadataValue,
  },
  member: {
    prefix: 5,
    key: consumer.consumerGroupMemberMetadataKey,
    value: consumer.consumerGroupMemberMetadataValue,
  },
  targets: {
    prefix: 6,
    key: consumer.consumerGroupTargetAssignmentMetadataKey,
    value: consumer.consumerGroupTargetAssignmentMetadataValue,
  },
  target: {
    prefix: 7,
    key: consumer.consumerGroupTargetAssignmentMemberKey,
    value: consumer.consumerGroupTargetAssignmentMemberValue,
  },
  current: {
    prefix: 8,
    key: consumer.consumerGroupCurrentMemberAssignmentKey,
    value: consumer.consumerGroupCurrentMemberAssignmentValue,
  },
  pattern: {
    prefix: 16,
    key: consumer.consumerGroupRegularExpressionKey,
    value: consumer.consumerGroupRegularExpressionValue,
  },
} as const;

export const shareRecordTypes = {
  shareMember: {
    prefix: 10,
    key: share.shareGroupMemberMetadataKey,
    value: share.shareGroupMemberMetadataValue,
  },
  shareGroup: { prefix: 11, key: share.shareGroupMetadataKey, value: share.shareGroupMetadataValue },
  shareTargets: {
    prefix: 12,
    key: share.shareGroupTargetAssignmentMetadataKey,
    value: share.shareGroupTargetAssignmentMetadataValue,
  },
  shareTarget: {
    prefix: 13,
    key: share.shareGroupTargetAssignmentMemberKey,
    value: share.shareGroupTargetAssignmentMemberValue,
  },
  shareCurrent: {
    prefix: 14,
    key: share.shareGroupCurrentMemberAssignmentKey,
    value: share.shareGroupCurrentMemberAssignmentValue,
  },
  sharePartitions: {
    prefix: 15,
    key: share.shareGroupStatePartitionMetadataKey,
    value: share.shareGroupStatePartitionMetadataValue,
  },
} as const;

export const streamsRecordTypes = {
  streamsGroup: {
    prefix: 17,
    key: streams.streamsGroupMetadataKey,
    value: streams.streamsGroupMetadataValue,
  },
  streamsMember: {
    prefix: 19,
    key: streams.streamsGroupMemberMetadataKey,
    value: streams.streamsGroupMemberMetadataValue,
  },
  streamsTargets: {
    prefix: 20,
    key: streams.streamsGroupTargetAssignmentMetadataKey,
    value: streams.streamsGroupTargetAssignmentMetadataValue,
  },
  streamsTarget: {
    prefix: 21,
    key: streams.streamsGroupTargetAssignmentMemberKey,
    value: streams.streamsGroupTargetAssignmentMemberValue,
  },
  streamsCurrent: {
    prefix: 22,
    key: streams.streamsGroupCurrentMemberAssignmentKey,
    value: streams.streamsGroupCurrentMemberAssignmentValue,
  },
  streamsTopology: {
    prefix: 23,
    key: streams.streamsGroupTopologyKey,
    value: streams.streamsGroupTopologyValue,
  },
} as const;

export const groupRecordTypes = { ...consumerRecordTypes, ...shareRecordTypes, ...streamsRecordTypes };

export type ConsumerGroupRecord = RecordOf<typeof consumerRecordTypes>;
export type ShareGroupRecord = RecordOf<typeof shareRecordTypes>;
export type StreamsGroupRecord = RecordOf<typeof streamsRecordTypes>;
