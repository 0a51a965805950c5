/**
 * Keeps the replicas of deleted topics for `delete.topic.keep.ms`, so that `topic undelete` can copy them into a new
 * topic.
 *
 * The cluster's metadata forgets a deleted topic, as in Kafka. Each broker therefore writes its own note, with the
 * topic's configs, the committed offsets and jobs that it coordinates, and its replicas. The replicas stay in `-delete`
 * directories, which Kafka simply removes when it takes over.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { isBackupState, RestoreConfig } from "../../../common/core/backups.ts";
import { hexOfUuid, ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { decodeChecked, encodeChecked, isChecked } from "../../log/files/checked_text.ts";
import { markedName } from "../../log/files/directory_entries.ts";
import {
  DELETE_DIRECTORY_SUFFIX,
  DELETED_TOPIC_PREFIX,
  LOG_SUFFIX,
  offsetPath,
} from "../../log/files/file_names.ts";
import { join } from "../../log/files/paths.ts";
import type { LogDirectory } from "../../log/log_directory.ts";
import type { TopicChange } from "../../../common/metadata/change.ts";
import type { MetadataImage, TopicImage } from "../../../common/metadata/image.ts";
import { hasMark, namedTopicConfigs } from "../../../common/metadata/replication_marks.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import {
  type Coordinated,
  DELETED_TOPIC_FORMAT,
  type DeletedTopicNote,
  type KeptOffset,
  type KeptQueue,
  type KeptReplica,
} from "../../../common/protocol/records/deleted_topic.ts";
import { batchBytes, batches } from "../../../common/records/batch.ts";
import type { LedShards } from "../coordination/led_shards.ts";
import type { DiskGuard, DiskSpace } from "../disks/disk_guard.ts";
import type { GroupCoordinator } from "../groups/group_coordinator.ts";
import type { GroupRunner } from "../groups/group_runner.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import type { StateRunner } from "../shares/state_coordinator.ts";
import type { Partition } from "./partition.ts";
import type { ReplicaManager } from "./replica_manager.ts";

const CHECK_MS = 500;
const READ_BYTES = 4 * 1024 * 1024;
/** A disk is low when less than this share of it, or less than this many bytes, is free beyond its reserve. */
const LOW_SHARE = 0.05;
const LOW_BYTES = 5 * 1024 ** 3;

/** A segment of a kept replica, on the disk or in tiered storage. Its batches from offset `to` on are outdated. */
export interface KeptSegment {
  readonly sizeBytes: number;
  readonly to: number;
  read(position: number, byteLength: number): Promise<Uint8Array>;
}

/** What tiered storage has of deleted topics. */
export interface StoredTopics {
  /** Returns the segments with the offsets of `replica` that are not on the disk. Throws if some are missing. */
  segmentsOf(note: DeletedTopicNote, replica: KeptReplica): Promise<KeptSegment[]>;
  /** Removes the objects of the partitions that this broker has led. */
  release(note: DeletedTopicNote): void;
}

interface KeptTopicsParts {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly platform: Platform;
  readonly metadata: MetadataCache;
  readonly replicas: ReplicaManager;
  readonly groups: GroupCoordinator;
  readonly shareStates: () => LedShards<StateRunner>;
  readonly diskGuard: DiskGuard;
}

interface Kept {
  readonly note: DeletedTopicNote;
  /** The segments of the partitions that an undelete has measured or read, by their index. */
  readonly segments: Map<number, KeptSegment[]>;
  /** The data directories that a low disk has emptied of the topic. */
  readonly evicted: Set<LogDirectory>;
}

const keptOf = (note: DeletedTopicNote): Kept => ({
  note,
  segments: new Map(),
  evicted: new Set(),
});

export const sizeOfReplicas = (replicas: readonly KeptReplica[]): number =>
  sum(replicas.flatMap(({ segments }) => segments.map(({ sizeBytes }) => sizeBytes)));

export class KeptTopics {
  stored: StoredTopics | null = null;
  readonly #parts: KeptTopicsParts;
  /** By topic id, oldest first. */
  readonly #topics = new Map<string, Kept>();
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(parts: KeptTopicsParts) {
    this.#parts = parts;
    const notes = this.#directories.flatMap((directory) => this.#readNotes(directory));
    for (const note of notes.sort((a, b) => a.deletedMs - b.deletedMs)) {
      this.#topics.set(note.topicId, keptOf(note));
    }
    this.#checkLater();
  }

  /** How long a deleted topic is kept, in milliseconds. */
  get keepMs(): number {
    const { config } = this.#parts;
    return config.get("test.controls.enable") ? 0 : config.get("delete.topic.keep.ms");
  }

