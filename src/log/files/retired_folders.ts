/**
 * Tells whether the checkpoint entries of a log name can be those of a `-delete` or `-stray` folder. Right after the
 * rename they are, and the folder explains why the log is missing. Once they belong to a later log, the folder must not
 * hide the loss of that log. The folder then gives up the log's name: its `.sluice_owner` names the folder itself.
 */

import { ZERO_UUID } from "../../core/bytes/uuid.ts";
import { type Disk, DiskError } from "../../platform/disk.ts";
import type { Uuid } from "../../core/ids.ts";
import { areOtherTopics } from "./partition_metadata.ts";
import { readOwner, saveOwner } from "./owner_file.ts";
import { baseName } from "./paths.ts";

/**
 * Returns true if the checkpoint entries of the folder's former name belong to another log. `savedId` is their topic id.
 * Throws DiskError.
 */
export function hasReleasedName(disk: Disk, folder: string, savedId: Uuid | null): boolean {
  const owner = ifAccessible(() => readOwner(disk, folder));
  return owner !== null &&
    (owner.name === baseName(folder) || areOtherTopics(owner.topicId as Uuid, savedId));
}

/** Call it only when no checkpoint file on disk has the offsets of the folder's log. Throws DiskError. */
export function releaseName(disk: Disk, folder: string): void {
  ifAccessible(() => {
    const owner = readOwner(disk, folder);
    saveOwner(disk, folder, owner?.topicId as Uuid | undefined ?? ZERO_UUID, owner);
  });
}

/** The folder may be removed at any time, and a stray folder may belong to another user. */
function ifAccessible<T>(use: () => T): T | null {
  try {
    return use();
  } catch (error) {
    if (error instanceof DiskError && (error.code === "not-found" || error.code === "denied")) return null;
    throw error;
  }
}
