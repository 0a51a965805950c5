/**
 * ShareLocks (1004, a Sluice extension): gives a partition's new leader the record locks that this broker held as its
 * leader. It needs CLUSTER_ACTION.
 */

import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { shareLocks } from "../../../common/protocol/own/share_locks.ts";
import { ClusterPermission } from "../../../common/security/acl/permissions.ts";
import { brokerApi } from "./declaration.ts";

export const shareLocksApi = brokerApi(shareLocks, {
  isOwn: true,
  serve: (broker) => async ({ partitions }, context) => {
    if (!broker.access.allows(context, ClusterPermission.CLUSTER_ACTION)) {
      return { errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, shares: [] };
    }
    return { errorCode: ErrorCode.NONE, shares: await broker.shares.handover.give(partitions) };
  },
});
