/**
 * The first offset of each leader epoch of a log (KIP-101, KIP-279), stored in `leader-epoch-checkpoint`. Followers
 * request these offsets to find where their logs diverge from the leader's.
 */

import { assert } from "../../../common/core/assert.ts";
import { checkpointNumber, decodeCheckpoint, encodeCheckpoint } from "./checkpoint_file.ts";

/** An epoch and the offset of its first record. */
export interface EpochEntry {
  readonly epoch: number;
  readonly startOffset: number;
}

/** Where an epoch ends. */
export interface EpochEnd {
  readonly epoch: number;
  readonly endOffset: number;
}

/** The result for an unknown epoch. */
const UNKNOWN_EPOCH_END: EpochEnd = { epoch: -1, endOffset: -1 };

/** A read-only view of a log's leader epoch cache. Only the log itself changes the cache. */
export type KnownEpochs = Pick<
  LeaderEpochCache,
  "entries" | "earliestEpoch" | "latestEpoch" | "endOffsetFor" | "epochAt"
>;

export class LeaderEpochCache {
  /** Sorted in ascending order of both epoch and start offset. */
  #entries: EpochEntry[];
  /** The entries in the file. */
  #saved: readonly EpochEntry[];

  constructor(entries: readonly EpochEntry[] = []) {
    this.#entries = [...entries];
    this.#saved = entries;
  }

  /** Records that `entries` (by default the current entries) were written to the checkpoint file. */
  noteSaved(entries: readonly EpochEntry[] = this.#entries.slice()): void {
    this.#saved = entries;
  }

