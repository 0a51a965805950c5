/**
 * Keeps the replicas of deleted topics for `delete.topic.keep.ms`, and applies their retention. The replicas stay in
 * `-delete` directories, which Kafka simply removes when it takes over.
 *
 * A topic is "back" once an undelete has put its id into the metadata again. The replica manager then renames its
 * directories back. Its note (kept_notes.ts) stays until the undelete has restored the committed offsets from it.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { isInternalTopic } from "../../../common/core/topic_names.ts";
import { mapConcurrently } from "../../../common/core/work/concurrently.ts";
import type { TopicChange } from "../../../common/metadata/change.ts";
import { topicConfigs } from "../../../common/metadata/image.ts";
import { lastUndeleteOf } from "../../../common/metadata/replication_marks.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import { within } from "../../../common/platform/time/within.ts";
import type { DeletedTopicNote, KeptReplica } from "../../../common/protocol/records/deleted_topic.ts";
import { firstTimestampOf } from "../../log/append/roll_policy.ts";
import type { LogConfig } from "../../log/log_config.ts";
import type { LogDirectory } from "../../log/log_directory.ts";
import type { KeptLog, KeptPlace } from "../../log/manager/kept_logs.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { enforceRetention, limitsInForce } from "../../log/retention/retention.ts";
import type { DiskGuard, DiskSpace } from "../disks/disk_guard.ts";
import type { MetadataCache } from "../metadata/metadata_cache.ts";
import {
  describeSegments,
  noteOfDeletion,
  notePath,
  type NoteSources,
  readNotes,
  writeNote,
} from "./kept_notes.ts";
import type { TopicRules } from "./replica_manager.ts";

const CHECK_MS = 500;
const NOTE_WAIT_MS = 5_000;
/** A disk is low when less than this share of it, or less than this many bytes, is free beyond its reserve. */
const LOW_SHARE = 0.05;
const LOW_BYTES = 5 * 1024 ** 3;

/** What tiered storage has of deleted topics. */
export interface StoredTopics {
  /** Removes the objects of a partition that a trim or retention has deleted. Reports its own failures. */
  expire(place: KeptPlace, owner: { readonly log: PartitionLog; isLeader(): boolean }): Promise<void>;
  /** Removes all objects of a partition. */
  release(place: KeptPlace): void;
}

interface KeptTopicsParts extends NoteSources {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  readonly platform: Platform;
  readonly metadata: MetadataCache;
  readonly diskGuard: DiskGuard;
  readonly plugins: TopicRules & { readonly discardsDeletedTopics: boolean };
  readonly hasLease: () => boolean;
}

interface Kept {
  readonly note: DeletedTopicNote;
  /** Whether this process has written the note. */
  readonly isOfThisRun: boolean;
  /** Resolves when the note is durable. */
  readonly written: Promise<unknown>;
  /** The replicas by their partition, as retention has left them. */
  readonly replicas: Map<number, KeptReplica>;
  /** Where the logs have ended when they were opened, by their partition. A power cut may have shortened them. */
  readonly found: Map<number, { readonly endOffset: number; readonly latestEpoch: number }>;
  /** The data directories that a low disk has emptied of the topic. */
  readonly evicted: Set<LogDirectory>;
  /** When retention looks at the replicas next, on the monotonic clock. */
  upkeepMs: number;
  /** Set when a replica is asked back, which is before the metadata with the topic is published. */
  isAskedBack: boolean;
  /** Whether the undelete has no more use for the note. */
  isFinished: boolean;
}

function keptOf(note: DeletedTopicNote, written?: Promise<unknown>): Kept {
  return {
    note,
    isOfThisRun: written !== undefined,
    written: written ?? Promise.resolve(),
    replicas: new Map(note.replicas.map((one) => [one.partition, one])),
    found: new Map(),
    evicted: new Set(),
    upkeepMs: 0,
    isAskedBack: false,
    isFinished: false,
  };
}

