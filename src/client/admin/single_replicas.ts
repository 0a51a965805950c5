/** Finds the topics with only one replica in a cluster of several nodes, so that callers can warn of data loss. */

import type { Cluster, TopicMetadata } from "../cluster.ts";
import { describeCluster } from "./cluster.ts";
import { anyBrokerConfigValue } from "./configs.ts";

export const MORE_REPLICAS = 'add replicas with "sluice topic alter TOPIC --replication-factor N"';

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

/** Returns how to give new topics more replicas, if they get only one on a cluster of several nodes; otherwise null. */
export async function singleReplicaDefaultAdvice(cluster: Cluster): Promise<string | null> {
  if (await anyBrokerConfigValue(cluster, "default.replication.factor") !== "1") return null;
  if (!await hasSeveralNodes(cluster)) return null;
  return await anyBrokerConfigValue(cluster, "default.replication.automatic") === "false"
    ? 'run "sluice config set default.replication.automatic=true --all-brokers", and leave ' +
      "default.replication.factor unset"
    : "raise default.replication.factor on the controllers";
}

async function hasSeveralNodes(cluster: Cluster): Promise<boolean> {
  return cluster.brokers.size > 1 && await runningNodeCount(cluster) > 1;
}

/**
 * Counts the nodes of the running brokers. With `broker.cores`, one node runs several brokers that share its disk, so
 * brokers on one machine then count as one node.
 */
export async function runningNodeCount(cluster: Cluster): Promise<number> {
  if (await anyBrokerConfigValue(cluster, "broker.cores") === "1") return cluster.brokers.size;
  const { brokers } = await describeCluster(cluster);
  return new Set(brokers.map(({ machine }) => machine)).size;
}
