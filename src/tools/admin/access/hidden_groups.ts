/** Finds out whether ACLs hide groups from a user. Brokers leave such groups out of their lists without an error. */

import { listAcls } from "../../../client/admin/access/acls.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, NotServedError } from "../../../client/errors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { ResourceType } from "../../../common/security/acl/names.ts";
import { ANY_ACL } from "./resource.ts";

/**
 * Whether brokers may leave groups out of their lists for this client. DescribeAcls serves only as a probe: the result
 * is false if it succeeds, is unsupported, or the cluster has no authorizer, and true for any other broker error.
 */
export async function mayMissGroups(cluster: Cluster): Promise<boolean> {
  try {
    await listAcls(cluster, { ...ANY_ACL, resourceType: ResourceType.GROUP });
  } catch (error) {
    if (error instanceof NotServedError) return false;
    // The right to read ACLs, DESCRIBE on the cluster, is also the right to list all groups.
    if (error instanceof BrokerError) return error.code !== ErrorCode.SECURITY_DISABLED;
    throw error;
  }
  return false;
}
