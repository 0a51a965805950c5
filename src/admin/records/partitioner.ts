/** Chooses the hash with which commands, REST and the dashboard place keys. */

import type { Cluster } from "../../client/cluster.ts";
import { topicKeysOf } from "../../client/key_placement.ts";
import {
  PARTITIONER_CHOICES,
  type PartitionerChoice,
  type PartitionerName,
} from "../../client/partitioner.ts";
import { oneOf, optional } from "../schema.ts";

export const partitionerChoice = optional(oneOf(PARTITIONER_CHOICES, {
  description: "The client whose hash places the keys. By default `java`, or the hash that the keys of a " +
    "compacted topic have. With `keep`, copies stay in the partitions that they name.",
}));

export const hashIn = (choice: PartitionerChoice | undefined) => choice === "keep" ? undefined : choice;

/**
 * The hash to follow in place of Java's, or null. In a compacted topic a key must go to the partition of its earlier
 * records, or it neither replaces nor deletes them.
 */
export async function followedPartitioner(
  cluster: Cluster,
  topic: string,
  configs: ReadonlyMap<string, string | null>,
): Promise<PartitionerName | null> {
  const [hash = "java"] = isCompacted(configs) ? (await topicKeysOf(cluster, topic)).hashes : [];
  return hash === "java" ? null : hash;
}

export function isCompacted(configs: ReadonlyMap<string, string | null>): boolean {
  return configs.get("cleanup.policy")?.includes("compact") ?? false;
}
