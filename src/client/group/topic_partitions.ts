/** Helpers for sets of partitions, which are maps from topic to indexes, and for the key `topic-partition`. */

import type { TopicPartition } from "../leaders.ts";
import type { TopicPartitions } from "./consumer_protocol.ts";

/** The partitions in `from` that are not in `without`; topics with no remaining partitions are omitted. */
export function minus(from: TopicPartitions, without: TopicPartitions): TopicPartitions {
  const left = new Map<string, number[]>();
  for (const [topic, partitions] of from) {
    const gone = new Set(without.get(topic));
    const kept = partitions.filter((partition) => !gone.has(partition));
    if (kept.length > 0) left.set(topic, kept);
  }
  return left;
}

export function countPartitions(partitions: TopicPartitions): number {
  let count = 0;
  for (const indexes of partitions.values()) count += indexes.length;
  return count;
}

/** Lists the partitions individually, in the order of the map. */
export function flatten(partitions: TopicPartitions): TopicPartition[] {
  return [...partitions].flatMap(([topic, indexes]) => indexes.map((partition) => ({ topic, partition })));
}

/** Returns `topic-partition`, which is used as a partition's name in messages and as its key in maps. */
export function keyOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}
