/**
 * Prepares the data directories at node startup: resolves their paths, detects lost disks, takes the locks, and writes
 * or checks `meta.properties`. The directories of the previous run are listed in `sluice.properties` (the "notes").
 */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { META_PROPERTIES, type MetaProperties, openMetaProperties } from "../quorum/files/meta_properties.ts";
import { UsageError } from "../../common/core/errors.ts";
import type { Uuid } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { RECOVERY_POINT_CHECKPOINT } from "../log/files/file_names.ts";
import { type DirectoryLock, type Disk, DiskError } from "../../common/platform/disk.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { readNotes, setCorruptNotesAside } from "./node_notes.ts";
import { partitionIn } from "../log/files/directory_entries.ts";
import { mustBeComplete } from "./filling_mark.ts";
import { METADATA_LOG } from "../quorum/files/metadata_log.ts";

interface DirectoryServices {
  readonly disk: Disk;
  readonly logger: Logger;
}

export interface NodeDirectories {
  /** The directories of partitions (`log.dirs`), one or more. */
  readonly logs: readonly string[];
  /** The directory of the metadata log: `metadata.log.dir`, or the first of `logs`. */
  readonly metadata: string;
  /**
   * The directories of `logs` that once held replicas but are now empty or unusable. Maps each path to the directory id
   * that it had before.
   */
  readonly missing: ReadonlyMap<string, Uuid>;
}

/** The `meta.properties` of each directory. */
export interface NodeMetas {
  readonly logs: readonly MetaProperties[];
  readonly metadata: MetaProperties;
}

/**
 * Returns a node's configured log and metadata directories. Throws {@link UsageError} if a directory is listed twice,
 * or if none is usable. Also renames a corrupt `sluice.properties`.
 */
export function nodeDirectories(config: BrokerConfig, { disk, logger }: DirectoryServices): NodeDirectories {
  const logs = config.get("log.dirs") ?? config.get("log.dir");
  if (logs.length === 0 || new Set(logs).size < logs.length) {
    throw new UsageError(
      `log.dirs: invalid value "${logs.join(",")}"; expected one or more directories without duplicates`,
    );
  }
  const wanted = config.get("metadata.log.dir") ?? logs[0]!;
  const metadata = logs.find((path) => isSamePath(path, wanted)) ?? wanted;
  for (const path of [metadata, ...logs]) mustBeComplete(disk, path);
  const missing = new Map<string, Uuid>();
  setCorruptNotesAside(disk, metadata, logger);
  for (const [path, id] of readNotes(disk, metadata).logDirs ?? []) {
    const reason = logs.includes(path) ? problemOf(disk, path) : null;
    if (reason === null) continue;
    missing.set(path, id);
    logger.error("a log directory is unusable, and its replicas are offline", { path, reason });
  }
  if (missing.size === logs.length) {
    throw new UsageError(
      "log.dirs: no log directory is usable. These directories held replicas before: " +
        `${[...missing.keys()].join()}. The first one cannot be used: ${problemOf(disk, logs[0]!)}`,
    );
  }
  return { logs, metadata, missing };
}

/** Returns whether two paths are equal, ignoring trailing slashes. */
function isSamePath(one: string, other: string): boolean {
  return one.replace(/\/+$/, "") === other.replace(/\/+$/, "");
}

/**
 * Checks a directory that held replicas in an earlier run. Returns the reason why it is unusable now, or null if it is
 * usable.
 */
function problemOf(disk: Disk, path: string): string | null {
  if (!disk.exists(`${path}/${META_PROPERTIES}`) && !hasLogs(disk, path)) return `it is empty now: ${HINT}`;
  try {
    disk.lockDirectory(path).release();
    return null;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    // A lock held by another process is not a disk failure, so it is not reported here. Startup fails later, when this
    // node tries to take the lock.
    return error.code === "locked" ? null : error.message;
  }
}

/** Whether a directory has a recovery point checkpoint, and so was used for logs. A replaced disk has none. */
export function hasLogs(disk: Disk, directory: string): boolean {
  return disk.exists(`${directory}/${RECOVERY_POINT_CHECKPOINT}`);
}

/**
 * The advice to the operator when a log directory is unexpectedly empty. The node refuses to use such a directory,
 * because its disk may just be unmounted. If the disk were mounted later, it would hide the data written in the
 * meantime.
 */
const HINT =
  `mount its disk and start again; if the disk is lost, create an empty file ${META_PROPERTIES} in it`;

