/** Finds the topics with only one replica in a cluster of several nodes, so that callers can warn of data loss. */

import type { Cluster, TopicMetadata } from "../cluster.ts";
import { describeCluster } from "./cluster.ts";
import { anyBrokerConfigValue } from "./configs.ts";

export const MORE_REPLICAS =
  'add replicas with "sluice cluster reassign", and set default.replication.factor=3 on the brokers';

/**
 * Returns the names of those `topics` that have a partition with one replica. Returns none for a cluster of one node.
 * Internal topics are skipped, because the cluster adds their replicas automatically.
 */
export async function singleReplicaTopics(
  cluster: Cluster,
  topics: readonly TopicMetadata[],
): Promise<string[]> {
  const single = topics.filter(({ isInternal, partitions }) =>
    !isInternal && partitions.some(({ replicas }) => replicas.length === 1)
  );
  return single.length > 0 && await hasSeveralNodes(cluster) ? single.map(({ name }) => name) : [];
}

/**
 * Whether the brokers belong to several nodes. With `broker.cores`, one node runs several brokers that share its disk,
 * so brokers on one machine then count as one node.
 */
async function hasSeveralNodes(cluster: Cluster): Promise<boolean> {
  if (cluster.brokers.size < 2) return false;
  if (await anyBrokerConfigValue(cluster, "broker.cores") === "1") return true;
  const { brokers } = await describeCluster(cluster);
  return new Set(brokers.map(({ machine }) => machine)).size > 1;
}
