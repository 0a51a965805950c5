/**
 * Identifies the member that sent a heartbeat, and checks whether the heartbeat is allowed. The errors have Kafka's
 * messages.
 */

import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { ConsumerGroupHeartbeatRequest } from "../../../protocol/messages/68_consumer_group_heartbeat.ts";
import { groupTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import { AWAY_EPOCH, blankMember, ConsumerGroup, type ConsumerMember, type Owned } from "./consumer_group.ts";
import { upgraded } from "./changeover/changeover.ts";
import { type FoundGroup, isRefusal, type Refusal, refuse } from "./refusals.ts";
import type { NamedPartitions } from "./assignment/reconcile.ts";

/** A member and its group, in their state before the heartbeat. */
export interface Admitted extends FoundGroup {
  readonly member: ConsumerMember;
  /**
   * True if the group has no member with this member id yet. It is also true for a static member that returns with a
   * new member id.
   */
  readonly isNew: boolean;
  /** The static member that this member replaces. */
  readonly replaces: ConsumerMember | null;
}

/** Finds and validates the group and the member of a heartbeat that is not a leave request. */
export function admit(shard: GroupShardState, request: ConsumerGroupHeartbeatRequest): Admitted | Refusal {
  const { groupId, memberEpoch, instanceId } = request;
  const found = memberEpoch === 0 ? groupToJoin(shard, groupId) : groupOf(shard, groupId);
  if (isRefusal(found)) return found;
  const { group, begins } = found;
  if (memberEpoch === 0) {
    const memberId = request.memberId === "" ? shard.newUuid() : request.memberId;
    const joining = findJoining(shard, group, { memberId, instanceId, isClassic: false });
    return isRefusal(joining) ? joining : { ...joining, begins };
  }
  const member = instanceId === null ? group.members.get(request.memberId) : group.ofInstance(instanceId);
  const refusal = checkStaying(group, member, request);
  return refusal ?? { group, member: member!, isNew: false, replaces: null, begins };
}

/**
 * Finds the previous state of a joining member. The member may be new, may be rejoining, or may be replacing a static
 * member.
 */
export function findJoining(
  shard: GroupShardState,
  group: ConsumerGroup,
  { memberId, instanceId, isClassic }: {
    readonly memberId: string;
    readonly instanceId: string | null;
    /** Whether the member uses the classic protocol. */
    readonly isClassic: boolean;
  },
): Omit<Admitted, "begins"> | Refusal {
  const known = group.members.get(memberId);
  const sameInstance = instanceId === null ? undefined : group.ofInstance(instanceId);
  const { maxSize } = shard.config.consumer;
  if (group.members.size >= maxSize && known === undefined && sameInstance === undefined) {
    return refuse(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `The consumer group has reached its maximum capacity of ${maxSize} members.`,
    );
  }
  const member = instanceId === null ? known : sameInstance;
  if (member === undefined) return { group, member: blankMember(memberId), isNew: true, replaces: null };
  if (instanceId === null) return { group, member, isNew: false, replaces: null };
  // Rejects the join if another member still holds this instance id. Skips this check if either member uses the classic
  // protocol, because a classic static member restarts without leaving the group first.
  if (member.epoch !== AWAY_EPOCH && member.classic === null && !isClassic) {
    return refuse(
      ErrorCode.UNRELEASED_INSTANCE_ID,
      `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is ` +
        `owned by ${member.memberId} member.`,
    );
  }
  const again = { ...member, memberId, epoch: 0, previousEpoch: 0 };
  const isSame = member.memberId === memberId;
  return { group, member: again, isNew: !isSame, replaces: isSame ? null : member };
}

/** Finds the member that leaves its group with this heartbeat. */
export function findLeaving(
  shard: GroupShardState,
  request: ConsumerGroupHeartbeatRequest,
): Pick<Admitted, "group" | "member"> | Refusal {
  const { groupId, memberId, instanceId } = request;
  const found = groupOf(shard, groupId, `Group ${groupId} not found.`);
  if (isRefusal(found)) return found;
  const { group } = found;
  const member = instanceId === null ? group.members.get(memberId) : group.ofInstance(instanceId);
  if (member === undefined) return unknownMember(group, request);
  if (member.memberId !== memberId) return fencedInstance(member, request);
  return { group, member };
}

/**
 * Returns the group for a joining member, creating it if needed. An existing classic group is converted to a consumer
 * group.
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
  const errorMessage = shard.groups.has(groupId) ? `Group ${groupId} is not a consumer group.` : missing;
  return refuse(ErrorCode.GROUP_ID_NOT_FOUND, errorMessage);
}

function checkStaying(
  group: ConsumerGroup,
  member: ConsumerMember | undefined,
  request: ConsumerGroupHeartbeatRequest,
): Refusal | null {
  if (member === undefined) return unknownMember(group, request);
  if (member.memberId !== request.memberId) return fencedInstance(member, request);
  const { memberEpoch, topicPartitions } = request;
  if (memberEpoch === member.epoch) return null;
  // A member that missed the last heartbeat response still sends its previous epoch. That epoch is accepted if the
  // member owns no partitions outside its current assignment.
  if (
    memberEpoch === member.previousEpoch && memberEpoch < member.epoch &&
    holdsOnly(topicPartitions, member.assigned)
  ) {
    return null;
  }
  const compared = memberEpoch > member.epoch ? "greater" : "smaller";
  return refuse(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The consumer group member has a ${compared} member epoch (${memberEpoch}) than the one known by the group ` +
      `coordinator (${member.epoch}). The member must abandon all its partitions and rejoin.`,
  );
}

function unknownMember(
  group: ConsumerGroup,
  { memberId, instanceId }: ConsumerGroupHeartbeatRequest,
): Refusal {
  return refuse(
    ErrorCode.UNKNOWN_MEMBER_ID,
    instanceId === null
      ? `Member ${memberId} is not a member of group ${group.groupId}.`
      : `Instance id ${instanceId} is unknown.`,
  );
}

function fencedInstance(
  { memberId }: ConsumerMember,
  request: ConsumerGroupHeartbeatRequest,
): Refusal {
  return refuse(
    ErrorCode.FENCED_INSTANCE_ID,
    `Static member ${request.memberId} with instance id ${request.instanceId} was fenced by member ${memberId}.`,
  );
}

function holdsOnly(held: NamedPartitions | null, assigned: Owned): boolean {
  if (held === null) return false;
  return held.every(({ topicId, partitions }) => partitions.every((one) => assigned.get(topicId)?.has(one)));
}
