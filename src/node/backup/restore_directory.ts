/**
 * Writes the data directory of a new cluster of one node from a restore point.
 *
 * The cluster has a new id, and nothing in it names an address. Its topics keep their ids, and the leader epochs of
 * their batches. New records get a far higher epoch, so a consumer that has read beyond the point finds out that the log
 * has diverged, and continues where the new records begin.
 */

import { logConfigOf } from "../../engine/broker/replica/log_configs.ts";
import { BrokerConfig } from "../../common/config/broker_config.ts";
import { bootstrapRecords } from "../../engine/controller/bootstrap.ts";
import { BackupConfig, epochAfterRestore, MIN_DUE_MS } from "../../common/core/backups.ts";
import { fromBase64 } from "../../common/core/bytes/base64.ts";
import { javaUuidFromRandom, uuidFromRandom } from "../../common/core/bytes/uuid.ts";
import { type LeaderEpoch, NO_NODE, type NodeId, type Offset, type Uuid } from "../../common/core/ids.ts";
import { commitAppend, openStoppedLogs } from "../../engine/data_dir/stopped_logs.ts";
import { ConfigResourceType, emptyImage } from "../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../common/metadata/record_codec.ts";
import { partitionRecord } from "../../common/metadata/replay/image_snapshot.ts";
import { markRecords } from "../../common/metadata/replication_marks.ts";
import { BatchCursor, batches, setPartitionLeaderEpoch } from "../../common/records/batch.ts";
import { encodePositions } from "../tier_recovery/backup/group_positions.ts";
import { type FirstNode, writeFirstMetadata } from "../tier_recovery/rebuild/data_directory.ts";
import { isCoordinatorTopic, type Point, type SavedTopic } from "./point.ts";
import { restoredConfigs } from "./restore.ts";
import { groupRecordsOf } from "./restore_groups.ts";
import { restoredLog, type Source } from "./saved_batches.ts";

/** The original may have had this many elections in a partition since the point. */
const SPARE_LEADER_EPOCHS = 1_000_000;
/** Producer ids follow the clock. Those of the original, and of an earlier restore, are lower. */
const PRODUCER_IDS_PER_MS = 1_000;

export interface DirectoryOptions {
  /** An empty directory that the caller has locked. */
  readonly directory: string;
  readonly nodeId: NodeId;
  readonly warn: (text: string) => void;
}

/** Resolves with the id of the new cluster. Throws `StoreError` and `DiskError`. */
export async function restoreDirectory(
  source: Source,
  point: Point,
  options: DirectoryOptions,
): Promise<string> {
  const { platform } = source;
  const { directory, nodeId, warn } = options;
  const randomBytes = (length: number) => platform.random.bytes(length);
  const nowMs = platform.clock.wallMs();
  const configs = new Map(point.topics.map((topic) => [topic, restoredConfigs(topic, { nowMs, warn })]));
  await writeLogs(source, point, { directory, configs });

  const node = { nodeId, directoryId: uuidFromRandom(randomBytes) };
  const image = emptyImage(javaUuidFromRandom(randomBytes));
  const producerIds = { brokerId: -1, brokerEpoch: -1, nextProducerId: nowMs * PRODUCER_IDS_PER_MS };
  const records: MetadataRecordDraft[] = [
    ...bootstrapRecords(platform.disk, directory, BrokerConfig.of({})),
    ...point.topics.flatMap((topic) => [
      ...topicRecords(topic, { node, nowMs }),
      ...configRecords(ConfigResourceType.TOPIC, topic.name, configs.get(topic)!),
    ]),
    ...settingRecords(point, () => uuidFromRandom(randomBytes)),
    // The job that backed up the original is refused for the new cluster, which must not go unnoticed.
    ...configRecords(ConfigResourceType.BROKER, "", [
      [BackupConfig.lastMs, String(point.timeMs)],
      [BackupConfig.dueMs, String(nowMs + MIN_DUE_MS)],
    ]),
    { type: "ProducerIdsRecord", data: producerIds },
  ];
  const id = { offset: records.length as Offset, epoch: 1 as LeaderEpoch };
  await writeFirstMetadata(platform, directory, { image, id, node, records });
  return image.clusterId;
}

