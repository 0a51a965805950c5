/**
 * The routes with which HTTP clients act as group members: register, heartbeat, commit and leave. The group's
 * coordinator holds the group's state, so a member that sends its member id and generation id may use any node. A
 * `consumerId` works only on the node where the member registered, which remembers those two ids in memory.
 */

import type { Call } from "../../router.ts";
import { NetworkError } from "../../../../common/platform/network/network.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import { heartbeat } from "../../../../common/protocol/messages/12_heartbeat.ts";
import { leaveGroup } from "../../../../common/protocol/messages/13_leave_group.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import { BrokerError, mustSucceed } from "../../../../client/errors.ts";
import { assignorNames } from "../../../../client/group/assignors/names.ts";
import { NO_GENERATION } from "../../../../client/group/consumer_protocol.ts";
import { CoordinatorClient } from "../../../../client/group/coordinator_client.ts";
import { assignedPartitions, findGroup } from "../../../admin/groups/describe.ts";
import { commitOffsets, fetchOffsets } from "../../../../client/group/group_offsets.ts";
import { joinOnce } from "../../../../client/group/member/join_once.ts";
import { defaultMembershipOptions } from "../../../../client/group/member/options.ts";
import { flatten } from "../../../../client/group/topic_partitions.ts";
import { GroupPermission, TopicPermission } from "../../../../common/security/acl/permissions.ts";
import type { RestContext } from "../context.ts";
import { groupId, partitionIndex, topicName } from "../../../admin/fields.ts";
import { Problem } from "../../../admin/problem.ts";
import { route } from "../route.ts";
import {
  boolean,
  integer,
  list,
  long,
  nullable,
  oneOf,
  optional,
  string,
  struct,
  withDefault,
} from "../../../admin/schema.ts";
import { mustSeeTopics } from "../../../admin/topics/partitions.ts";

/** The rebalance timeout of members that use HTTP, in milliseconds. */
const REBALANCE_TIMEOUT_MS = 60_000;
const MAX_ID_LENGTH = 32_000;

const memberId = string({
  description: "From the response of `register`.",
  minLength: 1,
  maxLength: MAX_ID_LENGTH,
});
const instanceId = optional(
  nullable(string({ description: "The name of a static member (KIP-345).", minLength: 1, maxLength: 249 })),
);

/**
 * A name that the member chooses itself. With this name, the member does not have to remember its member id and
 * generation id.
 */
const consumerId = optional(string({
  description: "A name of the member's own choice; with it neither memberId nor generationId is needed.",
  minLength: 1,
  maxLength: 249,
}));

