/** The `__consumer_offsets` record types that store a share group (KIP-932), all in version 0. */

import type { Uuid } from "../../../../common/core/ids.ts";
import { type ShareGroupRecord, shareRecordTypes } from "../../../../common/protocol/records/group_record_types.ts";
import type { Assignment, GroupRecord } from "../types.ts";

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
