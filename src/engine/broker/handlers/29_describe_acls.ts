/** DescribeAcls (29): the ACLs that match a filter (KIP-140, KIP-290). */

import { describeAcls } from "../../../common/protocol/messages/29_describe_acls.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { describeAclsOf } from "../../server/shared_apis/describe_acls.ts";
import { brokerApi } from "./declaration.ts";

export const describeAclsApi = brokerApi(describeAcls, {
  needs: ({ access }) => access.onCluster(ClusterPermission.DESCRIBE),
  serve: ({ access, metadata }) => (request) => describeAclsOf(metadata.image.acls, request, access),
});
