/**
 * Collects the saved state of a log as input to its recovery: the checkpointed offsets from the caller, the topic id,
 * the leader epochs, the owner file (topic id and directory name) and the inventory (the list of expected segments).
 * Nothing here changes the disk.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import { ownerOf } from "../corruption/inventory.ts";
import { INVENTORY, LEADER_EPOCH_CHECKPOINT, PARTITION_METADATA } from "../files/file_names.ts";
import { decodeInventory, type SavedInventory } from "../files/inventory_file.ts";
import { type EpochEntry, LeaderEpochCache } from "../files/leader_epoch_cache.ts";
import { readOwner } from "../files/owner_file.ts";
import { areOtherTopics, decodePartitionMetadata } from "../files/partition_metadata.ts";
import { baseName } from "../files/paths.ts";
import type { LogConfig } from "../log_config.ts";
import {
  type Expectations,
  expectationsOf,
  type LastEnd,
  type LastWriter,
  type Shutdown,
  SHUTDOWNS,
} from "./last_run.ts";
import type { LogFiles } from "./log_files.ts";

/** The offsets are those of the checkpoint files, and 0 where these have no entry for the log. */
export interface OpenLogOptions {
  readonly directory: string;
  readonly config: LogConfig;
  readonly lastEnd: LastEnd;
  readonly lastWriter: LastWriter;
  readonly recoveryPoint: number;
  readonly logStartOffset: number;
  readonly highWatermark: number;
  readonly firstDirtyOffset?: number;
  /** See `PartitionLog.committedEpochs`. */
  readonly committedEpochs?: readonly EpochEntry[];
  /** The topic that the offsets belong to, if known. A log of another topic opens without them. */
  readonly topicId?: Uuid | null;
  /** Called when records are lost that may have been acknowledged, but not for the torn write of a killed process. */
  readonly onLoss?: () => void;
  /** Whether the last closed segment is left unread too if the inventory lists it. False by default. */
  readonly scansOnlyUnlisted?: boolean;
  /** See `PartitionLog.isRepairable`; false by default. */
  readonly isRepairable?: boolean;
}

/** The options for a log that the checkpoint files say nothing about. */
const NOTHING_SAVED = {
  recoveryPoint: 0,
  logStartOffset: 0,
  highWatermark: 0,
  firstDirtyOffset: 0,
  committedEpochs: [],
  lastWriter: "unknown",
} satisfies Partial<OpenLogOptions>;

/** The checkpoints of a log, together with the small files in its directory. */
export interface SavedState extends Omit<OpenLogOptions, "lastEnd" | "lastWriter"> {
  readonly shutdown: Shutdown;
  readonly expected: Expectations;
  readonly isRepairable: boolean;
  readonly topicId: Uuid | null;
  /** The topic id in `partition.metadata`. */
  readonly storedTopicId: Uuid | null;
  readonly owner: ReturnType<typeof readOwner>;
  /** Null if the file is missing or corrupt. Recovery changes this cache, so `savedEpochs` keeps its entries. */
  readonly epochs: LeaderEpochCache | null;
  readonly savedEpochs: readonly EpochEntry[];
  /** Null if the file is missing or corrupt. */
  readonly inventory: SavedInventory | null;
  readonly isInventoryCorrupt: boolean;
  /** The start offset in the inventory; 0 if it has none for this partition. */
  readonly trimmedTo: number;
}

export function readSavedState(files: LogFiles, given: OpenLogOptions): SavedState {
  const { directory, isRepairable = false } = given;
  const owner = isRepairable ? readOwner(files.context.disk, directory) : null;
  const storedTopicId = files.readSmallFile(PARTITION_METADATA, decodePartitionMetadata);
  // A log without a topic id would be taken for that of any later topic with its name. So a lost id is restored if the
  // owner file and the checkpoints agree on it.
  const topicId = storedTopicId ?? (owner !== null && owner.topicId === given.topicId ? given.topicId : null);
  const { lastEnd, lastWriter, ...options } = areOtherTopics(given.topicId ?? null, topicId)
    ? { ...given, ...NOTHING_SAVED }
    : given;
  const epochs = files.readSmallFile(LEADER_EPOCH_CHECKPOINT, LeaderEpochCache.decode);
  const hasInventory = isRepairable && files.names.includes(INVENTORY);
  const inventory = hasInventory ? files.readSmallFile(INVENTORY, decodeInventory) : null;
  const trim = inventory?.trim;
  return {
    ...options,
    shutdown: SHUTDOWNS[lastEnd],
    expected: expectationsOf(lastWriter, inventory),
    isRepairable,
    topicId,
    storedTopicId,
    owner,
    epochs,
    savedEpochs: epochs?.entries.slice() ?? [],
    inventory,
    isInventoryCorrupt: hasInventory && inventory === null,
    trimmedTo: trim?.owner === ownerOf({ topicId, name: baseName(directory) }) ? trim.offset : 0,
  };
}
