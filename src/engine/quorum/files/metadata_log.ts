/** Gives the raft driver access to the local metadata log (the partition `__cluster_metadata-0`) and its snapshots. */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { assert } from "../../../common/core/assert.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { type LeaderEpoch, NO_EPOCH, type Offset } from "../../../common/core/ids.ts";
import { DiskLatency } from "../../log/files/disk_latency.ts";
import type { Logger } from "../../../common/core/logger.ts";
import { METADATA_TOPIC_ID } from "../../../common/core/bytes/uuid.ts";
import { defaultLogConfig, type LogConfig, UNLIMITED } from "../../log/log_config.ts";
import { LogActivity, Splits } from "../../log/log_context.ts";
import { openLog } from "../../log/recovery/log_loader.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import { SegmentPool } from "../../log/segments/segment_pool.ts";
import { TailCache } from "../../log/read/tail_cache.ts";
import type { Platform } from "../../../common/platform/platform.ts";
import type { EpochStart, LogSummary, OffsetAndEpoch } from "../../raft/types.ts";
import { BatchCursor, batches, BatchView, verifyBatch } from "../../../common/records/batch.ts";
import { type ControlSummary, emptyControlSummary, summarizeControlBatch } from "./control_records.ts";
import {
  decodeSnapshot,
  listSnapshots,
  type SnapshotContent,
  snapshotName,
} from "../snapshots/snapshot_files.ts";
import { readCommitMark } from "./commit_mark.ts";

export const METADATA_TOPIC = "__cluster_metadata";
/** The name of the metadata log's directory inside a log directory. */
export const METADATA_LOG = `${METADATA_TOPIC}-0`;
const READ_BYTES = 1024 * 1024;
const TAIL_BYTES = 4 * 1024 * 1024;

/** A validated range of batches from a leader. */
export interface FetchedBatches extends ControlSummary {
  /** Only the complete batches. A response may end in the middle of a batch. */
  readonly bytes: Uint8Array;
  readonly baseOffset: Offset;
  readonly endOffset: Offset;
  readonly epochStarts: EpochStart[];
}

export interface MetadataLogSummary extends LogSummary {
  /** The cluster's first batch of metadata records; null if there is none yet, or if the log no longer starts at 0. */
  readonly firstBatch: BatchView | null;
}

export class MetadataLog {
  readonly directory: string;
  readonly #log: PartitionLog;
  /** Complete snapshots, oldest first. */
  readonly snapshots: OffsetAndEpoch[];
  /** Whether the metadata log's directory did not exist before the log was opened. */
  readonly isNew: boolean;

  private constructor(log: PartitionLog, snapshots: OffsetAndEpoch[], isNew: boolean) {
    this.isNew = isNew;
    this.#log = log;
    this.directory = log.directory;
    this.snapshots = snapshots;
  }

