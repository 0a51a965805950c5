/** Finds the consumer group and the member of a heartbeat. The errors have Kafka's messages. */

import type { Uuid } from "../../../../common/core/ids.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../../common/protocol/messages/68_consumer_group_heartbeat.ts";
import type { Held } from "../assigned/member.ts";
import { findJoining, findSender, findStaying, type FoundMember } from "../assigned/membership.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";
import { groupTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import { ConsumerGroup, type ConsumerMember } from "./consumer_group.ts";
import { type FoundGroup, upgraded } from "./changeover/changeover.ts";
import type { NamedPartitions } from "./changeover/embedded.ts";

/** A member and its group, in their state before the heartbeat. */
export interface Admitted extends FoundGroup, FoundMember<ConsumerMember> {}

/** Finds and validates the group and the member of a heartbeat that is not a leave request. */
export function admit(shard: GroupShardState, request: ConsumerGroupHeartbeatRequest): Admitted | Refusal {
  const { groupId, memberEpoch, instanceId, topicPartitions } = request;
  const found = memberEpoch === 0 ? groupToJoin(shard, groupId) : groupOf(shard, groupId);
  if (isRefusal(found)) return found;
  const member = memberEpoch === 0
    ? findJoining(
      found.group,
      { memberId: request.memberId || shard.newUuid(), instanceId },
      shard.config.consumer,
    )
    : findStaying(found.group, request, topicPartitions && heldOf(topicPartitions));
  return isRefusal(member) ? member : { ...found, ...member };
}

export function heldOf(named: NamedPartitions): Held<Uuid> {
  return named.map(({ topicId, partitions }) => [topicId, partitions]);
}

/** Finds the member that leaves its group with this heartbeat. */
export function findLeaving(
  shard: GroupShardState,
  request: ConsumerGroupHeartbeatRequest,
): Pick<Admitted, "group" | "member"> | Refusal {
  const found = groupOf(shard, request.groupId, `Group ${request.groupId} not found.`);
  if (isRefusal(found)) return found;
  const member = findSender(found.group, request);
  return isRefusal(member) ? member : { group: found.group, member };
}

/**
 * Returns the group for a joining member. A new group, or one converted from a classic group, exists in the shard only
 * after the caller's records are committed.
 */
function groupToJoin(shard: GroupShardState, groupId: string): FoundGroup | Refusal {
  if (!shard.groups.has(groupId)) return { group: new ConsumerGroup(groupId), begins: [] };
  const classic = shard.groupOf(groupId, "classic");
  if (classic === undefined) return groupOf(shard, groupId);
  if (classic.state === "Empty") {
    return { group: new ConsumerGroup(groupId), begins: classic.persisted ? [groupTombstone(groupId)] : [] };
  }
  return upgraded(shard, classic);
}

function groupOf(shard: GroupShardState, groupId: string, missing = `Consumer group ${groupId} not found.`) {
  const group = shard.groupOf(groupId, "consumer");
  if (group !== undefined) return { group, begins: [] };
  if (!shard.groups.has(groupId)) return refuse(shard.errorForMemberOf(groupId), missing);
  return refuse(ErrorCode.GROUP_ID_NOT_FOUND, `Group ${groupId} is not a consumer group.`);
}
