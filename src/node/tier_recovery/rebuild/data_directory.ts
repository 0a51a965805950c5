/**
 * Writes a data directory for a node that replaces a lost cluster, or for a read-only node, from the backups in remote
 * storage. Schemas and committed group offsets ("positions") are restored too. The metadata log begins with a snapshot.
 * Each partition's local log begins where its records in remote storage end. `meta.properties` is written last, so that
 * no node starts from an incomplete directory.
 */

import { logConfigOf } from "../../../engine/broker/replica/log_configs.ts";
import { BrokerConfig } from "../../../common/config/broker_config.ts";
import { uuidFromRandom } from "../../../common/core/bytes/uuid.ts";
import { type LeaderEpoch, NO_NODE, type NodeId, type Uuid } from "../../../common/core/ids.ts";
import { withRecovery } from "../../../common/core/store_terms.ts";
import { SCHEMAS_TOPIC } from "../../../common/core/topic_names.ts";
import { commitAppend, openStoppedLogs } from "../../../engine/data_dir/stopped_logs.ts";
import type { PartitionLog } from "../../../engine/log/partition_log.ts";
import { UNASSIGNED_DIRECTORY } from "../../../common/metadata/directories.ts";
import {
  ConfigResourceType,
  type MetadataImage,
  type PartitionImage,
} from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { partitionRecord, snapshotRecords } from "../../../common/metadata/replay/image_snapshot.ts";
import { storeUseRecords } from "../../../common/metadata/store_use.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import { encodeControlRecord } from "../../../engine/quorum/files/control_records.ts";
import { encodeMetaProperties, META_PROPERTIES } from "../../../engine/quorum/files/meta_properties.ts";
import { METADATA_LOG } from "../../../engine/quorum/files/metadata_log.ts";
import { QuorumStateFile } from "../../../engine/quorum/files/quorum_state_file.ts";
import { snapshotName } from "../../../engine/quorum/snapshots/snapshot_files.ts";
import { encodeSnapshot } from "../../../engine/quorum/snapshots/snapshot_image.ts";
import { SUPPORTED_KRAFT_VERSIONS } from "../../../engine/raft/types.ts";
import { rebuildPositions, type RebuiltPositions } from "./group_positions.ts";
import { rebuildShareGroups } from "./share_groups.ts";
import { partitionKey, type StoredCluster } from "./stored_cluster.ts";

interface RebuildOptions {
  readonly directory: string;
  readonly nodeId: NodeId;
  /** True if this node will stay the only node of the rebuilt cluster. */
  readonly isAlone?: boolean;
}

/**
 * Rebuilds a node's data in an empty directory. Resolves with the group offsets that were restored. Throws `DiskError`
 * and `DecodeError`.
 */
export async function rebuildDirectory(
  cluster: StoredCluster,
  platform: Platform,
  { directory, nodeId, isAlone = false }: RebuildOptions,
): Promise<RebuiltPositions[]> {
  const { random } = platform;
  const directoryId = uuidFromRandom((length) => random.bytes(length));
  const positions = await writeLogs(cluster, platform, directory);
  const node = { nodeId, directoryId };
  const records = recordsAt({ ...node, isAlone }, cluster);
  const image = { ...cluster.image, clusterId: cluster.clusterId };
  await writeFirstMetadata(platform, directory, { image, id: cluster.id, node, records });
  return positions;
}

async function writeLogs(
  cluster: StoredCluster,
  platform: Platform,
  directory: string,
): Promise<RebuiltPositions[]> {
  const logs = await openStoppedLogs(platform, [directory]);
  const settings = { ...logConfigOf(BrokerConfig.of({}).topic()), fileDeleteDelayMs: 0 };
  const logOf: LogOf = (topic, index, topicId) =>
    logs.getOrCreate(topic, index, { topicId, config: settings });
  try {
    for (const { topic, topicId, index, endOffset } of cluster.partitions) {
      if (endOffset > 0) await logOf(topic, index, topicId).truncateFullyAndStartAt(endOffset);
    }
    writeSchemas(cluster, logOf);
    const positions = writePositions(cluster, logOf, platform.clock.wallMs());
    // A failing or full disk takes a log offline without throwing, so the error is thrown here.
    for (const { offline } of logs.logs()) if (offline !== null) throw offline;
    return positions;
  } finally {
    await logs.close();
  }
}

type LogOf = (topic: string, index: number, topicId: Uuid) => PartitionLog;

function writeSchemas({ image, schemas }: StoredCluster, logOf: LogOf): void {
  const topic = image.topics.byName.get(SCHEMAS_TOPIC);
  if (topic === undefined || schemas === null || schemas.length === 0) return;
  const log = logOf(topic.name, 0, topic.id);
  commitAppend(log, log.appendAsFollower(schemas));
}

function writePositions(
  { image, partitions, positions, shares }: StoredCluster,
  logOf: LogOf,
  nowMs: number,
): RebuiltPositions[] {
  const ends = new Map(partitions.map(({ topic, index, endOffset }) => [`${topic} ${index}`, endOffset]));
  const endOf = (topic: string, index: number) => ends.get(`${topic} ${index}`) ?? 0;
  const context = { image, endOf, nowMs };
  const rebuilt = Array.from(positions, (one) => rebuildPositions(one, context));
  const consumerGroups = new Set(rebuilt.flatMap(({ groups }) => [...groups]));
  rebuilt.push(rebuildShareGroups(shares.values(), { ...context, consumerGroups }));
  for (const { topic, partition, bytes } of rebuilt.flatMap(({ batches }) => batches)) {
    const { id, partitions } = image.topics.byName.get(topic)!;
    const { leaderEpoch } = partitions[partition]!;
    const log = logOf(topic, partition, id);
    commitAppend(log, log.append(bytes, { leaderEpoch, origin: "coordinator" }));
  }
  return rebuilt;
}

export type FirstNode = Pick<NewHome, "nodeId" | "directoryId">;

/**
 * Writes the initial metadata snapshot and quorum state, with this node as the only voter, and then `meta.properties`.
 * The voter has no endpoints yet: the node adds them when it becomes the leader.
 */
export async function writeFirstMetadata(
  platform: Platform,
  directory: string,
  { image, id, node, records }: {
    readonly image: MetadataImage;
    readonly id: StoredCluster["id"];
    readonly node: FirstNode;
    readonly records: Iterable<MetadataRecordDraft>;
  },
): Promise<void> {
  const { disk } = platform;
  const voter = {
    id: node.nodeId,
    directoryId: node.directoryId,
    endpoints: [],
    ...SUPPORTED_KRAFT_VERSIONS,
  };
  const bytes = await encodeSnapshot(image, platform, {
    records,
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

// Rewrites the metadata of a lost cluster so that a single new node holds all partitions.

/** The node on which a cluster is rebuilt from remote storage. */
interface NewHome {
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
function* recordsAt(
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
