/**
 * The operations through which compaction changes a partition log (`log.cleaning`): it swaps segments, gets permission
 * to remove tombstones and transaction markers, and records its progress. The pass itself is in compaction.ts.
 */

import type { LogParts } from "../log_parts.ts";
import type { LogView } from "../log_view.ts";
import type { Segment } from "../segments/segment.ts";

type CleanedLog = LogView & { readonly future: { readonly copy: LogView } | null };

interface Truncation {
  holdOff<T>(task: () => Promise<T>): Promise<T>;
}

export class LogCleaning {
  readonly #log: CleanedLog;
  readonly #parts: LogParts;
  readonly #truncation: Truncation;

  constructor(log: CleanedLog, parts: LogParts, truncation: Truncation) {
    this.#log = log;
    this.#parts = parts;
    this.#truncation = truncation;
  }

  /** Runs `task`, which swaps segments, and makes truncations wait until it ends. */
  holdOffCuts<T>(task: () => Promise<T>): Promise<T> {
    return this.#truncation.holdOff(task);
  }

  /** Replaces some adjacent segments with their compacted copy. Throws DiskError; then nothing has changed. */
  replaceSegments(old: readonly Segment[], compacted: readonly Segment[]): void {
    // After a crash, a `.deleted` file with the listed size would make the loss of the new segment look intended.
    const delayMs = compacted[0]!.sizeBytes === old[0]!.sizeBytes ? 0 : this.#log.config.fileDeleteDelayMs;
    this.#parts.segments.replace(old, compacted, delayMs);
    this.#parts.tail.dropSegments(old);
  }

  /** Replaces the first segment with two that have its batches. */
  splitSegment(old: Segment, head: Segment, piece: Segment): void {
    this.#parts.segments.split(old, head, piece);
    this.#parts.tail.dropSegments([old]);
  }

  /** Resolves when the closed segments and their indexes are durable, or the attempt has failed. */
  async settle(): Promise<void> {
    const { flusher, state } = this.#parts;
    await flusher.syncedTo(state.logEndOffset);
    await flusher.settle();
  }

  /** Queries the offset up to which all other replicas are compacted; -1 if one does not respond. */
  compactedElsewhere(): Promise<number> {
    return this.#parts.hooks.compactedElsewhere();
  }

  /**
   * Returns whether a tombstone or marker may be removed now, and if so records the removal in the compaction bounds. A
   * replica needs the tombstone or marker unless it is compacted up to `offset`. The result is false if a future
   * replica has not reached `offset`, if an unaccepted loss lies below it, or if the log's owner objects.
   */
  releaseDeletions(offset: number): boolean {
    if (offset > (this.#log.future?.copy.logEndOffset ?? Infinity)) return false;
    // An operator may still put a lost segment back, with records that this tombstone deletes.
    if (this.#log.integrity.within({ from: this.#log.logStartOffset, to: offset }, "lost").length > 0) {
      return false;
    }
    if (!this.#parts.hooks.mayRemoveDeletions(offset)) return false;
    this.#parts.state.compaction.onDeleting(offset);
    return true;
  }

  /**
   * Durably records that compaction is about to remove records whose newer values lie below `offset`. Call it before a
   * segment swap. Throws DiskError.
   */
  beforeCompacting(offset: number): Promise<void> {
    const { state: { compaction }, inventory } = this.#parts;
    compaction.onRemoving(Math.max(offset, compaction.now.deletionsEnd));
    return inventory.save();
  }

  /** Notes that everything below `offset` is compacted. */
  onCompacted(offset: number): void {
    const { state } = this.#parts;
    state.firstDirtyOffset = Math.max(state.firstDirtyOffset, offset);
    state.compaction.onCompacted(offset);
  }

  /**
   * Called when this log leads after an unclean election: it stops expecting the newer values of compacted keys beyond
   * its end.
   */
  onUncleanElection(): void {
    this.#parts.state.compaction.forgetFrom(this.#parts.state.logEndOffset);
  }
}
