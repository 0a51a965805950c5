/**
 * FetchMirrorSource (1014, a Sluice extension): reads a mirrored topic from its source cluster on behalf of a client.
 * It uses the mirror's credentials, so it needs ALTER on the cluster as well as READ on the topic.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { fetchMirrorSource } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";

export function fetchMirrorSourceHandler({ access, mirrors }: BrokerContext): Handler {
  return handler(fetchMirrorSource, async (request, context) => {
    if (!access.allows(context, TopicPermission.READ, request.topic)) {
      return { errorCode: ErrorCode.TOPIC_AUTHORIZATION_FAILED };
    }
    if (!mirrors.hasMirrors) return { errorCode: ErrorCode.RESOURCE_NOT_FOUND };
    return await (await mirrors.load()).fetchSource(request);
  }, { isOwn: true, needs: access.onCluster(ClusterPermission.ALTER) });
}
