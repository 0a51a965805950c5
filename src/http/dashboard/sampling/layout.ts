/** Builds the dashboard's `Layout`: the brokers, topics and partitions, which change only with the cluster metadata. */

import type { Cluster } from "../../../client/cluster.ts";
import { NO_NODE } from "../../../core/ids.ts";
import { VERSION } from "../../../core/version.ts";
import {
  brokerConfigs,
  type BrokerImage,
  type MetadataImage,
  topicConfigs,
} from "../../../metadata/image.ts";
import type { HttpContext } from "../../context.ts";
import type { BrokerLayout, Layout, TopicLayout } from "../snapshot.ts";
import { describeLayout } from "../../../admin/cluster/status.ts";

/**
 * The maximum number of partitions that the dashboard shows. The limit is lower inside a node than in `sluice
 * dashboard`, because a node also has to serve Kafka clients.
 */
const MAX_PARTITIONS = { node: 5_000, remote: 50_000 };

const isInternal = (name: string) => name.startsWith("__");

/** The layout from a node's own metadata, which is available even when no broker responds. */
export function layoutOfImage(image: MetadataImage, { node, config }: HttpContext): Omit<Layout, "version"> {
  const byDefault = brokerConfigs(image).get("min.insync.replicas") ?? config.get("min.insync.replicas");
  const topics = limited([...image.topics.byName.values()], MAX_PARTITIONS.node, ({ name, partitions }) => ({
    name,
    isInternal: isInternal(name),
    minInsyncReplicas: Number(topicConfigs(image, name).get("min.insync.replicas") ?? byDefault),
    partitions: partitions.map(({ leader, leaderEpoch, replicas, isr }) => ({
      leader,
      leaderEpoch,
      replicas,
      isr,
    })),
  }));
  const brokers = [...image.brokers.values()].map(brokerOf);
  return { clusterId: image.clusterId, nodeId: node.id, software: node.version, brokers, ...topics };
}

/** Builds the layout of a remote cluster from Kafka protocol requests. */
export async function layoutOfCluster(cluster: Cluster): Promise<Omit<Layout, "version">> {
  const { brokers, topics: all } = await describeLayout.run(cluster, {});
  const topics = limited(all, MAX_PARTITIONS.remote, ({ name, partitions, minInsyncReplicas }) => ({
    name,
    isInternal: isInternal(name),
    minInsyncReplicas,
    partitions: partitions.map(({ leaderId: leader, leaderEpoch, replicas, isr }) => ({
      leader,
      leaderEpoch,
      replicas,
      isr,
    })),
  }));
  return {
    clusterId: cluster.clusterId ?? "",
    nodeId: NO_NODE,
    software: VERSION,
    brokers: brokers.map(({ id, rack, host, port, isFenced }) => ({
      id,
      rack,
      host,
      port,
      isFenced,
      isStopping: false,
    })),
    ...topics,
  };
}

/**
 * Selects topics with at most `maxPartitions` partitions in total. A topic that does not fit is skipped, and smaller
 * topics after it may still fit. Returns the selected topics sorted by name, and the number of omitted topics.
 */
function limited<T extends { readonly partitions: readonly unknown[] }>(
  all: readonly T[],
  maxPartitions: number,
  layoutOf: (topic: T) => TopicLayout,
): Pick<Layout, "topics" | "omittedTopics"> {
  let left = maxPartitions;
  const topics: TopicLayout[] = [];
  for (const topic of all) {
    if (topic.partitions.length > left) continue;
    left -= topic.partitions.length;
    topics.push(layoutOf(topic));
  }
  topics.sort((a, b) => a.name < b.name ? -1 : 1);
  return { topics, ...topics.length < all.length && { omittedTopics: all.length - topics.length } };
}

function brokerOf({ id, rack, endpoints, fenced, inControlledShutdown }: BrokerImage): BrokerLayout {
  const { host = "", port = -1 } = endpoints[0] ?? {};
  return { id, rack, host, port, isFenced: fenced, isStopping: inControlledShutdown };
}

/**
 * Returns whether two metadata images have the same brokers, topics and configs. Comparing references is enough,
 * because images share their unchanged parts.
 */
export function isSameLayout(one: MetadataImage, other: MetadataImage): boolean {
  return one.brokers === other.brokers && one.topics === other.topics && one.configs === other.configs;
}
