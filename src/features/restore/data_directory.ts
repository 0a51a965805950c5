/**
 * Writes the data directory of the first node of a restored cluster. The metadata log begins with a snapshot, in which
 * this node holds all partitions. `meta.properties` is written last, so that no node starts from an incomplete directory.
 */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { logConfigOf } from "../../engine/broker/replica/log_configs.ts";
import { BrokerConfig } from "../../common/config/broker_config.ts";
import { uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { type LeaderEpoch, NO_NODE, type NodeId, type Offset, type Uuid } from "../../common/core/ids.ts";
import { isCoordinatorTopic } from "../../common/core/topic_names.ts";
import { commitAppend, openStoppedLogs } from "../../engine/data_dir/stopped_logs.ts";
import { UNASSIGNED_DIRECTORY } from "../../common/metadata/directories.ts";
import {
  emptyImage,
  type MetadataImage,
  type PartitionImage,
  topicConfigs,
} from "../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import {
  featureRecords,
  partitionRecord,
  snapshotRecords,
} from "../../common/metadata/replay/image_snapshot.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { encodeControlRecord } from "../../engine/quorum/files/control_records.ts";
import { encodeMetaProperties, META_PROPERTIES } from "../../engine/quorum/files/meta_properties.ts";
import { METADATA_LOG } from "../../engine/quorum/files/metadata_log.ts";
import { QuorumStateFile } from "../../engine/quorum/files/quorum_state_file.ts";
import { snapshotName } from "../../engine/quorum/snapshots/snapshot_files.ts";
import { encodeSnapshot } from "../../engine/quorum/snapshots/snapshot_image.ts";
import { SUPPORTED_KRAFT_VERSIONS } from "../../engine/raft/types.ts";
import { markRecords } from "../../common/metadata/replication_marks.ts";
import { BatchCursor, setPartitionLeaderEpoch } from "../../common/records/batch.ts";
import type { PartitionLog } from "../../engine/log/partition_log.ts";
import { coordinatorRecords, encodeLog, readGroups, type RestoredGroups } from "./groups.ts";
import { type ClusterSnapshot, retireProducers, type SnapshotPartition } from "./snapshot.ts";

/**
 * The number of producer ids that a restored cluster skips. The original may have assigned ids after the snapshot: fewer
 * than this many consecutive ones, and after a controller election from a random starting id.
 */
const SPARE_PRODUCER_IDS = 1_000_000;

export interface DirectoryOptions {
  /** An empty directory that the caller has locked. */
  readonly directory: string;
  readonly nodeId: NodeId;
}

interface FirstNode {
  readonly nodeId: NodeId;
  readonly directoryId: Uuid;
}

/** Resolves with the groups that were restored. Throws `DiskError`, `DecodeError`, and the errors of the reader. */
export async function writeDirectory(
  snapshot: ClusterSnapshot,
  platform: Platform,
  { directory, nodeId }: DirectoryOptions,
): Promise<RestoredGroups> {
  const groups = await readGroups(snapshot.topics);
  await writeLogs(snapshot, platform, { directory, groups });
  const node = { nodeId, directoryId: uuidFromRandom((length) => platform.random.bytes(length)) };
  await writeFirstMetadata(snapshot, platform, { directory, node });
  return groups;
}

async function writeLogs(
  { metadata, topics }: ClusterSnapshot,
  platform: Platform,
  { directory, groups }: { readonly directory: string; readonly groups: RestoredGroups },
): Promise<void> {
  const logs = await openStoppedLogs(platform, [directory]);
  const defaults = BrokerConfig.of({});
  try {
    for (const topic of topics) {
      const config = {
        ...logConfigOf(defaults.topic(topicConfigs(metadata, topic.name))),
        fileDeleteDelayMs: 0,
      };
      const logOf = (index: number) => logs.getOrCreate(topic.name, index, { topicId: topic.id, config });
      if (isCoordinatorTopic(topic.name)) {
        for (const [index, records] of coordinatorRecords(topic, groups, platform.clock.wallMs()).entries()) {
          await appendAll(logOf(index), records.length === 0 ? [] : [await encodeLog(records, platform)]);
        }
        continue;
      }
      for (const [index, { startOffset, log }] of topic.partitions.entries()) {
        if (startOffset > 0) await logOf(index).truncateFullyAndStartAt(startOffset);
        await appendAll(logOf(index), log());
      }
    }
    await Promise.all(Array.from(logs.logs(), (log) => log.flush()));
    // A failing or full disk takes a log offline without throwing, so the error is thrown here.
    for (const { offline } of logs.logs()) if (offline !== null) throw offline;
  } finally {
    await logs.close();
  }
}

