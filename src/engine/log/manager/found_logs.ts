/**
 * Finds the logs that the previous process left in the data directories, and groups them by partition. It does not open
 * them.
 *
 * This is the first step of log startup, and it changes the disk: it creates and optionally locks each data directory,
 * consumes the clean-shutdown marker, removes `-delete` directories, and replays the journal. A log that had records according to the
 * checkpoints but has no directory is recorded as `vanished`.
 */

import { getOrCreate } from "../../../common/core/collections/maps.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import type { DirectoryLock, Disk } from "../../../common/platform/disk.ts";
import { idOfMarked, isMarked, namesMarkedAs, partitionIn } from "../files/directory_entries.ts";
import {
  DELETE_DIRECTORY_SUFFIX,
  DELETED_TOPIC_PREFIX,
  INVENTORY,
  LOG_SUFFIX,
  offsetOfName,
  PARTITION_METADATA,
  partitionDirectoryName,
  STRAY_DIRECTORY_SUFFIX,
  type TopicPartition,
} from "../files/file_names.ts";
import { replayJournal } from "../journal/journal_replay.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory, SavedOffsets } from "../log_directory.ts";
import { partitionOfFuture } from "../moves/future_logs.ts";
import { join, parentOf } from "../files/paths.ts";
import { hasReleasedName, releaseName } from "../files/retired_folders.ts";
import type { PartitionLog } from "../partition_log.ts";
import { type LastEnd, SHUTDOWNS } from "../recovery/last_run.ts";

/** A directory with a log, or with a copy that was being moved to another data directory. */
export interface FoundLog {
  readonly directory: LogDirectory;
  readonly name: string;
  readonly saved: SavedOffsets;
  /** Whether the checkpoint files of its data directory name the log. If not, somebody may have put it there. */
  readonly isListed: boolean;
  /** Whether the checkpoint files may still hold the offsets of an older log that had the same name. */
  readonly isNamesake: boolean;
  /** How the previous process stopped: cleanly, killed, or unknown (possibly a power cut). */
  readonly lastEnd: LastEnd;
}

/** Everything found on disk for a partition. */
export interface FoundPartition extends TopicPartition {
  /** The name of the partition's log: `topic-partition`. */
  readonly name: string;
  /**
   * The partition's log directories. There can be two if the process was killed at the very end of a move between data
   * directories.
   */
  readonly logs: FoundLog[];
  /** The `-future` directories of unfinished moves. */
  readonly copies: FoundLog[];
}

export interface SearchOptions {
  /** Returns true for logs that another component manages, such as `__cluster_metadata`. These logs are skipped. */
  readonly isForeign?: (partition: TopicPartition) => boolean;
  /** False when the caller holds the locks of the directories. */
  readonly lock?: boolean;
}

const NO_OFFSETS: SavedOffsets = {
  recoveryPoint: 0,
  logStartOffset: 0,
  highWatermark: 0,
  firstDirtyOffset: 0,
  committedEpochs: [],
  topicId: null,
};

export class LogSearch {
  readonly partitions = new Map<string, FoundPartition>();
  readonly locks: DirectoryLock[] = [];
  readonly #context: LogContext;
  readonly #options: SearchOptions;

  constructor(context: LogContext, options: SearchOptions) {
    this.#context = context;
    this.#options = options;
  }

