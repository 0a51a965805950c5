/**
 * One data directory: its journal, its checkpoint files, its clean-shutdown marker, and the marker `.sluice_running`, which
 * distinguishes a killed process from a power cut. The log manager owns the logs in it.
 *
 * A "namesake" is a new log that reuses the name of an earlier log, whose offsets may still be in the checkpoint files.
 * A directory is "adopted" once its logs have saved their inventories (the files that list their segments).
 */

import { encodeUtf8 } from "../../common/core/bytes/bytes.ts";
import { messageOf } from "../../common/core/errors.ts";
import type { Uuid } from "../../common/core/ids.ts";
import { SharedRuns } from "../../common/core/work/shared_runs.ts";
import { type Loop, runSteps } from "../../common/core/work/runner.ts";
import { mapSteps, type PlainSteps } from "../../common/core/work/steps.ts";
import { type Disk, DiskError } from "../../common/platform/disk.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { checkedOrEmpty, encodeChecked, isChecked } from "./files/checked_text.ts";
import {
  hasChecksum,
  type OffsetsByPartition,
  readIfPresent,
  readOffsetCheckpoint,
  writeOffsetCheckpoint,
} from "./files/checkpoint_file.ts";
import {
  CLEAN_SHUTDOWN_MARKER,
  CLEANER_CHECKPOINT,
  EPOCHS_CHECKPOINT,
  HIGH_WATERMARK_CHECKPOINT,
  LOG_START_OFFSET_CHECKPOINT,
  NAMESAKE_MARKER,
  RECOVERY_POINT_CHECKPOINT,
  RUNNING_MARKER,
} from "./files/file_names.ts";
import { namesMarkedAs } from "./files/directory_entries.ts";
import { DiskLatency } from "./files/disk_latency.ts";
import { WriteBack } from "./files/write_back.ts";
import { Journal } from "./journal/journal.ts";
import type { LogContext, LogEvent } from "./log_context.ts";
import type { EpochEntry } from "./files/leader_epoch_cache.ts";
import type { PartitionLog } from "./partition_log.ts";
import { join } from "./files/paths.ts";
import type { LastWriter } from "./recovery/last_run.ts";
import { releaseName } from "./files/retired_folders.ts";

/** The offsets that the checkpoint files store for one log, and the id of its topic if they have it. */
export type SavedOffsets = Pick<
  PartitionLog,
  "recoveryPoint" | "logStartOffset" | "highWatermark" | "firstDirtyOffset" | "committedEpochs" | "topicId"
>;

/** The checkpoint files of a directory, and the offset that each file stores per log. */
const checkpoints = {
  recoveryPoints: { file: RECOVERY_POINT_CHECKPOINT, offset: "recoveryPoint" },
  logStartOffsets: { file: LOG_START_OFFSET_CHECKPOINT, offset: "logStartOffset" },
  highWatermarks: { file: HIGH_WATERMARK_CHECKPOINT, offset: "highWatermark" },
  cleanerOffsets: { file: CLEANER_CHECKPOINT, offset: "firstDirtyOffset" },
  /**
   * Has an entry `LOG-EPOCH` with the start offset of each epoch, and an entry `LOG:TOPIC_ID-0`. A reader that knows no
   * ids takes the second for an epoch of a log that it does not have.
   */
  epochs: { file: EPOCHS_CHECKPOINT, offset: "committedEpochs" },
} as const satisfies Record<string, { readonly file: string; readonly offset: keyof SavedOffsets }>;

export type CheckpointKind = keyof typeof checkpoints;
const kinds = Object.keys(checkpoints) as CheckpointKind[];

/** The label under which metrics report the time spent on checkpoint files. */
const CHECKPOINTS = "log: checkpoint files";
/** Fewer names of removed logs are not worth a rewrite of the checkpoint files. */
const MIN_UNUSED_NAMES = 256;
/**
 * The number of attempts to remove the marker file `.sluice_running`. Several attempts are needed because the file is
 * sometimes removed right after a disk error, when the disk may still be failing.
 */
