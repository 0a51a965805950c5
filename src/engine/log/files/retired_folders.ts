/**
 * Decides whether a `-delete` or `-stray` directory explains why a log is missing at startup.
 *
 * Checkpoint files list logs by name, and a listed log without a directory normally counts as lost. Right after a log's
 * directory is renamed, the entries are still its own, so nothing is lost. Once a later log reuses the name, the
 * renamed directory must not hide the loss of that log. So it "releases" the name: its `.sluice_owner` file is
 * rewritten to hold the directory's new name instead of `TOPIC-PARTITION`.
 */

import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { areOtherTopics } from "./partition_metadata.ts";
import { readOwner, saveOwner } from "./owner_file.ts";
import { baseName } from "./paths.ts";

/**
 * Returns true if the checkpoint entries of the directory's former name belong to another log. `savedId` is their topic
 * id. Throws DiskError.
 */
export function hasReleasedName(disk: Disk, folder: string, savedId: Uuid | null): boolean {
  const owner = ifAccessible(() => readOwner(disk, folder));
  return owner !== null &&
    (owner.name === baseName(folder) || areOtherTopics(owner.topicId as Uuid, savedId));
}

/**
 * Rewrites the owner file with the directory's current name. Call it only when no checkpoint file on disk has the
 * offsets of the directory's log. Throws DiskError.
 */
export function releaseName(disk: Disk, folder: string): void {
  ifAccessible(() => {
    const owner = readOwner(disk, folder);
    saveOwner(disk, folder, owner?.topicId as Uuid | undefined ?? ZERO_UUID, owner);
  });
}

/**
 * Returns null if the directory is gone or access is denied. It may be removed at any time, and a stray directory may
 * belong to another user.
 */
function ifAccessible<T>(use: () => T): T | null {
  try {
    return use();
  } catch (error) {
    if (error instanceof DiskError && (error.code === "not-found" || error.code === "denied")) return null;
    throw error;
  }
}