  /**
   * Scans a data directory and collects its logs. Returns the broker epoch of the previous process, or -1 if that
   * process may have lost data. Throws DiskError, with code "locked" if another process uses the directory.
   */
  *look(directory: LogDirectory): Steps<number> {
    const { disk } = this.#context;
    yield makeDurableDirectory(disk, directory.path);
    if (this.#options.lock !== false) this.locks.push(disk.lockDirectory(directory.path));
    const { isKnown, savedOf, names } = this.#readCheckpoints(directory);
    const closedEpoch = yield* waitFor(directory.takeCleanShutdownMarker());
    const killedEpoch = closedEpoch === null ? directory.killedEpoch() : null;
    const lastEnd = closedEpoch !== null ? "closed" : killedEpoch !== null ? "killed" : "unknown";
    const deleted: string[] = [];
    const strays: string[] = [];
    const folders = disk.list(directory.path).filter(({ isDirectory }) => isDirectory);
    // The logs whose checkpoint entries are those of a deleted or stray directory.
    const retired = new Set<string>();
    for (const { name } of folders) {
      // The replica of a deleted topic that is kept stays on the disk, as a stray log does.
      if (isMarked(name, DELETE_DIRECTORY_SUFFIX)) {
        const note = DELETED_TOPIC_PREFIX + idOfMarked(name, DELETE_DIRECTORY_SUFFIX);
        (disk.exists(join(directory.path, note)) ? strays : deleted).push(name);
      }
      if (isMarked(name, STRAY_DIRECTORY_SUFFIX)) strays.push(name);
      for (const one of namesMarkedAs(name, names)) {
        if (!hasReleasedName(disk, join(directory.path, name), savedOf(one).topicId)) retired.add(one);
      }
      yield;
    }
    for (const name of retired) names.delete(name);
    for (const { name } of folders) {
      yield;
      const copied = partitionOfFuture(name);
      const partition = copied ?? partitionIn(disk, directory.path, name, isKnown);
      if (partition === null || this.#options.isForeign?.(partition) === true) continue;
      const found = this.#partition(partition);
      // A power cut may keep the directory of a new log, and lose its marker.
      if (retired.has(name) && isBare(disk, join(directory.path, name))) directory.beginNamesake(name);
      const isNamesake = copied === null && directory.isNamesake(name);
      const saved = isNamesake ? NO_OFFSETS : savedOf(found.name);
      const isListed = isNamesake || names.has(found.name) || isKnown(found.name);
      const log = { directory, name, saved, isListed, isNamesake, lastEnd } as const;
      (copied === null ? found.logs : found.copies).push(log);
      directory.unopened.set(found.name, saved);
    }
    for (const name of names) {
      if (directory.unopened.has(name)) continue;
      const saved = certainOffsets({ saved: savedOf(name), lastEnd });
      if (hadRecords(saved)) directory.vanished.set(name, saved);
    }
    const named = directory.checkpointedNames;
    const isFree = (name: string) =>
      !named.has(name) || directory.unopened.has(name) && !directory.isNamesake(name);
    for (const name of strays) {
      if (namesMarkedAs(name, named).every(isFree)) releaseName(disk, join(directory.path, name));
      yield;
    }
    if (deleted.length > 0) yield directory.forgetRemoved();
    for (const name of deleted) disk.remove(join(directory.path, name));
    yield* replayJournal(disk, directory.path, SHUTDOWNS[lastEnd]);
    return closedEpoch ?? killedEpoch ?? -1;
  }

  /**
   * Handles the logs that are missing in `directory` and were found in another one. They have moved, so they do not
   * count as lost. But they take their saved offsets along, which show whether they are older copies.
   */
  followMoved({ vanished }: LogDirectory): void {
    for (const [name, saved] of vanished) {
      const logs = this.partitions.get(name)?.logs ?? [];
      if (logs.length > 0) vanished.delete(name);
      // The entry of a log that its own directory lists is outdated, and may be that of an earlier topic.
      if (logs.some(({ isListed }) => isListed)) continue;
      for (const [index, log] of logs.entries()) {
        logs[index] = { ...log, saved };
        log.directory.unopened.set(name, saved);
      }
    }
  }

  /** Reads the checkpoint files, and returns lookups for the entries of a log. */
  #readCheckpoints(directory: LogDirectory) {
    const { report } = this.#context;
    const recoveryPoints = directory.readCheckpoint("recoveryPoints", report);
    const logStartOffsets = directory.readCheckpoint("logStartOffsets", report);
    const highWatermarks = directory.readCheckpoint("highWatermarks", report);
    const cleanerOffsets = directory.readCheckpoint("cleanerOffsets", report);
    const { epochs, topicIds } = directory.readEpochs(report);
    return {
      // Takes the log names from the high watermark checkpoint, because it is the most often updated checkpoint file.
      names: new Set(highWatermarks.keys()),
      isKnown: (name: string) => recoveryPoints.has(name),
      savedOf: (name: string): SavedOffsets => ({
        recoveryPoint: recoveryPoints.get(name) ?? 0,
        logStartOffset: logStartOffsets.get(name) ?? 0,
        highWatermark: highWatermarks.get(name) ?? 0,
        firstDirtyOffset: cleanerOffsets.get(name) ?? 0,
        committedEpochs: epochs.get(name) ?? [],
        topicId: topicIds.get(name) ?? null,
      }),
    };
  }

  #partition({ topic, partition }: TopicPartition): FoundPartition {
    const name = partitionDirectoryName(topic, partition);
    return getOrCreate(this.partitions, name, () => ({ topic, partition, name, logs: [], copies: [] }));
  }
}