  /**
   * Opens the metadata log in `dataDirectory`, creating it if needed, and syncs its content to disk. Empties the log if
   * it does not continue the newest snapshot.
   */
  static async open(
    machine: Pick<Platform, "disk" | "clock" | "timers" | "random">,
    options: { readonly dataDirectory: string; readonly config: BrokerConfig; readonly logger: Logger },
  ): Promise<MetadataLog> {
    const { dataDirectory, logger } = options;
    const { disk } = machine;
    const directory = `${dataDirectory}/${METADATA_LOG}`;
    const isNew = !disk.exists(directory);
    const snapshots = isNew ? [] : listSnapshots(disk, directory);
    const newest = snapshots.at(-1);
    const log = await openLog({
      ...machine,
      pool: new SegmentPool({ maxOpenFiles: 16, maxIndexBytes: 4 * 1024 * 1024 }),
      activity: new LogActivity(),
      latency: new DiskLatency(machine.clock),
      tailCache: new TailCache(TAIL_BYTES),
      expiry: { producerIdMs: UNLIMITED, splits: new Splits() },
      report: (event) => {
        if (event.kind !== "recovered") return logger.warn(event.message);
        // Every start verifies the log, so a recovery that removed nothing is logged only at debug level.
        if (event.cutBytes === 0) return logger.debug(event.message);
        // Beyond the commit mark, invalid bytes are a write that a crash has interrupted.
        const committedOffset = readCommitMark(disk, dataDirectory)?.offset ?? Infinity;
        logger[event.logEndOffset >= committedOffset ? "info" : "warn"](event.message);
      },
    }, {
      directory,
      config: metadataLogConfig(options.config),
      lastEnd: "unknown",
      lastWriter: "other",
      recoveryPoint: newest?.offset ?? 0,
      logStartOffset: 0,
      highWatermark: 0,
    });
    // Syncs the data directory, so that a crash cannot lose the log directory inside it. On a node without partitions,
    // no other code syncs the data directory.
    await disk.syncDirectory(dataDirectory);
    if (log.topicId === null) await log.saveTopicId(METADATA_TOPIC_ID);
    const opened = new MetadataLog(log, snapshots, isNew);
    if (newest !== undefined && !await opened.#continuesSnapshot(newest)) await opened.restartAt(newest);
    // Syncs all segments, because a crashed process may have left data that is only in the operating system's page
    // cache.
    for (const segment of log.segments.list) await segment.withFile((file) => file.sync());
    return opened;
  }

  /**
   * Whether the log follows on from the given snapshot. It does if it contains the snapshot's last record, or starts at
   * the snapshot's end.
   *
   * A follower stores the leader's snapshot first and deletes its old log afterwards. After a crash between these two
   * steps, the old log may be too short or may have diverged, and the result is false.
   */
  async #continuesSnapshot({ offset, epoch }: OffsetAndEpoch): Promise<boolean> {
    if (this.endOffset < offset) return false;
    if (this.startOffset >= offset) return true;
    try {
      const bytes = await this.read((offset - 1) as Offset, { upTo: this.endOffset, maxBytes: 1 });
      return bytes.length === 0 || new BatchView(bytes).partitionLeaderEpoch === epoch;
    } catch (error) {
      // The later records are kept. `summarize` finds the corruption again, and its caller deals with it.
      if (error instanceof DecodeError) return true;
      throw error;
    }
  }

  get startOffset(): Offset {
    return this.#log.logStartOffset as Offset;
  }

  get endOffset(): Offset {
    return this.#log.logEndOffset as Offset;
  }

  get newestSnapshot(): OffsetAndEpoch | null {
    return this.snapshots.at(-1) ?? null;
  }

  /** The error that made the log unusable; null while it is usable. */
  get offline(): Error | null {
    return this.#log.offline;
  }

  /** Summarizes the log for raft; reads all of it once. Throws `DecodeError` when a batch is corrupt or missing. */
  async summarize(snapshot: SnapshotContent | null): Promise<MetadataLogSummary> {
    const control = emptyControlSummary();
    const epochStarts: EpochStart[] = [];
    let firstBatch: BatchView | null = null;
    for (let at: number = this.startOffset; at < this.endOffset;) {
      const bytes = await this.read(at as Offset, { upTo: this.endOffset, maxBytes: READ_BYTES });
      const missingBatchError = () =>
        new DecodeError(`cannot read metadata log at ${at}: the batch is missing`);
      if (bytes.length === 0) throw missingBatchError();
      for (const batch of batches(bytes)) {
        if (batch.baseOffset > at) throw missingBatchError();
        // No checksum covers the epoch. One that is too high would let this node win an election with an outdated log.
        const last = epochStarts.at(-1);
        if (last !== undefined && batch.partitionLeaderEpoch < last.epoch) {
          throw new DecodeError(
            `cannot read metadata log at ${at}: epoch ${batch.partitionLeaderEpoch} follows epoch ${last.epoch}`,
          );
        }
        if (batch.isControl) summarizeControlBatch(batch, control);
        else if (this.startOffset === 0) {
          firstBatch ??= new BatchView(bytes.slice(batch.at, batch.at + batch.sizeBytes));
        }
        noteEpoch(epochStarts, batch);
        at = batch.nextOffset;
      }
    }
    const startsAt = this.snapshots.find((id) => id.offset === this.startOffset);
    const firstEpoch = startsAt?.epoch ?? (this.startOffset === 0 ? 0 : epochStarts[0]?.epoch ?? 0);
    return {
      logStartOffset: this.startOffset,
      logStartEpoch: firstEpoch as LeaderEpoch,
      logEndOffset: this.endOffset,
      epochStarts,
      firstBatch,
      latestSnapshot: this.newestSnapshot,
      voterSets: [...snapshot?.control.voterSets ?? [], ...control.voterSets],
      kraftVersions: [...snapshot?.control.kraftVersions ?? [], ...control.kraftVersions],
    };
  }