  /**
   * Returns true if the entries differ from those in the checkpoint file.
   *
   * The comparison ignores epochs that start at or after `logEndOffset`. They have no records.
   */
  isUnsaved(logEndOffset = Infinity): boolean {
    const written = (entries: readonly EpochEntry[]) =>
      entries.filter(({ startOffset }) => startOffset < logEndOffset);
    const now = written(this.#entries);
    const saved = written(this.#saved);
    return now.length !== saved.length ||
      now.some(({ epoch, startOffset }, index) =>
        epoch !== saved[index]!.epoch || startOffset !== saved[index]!.startOffset
      );
  }

  get entries(): readonly EpochEntry[] {
    return this.#entries;
  }

  /** The latest epoch, -1 when there is none. */
  get latestEpoch(): number {
    return this.#entries.length === 0 ? -1 : this.#entries[this.#entries.length - 1]!.epoch;
  }

  /** The oldest epoch, -1 when there is none. */
  get earliestEpoch(): number {
    return this.#entries[0]?.epoch ?? -1;
  }

  /**
   * Records that `epoch` begins at `startOffset`. This replaces all entries with the same or a higher epoch, and all
   * entries that begin at or after `startOffset`.
   *
   * Does nothing if the latest entry already has `epoch` and begins at or before `startOffset`.
   */
  assign(epoch: number, startOffset: number): void {
    assert(epoch >= 0 && startOffset >= 0, "an epoch and its start are not negative");
    const last = this.#entries.at(-1);
    if (last !== undefined && last.epoch === epoch && last.startOffset <= startOffset) return;
    while (
      (this.#entries.at(-1)?.epoch ?? -1) >= epoch || (this.#entries.at(-1)?.startOffset ?? -1) >= startOffset
    ) {
      this.#entries.pop();
    }
    this.#entries.push({ epoch, startOffset });
  }

  /**
   * Records the epoch of a batch at the end of the log. The epoch can decrease, for example in a log that was moved to
   * another cluster. In that case the earlier entries are no longer meaningful and are dropped.
   */
  learn(epoch: number, baseOffset: number): void {
    if (epoch < 0 || epoch === this.latestEpoch) return;
    if (epoch < this.latestEpoch) this.clear();
    this.assign(epoch, baseOffset);
  }

  /**
   * Assigns `epoch` to the offset range [`from`, `to`) in the middle of the log. Does nothing if a later entry has a
   * lower epoch, because epochs must not decrease.
   */
  correct({ epoch, from, to }: { readonly epoch: number; readonly from: number; readonly to: number }): void {
    const following = { epoch: this.epochAt(to), startOffset: to };
    const later = this.#entries.filter(({ startOffset }) => startOffset > to);
    if (epoch < 0 || later.some((one) => one.epoch < epoch)) return;
    this.truncateFromEnd(from);
    this.learn(epoch, from);
    for (const one of [following, ...later]) if (one.epoch > epoch) this.assign(one.epoch, one.startOffset);
  }

  /**
   * Inserts `entries` before the existing entries. Does nothing if this would put the epochs out of order.
   *
   * If the last new entry and the first existing entry have the same epoch, only the new entry is kept.
   */
  prepend(entries: readonly EpochEntry[]): void {
    const known = this.#entries;
    const last = entries.at(-1);
    if (last === undefined || last.epoch > (known[0]?.epoch ?? Infinity)) return;
    assert(
      last.startOffset < (known[0]?.startOffset ?? Infinity),
      "prepended epochs begin before the known ones",
    );
    this.#entries = [...entries, ...(last.epoch === known[0]?.epoch ? known.slice(1) : known)];
  }

  /**
   * Returns the largest known epoch at or below `requestedEpoch`, and that epoch's end offset. The latest epoch ends at
   * `logEndOffset`.
   */
  endOffsetFor(requestedEpoch: number, logEndOffset: number): EpochEnd {
    const entries = this.#entries;
    const last = entries.at(-1);
    if (requestedEpoch < 0 || last === undefined) return UNKNOWN_EPOCH_END;
    if (requestedEpoch === last.epoch) return { epoch: last.epoch, endOffset: logEndOffset };
    if (requestedEpoch > last.epoch) return UNKNOWN_EPOCH_END;
    let next = entries.length - 1;
    while (next > 0 && entries[next - 1]!.epoch > requestedEpoch) next--;
    // If `requestedEpoch` is older than all known epochs, its end offset is the start offset of the oldest known epoch.
    const epoch = next === 0 ? requestedEpoch : entries[next - 1]!.epoch;
    return { epoch, endOffset: entries[next]!.startOffset };
  }

  /** The epoch of the record at `offset`, -1 when unknown. */
  epochAt(offset: number): number {
    for (let index = this.#entries.length - 1; index >= 0; index--) {
      if (this.#entries[index]!.startOffset <= offset) return this.#entries[index]!.epoch;
    }
    return -1;
  }

  /** Drops the epochs that begin at or after `endOffset`. */
  truncateFromEnd(endOffset: number): void {
    while ((this.#entries.at(-1)?.startOffset ?? -1) >= endOffset) this.#entries.pop();
  }

  /**
   * Drops the epochs that end at or before `startOffset`. The epoch that contains `startOffset` is changed to begin at
   * that offset.
   */
  truncateFromStart(startOffset: number): void {
    const entries = this.#entries;
    let dropped = 0;
    while (dropped < entries.length && entries[dropped]!.startOffset < startOffset) dropped++;
    if (dropped === 0) return;
    const holder = entries[dropped - 1]!;
    entries.splice(0, dropped);
    if (entries[0]?.startOffset !== startOffset) entries.unshift({ epoch: holder.epoch, startOffset });
  }

  clear(): void {
    this.#entries = [];
  }

  /** The content of the checkpoint file. */
  encode(): Uint8Array {
    return encodeCheckpoint(this.#entries.map((entry) => `${entry.epoch} ${entry.startOffset}`));
  }

  /** Reads the content of the checkpoint file. Throws DecodeError when it is corrupt. */
  static decode(bytes: Uint8Array): LeaderEpochCache {
    const cache = new LeaderEpochCache();
    for (const [epoch, startOffset] of decodeCheckpoint(bytes, 2)) {
      cache.assign(checkpointNumber(epoch), checkpointNumber(startOffset));
    }
    cache.noteSaved();
    return cache;
  }
}
