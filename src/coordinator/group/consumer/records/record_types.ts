/** The `__consumer_offsets` record types that store a consumer group (KIP-848), all in version 0. */

import * as messages from "../../../../protocol/records/groups/consumer_group.ts";
import type { Decoded } from "../../../../protocol/schema.ts";

/** The key and value schemas of each record type. `prefix` is Kafka's type number, which is written before the key. */
export const consumerRecordTypes = {
  consumerGroup: {
    prefix: 3,
    key: messages.consumerGroupMetadataKey,
    value: messages.consumerGroupMetadataValue,
  },
  partitionMetadata: {
    prefix: 4,
    key: messages.consumerGroupPartitionMetadataKey,
    value: messages.consumerGroupPartitionMetadataValue,
  },
  member: {
    prefix: 5,
    key: messages.consumerGroupMemberMetadataKey,
    value: messages.consumerGroupMemberMetadataValue,
  },
  targets: {
    prefix: 6,
    key: messages.consumerGroupTargetAssignmentMetadataKey,
    value: messages.consumerGroupTargetAssignmentMetadataValue,
  },
  target: {
    prefix: 7,
    key: messages.consumerGroupTargetAssignmentMemberKey,
    value: messages.consumerGroupTargetAssignmentMemberValue,
  },
  current: {
    prefix: 8,
    key: messages.consumerGroupCurrentMemberAssignmentKey,
    value: messages.consumerGroupCurrentMemberAssignmentValue,
  },
  pattern: {
    prefix: 16,
    key: messages.consumerGroupRegularExpressionKey,
    value: messages.consumerGroupRegularExpressionValue,
  },
} as const;

type Types = typeof consumerRecordTypes;

/** A key with its value; a null value is a tombstone. */
export type ConsumerGroupRecord = {
  [T in keyof Types]: {
    readonly type: T;
    readonly key: Decoded<Types[T]["key"]>;
    readonly value: Decoded<Types[T]["value"]> | null;
  };
}[keyof Types];
