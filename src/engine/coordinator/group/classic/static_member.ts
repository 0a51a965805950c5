/**
 * Handles a static member that restarts and rejoins without a member id (KIP-345). The member gets a new id, which
 * replaces its old id in the group.
 *
 * If nothing changes for the other members, there is no rebalance. A restarted leader is then told not to compute an
 * assignment (KIP-814).
 */

import { assert } from "../../../../common/core/assert.ts";
import { isSameList } from "../../../../common/core/collections/lists.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { JoinGroupResponse } from "../../../../common/protocol/messages/11_join_group.ts";
import { appendErrorToResponse } from "../../append_error.ts";
import type { ClassicGroup, Member, Waiting } from "./classic_group.ts";
import {
  joinedMembers,
  joinedResponse,
  joinError,
  maybeCompleteJoin,
  parkJoin,
  prepareRebalance,
  respondToJoin,
  respondToSync,
} from "./rebalance.ts";
import { groupMetadataRecord } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import { subscribedTopicsOf } from "./subscription.ts";
import { replacedBy } from "../activity/departures.ts";

/** From this version on a response can say that the leader need not assign partitions (KIP-814). */
const SKIP_ASSIGNMENT_FROM = 9;

/** The new member and the one that it replaces. */
export interface Replacement {
  readonly current: Member;
  readonly replacement: Member;
  readonly waiting: Waiting;
}

export function replaceStaticMember(shard: GroupShardState, group: ClassicGroup, change: Replacement): void {
  const { current, replacement, waiting } = change;
  const leaderBefore = group.leaderId ?? "";
  replacement.assignment = current.assignment;
  takePlace(shard, group, current, replacement);
  parkJoin(shard, group, replacement, waiting);
  switch (group.state) {
    case "Stable":
      if (group.selectProtocol() !== group.protocolName) {
        prepareRebalance(shard, group, `static member ${replacement.memberId} changed the protocol`);
      } else if (hasOtherTopics(group, change)) {
        prepareRebalance(shard, group, `static member ${replacement.memberId} changed its topics`);
      } else persistReplacement(shard, group, change, leaderBefore);
      return;
    case "CompletingRebalance":
      // Starts a rebalance, because the leader may already be computing assignments with the old member id. The new id
      // would then get no partitions.
      prepareRebalance(shard, group, `static member ${replacement.memberId} rejoined`);
      return;
    case "PreparingRebalance":
      maybeCompleteJoin(shard, group);
      return;
    case "Empty":
    case "Dead":
      assert(false, "a group without members has no static member to replace");
  }
}

/**
 * Whether the member has changed its subscribed topics during its restart.
 *
 * Kafka lacks this check, so there an added topic is not read until the next rebalance (KAFKA-12759).
 */
function hasOtherTopics(group: ClassicGroup, { current, replacement }: Replacement): boolean {
  if (!group.usesConsumerProtocol) return false;
  const [before, after] = [current, replacement].map((member) =>
    subscribedTopicsOf(group.metadataOf(member))
  );
  if (!before || !after) return false;
  return !isSameList([...new Set(before)].sort(), [...new Set(after)].sort());
}

/** Replaces the static member `from` with `to`. A client that still uses the old member id is fenced. */
function takePlace(shard: GroupShardState, group: ClassicGroup, from: Member, to: Member): void {
  respondToJoin(
    shard,
    group,
    from,
    (waiting) => joinError(waiting, ErrorCode.FENCED_INSTANCE_ID, from.memberId),
  );
  respondToSync(shard, group, from, ErrorCode.FENCED_INSTANCE_ID);
  shard.deadlines.disarm(from.session);
  group.replaceMember(from, to);
  shard.activity.onDeparted(group, from, replacedBy(to));
  shard.activity.onJoined(group, to);
  shard.armSession(to);
}

/**
 * Writes the group to the log with the static member's new id, then responds to its JoinGroup with the current
 * generation.
 */
function persistReplacement(
  shard: GroupShardState,
  group: ClassicGroup,
  change: Replacement,
  leaderBefore: string,
): void {
  const { current, replacement, waiting } = change;
  const assignments = new Map<string, Uint8Array>();
  for (const member of group.members.values()) assignments.set(member.memberId, member.assignment);
  shard.append({
    group,
    records: [groupMetadataRecord(group, assignments)],
    onSettled: (errorCode) => {
      // This callback must not respond to the JoinGroup request if one of these happened during the append:
      // - A rebalance began. The rebalance will send the response.
      // - The member was replaced again. It has already received a fencing error.
      if (group.state !== "Stable" || replacement.awaitingJoin !== waiting) return;
      if (errorCode === ErrorCode.NONE) {
        respondToJoin(shard, group, replacement, () => replacedResponse(group, change, leaderBefore));
        return;
      }
      respondToJoin(
        shard,
        group,
        replacement,
        () => joinError(waiting, appendErrorToResponse(errorCode), ""),
      );
      takePlace(shard, group, replacement, current);
    },
  });
}

function replacedResponse(
  group: ClassicGroup,
  { replacement, waiting }: Replacement,
  leaderBefore: string,
): JoinGroupResponse {
  const response = joinedResponse(group, replacement);
  const leads = group.isLeader(replacement.memberId);
  if (waiting.apiVersion >= SKIP_ASSIGNMENT_FROM) {
    return { ...response, skipAssignment: leads, members: leads ? joinedMembers(group) : [] };
  }
  // This client is too old for `skipAssignment`, so it must not learn that it is the leader. It would compute a new
  // assignment, which the group would ignore.
  // The response therefore has the leader's member id from before the restart. A restarted leader does not recognize
  // that id as its own, and acts as a follower.
  return { ...response, leader: leaderBefore, members: [] };
}
