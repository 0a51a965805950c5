/** DescribeAcls (29): the ACLs that match a filter (KIP-140, KIP-290). */

import { describeAcls } from "../../../common/protocol/messages/29_describe_acls.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { describeAclsOf } from "../../server/shared_apis/describe_acls.ts";
import { type Handler, handler } from "../../server/handlers.ts";
import type { BrokerContext } from "../context.ts";

export function describeAclsHandler({ access, metadata }: BrokerContext): Handler {
  return handler(describeAcls, (request) => describeAclsOf(metadata.image.acls, request, access), {
    needs: access.onCluster(ClusterPermission.DESCRIBE),
  });
}
