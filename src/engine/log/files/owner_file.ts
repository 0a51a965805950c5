/**
 * `.sluice_owner`, which binds a log's directory to its name. Nothing else in the directory tells the partitions of a
 * topic apart. The file is not synced: if it is lost or corrupt, the next start writes it again.
 */

import type { Uuid } from "../../../common/core/ids.ts";
import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { checkedOrEmpty, encodeChecked, isChecked } from "./checked_text.ts";
import { readIfPresent } from "./checkpoint_file.ts";
import { OWNER } from "./file_names.ts";
import { baseName, join } from "./paths.ts";

export interface Owner {
  readonly topicId: string;
  readonly name: string;
}

/** Returns null if the file is missing or corrupt. Throws DiskError. */
export function readOwner(disk: Disk, directory: string): Owner | null {
  const bytes = readIfPresent(disk, join(directory, OWNER));
  if (bytes === null || !isChecked(bytes)) return null;
  const [topicId = "", name] = checkedOrEmpty(bytes).trim().split(" ");
  return name === undefined ? null : { topicId, name };
}

/** Writes the file unless its content `saved` is right. A full disk leaves that to the next start. Throws DiskError. */
export function saveOwner(disk: Disk, directory: string, topicId: Uuid, saved: Owner | null = null): void {
  const name = baseName(directory);
  if (saved?.topicId === topicId && saved.name === name) return;
  try {
    const file = disk.open(join(directory, OWNER), { create: true });
    try {
      // ext4 flushes a truncated file when it is closed, which would wait for a busy disk for each new partition.
      if (file.size > 0) file.truncate(0);
      file.write(encodeChecked(`${topicId} ${name}\n`), 0);
    } finally {
      file.close();
    }
  } catch (error) {
    if (!(error instanceof DiskError && error.isTransient)) throw error;
  }
}