  get notes(): DeletedTopicNote[] {
    return Array.from(this.#topics.values(), ({ note }) => note);
  }

  /** How many bytes the disks can take before they are low. */
  get roomBytes(): number {
    const spare = this.#directories.map(({ path }) => spareBytesOf(this.#parts.diskGuard.currentSpace(path)));
    return Math.min(Math.floor(sum(spare.map((bytes) => Math.max(0, bytes)))), Number.MAX_SAFE_INTEGER);
  }

  noteOf(topicId: string): DeletedTopicNote | undefined {
    return this.#topics.get(topicId)?.note;
  }

  /** The id in the names of a kept topic's directories; undefined if the topic is not kept. */
  idOf(topicId: string): string | undefined {
    return this.#topics.has(topicId) ? hexOfUuid(topicId) : undefined;
  }

  /** The replicas of a note that are still on a disk. */
  replicasOf(note: DeletedTopicNote): KeptReplica[] {
    return note.replicas.filter(({ partition }) => this.#pathOf(note, partition) !== undefined);
  }

  /**
   * Call it before the logs and the committed offsets of a deleted topic are dropped. Returns the id for the names of
   * its directories, or undefined if the topic is not kept.
   */
  keep({ before: topic }: TopicChange): string | undefined {
    const { metadata: { image }, config, logger } = this.#parts;
    if (topic === null || this.keepMs === 0 || isInternalTopic(topic.name)) return undefined;
    const configs = namedTopicConfigs(image, topic.name);
    if (config.topic(configs)["restore.running"]) return undefined;
    const note = this.#describe(image, topic, configs);
    try {
      for (const directory of this.#directories) this.#writeNote(directory, note);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn("cannot keep a deleted topic", { topic: topic.name, reason: error.message });
      this.#remove(note);
      return undefined;
    }
    this.#topics.set(topic.id, keptOf(note));
    this.#checkLater();
    return this.idOf(topic.id);
  }

  /** Frees the space of a topic. */
  purge(note: DeletedTopicNote, reason: string): void {
    this.#topics.delete(note.topicId);
    this.#remove(note);
    this.stored?.release(note);
    this.#parts.logger.info("removed the records of a deleted topic", { topic: note.name, reason });
  }

  /** Lists a replica's segments, also those in tiered storage. Throws `DiskError`, `DecodeError` and `StoreError`. */
  async segmentsOf(note: DeletedTopicNote, partition: number): Promise<readonly KeptSegment[]> {
    const { segments } = this.#topics.get(note.topicId)!;
    if (!segments.has(partition)) segments.set(partition, await this.#findSegments(note, partition));
    return segments.get(partition)!;
  }

  /** Reads whole batches of a kept replica, and says where the next ones are. Throws like {@link segmentsOf}. */
  async read(
    note: DeletedTopicNote,
    at: { readonly partition: number; readonly segment: number; readonly position: number },
  ): Promise<{ readonly content: Uint8Array; readonly segment: number; readonly position: number }> {
    const segment = (await this.segmentsOf(note, at.partition))[at.segment];
    const { position } = at;
    if (segment === undefined || position < 0) {
      return { content: new Uint8Array(0), segment: -1, position: 0 };
    }
    const leftBytes = Math.max(0, segment.sizeBytes - position);
    let bytes = await segment.read(position, Math.min(leftBytes, READ_BYTES));
    if (leftBytes > READ_BYTES && batchBytes(bytes, 0) > bytes.length) {
      bytes = await segment.read(position, Math.min(leftBytes, batchBytes(bytes, 0)));
    }
    const whole = [...batches(bytes, { partialEnd: bytes.length < leftBytes })];
    const wanted = whole.filter(({ baseOffset }) => baseOffset < segment.to);
    const length = sum(wanted.map(({ sizeBytes }) => sizeBytes));
    const isAtEnd = wanted.length < whole.length || length === leftBytes;
    const next = isAtEnd
      ? { segment: at.segment + 1, position: 0 }
      : { segment: at.segment, position: position + length };
    return { content: bytes.subarray(0, length), ...next };
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get #directories(): LogDirectory[] {
    const { directories, failedDirectories } = this.#parts.replicas.logs;
    return directories.filter(({ path }) => !failedDirectories.includes(path));
  }

  /** Whether a topic may be the source of an incomplete copy, and so must not be given up. */
  #isInUse({ segments }: Kept): boolean {
    const { configs } = this.#parts.metadata.image;
    return segments.size > 0 &&
      [...configs].some(([, values]) => values.get(RestoreConfig.isRunning) === "true");
  }

  #describe(image: MetadataImage, topic: TopicImage, configs: ReadonlyMap<string, string>): DeletedTopicNote {
    const { replicas, groups, shareStates, platform } = this.#parts;
    return {
      format: DELETED_TOPIC_FORMAT,
      name: topic.name,
      topicId: topic.id,
      deletedMs: platform.clock.wallMs(),
      replicationFactor: topic.partitions[0]!.replicas.length - topic.partitions[0]!.addingReplicas.length,
      hasAutomaticFactor: hasMark(image, ["automaticFactor", topic.id]),
      configs: Object.fromEntries(
        [...configs].filter(([name]) => !isBackupState(name) && !name.endsWith(".throttled.replicas")),
      ),
      partitions: topic.partitions.map(({ partitionEpoch, leader, replicas, isr }) => ({
        partitionEpoch,
        leader,
        replicas,
        isr,
      })),
      replicas: topic.partitions.flatMap((_, index) => replicas.find(topic.name, index) ?? [])
        .filter(({ topicId, log }) => topicId === topic.id && log.offline === null).map(describeReplica),
      offsets: coordinated(image, groups.shards, (runner) => offsetsIn(runner, topic)),
      queues: coordinated(image, shareStates(), (runner) => queuesIn(runner, topic)),
    };
  }

  /** The note is written at once and synced later, like the records that it describes. Throws DiskError. */
  #writeNote(directory: LogDirectory, note: DeletedTopicNote): void {
    const { platform: { disk }, logger } = this.#parts;
    const file = disk.open(notePath(directory, note), { create: true });
    try {
      file.write(encodeChecked(`${JSON.stringify(note)}\n`), 0);
    } catch (error) {
      file.close();
      throw error;
    }
    void file.sync().then(() => disk.syncDirectory(directory.path)).finally(() => file.close()).catch((
      error,
    ) =>
      logger.warn("a deleted topic may not be kept through a power failure", {
        topic: note.name,
        reason: messageOf(error),
      })
    );
  }

  /** A note that a power failure has cut is removed, and the next start removes its directories. */
  #readNotes({ path }: LogDirectory): DeletedTopicNote[] {
    const { platform: { disk }, logger } = this.#parts;
    return disk.list(path).filter(({ name }) => name.startsWith(DELETED_TOPIC_PREFIX)).flatMap(({ name }) => {
      const file = join(path, name);
      try {
        const bytes = disk.readFile(file);
        if (!isChecked(bytes)) throw new DecodeError("it is incomplete");
        return JSON.parse(decodeChecked(bytes)) as DeletedTopicNote;
      } catch (error) {
        if (!(error instanceof DecodeError || error instanceof DiskError)) throw error;
        logger.warn("cannot read the note of a deleted topic", { file, reason: error.message });
        if (error instanceof DecodeError) disk.remove(file);
        return [];
      }
    });
  }

