/**
 * DescribeUserScramCredentials (50), version 0, for clients that connect directly to a controller (KIP-919). It behaves
 * like the broker's handler.
 */

import { describeScram } from "../../../common/metadata/describe_scram.ts";
import { describeUserScramCredentials } from "../../../common/protocol/messages/50_describe_user_scram_credentials.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { eachUser } from "../../server/refusals.ts";
import { controllerApi } from "./declaration.ts";

export const describeUserScramCredentialsApi = controllerApi(describeUserScramCredentials, {
  needs: ({ access }) => access.onCluster(ClusterPermission.DESCRIBE),
  refusal: ({ users }, error) => ({ ...error, results: eachUser(users, error) }),
  serve: ({ quorum }) => (request) => describeScram(quorum.image, request),
});
