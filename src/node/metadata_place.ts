/**
 * Finds the metadata log of a data directory. Without it a node would treat its own topics as unknown, so it does not
 * start while the log is elsewhere, and logs a clear error when the log is missing.
 */

import { UsageError } from "../core/errors.ts";
import type { Logger } from "../core/logger.ts";
import { partitionIn } from "../log/directory_entries.ts";
import type { Disk } from "../platform/disk.ts";
import { METADATA_LOG } from "../quorum/metadata_log.ts";
import type { NodeDirectories } from "./directories.ts";

/** Throws {@link UsageError} when the metadata log is in another directory than the configs say. */
export function checkMetadataPlace({ logs, metadata }: NodeDirectories, disk: Disk, logger: Logger): void {
  if (disk.exists(`${metadata}/${METADATA_LOG}`)) return;
  const actual = logs.find((directory) => disk.exists(`${directory}/${METADATA_LOG}`));
  if (actual !== undefined) {
    throw new UsageError(
      `metadata.log.dir: the metadata log is in ${actual}, not in ${metadata}; expected ` +
        `metadata.log.dir=${actual}, or that directory first in log.dirs`,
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
