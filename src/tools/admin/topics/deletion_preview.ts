/** Asks the brokers how many bytes and which time range a trim or a lower retention would delete. */

import type { Cluster } from "../../../client/cluster.ts";
import { isConnectionError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { partitionsByTopic, type TopicPartition } from "../../../client/leaders.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import { describeLogDirs } from "../../../common/protocol/messages/35_describe_log_dirs.ts";

/** The records before `offset` go, and as many more as a replica needs to fit into `keptBytes`. */
export interface Cut extends TopicPartition {
  readonly offset: number;
  readonly keptBytes?: number;
}

interface Extent {
  readonly sizeBytes: number;
  readonly firstMs: number;
  readonly newestMs: number;
}

interface PlannedDeletion {
  readonly cuts: readonly Cut[];
  /** A new percentage of the disk for a topic, or with an empty name for the brokers. */
  readonly diskLimit?: { readonly topic: string; readonly percent: number } | null;
  /** The only broker that the change affects. */
  readonly brokerId?: number | undefined;
}

/**
 * Returns what each replica would lose, by `keyOf` its partition. Kafka's brokers do not tell, nor does any broker to a
 * user who may not describe the cluster.
 */
export async function deletionExtents(
  cluster: Cluster,
  { cuts, diskLimit = null, brokerId }: PlannedDeletion,
): Promise<Map<string, Extent[]>> {
  if (cuts.length === 0 && diskLimit === null) return new Map();
  const request = {
    topics: diskLimit === null ? partitionsByTopic(cuts) : null,
    cuts,
    diskLimit,
    isOptional: true,
  };
  const ids = [...cluster.brokers.keys()].filter((id) => (brokerId ?? id) === id);
  const results = await Promise.all(
    ids.map((id) =>
      cluster.send(id, describeLogDirs, request).then(({ results }) => results, (error) => {
        if (isConnectionError(error)) return [];
        throw error;
      })
    ),
  );
  const extents = results.flat().flatMap(({ topics }) => topics).flatMap(({ name: topic, partitions }) =>
    partitions.flatMap(({ partitionIndex: partition, deletion }) => {
      if (deletion === null || deletion.firstMs < 0) return [];
      const extent = { key: keyOf({ topic, partition }), ...deletion };
      // Followers delete what their leader deletes, although their own configs stay.
      const state = cluster.known(topic)?.partitions[partition];
      return state !== undefined && state.leaderId === brokerId ? state.isr.map(() => extent) : [extent];
    })
  );
  return Map.groupBy(extents, ({ key }) => key);
}

/** Describes the extents of some replicas as a detail of a change; none if they are unknown or empty. */
export function extentDetails(extents: readonly Extent[] = []): string[] {
  if (extents.length === 0) return [];
  const timeOf = (ms: number) => new Date(Math.min(ms, 8.64e15)).toISOString();
  const firstMs = extents.reduce((least, one) => Math.min(least, one.firstMs), Infinity);
  const newestMs = extents.reduce((most, one) => Math.max(most, one.newestMs), 0);
  const bytes = humanBytes(sum(extents.map(({ sizeBytes }) => sizeBytes)));
  const where = extents.length > 1 ? ` in ${extents.length} replicas` : "";
  return [`frees about ${bytes}${where}, from ${timeOf(firstMs)} to ${timeOf(newestMs)}`];
}
