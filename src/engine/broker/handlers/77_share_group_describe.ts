/** ShareGroupDescribe (77): the members of share groups and their partitions (KIP-932). */

import { describeShareError } from "../../coordinator/group/share/describe.ts";
import type { DescribedShareGroup } from "../../coordinator/group/share/types.ts";
import { eachOnce } from "../../../common/core/collections/lists.ts";
import { mapInGroups } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { shareGroupDescribe } from "../../../common/protocol/messages/77_share_group_describe.ts";
import { withoutRepeatedSubscriptions } from "../../../common/protocol/repeated_subscriptions.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { eachGroup } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import { brokerApi } from "./declaration.ts";

const PERMISSIONS = { group: GroupPermission.DESCRIBE, topic: TopicPermission.DESCRIBE };

export const shareGroupDescribeApi = brokerApi(shareGroupDescribe, {
  refusal: ({ groupIds }, error) => ({ groups: eachGroup(groupIds, error) }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const { groupIds, includeAuthorizedOperations, omitsRepeats, wantsTopicNames } = request;
      const describeWithPermissions = async (groupId: string) => {
        const found = await describe(broker, { groupId, wantsTopicNames }, context);
        const group = omitsRepeats ? withoutRepeatedSubscriptions(found) : found;
        if (!includeAuthorizedOperations || group.errorCode !== ErrorCode.NONE) return group;
        return {
          ...group,
          authorizedOperations: broker.access.operations(context, ResourceType.GROUP, groupId),
        };
      };
      return { groups: yield* mapInGroups(eachOnce(groupIds), describeWithPermissions) };
    },
});

async function describe(
  { shares, access, groups }: BrokerContext,
  { groupId, wantsTopicNames }: { readonly groupId: string; readonly wantsTopicNames: boolean },
  context: RequestContext,
): Promise<DescribedShareGroup> {
  const refuse = (errorCode: number, errorMessage?: string) =>
    describeShareError(groupId, errorCode, errorMessage);
  if (!shares.isEnabled) return refuse(ErrorCode.UNSUPPORTED_VERSION);
  if (!access.allows(context, PERMISSIONS.group, groupId)) {
    return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  if (groupId === "") return refuse(ErrorCode.INVALID_GROUP_ID);
  const group = await groups.ask(groupId, { type: "describeShareGroup", groupId, wantsTopicNames }, refuse);
  if (group.topicNames !== undefined) {
    const isVisible = (name: string) => access.has(context, PERMISSIONS.topic, name);
    return { ...group, topicNames: group.topicNames.filter(isVisible) };
  }
  const isHidden = group.members.some(({ assignment }) =>
    assignment.topicPartitions.some(({ topicName }) => !access.has(context, PERMISSIONS.topic, topicName))
  );
  if (!isHidden) return group;
  return refuse(
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    "The group has described topic(s) that the client is not authorized to describe.",
  );
}
