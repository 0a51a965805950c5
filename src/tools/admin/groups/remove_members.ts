/** The operation that removes members from a group, so that nobody has to wait for their sessions to expire. */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { CoordinatorClient } from "../../../client/group/coordinator_client.ts";
import type { GroupDescription, GroupMember } from "../../../client/group/group_admin.ts";
import { shortMemberId } from "../../../common/core/text/member_ids.ts";
import { firstOf } from "../../../common/core/text/amounts.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { leaveGroup } from "../../../common/protocol/messages/13_leave_group.ts";
import { shareGroupHeartbeat } from "../../../common/protocol/messages/76_share_group_heartbeat.ts";
import { streamsGroupHeartbeat } from "../../../common/protocol/messages/88_streams_group_heartbeat.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import type { Change } from "../change.ts";
import { OperationError } from "../errors.ts";
import { groupId } from "../fields.ts";
import { changeOperation } from "../operation.ts";
import { batch, errorOf, planOf } from "../plan.ts";
import { boolean, list, optional, string, withDefault } from "../schema.ts";
import { findGroup } from "./describe.ts";

/** The member epoch with which a heartbeat leaves its group for good. */
const LEAVE_EPOCH = -1;
const MAX_NAMED_MEMBERS = 5;

export const removeGroupMembers = changeOperation({
  name: "removeGroupMembers",
  tag: "Consumer groups",
  summary: "Removes members from a group of any type",
  description: "A member that is still running joins again.",
  needs: [GroupPermission.READ],
  input: {
    group: groupId,
    members: optional(list(string({ minLength: 1, maxLength: 32_767 }), {
      description: "Member ids, or the instance ids of static members.",
      maxItems: 10_000,
    })),
    all: withDefault(boolean({ description: "Instead of `members`: remove all members." }), false),
  },
  waitsFor: "coordinator",
  async plan(cluster, { group, members: names = [], all }) {
    if (all === names.length > 0) {
      throw new OperationError("invalid", 'exactly one of "members" and "all" is required');
    }
    const description = await findGroup(cluster, group);
    if (description === null) {
      throw new BrokerError(
        `cannot remove members of group "${group}"`,
        ErrorCode.GROUP_ID_NOT_FOUND,
        "there is no such group",
      );
    }
    const members = all
      ? description.members
      : [...new Set(names.map((name) => memberNamed(description, name)))];
    const changes = members.map(({ memberId, clientId, host }): Change => ({
      action: "delete",
      kind: "member",
      name: `${group} ${memberId}`,
      details: [`client ${clientId} (${host})`],
    }));
    const run = async () =>
      (await sendLeaves(cluster, description, members)).map((result, index) =>
        // A member whose session has expired meanwhile is gone, as requested.
        result?.errorCode === ErrorCode.UNKNOWN_MEMBER_ID
          ? null
          : errorOf(`remove member "${members[index]!.memberId}" of group "${group}"`, result)
      );
    return planOf(...batch(changes, run, { needs: () => [[GroupPermission.READ, group]] }));
  },
});

/** Finds a member by its id, its instance id, or the short id that `group describe` shows. */
function memberNamed({ groupId, members }: GroupDescription, name: string): GroupMember {
  const exact = members.find(({ memberId }) => memberId === name);
  const matches = exact
    ? [exact]
    : members.filter((one) => one.groupInstanceId === name || shortMemberId(one) === name);
  if (matches.length === 1) return matches[0]!;
  const ids = firstOf(
    (matches.length > 0 ? matches : members).map(({ memberId }) => memberId),
    MAX_NAMED_MEMBERS,
  );
  throw new BrokerError(
    `cannot remove member "${name}" of group "${groupId}"`,
    ErrorCode.UNKNOWN_MEMBER_ID,
    members.length === 0 ? "the group has no members" : `expected one of ${ids}`,
  );
}

/** Leaves the group on behalf of each member. LeaveGroup serves only classic and consumer groups. */
async function sendLeaves(
  cluster: Cluster,
  { groupId, protocolType }: GroupDescription,
  members: readonly GroupMember[],
): Promise<({ readonly errorCode: number } | undefined)[]> {
  const coordinator = new CoordinatorClient(cluster, groupId, { shared: true });
  if (protocolType === "share" || protocolType === "streams") {
    const api = protocolType === "share" ? shareGroupHeartbeat : streamsGroupHeartbeat;
    const results = [];
    for (const { memberId } of members) {
      results.push(
        await coordinator.ask(api, {
          groupId,
          memberId,
          memberEpoch: LEAVE_EPOCH,
          endpointInformationEpoch: 0,
        }),
      );
    }
    return results;
  }
  const response = await coordinator.ask(leaveGroup, {
    groupId,
    members: members.map(({ memberId, groupInstanceId }) => ({
      memberId,
      groupInstanceId,
      reason: "removed by an administrator",
    })),
  });
  return members.map(({ memberId }) =>
    response.errorCode === ErrorCode.NONE
      ? response.members.find((one) => one.memberId === memberId)
      : response
  );
}
