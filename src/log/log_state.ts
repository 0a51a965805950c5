/** Where a log begins and ends, and which of its records are replicated, decided and compacted. */

import type { LogOffsets } from "./log_parts.ts";
import type { ProducerState } from "./producers/producer_state.ts";

export class LogState {
  /** The first offset that can be read. */
  logStartOffset: number;
  /** The offset of the next record. */
  logEndOffset: number;
  /** Everything below was compacted (`cleaner-offset-checkpoint`). */
  firstDirtyOffset: number;
  /** Counts truncations, so that a read in progress can detect that the log was truncated. */
  truncations = 0;
  /** False once the log was appended to or truncated since its auxiliary files were written. */
  clean: boolean;
  #highWatermark: number;
  readonly #producers: ProducerState;

  constructor(offsets: LogOffsets, producers: ProducerState, options: { readonly clean: boolean }) {
    this.logStartOffset = offsets.logStartOffset;
    this.logEndOffset = offsets.logEndOffset;
    this.firstDirtyOffset = offsets.firstDirtyOffset;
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

  /** See {@link PartitionLog.lastStableOffset}. Offsets of an open transaction that are deleted do not count. */
  get lastStableOffset(): number {
    this.#producers.onHighWatermark(this.#highWatermark);
    const firstUnstable = this.#producers.firstUnstableOffset;
    if (firstUnstable < 0) return this.#highWatermark;
    return Math.min(Math.max(firstUnstable, this.logStartOffset), this.#highWatermark);
  }
}