export const sizeOfReplicas = (replicas: readonly KeptReplica[]): number =>
  sum(replicas.flatMap(({ segments }) => segments.map(({ sizeBytes }) => sizeBytes)));

export class KeptTopics {
  stored: StoredTopics | null = null;
  readonly #parts: KeptTopicsParts;
  /** By topic id, oldest first. */
  readonly #topics = new Map<Uuid, Kept>();
  #noted = Promise.resolve();
  #timer: Timer | null = null;
  #isUpkeepRunning = false;
  #isStopped = false;

  constructor(parts: KeptTopicsParts) {
    this.#parts = parts;
    const notes = this.#directories.flatMap(({ path }) => readNotes(parts.platform.disk, path, parts.logger));
    for (const note of notes.sort((a, b) => a.deletedMs - b.deletedMs)) {
      this.#topics.set(note.topicId, keptOf(note));
    }
    this.#checkLater();
  }

  /** How long a deleted topic is kept, in milliseconds. */
  get keepMs(): number {
    const { config, plugins } = this.#parts;
    return plugins.discardsDeletedTopics ? 0 : config.get("delete.topic.keep.ms");
  }

  get notes(): DeletedTopicNote[] {
    return [...this.#topics.values()].filter(({ note, isFinished }) => !isFinished && !this.#isOutdated(note))
      .map(({ note }) => note);
  }

  noteOf(topicId: Uuid): DeletedTopicNote | undefined {
    const note = this.#topics.get(topicId)?.note;
    return note === undefined || this.#isOutdated(note) ? undefined : note;
  }

  isBack({ topicId }: DeletedTopicNote): boolean {
    return this.#topics.get(topicId)?.isAskedBack === true ||
      this.#parts.metadata.topicById(topicId) !== undefined;
  }

  /** The replicas of a note that are still on a disk. */
  replicasOf(note: DeletedTopicNote): KeptReplica[] {
    return [...this.#topics.get(note.topicId)?.replicas.values() ?? []]
      .filter(({ partition }) => this.#logs.directoryOf(placeOf(note, partition)) !== undefined);
  }

  /** Returns a note with the replicas on which an undelete can rely, even after a power cut. Throws DiskError. */
  async describe(note: DeletedTopicNote): Promise<DeletedTopicNote> {
    const kept = this.#topics.get(note.topicId)!;
    await kept.written;
    for (const { partition } of note.replicas) await this.#logs.renamed(placeOf(note, partition));
    if (this.isBack(note)) return note;
    if (!this.#isOfThisBoot(note)) {
      const unread = [...kept.replicas.values()].filter(({ partition }) => !kept.found.has(partition));
      await mapConcurrently(unread, (replica) => this.#visit(kept, replica, () => Promise.resolve()));
    }
    const replicas = this.replicasOf(note).flatMap((replica) => {
      const found = kept.found.get(replica.partition);
      if (found === undefined) return this.#isOfThisBoot(note) ? replica : [];
      // A follower does not know whether its last records were committed.
      const committedEnd = this.#hasLed(note, replica.partition) ? replica.highWatermark : replica.endOffset;
      const { endOffset } = found;
      const highWatermark = Math.min(replica.highWatermark, endOffset);
      return { ...replica, endOffset, highWatermark, isShort: endOffset < committedEnd };
    });
    // Each election after the last epoch of a log has raised the partition epoch.
    const partitions = note.partitions.map((one, index) => ({
      ...one,
      leaderEpoch: one.leaderEpoch ??
        Math.max(0, kept.found.get(index)?.latestEpoch ?? 0) + one.partitionEpoch,
    }));
    return { ...note, partitions, replicas };
  }

  /** Call it before the logs and the committed offsets of a deleted topic are dropped. Returns whether it is kept. */
  keep(change: TopicChange): boolean {
    const { metadata: { image }, config, logger, platform: { disk, clock } } = this.#parts;
    const { before: topic } = change;
    const earlier = this.#topics.get(change.id);
    if (earlier !== undefined) this.#forget(earlier.note);
    if (topic === null || this.keepMs === 0 || isInternalTopic(topic.name)) return false;
    const at = { image, config: config.topic(topicConfigs(image, topic.name)) };
    if (this.#parts.plugins.writeModeOf(topic.name, at).isIncomplete) return false;
    const note = noteOfDeletion(this.#parts, change, {
      image,
      deletedMs: clock.wallMs(),
      bootId: disk.bootId ?? null,
      unfinished: earlier?.isFinished === false ? earlier.note : undefined,
    });
    const warnOfSync = (error: unknown) =>
      logger.warn("a deleted topic may not be kept through a power failure", {
        topic: note.name,
        reason: messageOf(error),
      });
    try {
      const syncs = this.#directories.map(({ path }) => writeNote(disk, path, note).catch(warnOfSync));
      this.#topics.set(topic.id, keptOf(note, Promise.all(syncs)));
      this.#noted = Promise.all([this.#noted, ...syncs]).then(() => {});
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn("cannot keep a deleted topic", { topic: topic.name, reason: error.message });
      this.#forget(note);
      return false;
    }
    this.#checkLater();
    return true;
  }

  /** Resolves when the notes of all deletions so far are durable, or after a while if a disk hangs. */
  async whenNoted(): Promise<void> {
    await within(this.#parts.platform.timers, NOTE_WAIT_MS, this.#noted);
  }

  /** Whether a note describes a log whose directory a crash has left with its usual name. */
  isKept(topicId: Uuid | null, topic: string): boolean {
    return topicId !== null && this.noteOf(topicId)?.name === topic;
  }

  /** The former name of a topic whose undelete has not finished, so that its queues may still know only that name. */
  unfinishedName(topicId: Uuid): string | undefined {
    const kept = this.#topics.get(topicId);
    return kept?.isFinished === false ? kept.note.name : undefined;
  }

  /** Returns the replica that this broker has kept of a topic which is back. */
  askBack(topicId: Uuid, partition: number): KeptLog | undefined {
    const kept = this.#topics.get(topicId);
    if (kept === undefined) return undefined;
    kept.isAskedBack = true;
    const replica = kept.replicas.get(partition);
    return replica && this.#logOf(kept, replica);
  }

  /** Frees the space of a deleted topic. */
  purge(note: DeletedTopicNote, reason: string): void {
    this.#forget(note);
    for (const partition of this.#configOf(note).tier === null ? [] : note.partitions.keys()) {
      if (this.#hasLed(note, partition)) this.stored?.release(placeOf(note, partition));
    }
    this.#parts.logger.info("removed the records of a deleted topic", { topic: note.name, reason });
  }

  /** Removes the note of a topic that is back, as soon as none of its replicas needs it. */
  async finish(note: DeletedTopicNote): Promise<void> {
    const { metadata, replicas, config } = this.#parts;
    const kept = this.#topics.get(note.topicId);
    if (kept?.note !== note) return;
    kept.isFinished = true;
    for (const { partition } of note.replicas) await this.#logs.renamed(placeOf(note, partition));
    const topic = metadata.topicById(note.topicId);
    if (topic === undefined || this.#topics.get(note.topicId) !== kept || this.#isStopped) return;
    const isAwaited = ({ partition }: KeptReplica) =>
      topic.partitions[partition]?.replicas.some((id) => id === config.get("node.id")) === true &&
      replicas.findById(topic.id, partition) === undefined;
    if (!note.replicas.some(isAwaited)) this.#forget(note);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  get #logs() {
    return this.#parts.replicas.logs.kept;
  }

  get #directories(): LogDirectory[] {
    const { directories, failedDirectories } = this.#parts.replicas.logs;
    return directories.filter(({ path }) => !failedDirectories.includes(path));
  }

  /** Whether the metadata is recent enough to show that a topic is not back. */
  get #isCurrent(): boolean {
    return !this.#isStopped && this.#parts.hasLease() && !this.#parts.metadata.isBehind;
  }

  #hasLed({ partitions }: DeletedTopicNote, partition: number): boolean {
    return partitions[partition]!.leader === this.#parts.config.get("node.id");
  }

  /** Whether the topic has come back and was deleted again while this broker was down. */
  #isOutdated(note: DeletedTopicNote): boolean {
    return lastUndeleteOf(this.#parts.metadata.image, note.topicId).leaderEpoch > note.undeletedEpoch &&
      !this.isBack(note);
  }

  #configOf({ configs }: DeletedTopicNote): LogConfig {
    return this.#parts.plugins.logConfigOf(this.#parts.config.topic(new Map(Object.entries(configs))));
  }

  /** Removes a note and its directories. The note goes last, so that the next start finishes a failed removal. */
  #forget(note: DeletedTopicNote): void {
    this.#topics.delete(note.topicId);
    for (const directory of this.#directories) {
      this.#orWarn(note, () => {
        this.#removeReplicas(note, directory);
        this.#parts.platform.disk.remove(notePath(directory.path, note));
      });
    }
  }

