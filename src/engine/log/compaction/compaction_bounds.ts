/**
 * What compaction has removed from a log, here or on the replicas that the log was copied from. Replicas compare these
 * offsets to learn whether one can continue the other's log. It does no I/O.
 *
 * A replica that lacks a tombstone keeps the deleted key for ever, and one that lacks a marker keeps the transaction
 * open. So a log can be continued from another if its end or its `compactedTo` reaches the other's `deletionsEnd`. A
 * compaction pass removes tombstones and markers only when that holds for all replicas, or after it has waited
 * `log.cleaner.replica.wait.ms` for them.
 *
 * A record is "replaced" by a later record with the same key. A "copy" is a log that is fetched from another log.
 */

export interface SavedBounds {
  /** No record of the log is replaced by a record below this offset. In an unfinished copy, it lies beyond the end. */
  readonly compactedTo: number;
  /**
   * Tombstones and transaction markers below this offset may have been removed. A replica that has neither fetched nor
   * been compacted up to here may have missed them.
   */
  readonly deletionsEnd: number;
  /**
   * The records that have replaced the removed ones lie below this offset. A log that ends earlier has neither the old
   * nor the new value of some keys.
   */
  readonly replacementsEnd: number;
  /** The leader epoch of the source from which `replacementsEnd` was taken; -1 if it was set locally. */
  readonly replacementsEpoch: number;
}

/** The replica from which batches were copied. */
export interface BatchSource {
  readonly highWatermark: number;
  readonly leaderEpoch: number;
  /** Null if the source does not report its bounds, like Kafka and earlier releases. */
  readonly bounds: Pick<SavedBounds, "compactedTo" | "deletionsEnd"> | null;
  /** True if the source states that the batches have no delayed job. */
  readonly isUndelayed?: boolean;
}

/** Returns worst-case bounds for a log from which compaction may have removed anything below `offset`. */
export function boundsUpTo(offset: number, { compactedTo = 0 } = {}): SavedBounds {
  return { compactedTo, deletionsEnd: offset, replacementsEnd: offset, replacementsEpoch: -1 };
}

export class CompactionBounds {
  #now: SavedBounds;

  constructor(saved: SavedBounds) {
    this.#now = saved;
  }

  get now(): SavedBounds {
    return this.#now;
  }

  /** Called before a pass removes records that are replaced by others below `offset`. */
  onRemoving(offset: number): void {
    if (offset > this.#now.replacementsEnd) this.#change({ replacementsEnd: offset, replacementsEpoch: -1 });
  }

  /** Called before a pass removes a tombstone or marker that a log needs unless it is compacted up to `offset`. */
  onDeleting(offset: number): void {
    if (offset > this.#now.deletionsEnd) this.#change({ deletionsEnd: offset });
  }

  onCompacted(offset: number): void {
    if (offset > this.#now.compactedTo) this.#change({ compactedTo: offset });
  }

  /** Called when the log may hold replaced records from `offset` on again. */
  onDirty(offset: number): void {
    if (offset < this.#now.compactedTo) this.#change({ compactedTo: offset });
  }

  /** Called when the offsets from `from` on were appended. `isFirst` says that the log was empty. */
  onCopied(source: BatchSource | null, { from, isFirst }: { from: number; isFirst: boolean }): void {
    const compactedTo = source?.bounds?.compactedTo ?? 0;
    if (isFirst) this.onCompacted(compactedTo);
    this.onDirty(Math.max(from, compactedTo));
    // After a crash, an unfinished copy does not know where its replacements end.
    if (this.#now.replacementsEnd > from && this.#now.replacementsEpoch < 0) this.onSparse(source, from);
  }

  /** Called when batches were copied between which records are missing, up to `offset`. */
  onSparse(source: BatchSource | null, offset: number): void {
    this.onDeleting(Math.min(source?.bounds?.deletionsEnd ?? offset, offset));
    const replacementsEnd = Math.max(offset, source?.highWatermark ?? 0);
    if (replacementsEnd <= this.#now.replacementsEnd) return;
    this.#change({ replacementsEnd, replacementsEpoch: source?.leaderEpoch ?? -1 });
  }

  /**
   * Called when the log was truncated at `offset`. The rest of it still lacks the records that compaction has removed.
   */
  onTruncated(offset: number): void {
    this.onDirty(offset);
    this.#change({ deletionsEnd: Math.min(this.#now.deletionsEnd, offset) });
  }

  /**
   * Like {@link onTruncated}, but the log also stops expecting replacement records from `offset` on, for example after
   * an unclean election.
   */
  forgetFrom(offset: number): void {
    this.onTruncated(offset);
    this.#change({ replacementsEnd: Math.min(this.#now.replacementsEnd, offset), replacementsEpoch: -1 });
  }

  #change(changed: Partial<SavedBounds>): void {
    this.#now = { ...this.#now, ...changed };
  }
}