const REMOVAL_ATTEMPTS = 5;

export class LogDirectory {
  readonly path: string;
  /** The latency of the directory's disk. */
  readonly latency: DiskLatency;
  readonly writeBack: WriteBack;
  readonly journal: Journal;
  /** The open logs of this data directory, keyed by `topic-partition`. */
  readonly logs = new Map<string, PartitionLog>();
  /**
   * The saved offsets of logs that are not open yet, by log name. They are written back to the checkpoint files
   * unchanged.
   */
  readonly unopened = new Map<string, SavedOffsets>();
  /**
   * The logs that are listed in the checkpoint files but have no directory. A log is not included if it is known to
   * have been deleted on purpose.
   */
  readonly vanished = new Map<string, SavedOffsets>();
  /**
   * For a log that was found in the place of another topic's log, the saved offsets of that other log. They stay in the
   * checkpoint files until the metadata says which topic has the name.
   */
  readonly displaced = new WeakMap<PartitionLog, SavedOffsets>();
  /**
   * True if the high watermark checkpoint must be rewritten before the marker `.sluice_running`. Either another program
   * wrote it, or it has an offset beyond the end of a log, because a power cut lost the log's last records.
   */
  isHighWatermarkStale = false;
  /**
   * Which program last wrote the checkpoints. Kafka and early releases drop the checksums from the checkpoint files.
   * The checkpoint of log start offsets has a checksum only in a directory that was {@link adopt}ed, and must be read
   * first.
   */
  lastWriter: LastWriter = "unknown";
  readonly #disk: Disk;
  readonly #loop: Loop;
  #isAdopted = false;
  /** Whether this process has written the checkpoint of log start offsets with a checksum. */
  #hasWrittenStartChecksum = false;
  /** The last content of each checkpoint, so that unchanged ones are not written again. */
  readonly #written = new Map<CheckpointKind, OffsetsByPartition>();
  readonly #writes = new Map(kinds.map((kind) => [kind, new SharedRuns(() => this.#writeCheckpoint(kind))]));
  /** The names of all logs that may have an entry in a checkpoint file on disk. */
  readonly #checkpointedNames = new Set<string>();
  /**
   * The new logs that reuse the name of an earlier log. The checkpoint files may still have entries of that earlier
   * log.
   */
  readonly #namesakes = new Set<PartitionLog>();
  readonly #endings = new SharedRuns(() => this.#endNamesakes());

  constructor(platform: Pick<Platform, "disk" | "clock" | "timers">, path: string) {
    this.#disk = platform.disk;
    this.#loop = platform;
    this.latency = new DiskLatency(platform.clock);
    this.writeBack = new WriteBack(platform);
    this.journal = new Journal({
      disk: platform.disk,
      timers: platform.timers,
      directory: path,
      latency: this.latency,
    });
    this.path = path;
  }

  /** Returns the context of a log in this directory that uses `disk`. */
  contextOf(shared: LogContext, disk: Disk): LogContext {
    return { ...shared, disk, latency: this.latency, writeBack: this.writeBack, journal: this.journal };
  }

