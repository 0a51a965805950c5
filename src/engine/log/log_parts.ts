/** The components and offsets of a partition log, and the callbacks through which the log notifies its owner. */

import { assert } from "../../common/core/assert.ts";
import type { Uuid } from "../../common/core/ids.ts";
import type { DiskError } from "../../common/platform/disk.ts";
import { CompactionBounds, type SavedBounds } from "./compaction/compaction_bounds.ts";
import type { LogIntegrity } from "./corruption/integrity.ts";
import type { Inventory } from "./corruption/inventory.ts";
import type { SavedInventory } from "./files/inventory_file.ts";
import type { LeaderEpochCache } from "./files/leader_epoch_cache.ts";
import type { ProducerState } from "./producers/producer_state.ts";
import type { LogTail } from "./read/tail_cache.ts";
import type { LogSegments } from "./segments/log_segments.ts";
import type { LogConfig } from "./log_config.ts";
import type { LogFlusher } from "./log_flusher.ts";

/**
 * The objects that hold the state of a log. They are passed only to the code that appends to the log, truncates,
 * compacts, repairs or closes it.
 */
export interface LogParts {
  /** The last segment is the active one; its indexes are in memory. */
  readonly segments: LogSegments;
  readonly epochs: LeaderEpochCache;
  readonly producers: ProducerState;
  readonly flusher: LogFlusher;
  readonly tail: LogTail;
  readonly state: LogState;
  readonly inventory: Inventory;
  readonly integrity: LogIntegrity;
  hooks: LogHooks;
}

/** The state of a log that was found on the disk. */
export interface LoadedLog extends LogOffsets, Pick<LogParts, "segments" | "epochs" | "producers"> {
  readonly topicId: Uuid | null;
  /** The topic id in `partition.metadata`. */
  readonly savedTopicId: Uuid | null;
  readonly config: LogConfig;
  readonly recoveryPoint: number;
  /**
   * True if the log's directory or files may have been created without a directory sync. A crash could then lose them.
   */
  readonly namesMayBeLost: boolean;
  /**
   * True if the files on disk are up to date. If no records are appended afterwards, closing the log needs no writes.
   */
  readonly clean: boolean;
  /** Whether the log supports the repair of corrupt data. See {@link PartitionLog.isRepairable}. */
  readonly isRepairable: boolean;
  readonly integrity: LogIntegrity;
  /**
   * The content of the log's inventory file, which lists its segments and known corruption; null if there is no such
   * file.
   */
  readonly inventory: SavedInventory | null;
}

/** The callbacks through which a log notifies its owner. */
export interface LogHooks {
  /**
   * Called before the log's files are truncated. The recovery point, high watermark and log start offset already have
   * their new values. The promise must resolve only when these offsets are durable.
   */
  readonly onCut: () => Promise<void>;
  /** Saves the log start offset, before the segments below it are removed. Null if nobody saves it. */
  readonly saveStart: (() => Promise<void>) | null;
  /** Called when more of the log's records have become durable. */
  readonly onFlushed: () => void;
  /** Called when a disk error hits this log. */
  readonly onFailed: (error: DiskError) => void;
  /** Called when the log goes offline. The cause may be a failure of this log or of another log on the same disk. */
  readonly onOffline: () => void;
  /** Called when corrupt data is found in the log, or when it needs a repair for another reason. */
  readonly onCorruptionFound: () => void;
  /** Called when retention has raised the log start offset. */
  readonly onExpired: () => void;
  /**
   * Called for permission just before compaction removes the tombstones or the marker of the batch that ends at
   * `endOffset`.
   */
  readonly mayRemoveDeletions: (endOffset: number) => boolean;
  /**
   * Called once per compaction pass. Returns the offset up to which all other replicas are compacted; -1 if one does
   * not respond.
   */
  readonly compactedElsewhere: () => Promise<number>;
}

export const NO_HOOKS: LogHooks = {
  onCut: () => Promise.resolve(),
  saveStart: null,
  onFlushed() {},
  onFailed() {},
  onOffline() {},
  onCorruptionFound() {},
  onExpired() {},
  mayRemoveDeletions: () => true,
  compactedElsewhere: () => Promise.resolve(Infinity),
};

/** The offsets with which a log starts when it is opened. {@link LogState} explains each offset. */
interface LogOffsets {
  readonly logStartOffset: number;
  readonly logEndOffset: number;
  readonly highWatermark: number;
  readonly firstDirtyOffset: number;
  readonly compaction: SavedBounds;
}

export class LogState {
  /** The first offset that can be read. */
  logStartOffset: number;
  /** The offset of the next record. */
  logEndOffset: number;
  /** All records below this offset are compacted. It is saved in `cleaner-offset-checkpoint`. */
  firstDirtyOffset: number;
  compaction: CompactionBounds;
  /** See {@link PartitionLog.undelayedFrom}. It never decreases, so it stays true after a truncation or a failed write. */
  undelayedFrom: number;
  /** Counts truncations, so that a read in progress can detect that the log was truncated. */
  truncations = 0;
  /**
   * True if the saved indexes, producer snapshot and leader epochs are up to date. An append or a truncation sets it to
   * false.
   */
  clean: boolean;
  #highWatermark: number;
  readonly #producers: ProducerState;

  constructor(offsets: LogOffsets, producers: ProducerState, options: { readonly clean: boolean }) {
    this.logStartOffset = offsets.logStartOffset;
    this.logEndOffset = offsets.logEndOffset;
    this.undelayedFrom = offsets.logEndOffset;
    this.firstDirtyOffset = offsets.firstDirtyOffset;
    this.compaction = new CompactionBounds(offsets.compaction);
    if (offsets.compaction.deletionsEnd > offsets.logEndOffset) {
      this.compaction.onTruncated(offsets.logEndOffset);
    }
    this.#highWatermark = offsets.highWatermark;
    this.clean = options.clean;
    this.#producers = producers;
  }

  get highWatermark(): number {
    return this.#highWatermark;
  }
  /** An offset outside the log is clamped to the log's start or end. */
  set highWatermark(offset: number) {
    this.#highWatermark = Math.min(Math.max(offset, this.logStartOffset), this.logEndOffset);
  }

  /** To be called before the log gets records below `endOffset` that may be delayed jobs. */
  onPossibleDelayedJobs(endOffset: number): void {
    if (endOffset > this.undelayedFrom) this.undelayedFrom = endOffset;
  }

  /** To be called after each change of the log's start or end. The order is broken only while a truncation runs. */
  assertOrder(): void {
    assert(
      this.logStartOffset <= this.#highWatermark,
      "the high watermark is not below the log start offset",
    );
    assert(this.#highWatermark <= this.logEndOffset, "the high watermark is not above the log end offset");
  }

  /**
   * See {@link PartitionLog.lastStableOffset}. It is never below the log start offset, even if an open transaction
   * began in deleted records.
   */
  get lastStableOffset(): number {
    this.#producers.onHighWatermark(this.#highWatermark);
    const firstUnstable = this.#producers.firstUnstableOffset;
    if (firstUnstable < 0) return this.#highWatermark;
    return Math.min(Math.max(firstUnstable, this.logStartOffset), this.#highWatermark);
  }
}