  /** Appends one batch as the leader of `epoch`. Returns false if the write failed; the log is then unchanged. */
  append(batch: Uint8Array, epoch: LeaderEpoch): boolean {
    return this.#log.append(batch, { leaderEpoch: epoch, origin: "raft" }).error === null;
  }

  /**
   * Appends batches fetched from the leader, without modifying them. Returns false if the write failed; the log is then
   * unchanged.
   */
  appendFetched(bytes: Uint8Array): boolean {
    return this.#log.appendAsFollower(bytes).error === null;
  }

  async truncateTo(endOffset: Offset): Promise<void> {
    await this.#log.truncateTo(endOffset);
    assert(
      this.endOffset === endOffset || this.offline !== null,
      `the metadata log is cut at a batch, at ${endOffset}`,
    );
  }

  /**
   * Resolves with true when all records below `offset` are durable. Resolves with false if they will never become
   * durable.
   */
  flushedTo(offset: Offset): Promise<boolean> {
    this.#log.checkFiles([this.#log.active]);
    return this.#log.flushedTo(offset);
  }

  /**
   * Reads about `maxBytes` of whole batches below `upTo`, starting with the batch that holds `from`. Returns nothing if
   * a snapshot has replaced them meanwhile. Throws `DecodeError`, or `DiskError` if the disk has failed.
   */
  async read(
    from: Offset,
    options: { readonly upTo: Offset; readonly maxBytes: number },
  ): Promise<Uint8Array> {
    let found = this.#log.read(from, options.maxBytes, { upTo: options.upTo, minOneBatch: true });
    if (found.kind === "cold") found = await found.load();
    if (this.offline !== null) throw this.offline;
    if (found.kind === "offset-out-of-range" && from < this.startOffset) return new Uint8Array(0);
    if (found.kind !== "records") throw new DecodeError(`cannot read metadata log at ${from}: ${found.kind}`);
    const bytes = new Uint8Array(found.records.byteLength);
    found.records.writeTo(bytes);
    return bytes;
  }

  /** Adds a snapshot to `snapshots` after its file has been written. */
  addSnapshot(id: OffsetAndEpoch): void {
    this.snapshots.push(id);
  }

  /** Reads at most `maxBytes` of a snapshot from `position`. Returns the bytes and the snapshot's total size. */
  readSnapshotPiece(
    id: OffsetAndEpoch,
    position: number,
    maxBytes: number,
  ): { readonly bytes: Uint8Array; readonly size: number } {
    const file = this.#log.context.disk.open(`${this.directory}/${snapshotName(id)}`);
    try {
      const length = position < 0 ? 0 : Math.max(0, Math.min(maxBytes, file.size - position));
      const bytes = new Uint8Array(length);
      return { bytes: bytes.subarray(0, file.readNow(bytes, position)), size: file.size };
    } finally {
      file.close();
    }
  }

