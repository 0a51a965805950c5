/** ConsumerGroupDescribe (KIP-848): the members of consumer groups, with their current and target assignments. */

import type { Uuid } from "../../../../common/core/ids.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { DescribedConsumerGroup, RequestOf } from "../types.ts";
import { NO_PARTITIONS } from "../assigned/member.ts";
import type { ConsumerGroup, ConsumerMember } from "./consumer_group.ts";
import { preferredAssignor } from "./heartbeat.ts";

/** The protocol of a member (KIP-1099). */
const MemberType = { CLASSIC: 0, CONSUMER: 1 } as const;

export function stepDescribeConsumerGroups(
  shard: GroupShardState,
  { token, groupIds, topics }: RequestOf<"describeConsumerGroups">,
): void {
  const groups = groupIds.map((groupId) => {
    const group = shard.groupOf(groupId, "consumer");
    if (group !== undefined) return describe(shard, group, topics);
    const why = shard.groups.has(groupId) ? "is not a consumer group" : "not found";
    return describeConsumerError(groupId, ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} ${why}.`);
  });
  shard.reply(token, { groups });
}

/** Builds the ConsumerGroupDescribe result for a group that has an error. */
export function describeConsumerError(
  groupId: string,
  errorCode: number,
  errorMessage: string | null = null,
): DescribedConsumerGroup {
  const nothing = { groupState: "", groupEpoch: 0, assignmentEpoch: 0, assignorName: "", members: [] };
  return { errorCode, errorMessage, groupId, ...nothing };
}

function describe(shard: GroupShardState, group: ConsumerGroup, topics: TopicsImage): DescribedConsumerGroup {
  const { groupId, state, epoch, assignmentEpoch, members } = group;
  return {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: state,
    groupEpoch: epoch,
    assignmentEpoch,
    assignorName: preferredAssignor(members.values()) ?? shard.config.consumer.assignors[0]!,
    members: Array.from(members.values(), (member) => describeMember(group, member, topics)),
  };
}

function describeMember(
  { targets }: ConsumerGroup,
  member: ConsumerMember,
  topics: TopicsImage,
): DescribedConsumerGroup["members"][number] {
  const { memberId, instanceId, rackId, clientId, clientHost } = member;
  const had = new Map<Uuid, number[]>();
  for (const owned of [member.assigned, member.revoking]) {
    for (const [topicId, partitions] of owned) {
      had.set(topicId, [...had.get(topicId) ?? [], ...partitions.keys()].sort((one, other) => one - other));
    }
  }
  return {
    memberId,
    instanceId,
    rackId,
    clientId,
    clientHost,
    memberEpoch: member.epoch,
    subscribedTopicNames: member.topicNames,
    subscribedTopicRegex: member.pattern,
    assignment: named(had, topics),
    targetAssignment: named(targets.get(memberId) ?? NO_PARTITIONS, topics),
    memberType: member.classic === null ? MemberType.CONSUMER : MemberType.CLASSIC,
  };
}

/** Converts an assignment to the response format, adding topic names. Omits deleted topics. */
export function named(partitions: ReadonlyMap<Uuid, readonly number[]>, topics: TopicsImage) {
  return {
    topicPartitions: Array.from(partitions, ([topicId, ofTopic]) => ({
      topicId,
      topicName: topics.byId.get(topicId)?.name ?? "",
      partitions: [...ofTopic],
    })).filter(({ topicName }) => topicName !== ""),
  };
}