async function writeLogs(
  source: Source,
  point: Point,
  { directory, configs }: {
    readonly directory: string;
    readonly configs: ReadonlyMap<SavedTopic, ReadonlyMap<string, string>>;
  },
): Promise<void> {
  const logs = await openStoppedLogs(source.platform, [directory]);
  const defaults = BrokerConfig.of({});
  const logOf = (topic: SavedTopic, index: number) => {
    const config = { ...logConfigOf(defaults.topic(configs.get(topic)!)), fileDeleteDelayMs: 0 };
    return logs.getOrCreate(topic.name, index, { topicId: topic.id as Uuid, config });
  };
  try {
    for (const topic of point.topics.filter(({ name }) => !isCoordinatorTopic(name))) {
      for (const [index, { startOffset }] of topic.partitions.entries()) {
        const log = logOf(topic, index);
        if (startOffset > 0) await log.truncateFullyAndStartAt(startOffset);
        let leaderEpoch = 0;
        for await (const range of restoredLog(source, topic, index)) {
          // The batches that the restore has added have no epoch yet.
          for (const batch = new BatchCursor(range); batch.next();) {
            leaderEpoch = Math.max(leaderEpoch, batch.partitionLeaderEpoch);
            setPartitionLeaderEpoch(range, batch.at, leaderEpoch);
          }
          commitAppend(log, log.appendAsFollower(range));
        }
      }
    }
    for (const [topic, partitions] of await groupRecordsOf(source, point)) {
      for (const [index, records] of partitions.entries()) {
        for (const { view } of batches(await encodePositions(records, source.platform))) {
          const log = logOf(topic, index);
          commitAppend(log, log.appendAsFollower(view));
        }
      }
    }
    await Promise.all(Array.from(logs.logs(), (log) => log.flush()));
    // A failing or full disk takes a log offline without throwing, so the error is thrown here.
    for (const { offline } of logs.logs()) if (offline !== null) throw offline;
  } finally {
    await logs.close();
  }
}

/** The node is the only replica, and the topic is marked to get its others back when nodes join. */
function topicRecords(
  { name, partitions, replicationFactor, hasAutomaticFactor, ...topic }: SavedTopic,
  { node, nowMs }: { readonly node: FirstNode; readonly nowMs: number },
): MetadataRecordDraft[] {
  const id = topic.id as Uuid;
  const unmarked = emptyImage("");
  return [
    { type: "TopicRecord", data: { name, topicId: id } },
    ...partitions.map(({ leaderEpoch }, index) =>
      partitionRecord({ id }, index, {
        replicas: [node.nodeId],
        directories: [node.directoryId],
        isr: [node.nodeId],
        leader: NO_NODE,
        addingReplicas: [],
        removingReplicas: [],
        elr: [],
        lastKnownElr: [],
        leaderRecoveryState: 0,
        leaderEpoch: epochAfterRestore(leaderEpoch + SPARE_LEADER_EPOCHS, nowMs),
        partitionEpoch: 0,
      })
    ),
    ...markRecords(unmarked, ["automaticFactor", id], hasAutomaticFactor),
    ...markRecords(unmarked, ["formerFactor", id], replicationFactor > 1 && String(replicationFactor)),
  ];
}

function configRecords(
  resourceType: number,
  resourceName: string,
  configs: Iterable<readonly [string, string]>,
): MetadataRecordDraft[] {
  return Array.from(
    configs,
    ([name, value]) => ({ type: "ConfigRecord", data: { resourceType, resourceName, name, value } }),
  );
}

function* settingRecords(
  { groups, acls, quotas, users }: Point,
  newId: () => Uuid,
): Generator<MetadataRecordDraft> {
  for (const { name, configs } of groups) {
    yield* configRecords(ConfigResourceType.GROUP, name, Object.entries(configs));
  }
  for (const acl of acls) yield { type: "AccessControlEntryRecord", data: { ...acl, id: newId() } };
  for (const { entity, limits } of quotas) {
    for (const [key, value] of Object.entries(limits)) {
      yield { type: "ClientQuotaRecord", data: { entity, key, value, remove: false } };
    }
  }
  for (const { salt, storedKey, serverKey, ...user } of users) {
    const keys = {
      salt: fromBase64(salt)!,
      storedKey: fromBase64(storedKey)!,
      serverKey: fromBase64(serverKey)!,
    };
    yield { type: "UserScramCredentialRecord", data: { ...user, ...keys } };
  }
}
