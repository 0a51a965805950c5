/**
 * Backs up cluster data to remote storage. Together with the segments, this data is enough to rebuild a lost cluster.
 * - The live broker with the lowest id copies the metadata.
 * - Group coordinators copy the committed offsets, and share coordinators the start offsets of share groups.
 * - Partition leaders copy the schemas and the end offsets. After a rebuild, the end offsets show which records were
 *   lost.
 *
 * The backup runs in the background. A failed copy is retried in the next round.
 */

import type { Broker } from "../../../broker/broker.ts";
import type { KeyValue } from "../../../broker/coordination/shard_writer.ts";
import type { GroupRunner } from "../../../broker/groups/group_runner.ts";
import type { BrokerConfig } from "../../../../common/config/broker_config.ts";
import type { Logger } from "../../../../common/core/logger.ts";
import { aliveBrokerIds, type MetadataImage } from "../../../../common/metadata/image.ts";
import type { Platform, Timer } from "../../../../common/platform/platform.ts";
import { every } from "../../../../common/platform/time/repeater.ts";
import { encodeSnapshot } from "../../../quorum/snapshots/snapshot_image.ts";
import { SCHEMAS_TOPIC } from "../../../../common/core/topic_names.ts";
import { encodeCheckpoint } from "../../../log/files/checkpoint_file.ts";
import {
  type BackupFolder,
  endsFolder,
  metadataFolder,
  positionsFolder,
  schemasFolder,
  sharesFolder,
} from "../../backup/backup_keys.ts";
import { StoredVersions } from "../../backup/stored_versions.ts";
import type { StorePermissions } from "../../history/store_permissions.ts";
import { contentOf, type ObjectStore, StoreError } from "../../store/object_store.ts";
import { type StoreWarning, storeWarning } from "../../store/store_warnings.ts";
import { committedOffsets, encodePositions, shareStartOffsets } from "./group_positions.ts";
import { isChanged, publicRecords } from "./public_metadata.ts";
import { readWholeLog } from "./whole_log.ts";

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

type Coordinator = Pick<GroupRunner, "partition" | "isLoaded">;

/** The backup state of one coordinator: its stored versions, and its log end offset at the last backup. */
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
    const { broker, permissions, platform } = this.#parts;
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
          shareStartOffsets(coordinator, platform.clock.wallMs()),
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
    const { nodeId, platform, broker: { image } } = this.#parts;
    const [writer] = aliveBrokerIds(image);
    if (writer !== nodeId || !isChanged(this.#copied, image)) return;
    const bytes = await encodeSnapshot(image, platform, { records: publicRecords(image), control: [] });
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

  /** Backs up the offsets of a coordinator, unless its log end offset is unchanged since the last backup. */
  async #copyOffsets(
    coordinator: Coordinator,
    folderOf: (clusterId: string, partition: number) => BackupFolder,
    records: Iterable<KeyValue>,
  ): Promise<void> {
    const { partition, isLoaded } = coordinator;
    const { clusterId, platform } = this.#parts;
    const endOffset = partition.log.logEndOffset;
    let copied = this.#offsetBackups.get(coordinator);
    if (copied === undefined) {
      const versions = new StoredVersions(this.#parts, folderOf(clusterId, partition.index));
      this.#offsetBackups.set(coordinator, copied = { versions, endOffset: 0 });
    }
    if (this.#isStopped || !isLoaded || endOffset === copied.endOffset) return;
    const bytes = await encodePositions(records, platform);
    // Drops the result if the coordinator was unloaded during the encoding, because groups may be missing from it.
    if (this.#isStopped || !coordinator.isLoaded) return;
    await copied.versions.put({ epoch: partition.state.leaderEpoch, offset: endOffset }, bytes);
    copied.endOffset = endOffset;
  }
}
