/**
 * Backs up cluster data to tiered storage. Together with the segments, this data is enough to rebuild a lost cluster.
 * - The live broker with the lowest id copies the metadata.
 * - Group coordinators copy the committed offsets, and share coordinators the state of jobs.
 * - Partition leaders copy the schemas and the end offsets. After a rebuild, the end offsets show which records were
 *   lost.
 *
 * The backup runs in the background. A failed copy is retried in the next round.
 */

import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import type { Broker } from "../../../engine/broker/broker.ts";
import { replayLog } from "../../../engine/broker/coordination/log_replay.ts";
import type { KeyValue } from "../../../engine/broker/coordination/shard_writer.ts";
import type { GroupRunner } from "../../../engine/broker/groups/group_runner.ts";
import { BrokerConfig } from "../../../common/config/broker_config.ts";
import { isSensitiveBrokerConfig } from "../../../common/config/changes/describe.ts";
import { INHERITED_CONFIGS, topicDefaultsOf } from "../../../common/config/changes/inherited.ts";
import { STATE_TOPICS } from "../../../common/config/changes/state_topics.ts";
import { ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { isInternalTopic, SCHEMAS_TOPIC } from "../../../common/core/topic_names.ts";
import { type Loop, runSteps } from "../../../common/core/work/runner.ts";
import { encodeCheckpoint } from "../../../engine/log/files/checkpoint_file.ts";
import type { PartitionLog } from "../../../engine/log/partition_log.ts";
import { aliveBrokerIds, type MetadataImage, topicConfigs } from "../../../common/metadata/image.ts";
import type { MetadataRecordDraft } from "../../../common/metadata/record_codec.ts";
import { snapshotRecords } from "../../../common/metadata/replay/image_snapshot.ts";
import { holdsMarks, markRecords } from "../../../common/metadata/replication_marks.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import { encodeSnapshot } from "../../../engine/quorum/snapshots/snapshot_image.ts";
import {
  type BackupFolder,
  endsFolder,
  metadataFolder,
  positionsFolder,
  schemasFolder,
  sharesFolder,
} from "../../../engine/tier/backup/backup_keys.ts";
import { StoredVersions } from "../../../engine/tier/backup/stored_versions.ts";
import type { StorePermissions } from "../../../engine/tier/history/store_permissions.ts";
import { contentOf, type ObjectStore, StoreError } from "../../../engine/tier/store/object_store.ts";
import { type StoreWarning, storeWarning } from "../../../engine/tier/store/store_warnings.ts";
import { encodeGroupRecord } from "../../../engine/broker/groups/group_records.ts";
import { encodeStateRecord } from "../../../engine/broker/shares/state_coordinator.ts";
import { offsetCommitRecord } from "../../../engine/coordinator/group/records.ts";
import { encodeLog } from "../../restore/groups.ts";
import { configRecords } from "../../restore/snapshot.ts";

export interface StoreBackupParts {
  readonly nodeId: number;
  readonly clusterId: string;
  readonly broker: Pick<Broker, "image" | "groups" | "shares" | "partitions">;
  readonly store: ObjectStore;
  readonly permissions: StorePermissions;
  readonly platform: Pick<Platform, "clock" | "timers">;
  readonly config: BrokerConfig;
  readonly logger: Logger;
}

type Coordinator = Pick<GroupRunner, "partition" | "isLoaded" | "appliedOffset">;

/** The backup state of one coordinator: its stored versions, and its applied offset at the last backup. */
interface OffsetBackup {
  readonly versions: StoredVersions;
  endOffset: number;
}

export class StoreBackup {
  readonly #parts: StoreBackupParts;
  readonly #metadata: StoredVersions;
  #copied: MetadataImage | null = null;
  readonly #schemas: StoredVersions;
  #schemasEnd = 0;
  readonly #offsetBackups = new WeakMap<Coordinator, OffsetBackup>();
  #ends = "";
  readonly #warning: StoreWarning;
  readonly #timer: Timer;
  #isStopped = false;

  constructor(parts: StoreBackupParts) {
    this.#parts = parts;
    this.#warning = storeWarning(parts, "failed to back up metadata and group offsets to remote storage");
    this.#metadata = new StoredVersions(parts, metadataFolder(parts.clusterId));
    this.#schemas = new StoredVersions(parts, schemasFolder(parts.clusterId));
    const intervalMs = () => parts.config.get("remote.storage.backup.interval.ms");
    this.#timer = every(parts.platform, { intervalMs }, () => this.#copy());
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer.cancel();
  }

  async #copy(): Promise<void> {
    const { broker, permissions } = this.#parts;
    try {
      await permissions.confirm();
      await this.#copyMetadata();
      for (const coordinator of [...broker.groups.shards]) {
        await this.#copyOffsets(coordinator, positionsFolder, committedOffsets(coordinator));
      }
      for (const coordinator of [...broker.shares.coordinator.shards]) {
        await this.#copyOffsets(
          coordinator,
          sharesFolder,
          coordinator.shard.snapshots().map(encodeStateRecord),
        );
      }
      await this.#copySchemas();
      await this.#copyEnds();
      this.#warning.onSuccess("the backup of metadata and group offsets to remote storage works again");
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (!this.#isStopped) this.#warning.onFailure(error);
    }
  }

  async #copyMetadata(): Promise<void> {
    const { nodeId, platform, config, broker: { image } } = this.#parts;
    const [writer] = aliveBrokerIds(image);
    if (writer !== nodeId || !isChanged(this.#copied, image)) return;
    const bytes = await encodeSnapshot(image, platform, {
      records: publicRecords(image, config),
      control: [],
    });
    await this.#metadata.put({ epoch: image.epoch, offset: image.offset + 1 }, bytes);
    this.#copied = image;
  }

  /**
   * Backs up the schemas log up to its last stable offset. Open transactions are left out, because a rebuilt cluster
   * could not end them.
   */
  async #copySchemas(): Promise<void> {
    const { broker, platform } = this.#parts;
    const found = [...broker.partitions()].find(({ topic, isLeader }) => topic === SCHEMAS_TOPIC && isLeader);
    if (found === undefined || found.lastStableOffset === this.#schemasEnd) return;
    const { log, leaderEpoch, lastStableOffset } = found;
    await this.#schemas.put(
      { epoch: leaderEpoch, offset: lastStableOffset },
      await readWholeLog(log, lastStableOffset, platform),
    );
    this.#schemasEnd = lastStableOffset;
  }

  /**
   * Backs up the end offsets of the partitions that this broker leads. The format is that of Kafka's
   * `replication-offset-checkpoint`. Topics are identified by id instead of by name, because names can be reused.
   */
  async #copyEnds(): Promise<void> {
    const { nodeId, clusterId, store, broker } = this.#parts;
    // Skips the backup while the broker stops. A stopping broker leads no partitions, so it would overwrite the last
    // backup with an empty list.
    if (this.#isStopped) return;
    const led = [...broker.partitions()].filter(({ isLeader }) => isLeader);
    const ends = led.map(({ topicId, index, log }) => `${topicId} ${index} ${log.highWatermark}`);
    if (ends.join() === this.#ends) return;
    await store.put(`${endsFolder(clusterId)}${nodeId}`, contentOf(encodeCheckpoint(ends)));
    this.#ends = ends.join();
  }

  /**
   * Backs up the offsets of a coordinator as batches of its log, unless it has applied no records since the last backup.
   * Groups may commit meanwhile, so the result may mix older and newer offsets, each of which was valid at some time.
   */
  async #copyOffsets(
    coordinator: Coordinator,
    folderOf: (clusterId: string, partition: number) => BackupFolder,
    records: Iterable<KeyValue>,
  ): Promise<void> {
    const { partition, isLoaded, appliedOffset: endOffset } = coordinator;
    const { clusterId, platform } = this.#parts;
    let copied = this.#offsetBackups.get(coordinator);
    if (copied === undefined) {
      const versions = new StoredVersions(this.#parts, folderOf(clusterId, partition.index));
      this.#offsetBackups.set(coordinator, copied = { versions, endOffset: 0 });
    }
    if (this.#isStopped || !isLoaded || endOffset === copied.endOffset) return;
    const bytes = await encodeLog(records, platform);
    // Drops the result if the coordinator was unloaded during the encoding, because groups may be missing from it.
    if (this.#isStopped || !coordinator.isLoaded) return;
    await copied.versions.put({ epoch: partition.state.leaderEpoch, offset: endOffset }, bytes);
    copied.endOffset = endOffset;
  }
}

/** Yields a record of `__consumer_offsets` for each committed offset. */
function* committedOffsets({ shard }: Pick<GroupRunner, "shard">): Generator<KeyValue> {
  for (const [group, topics] of shard.committed()) {
    for (const [topic, partitions] of topics) {
      for (const [partition, value] of partitions) {
        yield encodeGroupRecord(offsetCommitRecord({ group, topic, partition }, value));
      }
    }
  }
}

/**
 * Yields the metadata records for a backup, without the secrets that readers of the bucket must not see.
 *
 * - Passwords in configs are omitted. They belong to the old nodes, and a rebuilt cluster has new nodes.
 * - Delegation tokens are omitted. They expire anyway.
 * - SCRAM credentials (salted hashes) are kept, so that clients can log in to a rebuilt cluster.
 */
function* publicRecords(image: MetadataImage, config: BrokerConfig): Generator<MetadataRecordDraft> {
  for (const record of snapshotRecords(image)) if (!isSecret(record)) yield record;
  yield* inheritedRecords(image, config);
}

/**
 * Gives each topic the defaults of this broker that decide which records stay, so that a rebuilt node without its config
 * file deletes none. The first controller removes those for which it has a source.
 */
function* inheritedRecords(image: MetadataImage, config: BrokerConfig): Generator<MetadataRecordDraft> {
  const builtIn = topicDefaultsOf(BrokerConfig.of({}));
  const changed = [...topicDefaultsOf(config)]
    .filter(([name, value]) => INHERITED_CONFIGS.has(name) && value !== builtIn.get(name));
  for (const { id, name: resourceName } of changed.length === 0 ? [] : image.topics.byId.values()) {
    if (isInternalTopic(resourceName) || STATE_TOPICS.includes(resourceName)) continue;
    const own = topicConfigs(image, resourceName);
    const inherited = changed.filter(([name]) => !own.has(name));
    yield* configRecords(ConfigResourceType.TOPIC, resourceName, inherited);
    const names = inherited.map(([name]) => name).join();
    if (names !== "") yield* markRecords(image, ["inheritedConfigs", id], names);
  }
}

/**
 * Whether a metadata record contains a secret. An unknown broker config counts as a secret, because it could contain
 * anything.
 */
function isSecret({ type, data }: MetadataRecordDraft): boolean {
  if (type === "DelegationTokenRecord") return true;
  if (type !== "ConfigRecord" || data.resourceType !== ConfigResourceType.BROKER) return false;
  return !holdsMarks(data.resourceName ?? "") && isSensitiveBrokerConfig(data.name);
}

/**
 * Whether the metadata needs a new backup, because `after` differs from `before` in its topics or in one of
 * {@link PARTS}.
 */
function isChanged(before: MetadataImage | null, after: MetadataImage): boolean {
  return before === null || PARTS.some((part) => before[part] !== after[part]) ||
    before.topics.byId !== after.topics.byId;
}

const PARTS = [
  "features",
  "brokers",
  "configs",
  "clientQuotas",
  "nextProducerId",
  "acls",
  "scramCredentials",
] as const;

/**
 * Reads all batches below `endOffset` into memory, so it suits only small, compacted logs. Throws StoreError if the log
 * is being moved or its disk fails.
 */
export async function readWholeLog(log: PartitionLog, endOffset: number, loop: Loop): Promise<Uint8Array> {
  const bytes = new ByteWriter(1024);
  const steps = replayLog(log, (batch) => {
    if (batch.nextOffset <= endOffset) bytes.writeRaw(batch.bytes.subarray(batch.at, batch.nextAt));
  });
  try {
    await runSteps(steps, { loop, what: "tier: back up" });
  } catch (error) {
    throw new StoreError(`cannot back up ${log.name}: ${messageOf(error)}`);
  }
  return bytes.toBytes();
}
