/** The guard of the requests that only a test broker accepts. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { ClusterPermission } from "../../common/security/acl/permissions.ts";
import type { Access } from "../server/access/access.ts";
import type { Guard } from "../server/handlers.ts";

export function onTestBroker(
  { nodeId, config, access }: {
    readonly nodeId: NodeId;
    readonly config: BrokerConfig;
    readonly access: Access;
  },
): Guard {
  const mayAlter = access.onCluster(ClusterPermission.ALTER);
  const refusal = {
    errorCode: ErrorCode.POLICY_VIOLATION,
    errorMessage:
      `broker ${nodeId} is not a test broker; start it with --ephemeral, or with test.controls.enable=true`,
  };
  return (context) => mayAlter(context) ?? (config.get("test.controls.enable") ? null : refusal);
}
