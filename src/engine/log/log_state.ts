/** The offsets of a log: start, end, high watermark, last stable offset and first dirty offset. */

import { assert } from "../../common/core/assert.ts";
import { CompactionBounds, type SavedBounds } from "./compaction/compaction_bounds.ts";
import type { ProducerState } from "./producers/producer_state.ts";

/** The offsets with which a log starts when it is opened. {@link LogState} explains each offset. */
export interface LogOffsets {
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
