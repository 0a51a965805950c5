/**
 * Plans the metadata records that take permanently lost brokers out of a cluster, for `sluice cluster recover`. While a
 * partition lists their replicas, it may have fewer in-sync replicas than `min.insync.replicas`, and then it neither
 * takes writes nor serves its newest records.
 */

import type { NodeId } from "../../common/core/ids.ts";
import type { MetadataImage, PartitionImage } from "../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import { markRecords, markValue } from "../../common/metadata/replication_marks.ts";

export interface LostBrokers {
  readonly records: readonly MetadataRecordDraft[];
  /** The number of partitions that lose replicas. They get them back when brokers join. */
  readonly shrunk: number;
  /** The partitions that stay offline, because their remaining replicas may lack acknowledged records. */
  readonly behind: readonly string[];
  /** The partitions that stay offline, because no replica remains. */
  readonly gone: readonly string[];
  /** The lost brokers that stay registered, because offline partitions list them. */
  readonly kept: readonly NodeId[];
}

export function planLostBrokers(image: MetadataImage, lost: readonly number[]): LostBrokers {
  const records: MetadataRecordDraft[] = [];
  const [behind, gone]: [string[], string[]] = [[], []];
  const kept = new Set<NodeId>();
  let shrunk = 0;
  for (const { id: topicId, name, partitions } of image.topics.byId.values()) {
    let formerFactor = 0;
    for (const [partitionId, partition] of partitions.entries()) {
      const { replicas, removingReplicas } = partition;
      if (!replicas.some((id) => lost.includes(id))) continue;
      const change = withoutLost(partition, lost);
      if (change === null) {
        (replicas.every((id) => lost.includes(id)) ? gone : behind).push(`${name}-${partitionId}`);
        for (const id of replicas) if (lost.includes(id)) kept.add(id);
        continue;
      }
      records.push({ type: "PartitionChangeRecord", data: { topicId, partitionId, ...change } });
      formerFactor = Math.max(formerFactor, replicas.length - removingReplicas.length);
      shrunk++;
    }
    const mark = ["formerFactor", topicId] as const;
    // The mark comes first, so that a recovery that is interrupted and repeated does not lose it.
    if (formerFactor > Number(markValue(image, mark))) {
      records.unshift(...markRecords(image, mark, String(formerFactor)));
    }
  }
  for (const { id: brokerId, epoch: brokerEpoch } of image.brokers.values()) {
    if (!lost.includes(brokerId) || kept.has(brokerId)) continue;
    records.push({ type: "UnregisterBrokerRecord", data: { brokerId, brokerEpoch } });
  }
  return { records, shrunk, behind, gone, kept: [...kept].sort((a, b) => a - b) };
}

/** The change that drops the lost replicas and ends a reassignment; null if no other replica has all records. */
function withoutLost(partition: PartitionImage, lost: readonly number[]) {
  const remains = (id: NodeId) => !lost.includes(id);
  const isr = partition.isr.filter(remains);
  const elr = partition.elr.filter(remains);
  if (isr.length + elr.length === 0) return null;
  const replicas = partition.replicas.filter(remains);
  return {
    replicas,
    directories: partition.directories.filter((_, at) => remains(partition.replicas[at]!)),
    isr,
    addingReplicas: [],
    removingReplicas: [],
    ...partition.elr.length + partition.lastKnownElr.length > 0 &&
      { eligibleLeaderReplicas: elr, lastKnownElr: [] },
    // Without an in-sync replica, an eligible one is elected when its broker has restarted.
    leader: isr.includes(partition.leader) ? partition.leader : isr[0] ?? -1,
  };
}
