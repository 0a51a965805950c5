/**
 * ListGroups (KIP-518 states, KIP-848 types) and DescribeGroups (KIP-1043) for one `__consumer_offsets` partition.
 * ListGroups covers all group types, and DescribeGroups only classic groups.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { type ClassicGroup, NO_BYTES } from "./classic/classic_group.ts";
import type { GroupShardState } from "./shard_state.ts";
import type { DescribedGroup, ListedGroup, RequestOf } from "./types.ts";

/** From this version on, an unknown group is reported with an error instead of the state Dead (KIP-1043). */
const GROUP_ID_NOT_FOUND_FROM = 6;

export function stepListGroups(shard: GroupShardState, event: RequestOf<"listGroups">): void {
  const states = new Set(event.statesFilter.map((state) => state.toLowerCase()));
  const types = new Set(event.typesFilter.map((type) => type.toLowerCase()));
  const groups: ListedGroup[] = [];
  for (const { groupId, type, state, protocolType } of shard.groups.values()) {
    if (states.size > 0 && !states.has(state.toLowerCase())) continue;
    if (types.size > 0 && !types.has(type)) continue;
    groups.push({ groupId, protocolType: protocolType ?? "", groupState: state, groupType: type });
  }
  shard.reply(event.token, { errorCode: ErrorCode.NONE, groups });
}

export function stepDescribeGroups(shard: GroupShardState, event: RequestOf<"describeGroups">): void {
  const groups = event.groupIds.map((groupId) => {
    const group = shard.groupOf(groupId, "classic");
    if (group !== undefined && group.state !== "Dead") return describe(group);
    const why = group === undefined && shard.groups.has(groupId) ? "is not a classic group" : "not found";
    return describeMissing(groupId, event.context.apiVersion, why);
  });
  shard.reply(event.token, { groups });
}

/** Builds the DescribeGroups result for a group that has an error. */
export function describeError(groupId: string, errorCode: number): DescribedGroup {
  return { errorCode, groupId, groupState: "", protocolType: "", protocolData: "", members: [] };
}

function describeMissing(groupId: string, apiVersion: number, why: string): DescribedGroup {
  const dead = { ...describeError(groupId, ErrorCode.NONE), groupState: "Dead" };
  if (apiVersion < GROUP_ID_NOT_FOUND_FROM) return dead;
  return {
    ...dead,
    errorCode: ErrorCode.GROUP_ID_NOT_FOUND,
    errorMessage: `Group ${groupId} ${why}.`,
  };
}

function describe(group: ClassicGroup): DescribedGroup {
  // Reports the protocol and the members' metadata only for a stable group, because they are not final during a
  // rebalance.
  const stable = group.state === "Stable";
  return {
    errorCode: ErrorCode.NONE,
    groupId: group.groupId,
    groupState: group.state,
    protocolType: group.protocolType ?? "",
    protocolData: stable ? group.protocolName ?? "" : "",
    members: Array.from(group.members.values(), (member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: stable ? group.metadataOf(member) : NO_BYTES,
      memberAssignment: member.assignment,
    })),
  };
}
