/** DescribeUserScramCredentials (50), version 0: lists the SCRAM users and their mechanisms (KIP-554). */

import { describeScram } from "../../../common/metadata/describe_scram.ts";
import { describeUserScramCredentials } from "../../../common/protocol/messages/50_describe_user_scram_credentials.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { isSameKey } from "../../../common/security/sasl/scram/scram_keys.ts";
import { eachUser } from "../../server/refusals.ts";
import { brokerApi } from "./declaration.ts";

export const describeUserScramCredentialsApi = brokerApi(describeUserScramCredentials, {
  needs: ({ access }) => access.onCluster(ClusterPermission.DESCRIBE),
  refusal: ({ users }, error) => ({ ...error, results: eachUser(users, error) }),
  serve: ({ metadata, access }) => (request, context) => {
    const { storedKey } = request;
    // Only a client that could replace a password may test one.
    const compares = storedKey && access.has(context, ClusterPermission.ALTER);
    return describeScram(metadata.image, request, compares ? (key) => isSameKey(key, storedKey) : null);
  },
});
