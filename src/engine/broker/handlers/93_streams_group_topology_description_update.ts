/**
 * StreamsGroupTopologyDescriptionUpdate (93): a member describes its processors to a plug-in of the broker (KIP-1331).
 * Like a Kafka without such a plug-in, this broker never asks for a description, and refuses one.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { streamsGroupTopologyDescriptionUpdate } from "../../../common/protocol/messages/93_streams_group_topology_description_update.ts";
import { GroupPermission } from "../../../common/security/acl/permissions.ts";
import { servesStreams } from "../groups/streams_requests.ts";
import { brokerApi } from "./declaration.ts";

export const topologyDescriptionUpdateApi = brokerApi(streamsGroupTopologyDescriptionUpdate, {
  serve: (broker) => ({ groupId }, context) => {
    if (!servesStreams(broker)) return { errorCode: ErrorCode.UNSUPPORTED_VERSION };
    if (!broker.access.allows(context, GroupPermission.READ, groupId)) {
      return { errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED };
    }
    const errorMessage = "The broker has no streams group topology description plugin configured.";
    return { errorCode: ErrorCode.UNSUPPORTED_VERSION, errorMessage };
  },
});
