/** Explains the refusals of JoinGroup and of offset commits, whose responses have no error message. */

import { firstOf } from "../../../../common/core/text/amounts.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import { type Commit, type Group, isOfType } from "../group.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { RequestOf } from "../types.ts";
import { membersOf } from "./recorder.ts";

type Join = Pick<RequestOf<"joinGroup">, "context" | "request">;

const MAX_ASSIGNORS = 10;

/** Records a refused join if only the coordinator knows its cause. The request log reports the other refusals. */
export function recordRefusedJoin(
  shard: GroupShardState,
  { context, request }: Join,
  errorCode: number,
): void {
  const { groupId, memberId, sessionTimeoutMs } = request;
  const record = (reason: string) =>
    shard.activity.record({
      kind: "join-refused",
      groupId,
      member: { ...context, memberId },
      errorCode,
      reason,
    });
  if (errorCode === ErrorCode.INCONSISTENT_GROUP_PROTOCOL) {
    record(protocolConflict(shard.groups.get(groupId), request));
  } else if (errorCode === ErrorCode.INVALID_SESSION_TIMEOUT) {
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = shard.config;
    record(
      `session.timeout.ms=${sessionTimeoutMs} is not between group.min.session.timeout.ms=${minSessionTimeoutMs} ` +
        `and group.max.session.timeout.ms=${maxSessionTimeoutMs}`,
    );
  }
}

function protocolConflict(group: Group | undefined, { protocolType, protocols }: Join["request"]): string {
  if (group === undefined || protocolType === "" || protocols.length === 0) {
    return "the client offers no protocol type or no assignor";
  }
  if (group.type === "share" || group.type === "streams") {
    return `the group id belongs to a ${group.type} group`;
  }
  if (group.protocolType !== protocolType) {
    return `the client has the protocol type "${protocolType}", but the group has "${group.protocolType}"`;
  }
  const offered = protocols.map(({ name }) => name);
  const common = commonAssignors(group);
  if (common.size === 0 || offered.some((name) => common.has(name))) {
    return "the group uses group.protocol=consumer, and group.consumer.migration.policy or an unreadable " +
      "subscription prevents this classic member from joining";
  }
  return `the client offers the assignors [${firstOf(offered, MAX_ASSIGNORS)}], but the members have ` +
    `[${firstOf([...common], MAX_ASSIGNORS)}] in common; see partition.assignment.strategy`;
}

/** The assignors that all classic members of a group support. */
function commonAssignors(group: Group): Set<string> {
  if (isOfType(group, "classic")) {
    return new Set(
      [...group.protocolSupport].flatMap(([name, count]) => count === group.members.size ? [name] : []),
    );
  }
  const members = isOfType(group, "consumer") ? group.classicMembers : [];
  const offers = members.map(({ classic }) => new Set(classic!.protocols.map(({ name }) => name)));
  return new Set([...offers[0] ?? []].filter((name) => offers.every((offer) => offer.has(name))));
}

export function recordRefusedCommit(
  shard: GroupShardState,
  { context, request }: Commit,
  errorCode: number,
): void {
  const { groupId, memberId } = request;
  const reason = commitProblem(shard.groups.get(groupId), request, errorCode);
  if (reason === null) return;
  shard.activity.record({
    kind: "commit-refused",
    groupId,
    member: { ...context, memberId },
    errorCode,
    reason,
  });
}

function commitProblem(
  group: Group | undefined,
  request: Commit["request"],
  errorCode: number,
): string | null {
  if (group === undefined) return "the group does not exist";
  const { memberId, generationIdOrMemberEpoch: generation } = request;
  switch (errorCode) {
    case ErrorCode.UNKNOWN_MEMBER_ID:
      return memberId === "" && generation < 0
        ? "the client is not a member, as after assign(), and the group has active members"
        : "the member has left or was removed, usually for exceeding max.poll.interval.ms or session.timeout.ms; " +
          "its records will be read again";
    case ErrorCode.ILLEGAL_GENERATION:
    case ErrorCode.STALE_MEMBER_EPOCH: {
      const member = membersOf(group).get(memberId);
      const current = member !== undefined && "epoch" in member ? member.epoch : group.epoch;
      return `the commit is for generation ${generation}, but the current one is ${current}`;
    }
    case ErrorCode.REBALANCE_IN_PROGRESS:
      return "the group is rebalancing";
    case ErrorCode.FENCED_INSTANCE_ID:
      return "another consumer has joined with the same group.instance.id";
    case ErrorCode.GROUP_ID_NOT_FOUND:
      return `the group id belongs to a ${group.type} group`;
    default:
      return null;
  }
}
