/** The names of files and directories in a Kafka data directory. */

import { join } from "./paths.ts";

export const LOG_SUFFIX = ".log";
export const OFFSET_INDEX_SUFFIX = ".index";
export const TIME_INDEX_SUFFIX = ".timeindex";
export const TXN_INDEX_SUFFIX = ".txnindex";
export const SNAPSHOT_SUFFIX = ".snapshot";
/** Appended to the names of a segment's files before they are removed. */
export const DELETED_SUFFIX = ".deleted";
/** The suffix of segments that compaction is still writing. */
export const CLEANED_SUFFIX = ".cleaned";
/** The suffix of compacted segments that are complete and about to replace their originals. */
export const SWAP_SUFFIX = ".swap";
/** The suffix of files with bytes that were cut from a log by recovery or repair. */
export const CUT_SUFFIX = ".cut";
/** The suffix of a partition directory that is about to be removed. A unique id is added to the name too. */
export const DELETE_DIRECTORY_SUFFIX = "-delete";
/** The directory suffix of a replica that is being moved here from another data directory. */
export const FUTURE_DIRECTORY_SUFFIX = "-future";
/** The directory suffix of a replica that is not in the cluster metadata. */
export const STRAY_DIRECTORY_SUFFIX = "-stray";

/** The suffixes of all files that belong to a segment. */
export const SEGMENT_FILE_SUFFIXES = [
  LOG_SUFFIX,
  OFFSET_INDEX_SUFFIX,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
] as const;

export const LEADER_EPOCH_CHECKPOINT = "leader-epoch-checkpoint";
export const PARTITION_METADATA = "partition.metadata";
export const RECOVERY_POINT_CHECKPOINT = "recovery-point-offset-checkpoint";
export const LOG_START_OFFSET_CHECKPOINT = "log-start-offset-checkpoint";
export const HIGH_WATERMARK_CHECKPOINT = "replication-offset-checkpoint";
export const CLEANER_CHECKPOINT = "cleaner-offset-checkpoint";
/**
 * A data directory's copy of the last leader epochs of its logs. Each line has a log, an epoch and its start offset.
 */
export const EPOCHS_CHECKPOINT = ".sluice_epochs";
/** The file that Kafka writes when storage is formatted. It has the format of a metadata snapshot. */
export const BOOTSTRAP_SNAPSHOT = "bootstrap.checkpoint";
export const CLEAN_SHUTDOWN_MARKER = ".kafka_cleanshutdown";
/** Contains the epoch of the broker that uses the directory, and the boot id of the operating system. */
export const RUNNING_MARKER = ".sluice_running";
/** A data directory's redo log for appends that are acknowledged, but not yet synced in their segments. */
export const JOURNAL = ".sluice_journal";
/** The file in a log's directory that lists the log's expected segments and its known corruption. */
export const INVENTORY = ".sluice_inventory";
/** The file in a log's directory that names the log's topic id and partition. */
export const OWNER = ".sluice_owner";
/** Says that the file of the first segment may still have the batches that were moved to the next segments. */
export const SPLIT_MARKER = ".sluice_split";
/** The file that records which segment of a data directory was scrubbed last. */
export const SCRUB_POSITION = ".sluice_scrubbed";
/**
 * The file that records recent forward jumps of the wall clock, so that retention still ignores them after a restart.
 */
/** Followed by the id in the name of `-delete` directories, which stay as long as that file does. */
export const DELETED_TOPIC_PREFIX = ".sluice_deleted-";
export const RETENTION_CLOCK = ".sluice_retention_clock";

/**
 * Whether Sluice or Kafka writes a file with this name into the directory of a log, with any suffix such as `.tmp`.
 * Cleanups leave all other files alone.
 */
export function isLogFileName(name: string): boolean {
  return /^(\d{20}[.-]|\.sluice_|(leader-epoch-checkpoint|partition\.metadata|quorum-state|\.moved|\.namesake)(\.tmp)?$)/
    .test(name);
}

/** Formats `offset` as 20 digits, as in the names of segment and snapshot files. */
export function offsetName(offset: number): string {
  return String(offset).padStart(20, "0");
}

/** The path of the file of the segment or snapshot at `offset`. */
export function offsetPath(directory: string, offset: number, suffix: string): string {
  return join(directory, offsetName(offset) + suffix);
}

/**
 * Parses the offset from a file name that consists of digits and `suffix`; see {@link offsetName}. Returns null for
 * other names.
 */
export function offsetOfName(name: string, suffix: string): number | null {
  if (!name.endsWith(suffix)) return null;
  const digits = name.slice(0, name.length - suffix.length);
  if (!/^[0-9]{1,20}$/.test(digits)) return null;
  const offset = Number(digits);
  return Number.isSafeInteger(offset) ? offset : null;
}

export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** The name of a partition's directory. */
export function partitionDirectoryName(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** Parses a partition's directory name; null if `name` is not such a name. */
export function parsePartitionDirectoryName(name: string): TopicPartition | null {
  const match = /^([a-zA-Z0-9._-]{1,249})-([0-9]{1,10})$/.exec(name);
  if (match === null) return null;
  const partition = Number(match[2]);
  return partition > 2147483647 ? null : { topic: match[1]!, partition };
}

/**
 * A marker file in the old directory of a log that has moved to another data directory. The directory is removed when
 * the metadata names the new data directory.
 */
export const MOVED_MARKER = ".moved";

/**
 * A marker file for a log that reuses the name of an earlier log. The marker is in the new log's directory. It exists
 * while the checkpoint files may still hold offsets of the earlier log.
 */
export const NAMESAKE_MARKER = ".namesake";
