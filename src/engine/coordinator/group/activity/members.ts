/** A common view of the members of all group types. */

import { AssignedGroup } from "../assigned/assigned_group.ts";
import { MemberState } from "../assigned/member.ts";
import { subscribedTopicsOf } from "../classic/subscription.ts";
import { type Group, type GroupTypes, isOfType } from "../group.ts";
import type { GroupConfig } from "../types.ts";

export type AnyMember = NonNullable<ReturnType<GroupTypes[keyof GroupTypes]["members"]["get"]>>;

export function membersOf(group: Group): ReadonlyMap<string, AnyMember> {
  return (group as GroupTypes[keyof GroupTypes]).members;
}

export function instanceIdOf(member: AnyMember): string | null {
  if ("groupInstanceId" in member) return member.groupInstanceId;
  return "instanceId" in member ? member.instanceId : null;
}

/** The topics and the pattern that a member subscribes to, as far as the coordinator knows them. */
export function subscriptionOf(group: Group, member: AnyMember): readonly string[] {
  if ("pattern" in member && member.pattern !== "") return [...member.topicNames, member.pattern];
  if ("topicNames" in member) return member.topicNames;
  const protocol = "protocols" in member && group.protocolType === "consumer"
    ? member.protocols[0]
    : undefined;
  return (protocol && subscribedTopicsOf(protocol.metadata)) ?? [];
}

export function sessionTimeoutOf({ type, groupId }: Group, member: AnyMember, config: GroupConfig): number {
  if ("sessionTimeoutMs" in member) return member.sessionTimeoutMs;
  if ("classic" in member && member.classic !== null) return member.classic.sessionTimeoutMs;
  return config[type as Exclude<typeof type, "classic">].sessionTimeoutMs(groupId);
}

/** Whether the group's rebalance cannot finish until this member acts. */
export function isAwaited(group: Group, member: AnyMember): boolean {
  if (isOfType(group, "classic") && "awaitingJoin" in member) {
    if (group.state === "PreparingRebalance") return member.awaitingJoin === null;
    return group.state === "CompletingRebalance" && group.pendingSync.has(member.memberId);
  }
  if (!(group instanceof AssignedGroup && "state" in member)) return false;
  return member.state === MemberState.UNREVOKED || member.epoch < group.assignmentEpoch;
}

/** Whether the member waits for a JoinGroup or SyncGroup response, and therefore sends no heartbeats. */
export function isWaiting(member: AnyMember): boolean {
  return "awaitingJoin" in member && (member.awaitingJoin !== null || member.awaitingSync !== null);
}