async function appendAll(log: PartitionLog, ranges: ReturnType<SnapshotPartition["log"]>): Promise<void> {
  let leaderEpoch = 0;
  for await (const range of ranges) {
    retireProducers(range);
    // The batches that the restore has added have no epoch yet.
    for (const batch = new BatchCursor(range); batch.next();) {
      leaderEpoch = Math.max(leaderEpoch, batch.partitionLeaderEpoch);
      setPartitionLeaderEpoch(range, batch.at, leaderEpoch);
    }
    commitAppend(log, log.appendAsFollower(range));
  }
}

/**
 * Writes the initial metadata snapshot and quorum state, with this node as the only voter, and then `meta.properties`.
 * The voter has no endpoints yet: the node adds them when it becomes the leader.
 */
async function writeFirstMetadata(
  snapshot: ClusterSnapshot,
  platform: Platform,
  { directory, node }: { readonly directory: string; readonly node: FirstNode },
): Promise<void> {
  const image = snapshot.metadata;
  const id = { offset: image.offset + 1 as Offset, epoch: image.epoch };
  const { disk } = platform;
  const voter = {
    id: node.nodeId,
    directoryId: node.directoryId,
    endpoints: [],
    ...SUPPORTED_KRAFT_VERSIONS,
  };
  const bytes = await encodeSnapshot(image, platform, {
    records: metadataRecords(snapshot, node),
    control: [
      encodeControlRecord({ type: "kraftVersion", kraftVersion: 1 }),
      encodeControlRecord({ type: "voters", voters: [voter] }),
    ],
  });
  const place = `${directory}/${METADATA_LOG}`;
  disk.makeDirectory(place);
  await disk.syncDirectory(directory);
  await disk.writeFileAtomic(`${place}/${snapshotName(id)}`, bytes);
  const leaderEpoch = id.epoch + 1 as LeaderEpoch;
  await new QuorumStateFile(disk, place).write({ leaderId: NO_NODE, leaderEpoch, votedKey: null });
  const meta = { clusterId: image.clusterId, ...node };
  await disk.writeFileAtomic(`${directory}/${META_PROPERTIES}`, encodeMetaProperties(meta));
}

/** Yields the metadata of the restored cluster, in which the nodes of the original are not registered. */
function* metadataRecords(
  { metadata, topics }: ClusterSnapshot,
  node: FirstNode,
): Generator<MetadataRecordDraft> {
  yield* featureRecords(metadata);
  for (const topic of topics) {
    yield { type: "TopicRecord", data: { name: topic.name, topicId: topic.id } };
    for (const [index, partition] of topic.partitions.entries()) {
      yield partitionRecord(topic, index, restoredPartition(partition, node));
    }
  }
  const { configs, clientQuotas, acls, scramCredentials, nextProducerId } = metadata;
  const settings: MetadataImage = {
    ...emptyImage(metadata.clusterId),
    configs,
    clientQuotas,
    acls,
    scramCredentials,
    nextProducerId: nextProducerId + SPARE_PRODUCER_IDS,
  };
  yield* snapshotRecords(settings).filter((record) => !isPerBrokerConfig(record));
  yield* markRecords(settings, ["restored"], true);
}

/**
 * Returns a partition's state in the restored cluster: there is no leader, and this node is the only in-sync replica. A
 * partition has the same state after its last replica has stopped, so the normal election makes this node the leader.
 *
 * Where this node was not a replica, it replaces the last one.
 */
function restoredPartition(
  { replicas: former, leaderEpoch, partitionEpoch }: SnapshotPartition,
  { nodeId, directoryId }: FirstNode,
): PartitionImage {
  const replicas = former.includes(nodeId) ? former : [...former.slice(0, -1), nodeId];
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
    leaderEpoch,
    partitionEpoch,
  };
}

/** The configs of negative broker ids are the state of the cluster itself. */
function isPerBrokerConfig({ type, data }: MetadataRecordDraft): boolean {
  return type === "ConfigRecord" && data.resourceType === ConfigResourceType.BROKER &&
    /^\d/.test(data.resourceName ?? "");
}
