/**
 * DescribeUserScramCredentials (50), version 0, for clients that connect directly to a controller (KIP-919). It behaves
 * like the broker's handler.
 */

import { describeScram } from "../../../common/metadata/describe_scram.ts";
import { describeUserScramCredentials } from "../../../common/protocol/messages/50_describe_user_scram_credentials.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { ControllerContext } from "../context.ts";

export function describeUserScramCredentialsHandler({ quorum, access }: ControllerContext): Handler {
  return handler(describeUserScramCredentials, (request) => describeScram(quorum.image, request), {
    needs: access.onCluster(ClusterPermission.DESCRIBE),
  });
}