  #pathOf(note: DeletedTopicNote, partition: number, directories = this.#directories): string | undefined {
    const name = markedName(
      { topic: note.name, partition },
      hexOfUuid(note.topicId),
      DELETE_DIRECTORY_SUFFIX,
    );
    return directories.map(({ path }) => join(path, name)).find((path) =>
      this.#parts.platform.disk.exists(path)
    );
  }

  async #findSegments(note: DeletedTopicNote, partition: number): Promise<KeptSegment[]> {
    const { disk } = this.#parts.platform;
    const replica = note.replicas.find((one) => one.partition === partition);
    const directory = this.#pathOf(note, partition);
    if (replica === undefined || directory === undefined) {
      throw new DecodeError("this broker no longer has the partition");
    }
    const isTiered = replica.startOffset < replica.localStartOffset;
    if (isTiered && this.stored === null) throw new DecodeError("this broker has no tiered storage");
    const local = replica.segments.map(({ baseOffset, sizeBytes }): KeptSegment => ({
      sizeBytes,
      to: Infinity,
      async read(position, byteLength) {
        const file = disk.open(offsetPath(directory, baseOffset, LOG_SUFFIX), { readOnly: true });
        const bytes = new Uint8Array(byteLength);
        const count = await file.read(bytes, position).finally(() => file.close());
        if (count < byteLength) throw new DecodeError(`${file.path} has lost its end`);
        return bytes;
      },
    }));
    return [...isTiered ? await this.stored!.segmentsOf(note, replica) : [], ...local];
  }

  /** Removes the replicas in one data directory. Throws DiskError. */
  #removeReplicas({ name: topic, topicId, partitions }: DeletedTopicNote, directory: LogDirectory): void {
    for (const partition of partitions.keys()) {
      this.#parts.replicas.logs.removeKept(directory, { topic, partition }, hexOfUuid(topicId));
    }
  }

  /** The note goes last, so that the next start finishes a removal that has failed. */
  #remove(note: DeletedTopicNote): void {
    for (const directory of this.#directories) {
      this.#orWarn(note, () => {
        this.#removeReplicas(note, directory);
        this.#parts.platform.disk.remove(notePath(directory, note));
      });
    }
  }

  #orWarn({ name }: DeletedTopicNote, remove: () => void): void {
    try {
      remove();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#parts.logger.warn("cannot remove the records of a deleted topic", {
        topic: name,
        reason: error.message,
      });
    }
  }

  #checkLater(): void {
    if (this.#timer !== null || this.#isStopped || this.#topics.size === 0) return;
    this.#timer = this.#parts.platform.timers.after(CHECK_MS, () => {
      this.#timer = null;
      this.#check();
      this.#checkLater();
    });
  }

  #check(): void {
    const limitMs = this.#parts.replicas.retentionClock.limitMs(this.keepMs);
    for (const kept of this.#topics.values()) {
      if (kept.note.deletedMs > limitMs) break;
      if (this.#isInUse(kept)) continue;
      this.purge(kept.note, `it was deleted more than delete.topic.keep.ms=${this.keepMs} ago`);
    }
    for (const directory of this.#directories) this.#makeRoom(directory);
  }

  /** Removes the oldest replicas from a low disk. Their notes stay, because other brokers may have replicas too. */
  #makeRoom(directory: LogDirectory): void {
    const { diskGuard, logger, replicas: { logs } } = this.#parts;
    if (spareBytesOf(diskGuard.lastSpace(directory.path)) >= 0) return;
    // The files of a copy that has failed, and was deleted, are about to go.
    let neededBytes = -spareBytesOf(diskGuard.currentSpace(directory.path)) - logs.deletedLogBytes;
    for (const kept of this.#topics.values()) {
      const { note, evicted } = kept;
      if (neededBytes <= 0) return;
      if (evicted.has(directory) || this.#isInUse(kept)) continue;
      evicted.add(directory);
      const here = note.replicas.filter(({ partition }) =>
        this.#pathOf(note, partition, [directory]) !== undefined
      );
      if (here.length === 0) continue;
      this.#orWarn(note, () => this.#removeReplicas(note, directory));
      neededBytes -= sizeOfReplicas(here);
      logger.info("removed the records of a deleted topic", {
        topic: note.name,
        reason: `the disk of ${directory.path} is low`,
      });
    }
  }
}