  /** Removes the replicas in one data directory. Throws DiskError. */
  #removeReplicas(note: DeletedTopicNote, directory: LogDirectory): void {
    for (const partition of note.partitions.keys()) this.#logs.remove(placeOf(note, partition), directory);
  }

  #orWarn(note: DeletedTopicNote, remove: () => void): void {
    try {
      remove();
    } catch (error) {
      this.#warnOfRemoval(note, error);
    }
  }

  #warnOfRemoval({ name }: DeletedTopicNote, error: unknown): void {
    if (!(error instanceof DiskError)) throw error;
    this.#parts.logger.warn("cannot remove the records of a deleted topic", {
      topic: name,
      reason: error.message,
    });
  }

  #checkLater(): void {
    if (this.#timer !== null || this.#isStopped || this.#topics.size === 0) return;
    this.#timer = this.#parts.platform.timers.after(CHECK_MS, () => {
      this.#timer = null;
      if (this.#isCurrent) this.#check();
      this.#checkLater();
    });
  }

  #check(): void {
    const limitMs = this.#parts.replicas.retentionClock.limitMs(this.keepMs);
    for (const { note, isFinished, isOfThisRun } of this.#topics.values()) {
      const isDue = note.deletedMs <= limitMs || isFinished;
      if (!isDue && isOfThisRun) continue;
      if (this.#isOutdated(note)) this.#forget(note);
      else if (isDue && this.isBack(note)) void this.finish(note);
      else if (isDue) this.purge(note, `it was deleted more than delete.topic.keep.ms=${this.keepMs} ago`);
    }
    for (const directory of this.#directories) this.#makeRoom(directory);
    if (!this.#isUpkeepRunning) void this.#runUpkeep();
  }

  /** Removes the oldest replicas from a low disk. Their notes stay, because other brokers may have replicas too. */
  #makeRoom(directory: LogDirectory): void {
    const { diskGuard, logger, replicas: { logs } } = this.#parts;
    if (spareBytesOf(diskGuard.lastSpace(directory.path)) >= 0) return;
    // The files of logs that were deleted without being kept are about to go.
    let neededBytes = -spareBytesOf(diskGuard.currentSpace(directory.path)) - logs.deletedLogBytes;
    for (const { note, evicted, replicas } of this.#topics.values()) {
      if (neededBytes <= 0) return;
      if (evicted.has(directory) || this.isBack(note)) continue;
      evicted.add(directory);
      const here = [...replicas.values()]
        .filter(({ partition }) => this.#logs.directoryOf(placeOf(note, partition)) === directory);
      if (here.length === 0) continue;
      this.#orWarn(note, () => this.#removeReplicas(note, directory));
      neededBytes -= sizeOfReplicas(here);
      logger.info("removed the records of a deleted topic", {
        topic: note.name,
        reason: `the disk of ${directory.path} is low`,
      });
    }
  }

  /** Opens the replicas that have records to lose, one at a time. */
  async #runUpkeep(): Promise<void> {
    const { platform: { clock }, config } = this.#parts;
    this.#isUpkeepRunning = true;
    for (const kept of this.#topics.values()) {
      if (kept.upkeepMs > clock.monotonicMs()) continue;
      kept.upkeepMs = clock.monotonicMs() + config.get("log.retention.check.interval.ms");
      for (const replica of this.#dueReplicas(kept)) {
        if (!this.#isStillDeleted(kept)) break;
        await this.#expire(kept, replica).catch((error) => this.#warnOfRemoval(kept.note, error));
      }
    }
    this.#isUpkeepRunning = false;
  }

  #isStillDeleted(kept: Kept): boolean {
    return this.#isCurrent && this.noteOf(kept.note.topicId) === kept.note && !this.isBack(kept.note);
  }

  #dueReplicas(kept: Kept): KeptReplica[] {
    const clock = this.#parts.replicas.retentionClock;
    const config = this.#configOf(kept.note);
    const { retentionMs } = limitsInForce(config, { retainedFromMs: config.retainedFromMs, clock });
    const limitMs = config.cleanupDelete && retentionMs >= 0 ? clock.limitMs(retentionMs) : -Infinity;
    return [...kept.replicas.values()].filter(({ needsUpkeep, oldestMs, partition }) =>
      needsUpkeep ||
      (config.tier === null ? (oldestMs ?? Infinity) < limitMs : this.#hasLed(kept.note, partition))
    );
  }

  async #expire(kept: Kept, replica: KeptReplica): Promise<void> {
    const { partition } = replica;
    const left = await this.#visit(kept, replica, async (log) => {
      // Opening a log scans its active segment, so that is left empty.
      if (log.active.sizeBytes > 0) log.tryRoll();
      await log.cleaning.settle();
      await log.removeDeletedSegments();
      if (log.config.tier !== null && this.#hasLed(kept.note, partition)) {
        const isLeader = () => !log.closed && this.#isStillDeleted(kept);
        await this.stored?.expire(placeOf(kept.note, partition), { log, isLeader });
      }
      await enforceRetention(log, this.#parts.replicas.retentionClock, { isLastChance: true });
      await log.removeDeletedSegments();
      if (log.isBusy) return null;
      const oldest = log.segments.list.find(({ sizeBytes }) => sizeBytes > 0);
      return {
        oldestMs: oldest === undefined ? null : Number(firstTimestampOf(oldest)),
        segments: describeSegments(log),
      };
    });
    if (left !== null) kept.replicas.set(partition, { ...replica, ...left, needsUpkeep: false });
  }

  #visit<T>(kept: Kept, replica: KeptReplica, work: (log: PartitionLog) => Promise<T>): Promise<T | null> {
    return this.#logs.visit(this.#logOf(kept, replica), this.#configOf(kept.note), (log) => {
      kept.found.set(replica.partition, { endOffset: log.logEndOffset, latestEpoch: log.epochs.latestEpoch });
      return work(log);
    });
  }

  #isOfThisBoot({ topicId, bootId }: DeletedTopicNote): boolean {
    return this.#topics.get(topicId)?.isOfThisRun === true ||
      bootId !== null && bootId === this.#parts.platform.disk.bootId;
  }

  #logOf({ note, found }: Kept, replica: KeptReplica): KeptLog {
    const { partition, recoveryPoint, firstDirtyOffset } = replica;
    return {
      ...placeOf(note, partition),
      logStartOffset: Math.max(replica.startOffset, replica.localStartOffset),
      highWatermark: Math.min(replica.highWatermark, found.get(partition)?.endOffset ?? Infinity),
      recoveryPoint,
      firstDirtyOffset,
      isOfThisBoot: this.#isOfThisBoot(note),
    };
  }
}

function placeOf({ name: topic, topicId }: DeletedTopicNote, partition: number): KeptPlace {
  return { topic, topicId, partition };
}

/** The bytes that a disk can take before it is low; negative if it is low. */
function spareBytesOf(space: DiskSpace | null): number {
  return space === null ? Infinity : space.roomBytes - Math.min(LOW_SHARE * space.totalBytes, LOW_BYTES);
}
