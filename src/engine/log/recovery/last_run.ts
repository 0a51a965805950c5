/**
 * What the last process that used a log guarantees about its files. Recovery uses only these guarantees, and never asks
 * how that process stopped or which program it was.
 *
 * The inventory is the file in which Sluice lists a log's segments. To trim a log is to raise its start offset, as
 * DeleteRecords does.
 */

import type { SavedInventory } from "../files/inventory_file.ts";

/**
 * How that process stopped:
 * - "closed": with a clean shutdown.
 * - "killed": without one, but the machine kept running.
 * - "unknown": the power may have failed.
 */
export type LastEnd = "closed" | "killed" | "unknown";

export interface Shutdown {
  /** The checkpoints, the indexes and the inventory were saved after the last write. */
  readonly isClean: boolean;
  /** Every completed write is in the files, whether it was synced or not. */
  readonly hasAllWrites: boolean;
  /** The unsynced writes are still in the page cache. They need neither a checksum test nor a sync before the start. */
  readonly isCacheIntact: boolean;
}

export const SHUTDOWNS: Readonly<Record<LastEnd, Shutdown>> = {
  closed: { isClean: true, hasAllWrites: true, isCacheIntact: false },
  killed: { isClean: false, hasAllWrites: true, isCacheIntact: true },
  unknown: { isClean: false, hasAllWrites: false, isCacheIntact: false },
};

/**
 * The program that last wrote the checkpoint files:
 * - "sluice": a release that maintains the inventory.
 * - "other": Apache Kafka or an early release. They leave the inventory as it is, so it may be outdated.
 * - "unknown": the checkpoint of the start offsets is missing or corrupt.
 */
export type LastWriter = "sluice" | "other" | "unknown";

/** What recovery may expect of a log's files, in one form for all writers. */
export interface Expectations {
  /** The list of segments to compare the files with; null if there is no reliable one. */
  readonly listing: SavedInventory | null;
  /**
   * The writer recorded each deletion and each index of aborted transactions, and its compaction left no gaps between
   * segments. Whatever is missing without such a record is therefore lost.
   */
  readonly recordsAllChanges: boolean;
  /** The first segment must reach back to the first leader epoch. */
  readonly startsAtFirstEpoch: boolean;
  /** The saved start offset is lost, so trimmed records may be readable again. */
  readonly isStartLost: boolean;
  /** The offset up to which the log is certainly compacted; null if only the cleaner's checkpoint says so. */
  readonly cleanedTo: number | null;
  /** No batch from this offset on is compacted. */
  readonly denseFrom: number;
}

/** Returns what recovery may expect of a log that `writer` used last. */
export function expectationsOf(writer: LastWriter, inventory: SavedInventory | null): Expectations {
  const foreign: Expectations = {
    listing: null,
    recordsAllChanges: false,
    startsAtFirstEpoch: false,
    isStartLost: false,
    cleanedTo: null,
    denseFrom: Infinity,
  };
  switch (writer) {
    case "other":
      return foreign;
    case "unknown":
      return { ...foreign, listing: inventory, startsAtFirstEpoch: inventory === null, isStartLost: true };
    case "sluice":
      return {
        listing: inventory,
        recordsAllChanges: true,
        startsAtFirstEpoch: true,
        isStartLost: false,
        cleanedTo: inventory === null ? 0 : inventory.cleanedTo,
        denseFrom: inventory?.compaction.replacementsEnd ?? 0,
      };
  }
}