export const registerMemberRoute = route({
  method: "POST",
  path: "/consumer-groups/{group}/register",
  needs: [GroupPermission.READ],
  operationId: "registerMember",
  tag: "Consumer groups",
  summary: "Joins a group, or joins it again",
  description:
    "Waits until all members have joined and responds with the partitions assigned to this member. " +
    "A member whose heartbeat says `rejoin` registers again with its `memberId`. " +
    "The sender must be allowed to describe each topic.",
  params: { group: groupId },
  body: struct(
    {
      topics: optional(
        list(topicName, {
          description: "The topics that the member subscribes to.",
          minItems: 1,
          maxItems: 1_000,
        }),
      ),
      consumerId,
      memberId: optional(
        nullable(string({ description: "From an earlier response.", maxLength: MAX_ID_LENGTH })),
      ),
      groupInstanceId: instanceId,
      sessionTimeoutMs: withDefault(
        integer({
          description: "The session timeout in milliseconds.",
          minimum: 1_000,
          maximum: 1_800_000,
        }),
        45_000,
      ),
      assignor: withDefault(oneOf(assignorNames), "range"),
    },
    { atLeastOne: ["topics", "consumerId"] },
  ),
  success: {
    status: 200,
    description: "The member is in the group.",
    schema: struct({
      groupId: string(),
      memberId: string(),
      generationId: integer(),
      isLeader: boolean(),
      protocol: string({ description: "The assignor that the group uses." }),
      heartbeatIntervalMs: integer({ description: "How often to send a heartbeat." }),
      assigned: list(assignedPartitions),
      committed: list(
        struct({ topic: string(), partition: partitionIndex, offset: long(), metadata: string() }),
        { description: "The committed offsets of these partitions." },
      ),
    }),
  },
  problems: [404, 409, 422],
  async handle({ params: { group }, body, onDisconnect }, rest) {
    const { memberships } = rest;
    // Rejects topics that the sender may not describe. A broker would accept the member and assign it nothing.
    await mustSeeTopics(rest.reading, body.topics ?? []);
    const { memberId = "" } = memberships.idsOf(group, body);
    const membership = await joinOnOwnClient(group, async (cluster) => {
      // Describes the group first, to fail quickly if there is no coordinator. The join requests have much longer
      // timeouts.
      await findGroup(cluster, group);
      return await joinOnce(cluster, {
        ...defaultMembershipOptions,
        groupId: group,
        topics: new Set(body.topics ?? []),
        memberId,
        groupInstanceId: body.groupInstanceId ?? null,
        assignors: [body.assignor],
        sessionTimeoutMs: body.sessionTimeoutMs,
        rebalanceTimeoutMs: REBALANCE_TIMEOUT_MS,
      });
    }, { rest, onDisconnect });
    memberships.keep(group, { user: rest.user, name: body.consumerId }, membership);
    const { grouping } = rest;
    const coordinator = new CoordinatorClient(grouping, group, { shared: true });
    const places = flatten(membership.assigned);
    const committed = places.length === 0 ? [] : await fetchOffsets(grouping, coordinator, group, places);
    return {
      body: {
        ...membership,
        groupId: group,
        heartbeatIntervalMs: Math.min(3_000, Math.floor(body.sessionTimeoutMs / 3)),
        assigned: [...membership.assigned].map(([topic, partitions]) => ({
          topic,
          partitions: [...partitions],
        })),
        committed: committed.map(({ leaderEpoch: _, ...one }) => one),
      },
    };
  },
});

async function joinOnOwnClient<T>(
  group: string,
  join: (cluster: Cluster) => Promise<T>,
  { rest, onDisconnect }: { readonly rest: RestContext } & Pick<Call, "onDisconnect">,
): Promise<T> {
  try {
    return await rest.alone(join, rest.waiting, onDisconnect);
  } catch (error) {
    if (!(error instanceof NetworkError) || error.code !== "closed") throw error;
    throw new Problem(503, `group "${group}" did not finish its rebalance within ${REBALANCE_TIMEOUT_MS} ms`);
  }
}

function unknownMember(group: string, consumerId: string | undefined): Problem {
  return consumerId === undefined
    ? new Problem(
      422,
      "the request does not identify a group member; send a registered consumerId, or the memberId and " +
        "generationId from the register response",
    )
    : new Problem(404, `consumer "${consumerId}" is not registered in group "${group}" on this node`);
}

export const heartbeatRoute = route({
  method: "POST",
  path: "/consumer-groups/{group}/heartbeat",
  needs: [GroupPermission.READ],
  operationId: "sendHeartbeat",
  tag: "Consumer groups",
  summary: "Sends the heartbeat of a member",
  params: { group: groupId },
  body: struct({
    consumerId,
    memberId: optional(memberId),
    generationId: optional(integer({ minimum: 0, maximum: 2_147_483_647 })),
    groupInstanceId: instanceId,
  }),
  success: {
    status: 200,
    description: "The member is in the group.",
    schema: struct({
      rejoin: boolean({ description: "Whether the group rebalances: register again then." }),
    }),
  },
  problems: [404, 409, 422],
  async handle({ params: { group }, body }, { grouping, memberships }) {
    const { memberId, generationId } = memberships.idsOf(group, body);
    if (memberId === undefined || generationId === undefined) throw unknownMember(group, body.consumerId);
    const coordinator = new CoordinatorClient(grouping, group, { shared: true });
    const { errorCode } = await coordinator.ask(heartbeat, {
      groupId: group,
      generationId,
      memberId,
      groupInstanceId: body.groupInstanceId ?? null,
    });
    const rejoin = errorCode === ErrorCode.REBALANCE_IN_PROGRESS;
    if (errorCode !== ErrorCode.NONE && !rejoin) {
      throw new BrokerError(`rejected heartbeat in group "${group}"`, errorCode);
    }
    return { body: { rejoin } };
  },
});

