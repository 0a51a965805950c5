/** Asks a cluster what the user of a Kafka client may do (KIP-430). */

import type { Cluster } from "../../client/cluster.ts";
import { mustSucceed } from "../../client/errors.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import { metadata } from "../../protocol/messages/03_metadata.ts";
import { describeCluster } from "../../protocol/messages/60_describe_cluster.ts";
import { AclOperation, nameOf, ResourceType } from "../../security/acl/names.ts";
import { OperationError } from "../errors.ts";
import type { Caller } from "../operation.ts";

/** Returns a caller with the rights that the brokers give this client on the cluster and on `topics`. */
export async function ownRights(cluster: Cluster, topics: readonly string[]): Promise<Caller> {
  const [described, found] = await Promise.all([
    cluster.sendToAny(describeCluster, { includeClusterAuthorizedOperations: true }),
    cluster.sendToAny(metadata, {
      topics: [...new Set(topics)].map((name) => ({ name })),
      allowAutoTopicCreation: false,
      includeTopicAuthorizedOperations: true,
    }),
  ]);
  mustSucceed("cannot describe the cluster", described);
  const byName = new Map(found.topics.map((one) => [one.name, one]));
  const allows = (operations: number, operation: number) =>
    operations > 0 && (operations & 1 << operation) !== 0;
  const has: Caller["has"] = ({ resourceType, operation }, name) => {
    if (resourceType === ResourceType.CLUSTER) {
      return allows(described.clusterAuthorizedOperations, operation);
    }
    const topic = byName.get(name ?? null);
    if (topic === undefined || topic.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED) return false;
    if (operation === AclOperation.DESCRIBE) return true;
    // Where the brokers do not say, the right to change ACLs stands in, because it can grant any other right.
    return topic.topicAuthorizedOperations > 0
      ? allows(topic.topicAuthorizedOperations, operation)
      : allows(described.clusterAuthorizedOperations, AclOperation.ALTER);
  };
  return {
    has,
    demand(right, name) {
      if (has(right, name)) return;
      const resource = name === undefined ? "the cluster" : `topic ${name}`;
      throw new OperationError(
        "forbidden",
        `this user may not ${nameOf(AclOperation, right.operation)} ${resource}`,
      );
    },
    noteChange() {},
  };
}
