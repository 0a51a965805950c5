/** Keeps a log from opening with the records of another partition, whose directory somebody has renamed. */

import type { Steps } from "../../core/work/steps.ts";
import { markedName, uniqueId } from "../files/directory_entries.ts";
import { parsePartitionDirectoryName, STRAY_DIRECTORY_SUFFIX } from "../files/file_names.ts";
import { otherOwnerOf, type Owner, readOwner } from "../files/owner_file.ts";
import { baseName, join, parentOf } from "../files/paths.ts";
import { releaseName } from "../files/retired_folders.ts";
import type { LogContext } from "../log_context.ts";

/**
 * Makes a stray folder of a directory that belongs to another log, and leaves an empty directory in its place. The log
 * then lacks its records like any damaged log. Returns what the directory now says of its owner. Throws DiskError.
 */
export function* setForeignAside(
  { disk, random, report }: LogContext,
  directory: string,
): Steps<Owner | null> {
  const saved = readOwner(disk, directory);
  const owner = otherOwnerOf(disk, directory, saved);
  const partition = owner === null ? null : parsePartitionDirectoryName(owner);
  if (partition === null) return saved;
  const target = join(parentOf(directory), markedName(partition, uniqueId(random), STRAY_DIRECTORY_SUFFIX));
  disk.rename(directory, target);
  // The folder must not explain why its own log is missing, or the next start would forget that log's offsets.
  releaseName(disk, target);
  disk.makeDirectory(directory);
  yield disk.syncDirectory(parentOf(directory));
  const message = `${directory} holds the records of ${owner}, so it was renamed to ${target}`;
  report({ kind: "damaged", log: baseName(directory), message });
  return null;
}
