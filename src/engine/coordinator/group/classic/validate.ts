/** Validation of member ids and generations, shared by the requests of classic group members. */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { ClassicGroup } from "./classic_group.ts";
import type { Commit } from "../group.ts";

/** The member that a request claims to come from. */
export interface MemberIdentity {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}

/**
 * Checks a member's identity. Returns NONE if the member belongs to the group. Returns FENCED_INSTANCE_ID if another
 * member has taken its group.instance.id (KIP-345). Returns UNKNOWN_MEMBER_ID in all other cases.
 */
export function validateMember(group: ClassicGroup, identity: MemberIdentity): number {
  if (identity.groupInstanceId !== null) {
    const current = group.staticMembers.get(identity.groupInstanceId);
    if (current === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (current !== identity.memberId) return ErrorCode.FENCED_INSTANCE_ID;
  }
  return group.members.has(identity.memberId) ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
}

/** Runs {@link validateMember}, and also checks that `generationId` is the group's current generation. */
export function validateGeneration(
  group: ClassicGroup,
  identity: MemberIdentity,
  generationId: number,
): number {
  const errorCode = validateMember(group, identity);
  if (errorCode !== ErrorCode.NONE) return errorCode;
  return generationId === group.generationId ? ErrorCode.NONE : ErrorCode.ILLEGAL_GENERATION;
}

/**
 * Returns the error code for an offset commit, or NONE. A client that is not a member may commit only to an empty
 * group, or in a transaction.
 */
export function validateClassicCommit(group: ClassicGroup, { type, request }: Commit): number {
  const isTransactional = type === "txnOffsetCommit";
  if (group.state === "Dead") return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  const generationId = request.generationIdOrMemberEpoch;
  if (generationId < 0 && group.state === "Empty") return ErrorCode.NONE;
  const asMember = generationId >= 0 || request.memberId !== "" || request.groupInstanceId !== null;
  if (!asMember) {
    return isTransactional || group.state === "Empty" ? ErrorCode.NONE : ErrorCode.UNKNOWN_MEMBER_ID;
  }
  const errorCode = validateGeneration(group, request, generationId);
  if (errorCode !== ErrorCode.NONE) return errorCode;
  // Rejects a commit during the sync phase, because the member cannot know its new assignment yet.
  const isTooEarly = !isTransactional && group.state === "CompletingRebalance";
  return isTooEarly ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE;
}
