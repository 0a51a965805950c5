/** Rewrites the metadata of a lost cluster so that a single new node holds all partitions. */

import { type LeaderEpoch, NO_NODE, type NodeId, type Uuid } from "../../../../common/core/ids.ts";
import { withRecovery } from "../../../../common/core/store_terms.ts";
import { UNASSIGNED_DIRECTORY } from "../../../../common/metadata/directories.ts";
import { ConfigResourceType, type PartitionImage } from "../../../../common/metadata/image.ts";
import { partitionRecord, snapshotRecords } from "../../../../common/metadata/replay/image_snapshot.ts";
import type { MetadataRecordDraft } from "../../../../common/metadata/record_codec.ts";
import { storeUseRecords } from "../../../../common/metadata/store_use.ts";
import { partitionKey, type StoredCluster } from "./stored_cluster.ts";

/** The node on which a cluster is rebuilt from remote storage. */
export interface NewHome {
  readonly nodeId: NodeId;
  readonly directoryId: Uuid;
  /** True if no other node will join. Each partition then gets this node as its only replica. */
  readonly isAlone?: boolean;
}

/**
 * The number of producer ids that a rebuilt cluster skips. The lost cluster may have assigned ids after its last
 * backup: fewer than this many consecutive ones, and after a controller election from a random starting id.
 */
const SPARE_PRODUCER_IDS = 1_000_000;

/**
 * Yields the metadata records of the rebuilt cluster.
 *
 * The nodes of the lost cluster are unregistered, but their ids stay in the replica lists, unless `isAlone` is set.
 * Where this node is not a replica, it replaces the last one. So a new node that joins with the id of an old node takes
 * over that node's partitions.
 */
export function* recordsAt(
  home: NewHome,
  { image, leaderEpochs, history }: Pick<StoredCluster, "image" | "leaderEpochs" | "history">,
): Generator<MetadataRecordDraft> {
  const kept = {
    ...image,
    brokers: new Map(),
    controllers: new Map(),
    nextProducerId: image.nextProducerId + SPARE_PRODUCER_IDS,
  };
  for (const record of snapshotRecords(kept)) {
    if (record.type === "PartitionRecord" || isPerBrokerConfig(record)) continue;
    yield record;
    if (record.type !== "TopicRecord") continue;
    const topic = image.topics.byName.get(record.data.name!)!;
    for (const [index, partition] of topic.partitions.entries()) {
      const storedEpoch = leaderEpochs.get(partitionKey(topic.id, index)) ?? -1;
      yield partitionRecord(topic, index, rebuiltPartition(home, partition, storedEpoch));
    }
  }
  yield* storeUseRecords({ terms: withRecovery(history.terms) });
}

/**
 * Returns a partition's state in the rebuilt cluster: there is no leader, and this node is the only in-sync replica.
 *
 * A partition has the same state after its last replica has stopped. So the normal election makes this node the leader,
 * in a new epoch, as soon as the node starts.
 */
function rebuiltPartition(
  { nodeId, directoryId, isAlone = false }: NewHome,
  { replicas: former, addingReplicas, leaderEpoch, partitionEpoch }: PartitionImage,
  storedEpoch: number,
): PartitionImage {
  const stable = former.filter((id) => !addingReplicas.includes(id));
  const others = stable.includes(nodeId) ? stable : [...stable.slice(0, -1), nodeId];
  const replicas = isAlone ? [nodeId] : others;
  return {
    replicas,
    isr: [nodeId],
    leader: NO_NODE,
    addingReplicas: [],
    removingReplicas: [],
    elr: [],
    lastKnownElr: [],
    leaderRecoveryState: 0,
    directories: replicas.map((id) => id === nodeId ? directoryId : UNASSIGNED_DIRECTORY),
    leaderEpoch: Math.max(leaderEpoch, storedEpoch) + 1 as LeaderEpoch,
    partitionEpoch: partitionEpoch + 1,
  };
}

function isPerBrokerConfig({ type, data }: MetadataRecordDraft): boolean {
  return type === "ConfigRecord" && data.resourceType === ConfigResourceType.BROKER &&
    data.resourceName !== "";
}