/** Whether a log's directory has neither a topic id nor an inventory yet. */
function isBare(disk: Disk, path: string): boolean {
  return ![PARTITION_METADATA, INVENTORY].some((file) => disk.exists(join(path, file)));
}

/** The saved offsets that a log must have reached. A power cut normally loses unflushed records, or a whole new log. */
function certainOffsets({ saved, lastEnd }: Pick<FoundLog, "saved" | "lastEnd">): SavedOffsets {
  if (SHUTDOWNS[lastEnd].hasAllWrites) return saved;
  return { ...saved, highWatermark: Math.min(saved.highWatermark, saved.recoveryPoint) };
}

/**
 * Returns the saved offsets if they have no topic id and the log ends before them, otherwise null. In a directory from
 * Kafka or an earlier release, nothing else shows that the log has taken the place of another one.
 */
export function unfittingOffsets(found: FoundLog, { logEndOffset }: PartitionLog): SavedOffsets | null {
  const saved = certainOffsets(found);
  return saved.topicId === null && logEndOffset < endOf(saved) ? saved : null;
}

/**
 * Whether the checkpoints show that a log ever had records. A start offset above 0 is enough: the saved end may be
 * older, and deleted records must not be copied back.
 */
export function hadRecords(saved: SavedOffsets): boolean {
  return endOf(saved) > 0 || saved.logStartOffset > 0;
}

/** The offset that a log had reached according to its checkpoints. */
export function endOf({ recoveryPoint, highWatermark }: SavedOffsets): number {
  return Math.max(recoveryPoint, highWatermark);
}

/**
 * Returns how many bytes must be read to check a log. The check starts at the segment that contains the log's recovery
 * point.
 */
export function bytesToCheck(disk: Disk, { directory, name, saved }: FoundLog): number {
  const path = join(directory.path, name);
  const segments = disk.list(path).flatMap((file) => {
    const baseOffset = offsetOfName(file.name, LOG_SUFFIX);
    return baseOffset === null ? [] : [{ baseOffset, path: join(path, file.name) }];
  });
  return segments
    .filter((_, index) => (segments[index + 1]?.baseOffset ?? Infinity) >= saved.recoveryPoint)
    .reduce((sum, segment) => sum + disk.fileSize(segment.path), 0);
}

/** Creates a directory and its parents durably. */
async function makeDurableDirectory(disk: Disk, path: string): Promise<void> {
  const created: string[] = [];
  for (let each = path; !disk.exists(each); each = parentOf(each)) created.push(each);
  disk.makeDirectory(path);
  for (const each of created) await disk.syncDirectory(parentOf(each));
  // Syncs the data directory itself, because log directories that the previous process created may not be durable yet.
  await disk.syncDirectory(path);
}
