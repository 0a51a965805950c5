/**
 * Restores a deleted or corrupt `meta.properties` file, which holds the node id and cluster id of a directory.
 *
 * Users often delete this file, because that is the common advice when Kafka reports a cluster id mismatch. The node
 * would then get a new identity, and would no longer match its cluster or its own data.
 *
 * Runs at node startup. The content comes from the backup in `sluice.properties`, which `readNotes` reads.
 */

import { UsageError } from "../../common/core/errors.ts";
import type { Logger } from "../../common/core/logger.ts";
import type { Disk } from "../../common/platform/disk.ts";
import type { Platform } from "../../common/platform/platform.ts";
import {
  encodeMetaProperties,
  hasMetaProperties,
  META_PROPERTIES,
  type MetaProperties,
  readMetaProperties,
} from "../quorum/files/meta_properties.ts";
import { METADATA_LOG } from "../quorum/files/metadata_log.ts";
import { hasLogs, type NodeDirectories } from "./directories.ts";
import { readNotes } from "./node_notes.ts";

/**
 * Restores the file in directories that still have data. `nodeId` is the configured id, if there is one. Throws
 * {@link UsageError} if the file's former content cannot be determined.
 */
export async function restoreMetas(
  { logs, metadata }: NodeDirectories,
  platform: Pick<Platform, "disk" | "random">,
  { logger, nodeId }: { readonly logger: Logger; readonly nodeId?: number | undefined },
): Promise<void> {
  const { disk } = platform;
  const { meta, logDirs = new Map() } = readNotes(disk, metadata);
  const restore = async (directory: string, content: MetaProperties) => {
    const path = `${directory}/${META_PROPERTIES}`;
    await disk.writeFileAtomic(path, encodeMetaProperties(content));
    logger.warn("restored a missing or corrupt meta.properties, which holds the cluster id and node id", {
      path,
    });
  };
  const isCorrupt = (directory: string, known: MetaProperties) =>
    isCorruptCopy(disk, directory, { known, nodeId });
  if (meta !== undefined && isCorrupt(metadata, meta)) await restore(metadata, meta);
  if (!hasMetaProperties(disk, metadata) && disk.exists(`${metadata}/${METADATA_LOG}`)) {
    if (meta === undefined) {
      throw new UsageError(
        `${metadata}/${META_PROPERTIES} is missing, so the node id and cluster id of the data are unknown; recreate the file with ` +
          "version=1 and the previous node.id, cluster.id and directory.id",
      );
    }
    await restore(metadata, meta);
  }
  const node = readMetaProperties(platform, metadata);
  for (const directory of logs) {
    const directoryId = logDirs.get(directory);
    if (node === null || directoryId === undefined) continue;
    const known = { ...node, directoryId };
    const isGone = !hasMetaProperties(disk, directory) && hasLogs(disk, directory);
    if (isGone || isCorrupt(directory, known)) await restore(directory, known);
  }
}

/**
 * Whether a directory's file is the `known` one with exactly one wrong byte, or is a truncated prefix of it. Kafka's
 * format has no checksum, so any other difference counts as intended. Always false if the configured node id differs
 * from the known one, because an operator may have edited the file.
 */
function isCorruptCopy(
  disk: Disk,
  directory: string,
  { known, nodeId }: { readonly known: MetaProperties; readonly nodeId: number | undefined },
): boolean {
  if (!hasMetaProperties(disk, directory)) return false;
  const found = disk.readFile(`${directory}/${META_PROPERTIES}`);
  const wrongBytes = (expected: Uint8Array) =>
    found.length > expected.length ? Infinity : found.filter((byte, at) => byte !== expected[at]).length;
  if (nodeId !== undefined && nodeId !== known.nodeId) return false;
  const expected = encodeMetaProperties(known);
  return wrongBytes(expected) === (found.length < expected.length ? 0 : 1);
}
