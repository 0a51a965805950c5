/** The checks and changes that the fault rules of a test broker need from a group. */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { prepareRebalance } from "./classic/rebalance.ts";
import { type MemberIdentity, validateGeneration, validateMember } from "./classic/validate.ts";
import type { GroupShardState } from "./shard_state.ts";
import type { RequestOf } from "./types.ts";

export interface MemberClaim extends MemberIdentity {
  readonly groupId: string;
  /** The generation or member epoch, if the request has one. */
  readonly epoch: number | undefined;
}

/** Whether a group has this member, and would accept its epoch. */
export function isCurrentMember(shard: GroupShardState, claim: MemberClaim): boolean {
  const { groupId, memberId, epoch } = claim;
  const classic = shard.groupOf(groupId, "classic");
  if (classic !== undefined) {
    if (epoch !== undefined) return validateGeneration(classic, claim, epoch) === ErrorCode.NONE;
    return classic.pendingJoin.has(memberId) || validateMember(classic, claim) === ErrorCode.NONE;
  }
  const group = shard.groupOf(groupId, "consumer") ?? shard.groupOf(groupId, "share") ??
    shard.groupOf(groupId, "streams");
  const member = group?.members.get(memberId);
  return member !== undefined &&
    (epoch === undefined || epoch === member.epoch || epoch === member.previousEpoch);
}

export function stepStartRebalance(
  shard: GroupShardState,
  { token, groupId, reason }: RequestOf<"startRebalance">,
): void {
  const group = shard.groupOf(groupId, "classic");
  if (group?.state === "Stable" || group?.state === "CompletingRebalance") {
    prepareRebalance(shard, group, reason);
  }
  shard.reply(token, { errorCode: ErrorCode.NONE });
}