  /** Reads the newest snapshot; returns null if there is none. Throws `DecodeError` if it is corrupt. */
  loadNewestSnapshot(): SnapshotContent | null {
    const id = this.newestSnapshot;
    if (id === null) return null;
    return decodeSnapshot(this.#log.context.disk.readFile(`${this.directory}/${snapshotName(id)}`));
  }

  /** Drops the log and starts an empty one at the end of a snapshot. */
  restartAt(id: OffsetAndEpoch): Promise<void> {
    return this.#log.truncateFullyAndStartAt(id.offset);
  }

  /** Begins a new segment, so that the records so far can be deleted without later ones. */
  roll(): void {
    if (!this.#log.isBusy) this.#log.tryRoll();
  }

  /** Deletes the records that a snapshot covers, and keeps the later ones. */
  startAt({ offset }: OffsetAndEpoch): void {
    this.#log.raiseLogStartOffset(offset);
  }

  /**
   * Keeps the `kept` newest snapshots and deletes the others. Also deletes the log records before the oldest kept
   * snapshot. The later records stay, so that a slightly lagging follower can catch up without a snapshot.
   *
   * Returns the new log start offset, or null if it has not changed.
   */
  removeOld(kept = 2): Offset | null {
    const { disk } = this.#log.context;
    while (this.snapshots.length > kept) {
      disk.remove(`${this.directory}/${snapshotName(this.snapshots.shift()!)}`);
    }
    const start = this.snapshots[0]?.offset ?? 0;
    if (this.snapshots.length < kept || start <= this.startOffset) return null;
    this.#log.raiseLogStartOffset(start);
    return this.startOffset;
  }

  async close(): Promise<void> {
    await this.#log.close();
  }

  /** Closes the log's files without a clean shutdown, as if the process had crashed. */
  abandon(): void {
    this.#log.abandon();
  }
}

/** Validates batches from a leader (CRC, whole batches, offsets without gaps); null when they are invalid. */
export function checkFetched(bytes: Uint8Array, expectedOffset: Offset): FetchedBatches | null {
  const summary = emptyControlSummary();
  const epochStarts: EpochStart[] = [];
  let endOffset: number = expectedOffset;
  const cursor = new BatchCursor(bytes);
  while (cursor.next()) {
    const isValid = verifyBatch(bytes, cursor.at) === null && cursor.baseOffset === endOffset &&
      cursor.partitionLeaderEpoch >= (epochStarts.at(-1)?.epoch ?? NO_EPOCH);
    if (!isValid) return null;
    if (cursor.isControl) summarizeControlBatch(cursor, summary);
    noteEpoch(epochStarts, cursor);
    endOffset = cursor.nextOffset;
  }
  if ((cursor.fault !== null && cursor.fault !== "truncated") || endOffset === expectedOffset) return null;
  const whole = bytes.subarray(0, cursor.nextAt);
  return {
    ...summary,
    bytes: whole,
    baseOffset: expectedOffset,
    endOffset: endOffset as Offset,
    epochStarts,
  };
}

function noteEpoch(epochStarts: EpochStart[], batch: BatchView): void {
  const epoch = batch.partitionLeaderEpoch as LeaderEpoch;
  if (epoch > (epochStarts.at(-1)?.epoch ?? NO_EPOCH)) {
    epochStarts.push({ epoch, startOffset: batch.baseOffset as Offset });
  }
}

/**
 * Returns the config of the metadata log. Retention by time and size is disabled, because records may be deleted only
 * after a snapshot covers them.
 */
export function metadataLogConfig(config: BrokerConfig): LogConfig {
  return {
    ...defaultLogConfig,
    segmentBytes: config.get("internal.metadata.log.segment.bytes") ??
      config.get("metadata.log.segment.bytes"),
    segmentMs: config.get("metadata.log.segment.ms"),
    maxMessageBytes: UNLIMITED,
    retentionMs: -1,
    retentionBytes: -1,
    fileDeleteDelayMs: config.get("internal.metadata.delete.delay.millis"),
  };
}
