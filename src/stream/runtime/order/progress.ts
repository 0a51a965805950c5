/** Fetches the committed offsets and end offsets that show the progress of an application's tasks on all instances. */

import type { Cluster } from "../../../client/cluster.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { EARLIEST, findOffsets, LATEST } from "../../../client/offsets.ts";
import type { Topology } from "../../graph/topology.ts";

export interface ProgressParts {
  readonly cluster: Cluster;
  readonly topology: Topology;
  readonly committed: (places: readonly TopicPartition[]) => Promise<readonly CommittedOffset[]>;
}

/** How far a task has read a partition, according to its last commit. */
export interface Position extends TopicPartition {
  /** All records below this offset have been processed or deleted. */
  readonly offset: number;
  /** The end offset that the partition had before the commit was read. */
  readonly endOffset: number;
  /** The commit's metadata, which holds the task's saved times, such as stream time; empty if it has not committed. */
  readonly marks: string;
}

/**
 * Returns the end offsets of partitions, including open transactions. Committed records may wait behind one, and the
 * marker of a transaction that is known to be committed may not have reached the partition yet.
 */
export function endOffsets({ cluster }: ProgressParts, places: readonly TopicPartition[]): Promise<number[]> {
  return findOffsets(cluster, places, { timestamp: LATEST, isolation: "read_uncommitted" });
}

/** Returns the positions in all partitions of `topics`. */
export async function positionsIn(parts: ProgressParts, topics: readonly string[]): Promise<Position[]> {
  const places: TopicPartition[] = [];
  for (const topic of topics) {
    for (const { index } of (await parts.cluster.topic(topic)).partitions) {
      places.push({ topic, partition: index });
    }
  }
  const ends = await endOffsets(parts, places);
  const committed = new Map((await parts.committed(places)).map((one) => [keyOf(one), one]));
  const positions = places.map((place, index) => {
    const { offset = 0, metadata } = committed.get(keyOf(place)) ?? {};
    return { ...place, offset: Number(offset), endOffset: ends[index]!, marks: metadata ?? "" };
  });
  // Retention may have deleted the records that a task has not read.
  const behind = positions.filter(isBehind);
  const starts = behind.length === 0 ? [] : await findOffsets(parts.cluster, behind, { timestamp: EARLIEST });
  behind.forEach((position, index) => position.offset = Math.max(position.offset, starts[index]!));
  return positions;
}

export const isBehind = ({ offset, endOffset }: Position): boolean => offset < endOffset;
