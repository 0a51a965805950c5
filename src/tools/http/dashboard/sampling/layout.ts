/** Builds the dashboard's `Layout`: the brokers, topics and partitions, which change only with the cluster metadata. */

import type { Cluster } from "../../../../client/cluster.ts";
import { compareTexts } from "../../../../common/core/collections/lists.ts";
import { NO_NODE } from "../../../../common/core/ids.ts";
import { SCHEMAS_TOPIC } from "../../../../common/core/topic_names.ts";
import { VERSION } from "../../../../common/core/version.ts";
import {
  brokerConfigs,
  type BrokerImage,
  type MetadataImage,
  topicConfigs,
} from "../../../../common/metadata/image.ts";
import type { HttpContext } from "../../context.ts";
import type { BrokerLayout, Layout, PartitionLayout, TopicLayout } from "../snapshot.ts";
import { describeLayout } from "../../../admin/cluster/status.ts";

const isInternal = (name: string) => name.startsWith("__") || name === SCHEMAS_TOPIC;
const byName = (a: Pick<TopicLayout, "name">, b: Pick<TopicLayout, "name">) => compareTexts(a.name, b.name);

/** The layout from a node's own metadata, which is available even when no broker responds. */
export function layoutOfImage(image: MetadataImage, { node, config }: HttpContext): Omit<Layout, "version"> {
  const byDefault = brokerConfigs(image).get("min.insync.replicas") ?? config.get("min.insync.replicas");
  const topics = [...image.topics.byName.values()].sort(byName).map(({ name, partitions }) => ({
    name,
    isInternal: isInternal(name),
    minInsyncReplicas: Number(topicConfigs(image, name).get("min.insync.replicas") ?? byDefault),
    partitions: partitions.map((one) =>
      partitionOf(one, { adding: one.addingReplicas, removing: one.removingReplicas })
    ),
  }));
  const brokers = [...image.brokers.values()].map(brokerOf);
  return { clusterId: image.clusterId, nodeId: node.id, software: node.version, brokers, topics };
}

/** Builds the layout of a remote cluster from Kafka protocol requests. */
export async function layoutOfCluster(cluster: Cluster): Promise<Omit<Layout, "version">> {
  const { brokers, topics: all } = await describeLayout.run(cluster, {});
  const topics = all.toSorted(byName).map(({ name, partitions, minInsyncReplicas }) => ({
    name,
    isInternal: isInternal(name),
    minInsyncReplicas,
    partitions: partitions.map((one) => partitionOf({ ...one, leader: one.leaderId }, one)),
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
    topics,
  };
}

function partitionOf(
  { leader, leaderEpoch, replicas, isr }: Omit<PartitionLayout, "adding" | "removing">,
  { adding = [], removing = [] }: Partial<Record<"adding" | "removing", readonly number[] | undefined>>,
): PartitionLayout {
  const move = { ...adding.length > 0 && { adding }, ...removing.length > 0 && { removing } };
  return { leader, leaderEpoch, replicas, isr, ...move };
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
