/**
 * Detects case-insensitive file systems, and the name collisions that they cause. They are the default on macOS and
 * Windows, where `Orders-0` and `orders-0` are one directory.
 */

import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { join } from "./paths.ts";

/**
 * Whether the disk of a formatted data directory ignores case. Probes for its `meta.properties` under an upper-case
 * name.
 */
export function ignoresCase(disk: Pick<Disk, "exists">, directory: string): boolean {
  return disk.exists(join(directory, "META.PROPERTIES"));
}

/** Throws DiskError if the existing entry `name` of `directory` is really one whose name differs in case. */
export function mustHaveOwnDirectory(disk: Disk, directory: string, name: string): void {
  const alike = disk.list(directory).filter((entry) => entry.name.toLowerCase() === name.toLowerCase());
  if (alike.length === 0 || alike.some((entry) => entry.name === name)) return;
  const path = join(directory, name);
  throw new DiskError(
    "exists",
    path,
    `cannot create ${path}: the disk ignores case, and ${
      alike[0]!.name
    } has that directory; delete one of the ` +
      "two topics, or move this replica to another broker",
  );
}
