/** Compares the replicas of each partition after all faults have ended: then they must be equal. */

import type { Partition } from "../../../src/engine/broker/replica/partition.ts";
import type { EpochEntry } from "../../../src/engine/log/files/leader_epoch_cache.ts";
import type { SimCluster } from "../cluster/sim_cluster.ts";
import type { SimNode } from "../cluster/sim_node.ts";

export interface Replica {
  readonly host: string;
  readonly node: SimNode;
  readonly partition: Partition;
}

/** The replicas of all partitions, by partition name. */
export function replicasByName({ nodes }: SimCluster): Map<string, Replica[]> {
  const replicas = nodes.flatMap((node) =>
    node.partitions.map((partition): Replica => ({ host: node.machine.host, node, partition }))
  );
  return Map.groupBy(replicas, ({ partition: { topic, index } }) => `${topic}-${index}`);
}

/**
 * The partitions whose replicas differ in end offset or high watermark, or keep records that the leader has deleted.
 */
export function unlevelReplicas(cluster: SimCluster): string[] {
  const found = new Set<string>();
  for (const [name, replicas] of replicasByName(cluster)) {
    const start = replicas.find(({ partition }) => partition.isLeader)?.partition.log.logStartOffset ?? 0;
    const endOf = ({ partition: { log } }: Replica) => `${log.highWatermark} of ${log.logEndOffset}`;
    const end = endOf(replicas[0]!);
    for (const replica of replicas) {
      const { host, partition: { log } } = replica;
      if (endOf(replica) !== end) found.add(`${name}: ${end}, ${endOf(replica)} on ${host}`);
      if (log.logStartOffset < start) found.add(`${name}: ${start}, from ${log.logStartOffset} on ${host}`);
    }
  }
  return [...found];
}

/**
 * The partitions whose replicas disagree on the start offsets of leader epochs. The next leader uses these offsets to
 * find how much of another replica's log matches its own (KIP-101).
 */
export function unlikeEpochs(cluster: SimCluster): string[] {
  const found: string[] = [];
  for (const [name, replicas] of replicasByName(cluster)) {
    const start = Math.max(...replicas.map(({ partition }) => partition.log.logStartOffset));
    const epochs = replicas.map(({ partition }) => epochsFrom(partition, start));
    // No epoch comes before the oldest one, so compaction need not preserve its start offset.
    const oldest = Math.min(...epochs.map((known) => known[0]?.epoch ?? Infinity));
    const described = epochs.map((known) =>
      known.filter(({ epoch }) => epoch > oldest).map(({ epoch, startOffset }) => `${epoch}@${startOffset}`)
        .join()
    );
    for (const [index, text] of described.entries()) {
      if (text !== described[0]) found.push(`${name}: ${described[0]}; ${text} on ${replicas[index]!.host}`);
    }
  }
  return found;
}

/** The epochs that wrote records from an offset on. Only leaders know of other epochs. */
function epochsFrom({ log }: Partition, offset: number): EpochEntry[] {
  const { entries } = log.epochs;
  return entries.filter(({ startOffset }, index) => {
    const endOffset = entries[index + 1]?.startOffset ?? log.logEndOffset;
    return endOffset > Math.max(startOffset, offset);
  });
}