/** The bytes that a disk can take before it is low; negative if it is low. */
function spareBytesOf(space: DiskSpace | null): number {
  return space === null ? Infinity : space.roomBytes - Math.min(LOW_SHARE * space.totalBytes, LOW_BYTES);
}

/** Collects entries from the shards of a coordinator that this broker has loaded. */
function coordinated<Runner extends GroupRunner | StateRunner, Entry>(
  image: MetadataImage,
  shards: LedShards<Runner>,
  entriesOf: (runner: Runner) => Entry[],
): Coordinated<Entry> {
  const loaded = [...shards].filter(({ isLoaded }) => isLoaded);
  return {
    entries: loaded.flatMap(entriesOf),
    shards: loaded.map(({ partition }) => partition.index),
    shardCount: image.topics.byName.get(shards.topic)?.partitions.length ?? 0,
  };
}

function offsetsIn({ shard }: GroupRunner, topic: TopicImage): KeptOffset[] {
  return [...shard.committed()].flatMap(([group, topics]) =>
    [...topics.get(topic.name) ?? []]
      .filter(([, { topicId }]) => topicId === topic.id || topicId === ZERO_UUID)
      .map(([partition, { offset, metadata }]) => ({ group, partition, offset: Number(offset), metadata }))
  );
}

function queuesIn({ shard }: StateRunner, topic: TopicImage): KeptQueue[] {
  return shard.statesOf(topic.id).map((
    { key, startOffset, deliveryCompleteCount, stateBatches, checkpoint },
  ) => ({
    group: key.groupId,
    partition: key.partition,
    offset: startOffset,
    progress: { deliveryCompleteCount, stateBatches, checkpoint },
  }));
}

const notePath = ({ path }: LogDirectory, { topicId }: DeletedTopicNote) =>
  join(path, DELETED_TOPIC_PREFIX + hexOfUuid(topicId));

function describeReplica({ index, log, tier, state }: Partition): KeptReplica {
  // A follower knows nothing of tiered storage, whose own start then applies.
  const storedStart = log.config.tier === null ? log.logStartOffset : tier?.startOffset ?? 0;
  return {
    partition: index,
    startOffset: Math.min(Math.max(storedStart, state.logStart?.offset ?? 0), log.logEndOffset),
    localStartOffset: log.logStartOffset,
    highWatermark: log.highWatermark,
    endOffset: log.logEndOffset,
    hasOpenTransaction: log.producers.ongoingTxns > 0,
    segments: log.segments.list.map(({ baseOffset, sizeBytes }) => ({ baseOffset, sizeBytes })),
  };
}
