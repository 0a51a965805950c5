/** The `__consumer_offsets` record types that store a share group (KIP-932), all in version 0. */

import type { Uuid } from "../../../core/ids.ts";
import * as messages from "../../../protocol/records/groups/share_group.ts";
import type { Decoded } from "../../../protocol/schema.ts";
import type { Assignment, GroupRecord } from "../types.ts";

/** The key and value schemas of each record type. `prefix` is Kafka's type number, which is written before the key. */
export const shareRecordTypes = {
  shareMember: {
    prefix: 10,
    key: messages.shareGroupMemberMetadataKey,
    value: messages.shareGroupMemberMetadataValue,
  },
  shareGroup: { prefix: 11, key: messages.shareGroupMetadataKey, value: messages.shareGroupMetadataValue },
  shareTargets: {
    prefix: 12,
    key: messages.shareGroupTargetAssignmentMetadataKey,
    value: messages.shareGroupTargetAssignmentMetadataValue,
  },
  shareTarget: {
    prefix: 13,
    key: messages.shareGroupTargetAssignmentMemberKey,
    value: messages.shareGroupTargetAssignmentMemberValue,
  },
  shareCurrent: {
    prefix: 14,
    key: messages.shareGroupCurrentMemberAssignmentKey,
    value: messages.shareGroupCurrentMemberAssignmentValue,
  },
  sharePartitions: {
    prefix: 15,
    key: messages.shareGroupStatePartitionMetadataKey,
    value: messages.shareGroupStatePartitionMetadataValue,
  },
} as const;

type Types = typeof shareRecordTypes;

/** A key with its value; a null value is a tombstone. */
export type ShareGroupRecord = {
  [T in keyof Types]: {
    readonly type: T;
    readonly key: Decoded<Types[T]["key"]>;
    readonly value: Decoded<Types[T]["value"]> | null;
  };
}[keyof Types];

export function isShareRecord(record: GroupRecord): record is ShareGroupRecord {
  return record.type in shareRecordTypes;
}

/** An assignment in the format of records and responses. */
export function listOf(assignment: Assignment): { topicId: Uuid; partitions: number[] }[] {
  return Array.from(assignment, ([topicId, partitions]) => ({ topicId, partitions: [...partitions] }));
}

export function assignmentOf(
  topics: readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[] = [],
): Assignment {
  return new Map(topics.map(({ topicId, partitions }) => [topicId, partitions.toSorted((a, b) => a - b)]));
}

export function memberTombstones(groupId: string, memberId: string): ShareGroupRecord[] {
  const key = { groupId, memberId };
  return [
    { type: "shareCurrent", key, value: null },
    { type: "shareTarget", key, value: null },
    { type: "shareMember", key, value: null },
  ];
}
