/** Builds and applies the `__consumer_offsets` records of a consumer group. */

import type { Long } from "../../../../common/core/bytes/long.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { ConsumerGroupRecord } from "../../../../common/protocol/records/group_record_types.ts";
import type {
  ConsumerGroupCurrentMemberAssignmentValue,
  ConsumerGroupMemberMetadataValue,
} from "../../../../common/protocol/records/groups/consumer_group.ts";
import { NOTHING_YET, type Owned } from "../assigned/member.ts";
import type { Assignment } from "../types.ts";
import type { ConsumerGroup, ConsumerMember, MatchedPattern } from "./consumer_group.ts";

export function groupRecord(groupId: string, epoch: number, metadataHash: Long): ConsumerGroupRecord {
  return { type: "consumerGroup", key: { groupId }, value: { epoch, metadataHash, unusedTopics: [] } };
}

export function targetsRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): ConsumerGroupRecord {
  return { type: "targets", key: { groupId }, value: { assignmentEpoch, assignmentTimestamp } };
}

export function targetRecord(groupId: string, memberId: string, target: Assignment): ConsumerGroupRecord {
  const topicPartitions = Array.from(
    target,
    ([topicId, partitions]) => ({ topicId, partitions: [...partitions] }),
  );
  return { type: "target", key: { groupId, memberId }, value: { topicPartitions } };
}

export function patternRecord(
  groupId: string,
  pattern: string,
  matched: MatchedPattern,
): ConsumerGroupRecord {
  const { topics, timestampMs } = matched;
  return {
    type: "pattern",
    key: { groupId, regularExpression: pattern },
    // Kafka stores in `version` the version of the metadata against which it matched the pattern. Sluice writes 0, so
    // that a Kafka broker that loads this record matches the pattern again.
    value: { topics: [...topics], version: 0, timestamp: timestampMs },
  };
}

/** The record of a member's identity and subscription. */
export function memberRecord(groupId: string, member: ConsumerMember): ConsumerGroupRecord {
  const { memberId, instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs } = member;
  return {
    type: "member",
    key: { groupId, memberId },
    value: {
      instanceId,
      rackId,
      clientId,
      clientHost,
      rebalanceTimeoutMs,
      subscribedTopicNames: [...member.topicNames],
      subscribedTopicRegex: member.pattern,
      serverAssignor: member.assignor,
      classicMemberMetadata: member.classic === null ? null : {
        sessionTimeoutMs: member.classic.sessionTimeoutMs,
        supportedProtocols: [...member.classic.protocols],
      },
    },
  };
}

/** The record of a member's current assignment and state. */
export function currentRecord(groupId: string, member: ConsumerMember): ConsumerGroupRecord {
  return {
    type: "current",
    key: { groupId, memberId: member.memberId },
    value: {
      memberEpoch: member.epoch,
      previousMemberEpoch: member.previousEpoch,
      state: member.state,
      assignedPartitions: storedPartitions(member.assigned),
      partitionsPendingRevocation: storedPartitions(member.revoking),
    },
  };
}

function storedPartitions(owned: Owned) {
  return Array.from(owned, ([topicId, partitions]) => ({
    topicId,
    partitions: [...partitions.keys()],
    assignmentEpochs: [...partitions.values()],
  }));
}

/** Applies a committed record to its group. */
export function applyToGroup(group: ConsumerGroup, record: ConsumerGroupRecord): void {
  switch (record.type) {
    case "consumerGroup":
      group.epoch = record.value?.epoch ?? 1;
      group.metadataHash = record.value?.metadataHash ?? 0;
      return;
    case "partitionMetadata":
      group.hasPartitionMetadata = record.value !== null;
      return;
    case "targets":
      group.assignmentEpoch = record.value?.assignmentEpoch ?? 0;
      group.assignmentTimestampMs = record.value?.assignmentTimestamp ?? 0;
      return;
    case "target":
      if (record.value === null) return void group.targets.delete(record.key.memberId);
      return void group.targets.set(
        record.key.memberId,
        new Map(record.value.topicPartitions.map(({ topicId, partitions }) => [topicId, partitions])),
      );
    case "member":
      return applyMember(group, record.key.memberId, record.value);
    case "current":
      return applyCurrent(group, record.key.memberId, record.value);
    case "pattern": {
      const { key: { regularExpression }, value } = record;
      if (value === null) return void group.patterns.delete(regularExpression);
      group.patterns.set(regularExpression, {
        topics: value.topics,
        timestampMs: value.timestamp,
        topicsVersion: null,
      });
    }
  }
}

function applyMember(
  group: ConsumerGroup,
  memberId: string,
  value: ConsumerGroupMemberMetadataValue | null,
): void {
  if (value === null) return group.removeMember(memberId);
  const { instanceId, rackId, clientId, clientHost, rebalanceTimeoutMs } = value;
  const classic = value.classicMemberMetadata;
  group.setMember({
    // Starts from a blank member if the member does not exist yet. In a compacted log, a member's records can come in
    // any order.
    ...group.members.get(memberId) ?? group.blankMember(memberId),
    instanceId,
    rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs,
    topicNames: value.subscribedTopicNames,
    pattern: value.subscribedTopicRegex ?? "",
    assignor: value.serverAssignor,
    classic: classic && { sessionTimeoutMs: classic.sessionTimeoutMs, protocols: classic.supportedProtocols },
  });
}

function applyCurrent(
  group: ConsumerGroup,
  memberId: string,
  value: ConsumerGroupCurrentMemberAssignmentValue | null,
): void {
  const member = group.members.get(memberId);
  if (value === null) {
    return member === undefined ? undefined : group.setMember({ ...member, ...NOTHING_YET });
  }
  group.setMember({
    ...member ?? group.blankMember(memberId),
    epoch: value.memberEpoch,
    previousEpoch: value.previousMemberEpoch,
    state: value.state,
    assigned: readPartitions(value.assignedPartitions, value.memberEpoch),
    revoking: readPartitions(value.partitionsPendingRevocation, value.memberEpoch),
  });
}

/**
 * Reads a member's partitions from its record, each with the epoch in which it was assigned. Kafka before 4.3 did not
 * store these epochs. For such records the member epoch is used, which is never lower than the real value.
 */
function readPartitions(
  topics: ConsumerGroupCurrentMemberAssignmentValue["assignedPartitions"],
  memberEpoch: number,
): Owned {
  return new Map<Uuid, Map<number, number>>(topics.map(({ topicId, partitions, assignmentEpochs }) => [
    topicId,
    new Map(partitions.map((partition, index) => [partition, assignmentEpochs?.[index] ?? memberEpoch])),
  ]));
}
