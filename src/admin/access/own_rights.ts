/**
 * Queries the authorized operations (KIP-430) of a Kafka client's own user. The HTTP server for a remote cluster uses
 * them to authorize schema registry requests.
 */

import type { Cluster } from "../../client/cluster.ts";
import { AclOperation, nameOf, ResourceType } from "../../security/acl/names.ts";
import { OperationError } from "../errors.ts";
import type { Right } from "../../security/acl/rights.ts";
import { clusterRights, topicRights } from "../../client/admin/access/rights.ts";

/**
 * Returns the permissions that the brokers give this client on the cluster and on `topics`. `has` tests a permission,
 * and is false for any other topic. `demand` throws if `has` is false.
 */
export async function ownRights(cluster: Cluster, topics: readonly string[]) {
  const [onCluster, onTopics] = await Promise.all([clusterRights(cluster), topicRights(cluster, topics)]);
  const has = ({ resourceType, operation }: Right, name = "") => {
    if (resourceType === ResourceType.CLUSTER) return onCluster(operation) === true;
    const onTopic = onTopics.get(name);
    // If the brokers do not report it, ALTER on the cluster decides, because it allows granting any permission.
    return onTopic !== undefined && (onTopic(operation) ?? onCluster(AclOperation.ALTER) === true);
  };
  return {
    has,
    demand(right: Right, name?: string): void {
      if (has(right, name)) return;
      const resource = name === undefined ? "the cluster" : `topic ${name}`;
      throw new OperationError(
        "forbidden",
        `this user may not ${nameOf(AclOperation, right.operation)} ${resource}`,
      );
    },
  };
}
