/** ExportCredentials (1041, Sluice's own): gives a backup the SCRAM credentials, if its user could replace them all. */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { exportCredentials } from "../../../common/protocol/own/backups.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "../../../engine/broker/handlers/declaration.ts";

export const exportCredentialsApi = brokerApi(exportCredentials, {
  isOwn: true,
  needs: ({ access }) => access.onCluster(ClusterPermission.ALTER),
  serve: ({ metadata }) => () => ({
    errorCode: ErrorCode.NONE,
    credentials: [...metadata.image.scramCredentials.values()],
  }),
});
