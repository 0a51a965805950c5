/**
 * Recognizes which entries of a data directory belong to the node. The node opens, renames or removes only these
 * entries.
 *
 * The directory may also contain entries of other programs, such as `lost+found` or an operator's copy. Such an entry
 * may even be named like a partition.
 */

import { type DirectoryEntry, type Disk, DiskError } from "../../../common/platform/disk.ts";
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
import type { Random } from "../../../common/platform/platform.ts";
import { join } from "./paths.ts";

/** The name suffixes of partition directories that are not in use: deleted, future or stray. */
export type DirectoryMark =
  | typeof DELETE_DIRECTORY_SUFFIX
  | typeof FUTURE_DIRECTORY_SUFFIX
  | typeof STRAY_DIRECTORY_SUFFIX;

const LONGEST_NAME = 255;

/** Returns a random id that makes the name of a deleted, future or stray directory unique. */
export function uniqueId(random: Pick<Random, "bytes">): string {
  return random.bytes(16).toHex();
}

/**
 * Returns the name for a deleted, future or stray partition directory, in Kafka's format `TOPIC-PARTITION.ID-MARK`. A
 * long topic name is truncated.
 */
export function markedName({ topic, partition }: TopicPartition, id: string, mark: DirectoryMark): string {
  const end = `-${partition}.${id}${mark}`;
  return topic.slice(0, LONGEST_NAME - end.length) + end;
}

/** Returns the id in a name that has the format of {@link markedName}. */
export function idOfMarked(name: string, mark: DirectoryMark): string {
  return name.slice(-32 - mark.length, -mark.length);
}

/** Returns true if `name` has the format of {@link markedName}, with the suffix `mark`. */
export function isMarked(name: string, mark: DirectoryMark): boolean {
  return name.endsWith(mark) && /^.+\.[0-9a-f]{32}$/.test(name.slice(0, -mark.length));
}

/**
 * Returns the original name of a directory that was renamed to `-delete` or `-stray`, as a list.
 *
 * The list can have several entries, because the rename truncates a very long topic name. It then has every entry of
 * `names` that matches the truncated name.
 */
export function namesMarkedAs(marked: string, names: ReadonlySet<string>): string[] {
  if (!isMarked(marked, DELETE_DIRECTORY_SUFFIX) && !isMarked(marked, STRAY_DIRECTORY_SUFFIX)) return [];
  const name = marked.slice(0, marked.lastIndexOf("."));
  if (marked.length < LONGEST_NAME) return [name];
  // The name has the maximum length, so its topic part may be truncated. Matches the topic by prefix.
  const dash = name.lastIndexOf("-");
  return [...names].filter((one) => one.startsWith(name.slice(0, dash)) && one.endsWith(name.slice(dash)));
}

function isFileOfLog(name: string): boolean {
  return name === PARTITION_METADATA || name === LEADER_EPOCH_CHECKPOINT || name === NAMESAKE_MARKER ||
    name === INVENTORY || offsetOfName(name, LOG_SUFFIX) !== null;
}

/**
 * Returns the partition whose log is in the directory `name`, or null if the directory is not a log.
 *
 * An empty directory may be a log that lost its files in a crash. It counts as a log if `isKnown(name)` is true.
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

/** Lists a directory. Returns null if read permission is denied. */
function readableEntries(disk: Disk, path: string): DirectoryEntry[] | null {
  try {
    return disk.list(path);
  } catch (error) {
    if (error instanceof DiskError && error.code === "denied") return null;
    throw error;
  }
}
