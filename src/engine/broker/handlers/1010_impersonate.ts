/**
 * Impersonate (1010, a Sluice extension): gives a connection the identity of a user, for authorization, quotas and the
 * audit log. The change is permanent. The authenticated user stays on the connection, as `via`.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { impersonate } from "../../../common/protocol/own/impersonate.ts";
import { brokerApi } from "./declaration.ts";

export const impersonateApi = brokerApi(impersonate, {
  isOwn: true,
  serve: ({ access }) => ({ user, host }, context) => {
    const { connection } = context;
    const { principal } = connection;
    if (!access.allowsImpersonation(context)) {
      return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED };
    }
    if (connection.impersonate === undefined || principal.via !== undefined) {
      return { errorCode: ErrorCode.INVALID_REQUEST };
    }
    const { isByToken = false } = principal;
    connection.impersonate({
      type: "User",
      name: user,
      isByToken,
      via: principal,
      viaHost: connection.remote.host,
    }, host);
    return { errorCode: ErrorCode.NONE };
  },
});
