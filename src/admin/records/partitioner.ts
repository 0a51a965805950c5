/** Chooses the hash with which commands, REST and the dashboard place keys. */

import type { Cluster } from "../../client/cluster.ts";
import { placementOf, topicKeysOf } from "../../client/key_placement.ts";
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
 * The `hash` to follow in place of Java's, or null; and whether it misses many keys. In a compacted topic a key must go to
 * the partition of its earlier records, or it neither replaces nor deletes them.
 */
export async function followedPartitioner(
  cluster: Cluster,
  topic: string,
  configs: ReadonlyMap<string, string | null>,
): Promise<{ readonly hash: PartitionerName | null; readonly isMixed: boolean }> {
  if (!isCompacted(configs)) return { hash: null, isMixed: false };
  const ends = await Promise.all([topicKeysOf(cluster, topic), topicKeysOf(cluster, topic, "oldest")]);
  const plain = ends.filter(({ isPlain }) => isPlain);
  const [hash = "java"] = plain.some(({ hashes }) => hashes[0] === "java") ? [] : ends[0].hashes;
  const isMixed = plain.some((one) => !one.hashes.includes(hash) || placementOf(one) === "other");
  return { hash: hash === "java" ? null : hash, isMixed };
}

export function isCompacted(configs: ReadonlyMap<string, string | null>): boolean {
  return configs.get("cleanup.policy")?.includes("compact") ?? false;
}
