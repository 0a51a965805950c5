/**
 * Maintains the inventory of a log: a file that lists what the log's directory should contain. At startup, comparing
 * the inventory with the directory reveals missing records without reading any batches.
 *
 * The file lists:
 * - the closed segments and their sizes
 * - the known corruption
 * - the checksums of the aborted-transaction indexes
 * - how far the log is compacted
 * - the log start offset, if it lies inside a segment
 *
 * A log with a single segment and nothing else to list has no inventory. Kafka ignores the file.
 *
 * Three rules prevent a false report of missing records after a crash:
 * - A segment is added to the inventory only when the segment is durable.
 * - A truncation saves the inventory before it removes data.
 * - Retention and compaction first rename a segment to `.deleted`, which shows that the removal is intended. Then they
 *   save the inventory, and only then delete the file.
 */

import { SharedRuns } from "../../../common/core/work/shared_runs.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import { checksumOf } from "../files/checked_text.ts";
import { INVENTORY } from "../files/file_names.ts";
import { encodeInventory, type SavedInventory } from "../files/inventory_file.ts";
import type { LogView } from "../log_view.ts";
import { join } from "../files/paths.ts";

/** Identifies a log by its topic id and the name of its directory. */
export function ownerOf({ topicId, name }: Pick<LogView, "topicId" | "name">): number {
  return checksumOf(`${topicId} ${name}`);
}

/** Keeps the inventory file of an open log up to date. The file lists the segments that the log should have. */
export class Inventory {
  readonly #log: LogView;
  readonly #flusher: { readonly settledOffset: number };
  #writes: SharedRuns | null = null;
  /** The content of the inventory file on disk; null if the log has no such file. */
  #saved: SavedInventory | null;
  #isClosing = false;

  constructor(log: LogView, flusher: { readonly settledOffset: number }, saved: SavedInventory | null) {
    this.#log = log;
    this.#flusher = flusher;
    this.#saved = saved;
  }

  get saved(): SavedInventory | null {
    return this.#saved;
  }

  /** Whether the inventory file is out of date. Appends to the open segment do not count as a change. */
  get isUnsaved(): boolean {
    const { segments, integrity, isRepairable, compaction, firstDirtyOffset } = this.#log;
    if (!isRepairable) return false;
    const saved = this.#saved;
    const hasOnlySegmentsToList = integrity.ranges.length === 0 && integrity.expectedEnd === 0 &&
      integrity.stale === null && compaction.replacementsEnd <= firstDirtyOffset && this.#trim() === null;
    if (saved === null && hasOnlySegmentsToList && segments.count === 1 && !this.#isClosing) return false;
    const now = this.#inventory();
    if (saved === null) return !hasOnlySegmentsToList || now.closed.length + now.aborted.length > 0;
    const { open } = saved;
    const hasGrown = open !== null && open.baseOffset === now.open?.baseOffset &&
      open.writtenTo <= now.open.writtenTo;
    return JSON.stringify(hasGrown ? { ...now, open } : now) !== JSON.stringify(saved);
  }

  /**
   * Saves the inventory. Resolves when the state at the time of the call is durable. On a full disk it resolves without
   * saving: the outdated file is then removed, or kept if the log is corrupt. Throws DiskError.
   */
  save(): Promise<void> {
    if (this.#writes === null && !this.isUnsaved) return Promise.resolve();
    return (this.#writes ??= new SharedRuns(() => this.#write())).run();
  }

  /** Saves the inventory when the log closes, including the index checksum of the open segment. */
  close(): Promise<void> {
    this.#isClosing = true;
    return this.save();
  }

  async #write(): Promise<void> {
    const { context: { disk }, directory, closed } = this.#log;
    if (closed || !this.isUnsaved) return;
    const inventory = this.#inventory();
    const path = join(directory, INVENTORY);
    try {
      await disk.writeFileAtomic(path, encodeInventory(inventory));
      this.#saved = inventory;
    } catch (error) {
      if (!(error instanceof DiskError && error.code === "no-space")) throw error;
      // The disk is too full to save the inventory. An outdated inventory file would keep retention from freeing space,
      // so the file is removed.
      //
      // A corrupt log keeps its outdated file, because removing the file would hide the corruption. At worst, that file
      // reports more corruption than there is.
      if (inventory.ranges.length > 0 || inventory.expectedEnd > 0 || inventory.stale !== null) return;
      disk.remove(path);
      await disk.syncDirectory(directory);
      this.#saved = null;
    }
  }

  #inventory(): SavedInventory {
    const { segments: { list }, integrity: { ranges, expectedEnd, isRecopying, stale }, logEndOffset } =
      this.#log;
    const { firstDirtyOffset, compaction } = this.#log;
    const { settledOffset } = this.#flusher;
    const settled = list.filter((_, index) => (list[index + 1]?.baseOffset ?? Infinity) <= settledOffset);
    const baseOffset = list[settled.length]?.baseOffset ?? logEndOffset;
    const isEmpty = settled.length === 0 && logEndOffset <= baseOffset;
    const aborted = (this.#isClosing ? list : settled)
      .map(({ baseOffset, abortedTxns }) => ({ baseOffset, crc: abortedTxns?.crc ?? 0 }))
      .filter(({ crc, baseOffset: base }) =>
        crc !== 0 || base === baseOffset && this.#log.producers.hasEndedTxns
      );
    // The inventory file may hold an index checksum for the open segment, saved at the last shutdown. That checksum is
    // copied here. Otherwise the inventory would differ from its file, and the file would be rewritten at every start.
    const ofOpen = this.#isClosing ? [] : this.#saved?.aborted.filter((one) => one.baseOffset === baseOffset);
    return {
      closed: settled.map(({ baseOffset, sizeBytes }) => ({ baseOffset, sizeBytes })),
      open: isEmpty ? null : { baseOffset, writtenTo: logEndOffset },
      aborted: [...aborted, ...ofOpen ?? []],
      ranges,
      expectedEnd,
      ...isRecopying && expectedEnd > 0 && { isRecopying },
      stale,
      cleanedTo: firstDirtyOffset,
      compaction,
      trim: this.#trim(),
    };
  }

  /** The log start offset to save; null if it is the base offset of a segment. */
  #trim(): SavedInventory["trim"] {
    const { logStartOffset: offset, segments } = this.#log;
    const isInside = offset > (segments.list[segments.indexOf(offset)]?.baseOffset ?? offset);
    return isInside ? { offset, owner: ownerOf(this.#log) } : null;
  }
}
