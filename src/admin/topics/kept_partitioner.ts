/** Preserves what a topic's keys show about its partitioner. After partitions are added, they match no partitioner. */

import { topicPermissions } from "../../client/admin/access/permissions.ts";
import type { Cluster } from "../../client/cluster.ts";
import { type Partitioning, partitioningOf } from "../../client/key_placement.ts";
import { AclOperation } from "../../security/acl/names.ts";
import type { WantedConfig } from "../configs/step.ts";

export const PARTITIONER_CONFIG = "key.partitioner";

/**
 * Returns the config that stores the topic's partitioner, if exactly one matches its keys, and the config is neither set
 * nor among `changes`. Returns a warning if that partitioner cannot be stored, or if the keys that would show it were not
 * sampled.
 */
export async function keptPartitioner(
  cluster: Cluster,
  topic: string,
  changes: readonly { readonly name: string; readonly value: unknown }[],
): Promise<{ readonly configs: WantedConfig[]; readonly warning?: string }> {
  const change = changes.find(({ name }) => name === PARTITIONER_CONFIG);
  if (change !== undefined && change.value !== null && change.value !== "auto") return { configs: [] };
  await cluster.refresh([topic]);
  const { hashes, keys, config, isConfigured, isPartial } = await newestOrOldestKeys(cluster, topic);
  if (isConfigured && change === undefined || hashes.length === 0) return { configs: [] };
  const warn = (warning: string) => ({ configs: [], warning });
  if (hashes.length > 1) {
    // A single partition has no placement of keys to keep.
    if (!isPartial || keys.length === 0 || cluster.known(topic)?.partitions.length === 1) {
      return { configs: [] };
    }
    const remedy = config === undefined
      ? 'pass --partitioner to "sluice produce"'
      : `set ${PARTITIONER_CONFIG}`;
    return warn(
      `the sampled keys of "${topic}" do not show its partitioner; if producers use librdkafka or Sarama, ${remedy}`,
    );
  }
  const allows = (await topicPermissions(cluster, [topic])).get(topic);
  const value = hashes[0]!;
  if (change === undefined && config === "auto" && allows?.(AclOperation.ALTER_CONFIGS) !== false) {
    return { configs: [{ name: PARTITIONER_CONFIG, value }] };
  }
  return warn(
    `the partitioner of "${topic}" ${
      change ? "is not" : "cannot be"
    } stored in ${PARTITIONER_CONFIG}; from now on, pass --partitioner ${value} to "sluice produce"`,
  );
}

/** Samples the oldest records if the newest have no keys. */
async function newestOrOldestKeys(cluster: Cluster, topic: string): Promise<Partitioning> {
  const newest = await partitioningOf(cluster, topic, { needsSample: true });
  if (newest.keys.length > 0 || !newest.isPartial) return newest;
  return await partitioningOf(cluster, topic, { needsSample: true, part: "oldest", config: newest.config });
}
