/** Preserves what a topic's keys show about its partitioner. After partitions are added, they match no partitioner. */

import { topicPermissions } from "../../client/admin/access/permissions.ts";
import type { Cluster } from "../../client/cluster.ts";
import { partitioningOf } from "../../client/key_placement.ts";
import { AclOperation } from "../../security/acl/names.ts";
import type { WantedConfig } from "../configs/step.ts";

export const PARTITIONER_CONFIG = "key.partitioner";

/**
 * Returns the config that stores the topic's partitioner, if exactly one matches its keys, and the config is neither set
 * nor among `changes`. Returns a warning instead if it cannot be set: Apache Kafka lacks it, and the user may lack the
 * permission.
 */
export async function keptPartitioner(
  cluster: Cluster,
  topic: string,
  changes: readonly Pick<WantedConfig, "name">[],
): Promise<{ readonly configs: WantedConfig[]; readonly warning?: string }> {
  if (changes.some(({ name }) => name === PARTITIONER_CONFIG)) return { configs: [] };
  await cluster.refresh([topic]);
  const { hashes, config, isConfigured } = await partitioningOf(cluster, topic);
  if (isConfigured || hashes.length !== 1) return { configs: [] };
  const allows = (await topicPermissions(cluster, [topic])).get(topic);
  const value = hashes[0]!;
  if (config === "auto" && allows?.(AclOperation.ALTER_CONFIGS) !== false) {
    return { configs: [{ name: PARTITIONER_CONFIG, value }] };
  }
  return {
    configs: [],
    warning:
      `the partitioner of "${topic}" cannot be stored in ${PARTITIONER_CONFIG}; from now on, pass --partitioner ${value} to "sluice produce"`,
  };
}
