/**
 * The entries of a data directory. It may also contain files of other programs (a `lost+found`, a backup), even with
 * names that look like partitions. Only the node's own files are opened, renamed or removed.
 */

import { toHex } from "../../core/bytes/hex.ts";
import { type DirectoryEntry, type Disk, DiskError } from "../../platform/disk.ts";
import {
  DELETE_DIRECTORY_SUFFIX,
  FUTURE_DIRECTORY_SUFFIX,
  INVENTORY,
  LEADER_EPOCH_CHECKPOINT,
  LOG_SUFFIX,
  NAMESAKE_MARKER,
  offsetOfName,
  parsePartitionDirectoryName,
  PARTITION_METADATA,
  STRAY_DIRECTORY_SUFFIX,
  type TopicPartition,
} from "./file_names.ts";
import type { Random } from "../../platform/platform.ts";
import { join } from "./paths.ts";

/** The marks of partition directories that are not in use any more, or not yet. */
export type DirectoryMark =
  | typeof DELETE_DIRECTORY_SUFFIX
  | typeof FUTURE_DIRECTORY_SUFFIX
  | typeof STRAY_DIRECTORY_SUFFIX;

const LONGEST_NAME = 255;

/** The id that makes the name of a marked directory unique. */
export function uniqueId(random: Pick<Random, "bytes">): string {
  return toHex(random.bytes(16));
}

/** The name of a marked directory, as Kafka forms it: `TOPIC-PARTITION.ID-MARK`, with a long topic name truncated. */
export function markedName({ topic, partition }: TopicPartition, id: string, mark: DirectoryMark): string {
  const end = `-${partition}.${id}${mark}`;
  return topic.slice(0, LONGEST_NAME - end.length) + end;
}

/** Whether a directory has a name that {@link markedName} gives. */
export function isMarked(name: string, mark: DirectoryMark): boolean {
  return name.endsWith(mark) && /^.+\.[0-9a-f]{32}$/.test(name.slice(0, -mark.length));
}

/** Selects from `names` the log names that a directory may have had before it was marked as deleted or stray. */
export function namesMarkedAs(marked: string, names: ReadonlySet<string>): string[] {
  if (!isMarked(marked, DELETE_DIRECTORY_SUFFIX) && !isMarked(marked, STRAY_DIRECTORY_SUFFIX)) return [];
  const name = marked.slice(0, marked.lastIndexOf("."));
  if (marked.length < LONGEST_NAME) return [name];
  // The topic name was truncated.
  const dash = name.lastIndexOf("-");
  return [...names].filter((one) => one.startsWith(name.slice(0, dash)) && one.endsWith(name.slice(dash)));
}

function isFileOfLog(name: string): boolean {
  return name === PARTITION_METADATA || name === LEADER_EPOCH_CHECKPOINT || name === NAMESAKE_MARKER ||
    name === INVENTORY || offsetOfName(name, LOG_SUFFIX) !== null;
}

/**
 * The partition whose log is in the directory `name`; null if the directory is not a log. An empty directory counts as
 * a log if `isKnown` returns true, because a crash may have lost its file entries.
 */
export function partitionIn(
  disk: Disk,
  dataDirectory: string,
  name: string,
  isKnown: (name: string) => boolean = () => false,
): TopicPartition | null {
  const partition = parsePartitionDirectoryName(name);
  if (partition === null) return null;
  const files = readableEntries(disk, join(dataDirectory, name));
  if (files === null) return null;
  const isLog = files.length === 0 ? isKnown(name) : files.some((file) => isFileOfLog(file.name));
  return isLog ? partition : null;
}

/** Null for a directory without read permission. */
function readableEntries(disk: Disk, path: string): DirectoryEntry[] | null {
  try {
    return disk.list(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === "denied") return null;
    throw error;
  }
}
