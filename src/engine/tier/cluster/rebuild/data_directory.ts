/**
 * Writes a data directory for a node that replaces a lost cluster, or for a read-only node, from the backups in remote
 * storage. Schemas and committed group offsets ("positions") are restored too. The metadata log begins with a snapshot.
 * Each partition's local log begins where its records in remote storage end. `meta.properties` is written last, so that
 * no node starts from an incomplete directory.
 */

import { logConfigOf } from "../../../broker/replica/log_configs.ts";
import { BrokerConfig } from "../../../../common/config/broker_config.ts";
import { type LeaderEpoch, NO_NODE, type NodeId, type Uuid } from "../../../../common/core/ids.ts";
import { uuidFromRandom } from "../../../../common/core/bytes/uuid.ts";
import type { PartitionLog } from "../../../log/partition_log.ts";
import type { Platform } from "../../../../common/platform/platform.ts";
import { encodeControlRecord } from "../../../quorum/files/control_records.ts";
import { encodeMetaProperties, META_PROPERTIES } from "../../../quorum/files/meta_properties.ts";
import { METADATA_LOG } from "../../../quorum/files/metadata_log.ts";
import { QuorumStateFile } from "../../../quorum/files/quorum_state_file.ts";
import { snapshotName } from "../../../quorum/snapshots/snapshot_files.ts";
import { encodeSnapshot } from "../../../quorum/snapshots/snapshot_image.ts";
import { SCHEMAS_TOPIC } from "../../../../common/core/topic_names.ts";
import { SUPPORTED_KRAFT_VERSIONS } from "../../../raft/types.ts";
import { commitAppend, openStoppedLogs } from "../../../data_dir/stopped_logs.ts";
import { rebuildPositions, type RebuiltPositions } from "./group_positions.ts";
import { type NewHome, recordsAt } from "./new_home.ts";
import { rebuildShareGroups } from "./share_groups.ts";
import type { StoredCluster } from "./stored_cluster.ts";

export interface RebuildOptions {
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
  const { disk, random } = platform;
  const directoryId = uuidFromRandom((length) => random.bytes(length));
  const positions = await writeLogs(cluster, platform, directory);
  await writeMetadata(cluster, platform, { directory, home: { nodeId, directoryId, isAlone } });
  const meta = { clusterId: cluster.clusterId, nodeId, directoryId };
  await disk.writeFileAtomic(`${directory}/${META_PROPERTIES}`, encodeMetaProperties(meta));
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

/**
 * Writes the initial metadata snapshot and quorum state, with this node as the only voter. The voter has no endpoints
 * yet: the node adds them when it becomes the leader.
 */
async function writeMetadata(
  cluster: StoredCluster,
  platform: Platform,
  { directory, home }: { readonly directory: string; readonly home: NewHome },
): Promise<void> {
  const { image, id } = cluster;
  const { disk } = platform;
  const voter = {
    id: home.nodeId,
    directoryId: home.directoryId,
    endpoints: [],
    ...SUPPORTED_KRAFT_VERSIONS,
  };
  const bytes = await encodeSnapshot(image, platform, {
    records: recordsAt(home, cluster),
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
}
