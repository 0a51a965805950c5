/**
 * FetchMirrorSource (1014, a Sluice extension): reads a mirrored topic from its source cluster on behalf of a client.
 * It uses the mirror's credentials, so it needs ALTER on the cluster as well as READ on the topic.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetchMirrorSource } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "../../../engine/broker/handlers/declaration.ts";
import { MirrorPlugin } from "../plugin.ts";

export const fetchMirrorSourceApi = brokerApi(fetchMirrorSource, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  serve: ({ access, plugins }) => async (request, context) => {
    if (!access.allows(context, TopicPermission.READ, request.topic)) {
      return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
    }
    const mirrors = plugins.get(MirrorPlugin);
    if (!mirrors.hasMirrors) return { errorCode: ErrorCode.RESOURCE_NOT_FOUND };
    return await (await mirrors.load()).fetchSource(request);
  },
});
