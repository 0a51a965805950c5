/**
 * DescribeMirrors (1013, a Sluice extension): the state of the mirrors, which copy topics from other clusters. The
 * response names only the topics, groups and subjects that the user may describe.
 */

import { mirroredTopic } from "../../../common/metadata/mirrors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { describeMirrors } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import type { RequestContext } from "../../../engine/server/handlers.ts";
import type { BrokerContext } from "../../../engine/broker/context.ts";
import { MirrorPlugin } from "../plugin.ts";
import { HIDDEN, visibilityFor } from "../visibility.ts";
import { brokerApi } from "../../../engine/broker/handlers/declaration.ts";

export const describeMirrorsApi = brokerApi(describeMirrors, {
  isOwn: true,
  serve(broker) {
    const { access, metadata } = broker;
    const mirrors = broker.plugins.get(MirrorPlugin);
    return async (request, context) => {
      const topics =
        request.ownersOf?.filter((topic) => access.has(context, TopicPermission.DESCRIBE, topic)) ?? [];
      if (topics.length > 0) {
        return { errorCode: ErrorCode.NONE, mirrors: [], owners: ownersOf(broker, topics, context) };
      }
      const refusal = access.onCluster(ClusterPermission.DESCRIBE)(context);
      if (refusal !== null) return broker.apis.refusalOf(describeMirrors, request, refusal);
      const described = mirrors.hasMirrors ? await (await mirrors.load()).describe(request) : [];
      return {
        errorCode: ErrorCode.NONE,
        metadataOffset: metadata.image.offset,
        mirrors: described.map(({ subjects, ...mirror }) =>
          visibilityFor(broker, context, { subjects }).description(mirror)
        ),
      };
    };
  },
});

/** A user who may describe a topic learns that it is mirrored, but not necessarily the name of its mirror. */
function ownersOf({ access, metadata }: BrokerContext, topics: readonly string[], context: RequestContext) {
  const seesMirrors = access.has(context, ClusterPermission.DESCRIBE);
  return [...new Set(topics)].flatMap((topic) => {
    const entry = mirroredTopic(metadata.image, topic);
    if (entry === null) return [];
    return { topic, mirror: seesMirrors ? entry.mirror : HIDDEN, state: entry.state };
  });
}