export const leaveGroupRoute = route({
  method: "POST",
  path: "/consumer-groups/{group}/leave",
  needs: [GroupPermission.READ],
  operationId: "leaveGroup",
  tag: "Consumer groups",
  summary: "Removes a member from a group without waiting for its session timeout",
  params: { group: groupId },
  body: struct({ memberId: optional(memberId), consumerId, groupInstanceId: instanceId }),
  success: { status: 204, description: "The member is not in the group any more." },
  problems: [404, 409, 422],
  async handle({ params: { group }, body }, { grouping, memberships }) {
    const { memberId } = memberships.idsOf(group, body);
    if (memberId === undefined) throw unknownMember(group, body.consumerId);
    const coordinator = new CoordinatorClient(grouping, group, { shared: true });
    const { errorCode, members = [] } = await coordinator.ask(leaveGroup, {
      groupId: group,
      memberId,
      members: [{
        memberId,
        groupInstanceId: body.groupInstanceId ?? null,
        reason: "left over HTTP",
      }],
    });
    const code = errorCode || (members[0]?.errorCode ?? ErrorCode.NONE);
    mustSucceed(`cannot leave group "${group}"`, { errorCode: code });
    return { body: undefined };
  },
});

export const commitRoute = route({
  method: "POST",
  path: "/consumer-groups/{group}/topics/{topic}/partitions/{partition}/commit",
  needs: [GroupPermission.READ, TopicPermission.READ],
  operationId: "commitOffset",
  tag: "Consumer groups",
  summary: "Commits the offset of a group in a partition",
  description: "A member sends its ids. Without them, a commit only works while the group has no members.",
  params: { group: groupId, topic: topicName, partition: partitionIndex },
  body: struct({
    offset: long({ description: "The offset of the next record to read.", minimum: 0 }),
    metadata: optional(
      nullable(string({ description: "Any text to store with the offset.", maxLength: 32_767 })),
    ),
    consumerId,
    memberId: optional(nullable(memberId)),
    generationId: optional(nullable(integer({ minimum: 0, maximum: 2_147_483_647 }))),
    groupInstanceId: instanceId,
  }),
  success: { status: 204, description: "The offset is committed." },
  problems: [404, 409, 413, 422],
  async handle({ params: { group, topic, partition }, body, sender }, { grouping, memberships }) {
    const coordinator = new CoordinatorClient(grouping, group, { shared: true });
    const membership = memberships.idsOf(group, body);
    const committer = {
      groupId: group,
      memberId: membership.memberId ?? "",
      generationId: membership.generationId ?? NO_GENERATION,
      groupInstanceId: body.groupInstanceId ?? null,
    };
    const position = { topic, partition, offset: body.offset, metadata: body.metadata ?? "" };
    const [result] = await commitOffsets(coordinator, committer, [position]);
    const errorCode = result?.errorCode ?? ErrorCode.UNKNOWN_SERVER_ERROR;
    if (errorCode !== ErrorCode.NONE) {
      const isAnonymous = errorCode === ErrorCode.UNKNOWN_MEMBER_ID && committer.memberId === "";
      const detail = isAnonymous
        ? "the group has active members, so the request must include memberId and generationId"
        : null;
      throw new BrokerError(`cannot commit ${topic}-${partition} for group "${group}"`, errorCode, detail);
    }
    // A commit without a member has the effect of an offset reset, so it is reported as an administrative change.
    if (committer.memberId === "") sender.onChange?.();
    return { body: undefined };
  },
});
