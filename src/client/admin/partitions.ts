/** Describes partitions: their replicas, offsets and sizes. */

import { runSteps } from "../../common/core/work/runner.ts";
import { mapSteps } from "../../common/core/work/steps.ts";
import type { Cluster, PartitionMetadata } from "../cluster.ts";
import { keyOf } from "../group/topic_partitions.ts";
import { EARLIEST, EARLIEST_LOCAL, LATEST, reachableOffsets } from "../offsets.ts";
import { describeLogDirs, type ReplicaSize, type TieredStorageState } from "./cluster.ts";
import { BrokerError } from "../errors.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";

/** A partition's metadata, offsets and size. A field is null if its value is unknown. */
export interface PartitionDescription extends PartitionMetadata {
  readonly startOffset: number | null;
  readonly endOffset: number | null;
  /** The first offset that is on the disk; earlier ones are in tiered storage. */
  readonly localStartOffset: number | null;
  /** The size of the partition on the leader's disk. */
  readonly sizeBytes: number | null;
  /** The partition's state in tiered storage; null if it is unknown or the topic has no tiered storage. */
  readonly remote: TieredStorageState | null;
}

/**
 * Describes the given partitions of a topic. The field `stored` lists each partition's replicas on disk, sorted by
 * broker id. It omits replicas whose broker does not respond, and all for a user who may not describe the cluster.
 */
export async function describePartitions(
  cluster: Cluster,
  topic: string,
  partitions: readonly PartitionMetadata[],
): Promise<(PartitionDescription & { readonly stored: readonly ReplicaSize[] })[]> {
  const places = partitions.map(({ index }) => ({ topic, partition: index }));
  const [starts, ends, localStarts, dirs] = await Promise.all([
    reachableOffsets(cluster, places, EARLIEST),
    reachableOffsets(cluster, places, LATEST),
    reachableOffsets(cluster, places, EARLIEST_LOCAL),
    describeLogDirs(cluster, places, { storage: true, isOptional: true }).catch((error) => {
      if (error instanceof BrokerError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED) return [];
      throw error;
    }),
  ]);
  const replicas = Map.groupBy(dirs.flatMap((one) => one.replicas), (one) => one.partition);
  return await runSteps(
    mapSteps(partitions, (one) => {
      const key = keyOf({ topic, partition: one.index });
      const stored = (replicas.get(one.index) ?? []).sort((a, b) => a.brokerId - b.brokerId);
      const leader = stored.find(({ brokerId }) => brokerId === one.leaderId);
      return {
        ...one,
        startOffset: starts.get(key) ?? null,
        endOffset: ends.get(key) ?? null,
        localStartOffset: localStarts.get(key) ?? null,
        sizeBytes: leader?.sizeBytes ?? null,
        remote: leader?.remote ?? null,
        stored,
      };
    }),
    { loop: cluster.options, what: "GET /topics/{topic}" },
  );
}
