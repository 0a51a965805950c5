/** Removes all members of a group of any type in one step, so that the group can be deleted. */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Departure } from "./activity/types.ts";
import { dropAllMembers } from "./classic/rebalance.ts";
import { removeMembers } from "./consumer/removal.ts";
import { isOfType } from "./group.ts";
import type { GroupShardState } from "./shard_state.ts";
import { removeShareMembers } from "./share/heartbeat.ts";
import { removeStreamsMembers } from "./streams/heartbeat.ts";
import type { RequestOf } from "./types.ts";

export function stepRemoveAllMembers(
  shard: GroupShardState,
  { token, groupId, reason }: RequestOf<"removeAllMembers">,
): void {
  const done = { errorCode: ErrorCode.NONE };
  const departure: Departure = { kind: "removed", reason };
  const group = shard.groups.get(groupId);
  shard.noteReset(groupId);
  if (isOfType(group, "classic")) {
    dropAllMembers(shard, group, departure);
    shard.dropIfTrivial(group);
    return shard.reply(token, done);
  }
  const assigned = shard.groupOf(groupId, "consumer") ?? shard.groupOf(groupId, "share") ??
    shard.groupOf(groupId, "streams");
  if (assigned === undefined || assigned.members.size === 0) return shard.reply(token, done);
  for (const member of assigned.members.values()) shard.activity.departures.set(member, departure);
  const memberIds = [...assigned.members.keys()];
  const onSettled = shard.replyWhenSettled(token, done, (errorCode) => ({ errorCode }));
  if (assigned.type === "consumer") removeMembers(shard, assigned, memberIds, onSettled);
  else if (assigned.type === "share") removeShareMembers(shard, assigned, memberIds, onSettled);
  else removeStreamsMembers(shard, assigned, memberIds, onSettled);
}
