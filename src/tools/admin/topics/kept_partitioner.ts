/** Stores the partitioner of a topic that gains partitions, so that no tool has to infer it from old and new keys. */

import { topicPermissions } from "../../../client/admin/access/permissions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";
import type { WantedConfig } from "../configs/step.ts";
import { partitioningOf, provenPartitioner } from "../../../client/key_placement.ts";

export const PARTITIONER_CONFIG = "key.partitioner";

/**
 * Returns the config to store, if the topic's keys prove its partitioner, the config is neither set nor among
 * `changes`, and the user may set it. Apache Kafka has no such config.
 */
export async function keptPartitioner(
  cluster: Cluster,
  topic: string,
  changes: readonly { readonly name: string }[],
): Promise<WantedConfig[]> {
  if (changes.some(({ name }) => name === PARTITIONER_CONFIG)) return [];
  await cluster.refresh([topic]);
  const partitioning = await partitioningOf(cluster, topic, { part: "keyed" });
  const proven = provenPartitioner(partitioning);
  if (partitioning.config !== "auto" || proven === null) return [];
  const allows = (await topicPermissions(cluster, [topic])).get(topic);
  return allows?.(AclOperation.ALTER_CONFIGS) === false ? [] : [{ name: PARTITIONER_CONFIG, value: proven }];
}
