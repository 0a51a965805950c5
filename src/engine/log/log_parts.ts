/** The components of a partition log, and the callbacks through which the log notifies its owner. */

import type { Uuid } from "../../common/core/ids.ts";
import type { DiskError } from "../../common/platform/disk.ts";
import type { LogIntegrity } from "./corruption/integrity.ts";
import type { Inventory } from "./corruption/inventory.ts";
import type { SavedInventory } from "./files/inventory_file.ts";
import type { LeaderEpochCache } from "./files/leader_epoch_cache.ts";
import type { LogConfig } from "./log_config.ts";
import type { LogFlusher } from "./log_flusher.ts";
import type { LogSegments } from "./segments/log_segments.ts";
import type { LogOffsets, LogState } from "./log_state.ts";
import type { ProducerState } from "./producers/producer_state.ts";
import type { LogTail } from "./read/tail_cache.ts";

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
  onFailed() {},
  onOffline() {},
  onCorruptionFound() {},
  onExpired() {},
  mayRemoveDeletions: () => true,
  compactedElsewhere: () => Promise.resolve(Infinity),
};
