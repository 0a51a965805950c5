/** DescribeGroupActivity (1020, Sluice's own): the recent events, heartbeats and fetches of groups that this broker coordinates. */

import { eachOnce } from "../../../common/core/collections/lists.ts";
import { mapSteps } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeGroupActivity } from "../../../common/protocol/own/group_activity.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { eachGroup } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import type { MemberClient } from "../groups/reader_index.ts";
import { brokerApi } from "./declaration.ts";

export const describeGroupActivityApi = brokerApi(describeGroupActivity, {
  isOwn: true,
  refusal: ({ groupIds }, error) => ({ groups: eachGroup(groupIds, error) }),
  serve: (broker) =>
    function* ({ groupIds, maxAgeMs }, context) {
      const mayDescribe = (topic: string) => broker.access.has(context, TopicPermission.DESCRIBE, topic);
      function* describe(groupId: string) {
        if (!broker.access.allows(context, GroupPermission.DESCRIBE, groupId)) {
          return { groupId, errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
        }
        const runner = broker.groups.shards.shardOf(groupId);
        if (runner === undefined) return { groupId, errorCode: ErrorCode.NOT_COORDINATOR };
        if (!runner.isLoaded) return { groupId, errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS };
        const activity = runner.shard.activityOf(groupId, broker.platform.clock.monotonicMs());
        return {
          groupId,
          errorCode: ErrorCode.NONE,
          ...activity,
          ...yield* readersOf(broker, activity?.members ?? [], mayDescribe),
          events: broker.groups.history.of(groupId).filter(({ ageMs }) => maxAgeMs < 0 || ageMs <= maxAgeMs)
            .map((event) => ({
              ...event,
              lastFetch: event.lastFetch.filter(({ topic }) => mayDescribe(topic)),
            })),
        };
      }
      const groups = [];
      for (const groupId of eachOnce(groupIds)) {
        if (groups.length > 0) yield;
        groups.push(yield* describe(groupId));
      }
      return { groups };
    },
});

function* readersOf(
  broker: BrokerContext,
  members: readonly MemberClient[],
  mayDescribe: (topic: string) => boolean,
) {
  const clients = [...new Map(members.map((one) => [`${one.clientHost} ${one.clientId}`, one])).values()];
  const found = yield* mapSteps(clients, (client) => broker.groups.readers.describe(client, mayDescribe));
  return {
    readers: found.flatMap((readers) => readers ?? []),
    hasAllReaders: broker.metadata.image.brokers.size === 1 && !found.includes(null),
    omittedClientIds: clients.filter((_, index) => found[index] === null).map(({ clientId }) => clientId),
  };
}
