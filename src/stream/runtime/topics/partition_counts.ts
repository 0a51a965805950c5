/** The number of partitions of an application's topics, which determines the number of its tasks. */

import { assert } from "../../../common/core/assert.ts";
import { UsageError } from "../../../common/core/errors.ts";
import { joinedIn, repartitionOf, type Subtopology, type Topology } from "../../graph/topology.ts";

/** The number of partitions by topic. */
export type PartitionCounts = ReadonlyMap<string, number>;

/** The number of tasks of a subtopology, which is the largest partition count among its sources. */
export function taskCount({ sources }: Subtopology, counts: PartitionCounts): number {
  return Math.max(...sources.map((topic) => counts.get(topic) ?? 0));
}

/**
 * Returns the partition counts of all source topics. `existing` has the counts of the topics that already exist. Throws
 * `UsageError` if joined topics have different counts.
 *
 * A new repartition topic gets the first of these counts that applies:
 * - The count that the application has set.
 * - The count of the topics that it is joined with.
 * - The largest count among its upstream source topics.
 */
export function countPartitions(topology: Topology, existing: PartitionCounts): PartitionCounts {
  const { subtopologies } = topology;
  const groups = joinedIn(topology);
  const counts = new Map(existing);
  const open = new Map<string, Subtopology>();
  for (const writer of subtopologies) {
    for (const { topic, partitions } of writer.repartitions) {
      if (counts.has(topic)) continue;
      if (partitions === null) open.set(topic, writer);
      else counts.set(topic, partitions);
    }
  }
  const countOf = (topic: string) => counts.get(topic) ?? 0;
  // A repartition topic may take its partition count from another repartition topic upstream. So the loop repeats, and
  // each round passes the counts at least one topic further downstream.
  for (let round = 0; round <= open.size; round++) {
    for (const [topic, writer] of open) {
      const joined = groups.find((group) => group.includes(topic)) ?? [];
      const fixed = joined.find((other) => !open.has(other));
      const highest = Math.max(taskCount(writer, counts), ...joined.map(countOf));
      counts.set(topic, fixed === undefined ? highest : countOf(fixed));
    }
  }
  for (const topic of open.keys()) assert(countOf(topic) > 0, `${topic} is written from a source`);
  checkJoined(topology, counts);
  return counts;
}

/**
 * Throws `UsageError` if joined topics have different partition counts. Ignores missing topics, because they may be
 * recreated.
 */
export function checkJoined(topology: Topology, counts: PartitionCounts): void {
  for (const group of joinedIn(topology)) {
    const known = group.filter((topic) => counts.has(topic));
    if (new Set(known.map((topic) => counts.get(topic))).size <= 1) continue;
    const each = known.map((topic) => `"${topic}" has ${counts.get(topic)}`).join(", ");
    const isPlanned = known.some((topic) => repartitionOf(topology, topic)?.repartition?.partitions === null);
    const help = isPlanned
      ? `; if a source has got more partitions, begin again with "sluice stream reset ${topology.applicationId}"`
      : "";
    throw new UsageError(
      `joined topics need the same number of partitions: ${each}; use repartition() on one of them${help}`,
    );
  }
}
