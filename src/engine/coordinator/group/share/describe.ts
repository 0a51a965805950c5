/** ShareGroupDescribe (KIP-932): the members of a share group and their partitions. */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import { describeConsumerError, named } from "../consumer/describe.ts";
import { isRefusal } from "../../refusal.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { RequestOf } from "../types.ts";
import { findShareGroup } from "./state_changes.ts";
import type { DescribedShareGroup } from "./types.ts";

export function stepDescribeShareGroup(
  shard: GroupShardState,
  { token, groupId, wantsTopicNames }: RequestOf<"describeShareGroup">,
): void {
  const group = findShareGroup(shard, groupId);
  if (isRefusal(group)) {
    return shard.reply(token, describeShareError(groupId, group.errorCode, group.errorMessage));
  }
  shard.reply(token, {
    errorCode: ErrorCode.NONE,
    groupId,
    groupState: group.state,
    groupEpoch: group.epoch,
    assignmentEpoch: group.assignmentEpoch,
    assignorName: "simple",
    ...wantsTopicNames && { topicNames: [...group.topicNames] },
    members: Array.from(
      wantsTopicNames ? [] : group.members.values(),
      ({ memberId, rackId, clientId, clientHost, ...member }) => ({
        memberId,
        rackId,
        clientId,
        clientHost,
        memberEpoch: member.epoch,
        subscribedTopicNames: member.topicNames,
        assignment: named(member.assigned, shard.topics!),
      }),
    ),
  });
}

/** Builds the ShareGroupDescribe result for a group that has an error. */
export function describeShareError(
  groupId: string,
  errorCode: number,
  errorMessage: string | null = null,
): DescribedShareGroup {
  return { ...describeConsumerError(groupId, errorCode, errorMessage), members: [] };
}
