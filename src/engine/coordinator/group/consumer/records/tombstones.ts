/** The records that delete a consumer group, a member or a pattern. */

import type { ConsumerGroupRecord } from "../../../../../common/protocol/records/group_record_types.ts";
import type { ConsumerGroup } from "../consumer_group.ts";

export function patternTombstone(groupId: string, pattern: string): ConsumerGroupRecord {
  return { type: "pattern", key: { groupId, regularExpression: pattern }, value: null };
}

export function memberTombstones(groupId: string, memberId: string): ConsumerGroupRecord[] {
  const key = { groupId, memberId };
  return [
    { type: "current", key, value: null },
    { type: "target", key, value: null },
    { type: "member", key, value: null },
  ];
}

export function groupTombstones({ groupId, members, patterns, hasPartitionMetadata }: ConsumerGroup) {
  const records: ConsumerGroupRecord[] = [...members.keys()].flatMap((id) => memberTombstones(groupId, id));
  for (const pattern of patterns.keys()) records.push(patternTombstone(groupId, pattern));
  if (hasPartitionMetadata) records.push({ type: "partitionMetadata", key: { groupId }, value: null });
  records.push({ type: "targets", key: { groupId }, value: null });
  records.push({ type: "consumerGroup", key: { groupId }, value: null });
  return records;
}
