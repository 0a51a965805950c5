/**
 * Identifies the member of a consumer or streams group that sent a heartbeat, and checks whether the heartbeat is
 * allowed. The errors have Kafka's messages.
 */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { AssignedGroup } from "./assigned_group.ts";
import { type AssignedMember, AWAY_EPOCH, type Held, holdsOnly } from "./member.ts";
import { isRefusal, type Refusal, refuse } from "../../refusal.ts";

/** The fields of a heartbeat that identify its sender. */
interface Sender {
  readonly memberId: string;
  readonly instanceId: string | null;
}

/** A member in its state before the heartbeat. */
export interface FoundMember<Member> {
  readonly member: Member;
  /**
   * True if the group has no member with this member id yet. It is also true for a static member that returns with a
   * new member id.
   */
  readonly isNew: boolean;
  /** The static member that this member replaces. */
  readonly replaces: Member | null;
}

/**
 * Finds the previous state of a joining member. The member may be new, may be rejoining, or may be replacing a static
 * member.
 */
export function findJoining<Key, Member extends AssignedMember<Key>>(
  group: AssignedGroup<Key, Member>,
  { memberId, instanceId }: Sender,
  { maxSize, isClassic = false }: { readonly maxSize: number; readonly isClassic?: boolean },
): FoundMember<Member> | Refusal {
  const known = group.members.get(memberId);
  const sameInstance = instanceId === null ? undefined : group.ofInstance(instanceId);
  if (group.members.size >= maxSize && known === undefined && sameInstance === undefined) {
    return refuse(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `The ${group.type} group has reached its maximum capacity of ${maxSize} members.`,
    );
  }
  const member = instanceId === null ? known : sameInstance;
  if (member === undefined) return { member: group.blankMember(memberId), isNew: true, replaces: null };
  if (instanceId === null) return { member, isNew: false, replaces: null };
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
  return { member: again, isNew: !isSame, replaces: isSame ? null : member };
}

/** Finds the member that sent a heartbeat, whatever its epoch. */
export function findSender<Key, Member extends AssignedMember<Key>>(
  group: AssignedGroup<Key, Member>,
  { memberId, instanceId }: Sender,
): Member | Refusal {
  const member = instanceId === null ? group.members.get(memberId) : group.ofInstance(instanceId);
  if (member === undefined) {
    return refuse(
      ErrorCode.UNKNOWN_MEMBER_ID,
      instanceId === null
        ? `Member ${memberId} is not a member of group ${group.groupId}.`
        : `Instance id ${instanceId} is unknown.`,
    );
  }
  if (member.memberId === memberId) return member;
  return refuse(
    ErrorCode.FENCED_INSTANCE_ID,
    `Static member ${memberId} with instance id ${instanceId} was fenced by member ${member.memberId}.`,
  );
}

/** Finds the member that sent a heartbeat with an epoch above 0, and checks that epoch. */
export function findStaying<Key, Member extends AssignedMember<Key>>(
  group: AssignedGroup<Key, Member>,
  sender: Sender & { readonly memberEpoch: number },
  held: Held<Key> | null,
): FoundMember<Member> | Refusal {
  const member = findSender(group, sender);
  if (isRefusal(member)) return member;
  const { memberEpoch } = sender;
  // A member that missed the last heartbeat response still sends its previous epoch. That epoch is accepted if the
  // member owns no partitions outside its current assignment.
  const isAccepted = memberEpoch === member.epoch ||
    (memberEpoch === member.previousEpoch && memberEpoch < member.epoch && holdsOnly(held, member.assigned));
  if (isAccepted) return { member, isNew: false, replaces: null };
  const compared = memberEpoch > member.epoch ? "greater" : "smaller";
  return refuse(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The ${group.type} group member has a ${compared} member epoch (${memberEpoch}) than the one known by the group ` +
      `coordinator (${member.epoch}). The member must abandon all its partitions and rejoin.`,
  );
}
