/**
 * The file with which `sluice cluster format` allows a node to form a new cluster. An empty directory alone does not,
 * because its disk may just not be mounted. The node removes the file once the cluster has metadata.
 */

import { UsageError } from "../../common/core/errors.ts";
import { BOOTSTRAP_SNAPSHOT } from "../log/files/file_names.ts";
import type { Disk } from "../../common/platform/disk.ts";
import { METADATA_LOG } from "../quorum/files/metadata_log.ts";

const FORMAT_MARK = ".sluice_formatted";

/** Whether the metadata log in a data directory has a record or a snapshot. */
export function hasMetadata(disk: Disk, directory: string): boolean {
  const log = `${directory}/${METADATA_LOG}`;
  return disk.exists(log) &&
    disk.list(log).some(({ name }) =>
      /\.(log|checkpoint)$/.test(name) && disk.fileSize(`${log}/${name}`) > 0
    );
}

/** Whether `sluice cluster format` has prepared the directory. */
export function hasFormatMark(disk: Disk, directory: string): boolean {
  return disk.exists(`${directory}/${FORMAT_MARK}`);
}

export function isFormattedByKafka(disk: Disk, directory: string): boolean {
  return disk.exists(`${directory}/${BOOTSTRAP_SNAPSHOT}`);
}

/** Throws {@link UsageError} if the directory already has the metadata of a cluster. */
export async function formatDirectory(disk: Disk, directory: string): Promise<void> {
  if (hasMetadata(disk, directory)) {
    throw new UsageError(
      `cannot format "${directory}": it has the metadata of a cluster; start its node, or pass an empty directory`,
    );
  }
  await disk.writeFileAtomic(`${directory}/${FORMAT_MARK}`, new Uint8Array(0));
}

export function removeFormatMark(disk: Disk, directory: string): void {
  disk.remove(`${directory}/${FORMAT_MARK}`);
}
