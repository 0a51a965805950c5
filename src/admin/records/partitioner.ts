/** Chooses the hash with which commands, REST and the dashboard place keys. */

import type { Cluster } from "../../client/cluster.ts";
import { type TopicKeys, topicKeysOf } from "../../client/key_placement.ts";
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

/** The keys of a compacted topic. A key must go to the partition of its earlier records, to replace or delete them. */
export async function keysToFollow(
  cluster: Cluster,
  topic: string,
  configs: ReadonlyMap<string, string | null>,
): Promise<TopicKeys | null> {
  return isCompacted(configs) ? await topicKeysOf(cluster, topic) : null;
}

/** The hash to follow in place of Java's, or null. */
export function followedPartitioner(shown: TopicKeys | null): PartitionerName | null {
  const [hash = "java"] = shown?.hashes ?? [];
  return hash === "java" ? null : hash;
}

export function isCompacted(configs: ReadonlyMap<string, string | null>): boolean {
  return configs.get("cleanup.policy")?.includes("compact") ?? false;
}
