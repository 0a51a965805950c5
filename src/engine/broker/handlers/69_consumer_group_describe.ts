/**
 * ConsumerGroupDescribe (69): the members of consumer groups, with their current and target assignments (KIP-848). v1:
 * the protocol that each member uses (KIP-1099).
 */

import { describeConsumerError } from "../../coordinator/group/consumer/describe.ts";
import type { DescribedConsumerGroup } from "../../coordinator/group/types.ts";
import { eachOnce } from "../../../common/core/collections/lists.ts";
import { mapInGroups } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { consumerGroupDescribe } from "../../../common/protocol/messages/69_consumer_group_describe.ts";
import { withoutRepeatedSubscriptions } from "../../../common/protocol/repeated_subscriptions.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { eachGroup } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { group: GroupPermission.DESCRIBE, topic: TopicPermission.DESCRIBE };

export const consumerGroupDescribeApi = brokerApi(consumerGroupDescribe, {
  refusal: ({ groupIds }, error) => ({ groups: eachGroup(groupIds, error) }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const { groupIds, includeAuthorizedOperations, omitsRepeats } = request;
      const describeWithPermissions = async (groupId: string) => {
        const found = await describe(broker, groupId, context);
        const group = omitsRepeats ? withoutRepeatedSubscriptions(found) : found;
        if (!includeAuthorizedOperations || group.errorCode !== ErrorCode.NONE) return group;
        const authorizedOperations = broker.access.operations(context, ResourceType.GROUP, groupId);
        return { ...group, authorizedOperations };
      };
      return { groups: yield* mapInGroups(eachOnce(groupIds), describeWithPermissions) };
    },
});

async function describe(
  broker: BrokerContext,
  groupId: string,
  context: RequestContext,
): Promise<DescribedConsumerGroup> {
  const refuse = (errorCode: number, errorMessage?: string) =>
    describeConsumerError(groupId, errorCode, errorMessage);
  if (!broker.config.get("group.coordinator.rebalance.protocols").includes("consumer")) {
    return refuse(ErrorCode.UNSUPPORTED_VERSION);
  }
  if (!broker.access.allows(context, PERMISSIONS.group, groupId)) {
    return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  if (groupId === "") return refuse(ErrorCode.INVALID_GROUP_ID);
  const { topics } = broker.metadata.image;
  const response = await broker.groups.ask<{ groups: readonly DescribedConsumerGroup[] }>(
    groupId,
    { type: "describeConsumerGroups", groupIds: [groupId], topics },
    (errorCode) => ({ groups: [refuse(errorCode)] }),
  );
  const group = response.groups[0]!;
  const isHidden = group.members.some(({ assignment, targetAssignment }) =>
    [...assignment.topicPartitions, ...targetAssignment.topicPartitions]
      .some(({ topicName }) => !broker.access.has(context, PERMISSIONS.topic, topicName))
  );
  if (!isHidden) return group;
  return refuse(
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    "The group has described topic(s) that the client is not authorized to describe.",
  );
}
