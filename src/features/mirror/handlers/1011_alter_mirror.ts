/**
 * AlterMirror (1011, Sluice's own): changes a mirror, which copies topics from another cluster, its source. If the
 * request names a source, this broker first checks that it can read it. The request is then forwarded to the
 * controller.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { alterMirror } from "../../../common/protocol/own/mirrors.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { MirrorPlugin } from "../plugin.ts";
import { visibilityFor } from "../visibility.ts";
import { brokerApi } from "../../../engine/broker/handlers/declaration.ts";
import { askController } from "../../../engine/broker/handlers/forwarded.ts";

export const alterMirrorApi = brokerApi(alterMirror, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  serve: (broker) => async (request, context) => {
    let probe = null;
    try {
      if (request.source !== null) {
        probe = await (await broker.plugins.get(MirrorPlugin).load()).probe(request);
      }
    } catch (error) {
      const errorMessage = `broker ${broker.nodeId} cannot use the source ${request.source}: ${
        messageOf(error)
      }`;
      return broker.apis.refusalOf(alterMirror, request, {
        errorCode: ErrorCode.INVALID_CONFIG,
        errorMessage,
      });
    }
    const sourceClusterId = probe?.sourceClusterId ?? null;
    const response = await askController(broker, alterMirror, { ...request, sourceClusterId }, context);
    await broker.metadata.whenCaughtUp();
    const notices = probe === null ? [] : visibilityFor(broker, context, probe).notices(probe.notices);
    return { ...response, topics: probe?.topics ?? [], notices };
  },
});
