/**
 * Queries the authorized operations (KIP-430) of a Kafka client's own user. The HTTP server for a remote cluster uses
 * them to authorize schema registry requests.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { AclOperation, nameOf, ResourceType } from "../../../common/security/acl/names.ts";
import { OperationError } from "../errors.ts";
import type { Permission } from "../../../common/security/acl/permissions.ts";
import { clusterPermissions, topicPermissions } from "../../../client/admin/access/permissions.ts";

/**
 * Returns the permissions that the brokers give this client on the cluster and on `topics`. `has` tests a permission,
 * and is false for any other topic. `demand` throws if `has` is false.
 */
export async function ownPermissions(cluster: Cluster, topics: readonly string[]) {
  const [onCluster, onTopics] = await Promise.all([
    clusterPermissions(cluster),
    topicPermissions(cluster, topics),
  ]);
  const has = ({ resourceType, operation }: Permission, name = "") => {
    if (resourceType === ResourceType.CLUSTER) return onCluster(operation) === true;
    const onTopic = onTopics.get(name);
    // If the brokers do not report it, ALTER on the cluster decides, because it allows granting any permission.
    return onTopic !== undefined && (onTopic(operation) ?? onCluster(AclOperation.ALTER) === true);
  };
  return {
    has,
    demand(permission: Permission, name?: string): void {
      if (has(permission, name)) return;
      const resource = name === undefined ? "the cluster" : `topic ${name}`;
      throw new OperationError(
        "forbidden",
        `this user may not ${nameOf(AclOperation, permission.operation)} ${resource}`,
      );
    },
  };
}
