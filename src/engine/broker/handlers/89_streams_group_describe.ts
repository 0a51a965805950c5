/**
 * StreamsGroupDescribe (89): the topologies of streams groups, and their members with their tasks (KIP-1071). v1: the
 * assignor, and a description of the topology's processors, which no broker without a plug-in has (KIP-1331).
 */

import { describeStreamsError } from "../../coordinator/group/streams/describe.ts";
import { topicsOf } from "../../coordinator/group/streams/topology.ts";
import type { DescribedStreamsGroup } from "../../coordinator/group/streams/types.ts";
import { eachOnce } from "../../../common/core/collections/lists.ts";
import { mapInGroups } from "../../../common/core/work/steps.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { streamsGroupDescribe } from "../../../common/protocol/messages/89_streams_group_describe.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { GroupPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../server/handlers.ts";
import { eachGroup } from "../../server/refusals.ts";
import type { BrokerContext } from "../context.ts";
import { servesStreams, withCreationFailures } from "../groups/streams_requests.ts";
import { brokerApi } from "./declaration.ts";

/** The `topologyDescriptionStatus` of a group without a stored description. */
const NOT_STORED = 1;

const PERMISSIONS = { group: GroupPermission.DESCRIBE, topic: TopicPermission.DESCRIBE };

export const streamsGroupDescribeApi = brokerApi(streamsGroupDescribe, {
  refusal: ({ groupIds }, error) => ({ groups: eachGroup(groupIds, error) }),
  permissions: PERMISSIONS,
  serve: (broker) =>
    function* (request, context) {
      const describeAsAsked = async (groupId: string) => {
        const group = await describe(broker, groupId, context);
        if (group.errorCode !== ErrorCode.NONE) return group;
        return {
          ...group,
          ...request.includeTopologyDescription && { topologyDescriptionStatus: NOT_STORED },
          ...request.includeAuthorizedOperations &&
            { authorizedOperations: broker.access.operations(context, ResourceType.GROUP, groupId) },
        };
      };
      return { groups: yield* mapInGroups(eachOnce(request.groupIds), describeAsAsked) };
    },
});

async function describe(
  broker: BrokerContext,
  groupId: string,
  context: RequestContext,
): Promise<DescribedStreamsGroup> {
  const { access, groups } = broker;
  const refuse = (errorCode: number, errorMessage?: string) =>
    describeStreamsError(groupId, errorCode, errorMessage);
  if (!servesStreams(broker)) return refuse(ErrorCode.UNSUPPORTED_VERSION);
  if (!access.allows(context, PERMISSIONS.group, groupId)) {
    return refuse(ErrorCode.GROUP_AUTHORIZATION_FAILED);
  }
  if (groupId === "") return refuse(ErrorCode.INVALID_GROUP_ID);
  const { missingTopics = [], ...group } = await groups.ask<DescribedStreamsGroup>(
    groupId,
    { type: "describeStreamsGroup", groupId },
    refuse,
  );
  const topics = topicsOf(group.topology?.subtopologies ?? []);
  if (topics.every((name) => access.has(context, PERMISSIONS.topic, name))) {
    if (missingTopics.length === 0) return group;
    const [missing, ...others] = group.problems!;
    return { ...group, problems: [withCreationFailures(missing!, missingTopics), ...others] };
  }
  return refuse(
    ErrorCode.TOPIC_AUTHORIZATION_FAILED,
    "The described group uses topics that the client is not authorized to describe.",
  );
}
