/** DescribeAcls (29) on the controller listener, versions 1 to 3: the ACLs that match a filter (KIP-140, KIP-290). */

import { describeAcls } from "../../../common/protocol/messages/29_describe_acls.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { describeAclsOf } from "../../server/shared_apis/describe_acls.ts";
import { controllerApi } from "./declaration.ts";

export const describeAclsApi = controllerApi(describeAcls, {
  needs: ({ access }) => access.onCluster(ClusterPermission.DESCRIBE),
  serve: ({ access, quorum }) => (request) => describeAclsOf(quorum.image.acls, request, access),
});