  /**
   * The latest modification time of the checkpoint and marker files, in Unix milliseconds. Null if there are no such
   * files or the disk fails.
   */
  get lastUseMs(): number | null {
    const names = [
      CLEAN_SHUTDOWN_MARKER,
      RUNNING_MARKER,
      ...Object.values(checkpoints).map(({ file }) => file),
    ];
    try {
      const files = names.map((name) => join(this.path, name)).filter((path) => this.#disk.exists(path));
      return files.length === 0 ? null : Math.max(...files.map((path) => this.#disk.modifiedMs(path)));
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return null;
    }
  }

  /**
   * Reads a checkpoint file at startup, and updates {@link lastWriter} and {@link isHighWatermarkStale} from it. A
   * corrupt or unreadable file is reported and counts as empty.
   */
  readCheckpoint(kind: CheckpointKind, report: (event: LogEvent) => void): OffsetsByPartition {
    const path = join(this.path, checkpoints[kind].file);
    try {
      const offsets = readOffsetCheckpoint(this.#disk, path);
      if (kind === "epochs") this.#written.set(kind, offsets);
      else for (const name of offsets.keys()) this.#checkpointedNames.add(name);
      const isForeign = () => !hasChecksum(this.#disk.readFile(path));
      if (kind === "logStartOffsets" && this.#disk.exists(path)) {
        // An earlier release may have removed segments and died before its first checkpoint, but it wrote the marker.
        const marker = this.#readRunningMarker();
        this.lastWriter = isForeign() || marker !== null && !isChecked(marker) ? "other" : "sluice";
      } else if (
        (kind === "highWatermarks" || kind === "cleanerOffsets") && offsets.size > 0 && isForeign()
      ) {
        // Another program rewrites the high watermarks first, within seconds.
        this.lastWriter = "other";
        if (kind === "highWatermarks") this.isHighWatermarkStale = true;
      }
      this.#isAdopted = this.lastWriter === "sluice";
      return offsets;
    } catch (error) {
      report({ kind: "rebuilt", log: this.path, message: `ignored ${path}: ${messageOf(error)}` });
      return new Map();
    }
  }

  /**
   * The saved {@link PartitionLog.committedEpochs} and topic ids, by log name. Call it after reading the high
   * watermarks: if another program has written those, it may have created any topic again, so the result is empty.
   */
  readEpochs(report: (event: LogEvent) => void) {
    const epochs = new Map<string, EpochEntry[]>();
    const topicIds = new Map<string, Uuid>();
    const saved = this.readCheckpoint("epochs", report);
    for (const [key, startOffset] of this.isHighWatermarkStale ? [] : saved) {
      const dash = key.lastIndexOf("-");
      const [name = "", topicId] = key.slice(0, dash).split(":");
      if (topicId === undefined) {
        epochs.set(name, [...epochs.get(name) ?? [], { epoch: Number(key.slice(dash + 1)), startOffset }]);
      } else topicIds.set(name, topicId as Uuid);
    }
    return { epochs, topicIds };
  }

  get isAdopted(): boolean {
    return this.#isAdopted;
  }

  /**
   * Notes that every log here is open and has saved its inventory. From now on, a missing inventory is corruption, and
   * so is a log that begins after its saved start offset.
   */
  adopt(): void {
    this.#isAdopted = true;
  }

  /**
   * Writes a checkpoint file if its content has changed. Resolves when the offsets that were current at the time of the
   * call are on disk. Calls that are waiting for the next write share that write. Throws DiskError.
   */
  async writeCheckpoint(kind: CheckpointKind): Promise<void> {
    // A high watermark shows that records are lost, and the epochs and topic ids show which records they were.
    if (kind === "highWatermarks") await this.writeCheckpoint("epochs");
    await this.#writes.get(kind)!.run();
    if (kind !== "logStartOffsets") return;
    // The start of a log whose directory is lost counts only if the high watermarks name that log.
    const named = this.#written.get("highWatermarks");
    if ([...this.#written.get(kind)?.keys() ?? []].some((name) => named?.has(name) !== true)) {
      await this.writeCheckpoint("highWatermarks");
    }
  }

  async #writeCheckpoint(kind: CheckpointKind): Promise<void> {
    const isStartOffsets = kind === "logStartOffsets";
    const isAdopted = this.#isAdopted;
    if (isStartOffsets && isAdopted !== this.#hasWrittenStartChecksum) this.#written.delete(kind);
    const offsets = await runSteps(this.#changed(kind), { loop: this.#loop, what: CHECKPOINTS });
    if (offsets === null) return;
    this.#written.delete(kind);
    const path = join(this.path, checkpoints[kind].file);
    const content = isStartOffsets ? { offsets, isChecked: isAdopted } : { offsets };
    await this.latency.time(writeOffsetCheckpoint(this.#disk, path, content));
    if (isStartOffsets) this.#hasWrittenStartChecksum = isAdopted;
    this.#written.set(kind, offsets);
  }

  /** The new content of a checkpoint file; null when it is unchanged. */
  *#changed(kind: CheckpointKind): PlainSteps<OffsetsByPartition | null> {
    const written = this.#written.get(kind);
    const offsets: OffsetsByPartition = new Map();
    let isChanged = written === undefined;
    for (const [name, offset] of this.#offsets(kind)) {
      if (written?.get(name) !== offset) isChanged = true;
      offsets.set(name, offset);
      if (kind !== "epochs") this.#checkpointedNames.add(name);
      yield;
    }
    return isChanged || written?.size !== offsets.size ? offsets : null;
  }

  /**
   * Yields the entries for a checkpoint file. Logs may be added, removed or replaced during the iteration. After a
   * replacement, the new log is yielded later in the same iteration.
   */
  *#offsets(kind: CheckpointKind): Generator<readonly [name: string, offset: number]> {
    if (kind === "epochs") return yield* this.#epochStarts();
    const { offset } = checkpoints[kind];
    // As in Kafka, the checkpoint files of log start offsets and of cleaner offsets omit logs whose offset is 0.
    const needsEntry = (value: number) =>
      value !== 0 || (kind !== "logStartOffsets" && kind !== "cleanerOffsets");
    for (const closed of [this.vanished, this.unopened]) {
      for (const [name, saved] of closed) if (needsEntry(saved[offset])) yield [name, saved[offset]];
    }
    for (const [name, log] of this.logs) {
      if (kind === "cleanerOffsets" && !log.config.cleanupCompact) continue;
      const value = (this.displaced.get(log) ?? log)[offset];
      if (needsEntry(value)) yield [name, value];
    }
  }

  *#epochStarts(): Generator<readonly [name: string, offset: number]> {
    for (const closed of [this.vanished, this.unopened]) {
      for (const [name, saved] of closed) yield* epochEntries(name, saved);
    }
    for (const [name, log] of this.logs) yield* epochEntries(name, this.displaced.get(log) ?? log);
  }

  /** Writes all checkpoint files for the logs that are here now. Throws DiskError. */
  async writeCheckpoints(): Promise<void> {
    for (const kind of kinds) await this.writeCheckpoint(kind);
  }

  /**
   * Removes the deleted logs from the high watermark checkpoint. Call it before removing their directories. Otherwise
   * the broker would report these logs as lost after a restart.
   *
   * If the disk is too full to rewrite the checkpoint file, deletes the file instead, so that the caller can still free
   * space. Throws DiskError for other disk errors.
   */
  async forgetRemoved(): Promise<void> {
    try {
      await this.writeCheckpoint("highWatermarks");
    } catch (error) {
      if (!(error instanceof DiskError && error.code === "no-space")) throw error;
      this.#disk.remove(join(this.path, HIGH_WATERMARK_CHECKPOINT));
    }
  }

  /**
   * Writes a marker file into a new log's directory if an earlier log had the same name. The checkpoint files may still
   * hold the offsets of that earlier log. After a restart, the marker tells the broker to ignore those offsets.
   *
   * Returns true if a marker was written. Throws DiskError.
   */
  beginNamesake(name: string): boolean {
    if (!this.#checkpointedNames.has(name)) return false;
    const path = join(this.path, name);
    this.#disk.makeDirectory(path);
    this.#disk.open(join(path, NAMESAKE_MARKER), { create: true }).close();
    return true;
  }

  /** Notes that a log's directory was renamed as deleted or stray. The next log with its name is a namesake. */
  noteRetired(name: string): void {
    this.#checkpointedNames.add(name);
  }

  /**
   * Forgets the names of removed logs, once they outnumber the other logs. A name is needed while a checkpoint file or
   * a directory has it. Throws DiskError.
   */
  async forgetUnusedNames(): Promise<void> {
    if (this.#checkpointedNames.size <= 2 * this.logs.size + MIN_UNUSED_NAMES) return;
    await this.#disk.syncDirectory(this.path);
    await this.writeCheckpoints();
    const written = kinds.map((kind) => this.#written.get(kind));
    // Another write is in progress. The next removal tries again.
    if (written.includes(undefined)) return;
    const names = this.#checkpointedNames;
    const onDisk = new Set(
      this.#disk.list(this.path).flatMap(({ name }) => [name, ...namesMarkedAs(name, names)]),
    );
    for (const name of names) {
      if (!onDisk.has(name) && !this.logs.has(name) && !written.some((offsets) => offsets!.has(name))) {
        names.delete(name);
      }
    }
  }

  /** The names of all logs that may have an entry in a checkpoint file. */
  get checkpointedNames(): ReadonlySet<string> {
    return this.#checkpointedNames;
  }

  /** Returns true if the checkpoint entries for `name` may belong to an earlier log with the same name. */
  isNamesake(name: string): boolean {
    return this.#disk.exists(join(join(this.path, name), NAMESAKE_MARKER));
  }

  /**
   * Rewrites the checkpoint files, so that they no longer hold the offsets of an earlier log with the same name as
   * `log`. Then removes the marker that {@link beginNamesake} wrote. Throws DiskError.
   *
   * Concurrent calls share one rewrite, because thousands of logs may be created together.
   */
  endNamesake(log: PartitionLog): Promise<void> {
    this.#namesakes.add(log);
    return this.#endings.run();
  }

  async #endNamesakes(): Promise<void> {
    const logs = [...this.#namesakes];
    this.#namesakes.clear();
    await this.writeCheckpoints();
    const byName = new Map(logs.map((log) => [log.name, log]));
    const release = ({ name }: { readonly name: string }) => {
      const isReplaced = (former: string) =>
        byName.has(former) && this.logs.get(former) === byName.get(former);
      const formers = namesMarkedAs(name, this.#checkpointedNames);
      if (formers.length > 0 && formers.every(isReplaced)) releaseName(this.#disk, join(this.path, name));
    };
    const folders = this.#disk.list(this.path).filter(({ isDirectory }) => isDirectory);
    await runSteps(mapSteps(folders, release), { loop: this.#loop, what: CHECKPOINTS });
    const removeMarker = (log: PartitionLog) => {
      if (this.logs.get(log.name) === log) this.#disk.remove(join(log.directory, NAMESAKE_MARKER));
    };
    await runSteps(mapSteps(logs, removeMarker), { loop: this.#loop, what: CHECKPOINTS });
  }

  /**
   * Removes the clean-shutdown marker, and returns the broker epoch stored in it (KIP-966). Returns -1 if the marker
   * has no epoch, and null if there is no marker.
   */
  async takeCleanShutdownMarker(): Promise<number | null> {
    const path = join(this.path, CLEAN_SHUTDOWN_MARKER);
    if (!this.#disk.exists(path)) return null;
    const content = new TextDecoder().decode(this.#disk.readFile(path));
    const epoch = Number(/"brokerEpoch"\s*:\s*(\d{1,15})\b/.exec(content)?.[1] ?? -1);
    if (epoch >= 0) this.#copyEpochToRunningMarker(epoch);
    this.#disk.remove(path);
    // Syncs the removal of the marker. Otherwise the marker could reappear after a crash. The next start would then
    // skip recovery, although records were appended later.
    await this.#disk.syncDirectory(this.path);
    return epoch;
  }

  /**
   * Returns the broker epoch of the previous process, if that process was killed; -1 if it had called
   * {@link noteLostFile}. Returns null if that is unknown, or if the machine has rebooted since then, because a reboot
   * may lose unsynced data.
   *
   * Call it after reading the checkpoints. Kafka leaves the marker as it is, so a marker of this release beside the
   * high watermarks of another program describes an earlier process. Such a marker is removed.
   */
  killedEpoch(): number | null {
    const marker = this.#readRunningMarker();
    if (this.#disk.bootId === undefined || marker === null) return null;
    if (this.isHighWatermarkStale && isChecked(marker)) {
      this.removeRunningMarker();
      return null;
    }
    return this.#epochIn(marker);
  }

  /** The broker epoch in a marker; null if the marker is corrupt or from before the last reboot. */
  #epochIn(marker: Uint8Array): number | null {
    const [epoch, boot] = checkedOrEmpty(marker).trim().split(" ");
    return boot === this.#disk.bootId && /^(-1|\d{1,15})$/.test(epoch ?? "") ? Number(epoch) : null;
  }

  /**
   * Takes the broker epoch out of the marker, because a log has lost a file. The marker itself stays: the disk has lost
   * no write, so the next start must not put missing records down to a power cut.
   */
  noteLostFile(): void {
    try {
      const marker = this.#readRunningMarker();
      if (marker !== null && this.#epochIn(marker) !== null) this.writeRunningMarker(-1);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.removeRunningMarker();
    }
  }

  #readRunningMarker(): Uint8Array | null {
    return readIfPresent(this.#disk, join(this.path, RUNNING_MARKER));
  }

  /**
   * Writes the current broker epoch to the marker file `.sluice_running`. If this process is killed, the next process
   * reads the epoch from that file. The file is not synced, because it is ignored after a reboot of the machine. Throws
   * DiskError.
   */
  writeRunningMarker(brokerEpoch: number): void {
    const { bootId } = this.#disk;
    if (bootId === undefined) return;
    const path = join(this.path, RUNNING_MARKER);
    const file = this.#disk.open(`${path}.tmp`, { create: true });
    try {
      file.truncate(0);
      // Earlier releases read the boot id up to the next space.
      file.write(encodeChecked(`${brokerEpoch} ${bootId} \n`), 0);
    } finally {
      file.close();
    }
    this.#disk.rename(`${path}.tmp`, path);
  }

  /**
   * Copies the broker epoch from the clean-shutdown marker to the marker file `.sluice_running`. The copy is needed if
   * this process is killed before it gets a new epoch. It proves to the next process that no data was lost since the
   * clean shutdown.
   */
  #copyEpochToRunningMarker(epoch: number): void {
    try {
      this.writeRunningMarker(epoch);
    } catch (error) {
      // Ignores disk errors, so that a full disk does not prevent the start.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  /**
   * Removes the marker file `.sluice_running`. Call it when written data may have been lost. If the file remained, the
   * next process would assume that this data directory has lost no data.
   */
  removeRunningMarker(): void {
    for (let attempt = 0; attempt < REMOVAL_ATTEMPTS; attempt++) {
      try {
        return this.#disk.remove(join(this.path, RUNNING_MARKER));
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
      }
    }
  }

  /** Leaves the marker of a clean shutdown, in the format of KIP-966. */
  async writeCleanShutdownMarker(brokerEpoch: number): Promise<void> {
    const content = encodeUtf8(JSON.stringify({ version: 0, brokerEpoch }));
    await this.#disk.writeFileAtomic(join(this.path, CLEAN_SHUTDOWN_MARKER), content);
  }
}

function* epochEntries(
  name: string,
  saved: SavedOffsets,
): Generator<readonly [name: string, offset: number]> {
  if (saved.topicId !== null) yield [`${name}:${saved.topicId}-0`, 0];
  for (const { epoch, startOffset } of saved.committedEpochs) yield [`${name}-${epoch}`, startOffset];
}