/**
 * Returns a map from the path of each log directory to its id. The node saves this map, to detect a lost disk at the
 * next start.
 *
 * The map omits the metadata directory. It is saved in that directory, so it could never detect the loss of that disk.
 */
export function directoriesToNote(
  { logs, metadata }: NodeDirectories,
  metas: NodeMetas,
): ReadonlyMap<string, Uuid> {
  const ids = logs.map((path, index) => [path, metas.logs[index]!.directoryId] as const);
  return new Map(ids.filter(([path]) => path !== metadata));
}

/**
 * Locks the directories, and creates those that do not exist. Skips the lost disks in `missing`. Throws `DiskError`.
 */
export function lockDirectories(
  { logs, metadata, missing }: NodeDirectories,
  { disk }: Platform,
): DirectoryLock[] {
  const locks: DirectoryLock[] = [];
  try {
    for (const directory of new Set([metadata, ...logs])) {
      if (missing.has(directory)) continue;
      const isNew = !disk.exists(directory);
      disk.makeDirectory(directory);
      if (isNew) disk.makePrivate?.(directory);
      locks.push(disk.lockDirectory(directory));
    }
  } catch (error) {
    for (const lock of locks) lock.release();
    throw error;
  }
  return locks;
}

/**
 * Writes `meta.properties` in each directory. If the file exists, checks its node id and cluster id instead. A
 * directory in `missing` is not touched, and keeps its former id. Throws {@link UsageError}.
 */
export async function openMetas(
  { logs, metadata, missing }: NodeDirectories,
  platform: Platform,
  expected: Parameters<typeof openMetaProperties>[2],
): Promise<NodeMetas> {
  const first = await openMetaProperties(platform, metadata, expected);
  const { clusterId } = first;
  const others: MetaProperties[] = [];
  for (const directory of logs) {
    const directoryId = missing.get(directory);
    if (directory === metadata) others.push(first);
    else if (directoryId !== undefined) others.push({ ...first, directoryId });
    else others.push(await openMetaProperties(platform, directory, { ...expected, clusterId }));
  }
  checkDistinct([[metadata, first], ...logs.map((path, at) => [path, others[at]!] as const)]);
  return { metadata: first, logs: others };
}

/** Throws if two directories have the same id. One is then a copy, and opening both would discard duplicate logs. */
function checkDistinct(metas: readonly (readonly [path: string, meta: MetaProperties])[]): void {
  for (const [path, { directoryId }] of metas) {
    const [first] = metas.find(([, meta]) => meta.directoryId === directoryId)!;
    if (first === path) continue;
    throw new UsageError(
      `log.dirs: ${first} and ${path} have the same directory.id ${directoryId}, so one is a copy of the other; ` +
        "list only one of them",
    );
  }
}

/**
 * Checks that the metadata log is in the configured directory. Without that log, the node would not recognize the
 * topics on its own disks.
 * - Throws {@link UsageError} if the metadata log is in another log directory.
 * - Logs an error if the metadata log is missing although partitions exist.
 */
export function checkMetadataPlace({ logs, metadata }: NodeDirectories, disk: Disk, logger: Logger): void {
  if (disk.exists(`${metadata}/${METADATA_LOG}`)) return;
  const actual = logs.find((directory) => disk.exists(`${directory}/${METADATA_LOG}`));
  if (actual !== undefined) {
    throw new UsageError(
      `metadata.log.dir: the metadata log is in ${actual}, not in ${metadata}; set ` +
        `metadata.log.dir=${actual}, or put ${actual} first in log.dirs`,
    );
  }
  const partitions = logs.reduce((count, directory) => count + partitionCount(disk, directory), 0);
  if (partitions === 0) return;
  const message =
    "the metadata log is missing, but partition logs exist: partitions unknown to the cluster will be " +
    "renamed, not deleted. To restore them, stop this node, restore the metadata log, and rename " +
    "TOPIC-PARTITION.ID-stray to TOPIC-PARTITION";
  logger.error(message, { missing: `${metadata}/${METADATA_LOG}`, partitions });
}

function partitionCount(disk: Disk, directory: string): number {
  if (!disk.exists(directory)) return 0;
  const isPartition = ({ name, isDirectory }: { readonly name: string; readonly isDirectory: boolean }) =>
    isDirectory && partitionIn(disk, directory, name) !== null;
  return disk.list(directory).filter(isPartition).length;
}
