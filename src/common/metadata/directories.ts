/** The log directory of each replica on its broker, and whether it is usable (KIP-858). */

import type { NodeId, Uuid } from "../core/ids.ts";
import { ZERO_UUID } from "../core/bytes/uuid.ts";
import type { BrokerImage, PartitionImage } from "./image.ts";

/** `DirectoryId.UNASSIGNED`: the broker itself chooses the directory. */
export const UNASSIGNED_DIRECTORY = "AAAAAAAAAAAAAAAAAAAAAQ" as Uuid;
/** `DirectoryId.LOST`: the directory is known to be gone. */
export const LOST_DIRECTORY = "AAAAAAAAAAAAAAAAAAAAAg" as Uuid;
/** `DirectoryId.MIGRATING`: the broker has not reported the directory yet. */
const MIGRATING_DIRECTORY = ZERO_UUID;

/**
 * Returns true unless `directory` is known to be offline on `broker`. A broker of an old version reports no
 * directories, so its directories count as online. `LOST_DIRECTORY` is always offline.
 */
export function isDirectoryOnline(broker: BrokerImage, directory: Uuid): boolean {
  return isDirectoryIn(broker.logDirs, directory);
}

/**
 * Whether `directory` may be one of `logDirs`. Also true in two cases where the result is unknown:
 * - The directory is unassigned or migrating.
 * - `logDirs` is empty, because a broker of an old version does not report its directories.
 */
export function isDirectoryIn(logDirs: readonly Uuid[], directory: Uuid): boolean {
  if (directory === LOST_DIRECTORY) return false;
  return logDirs.length === 0 || directory === UNASSIGNED_DIRECTORY || directory === MIGRATING_DIRECTORY ||
    logDirs.includes(directory);
}

/**
 * Returns the directory for a new replica on `broker`. If the broker has exactly one usable directory, returns that
 * one. Otherwise returns a placeholder id, so that the broker chooses.
 */
export function directoryFor(broker: BrokerImage | undefined): Uuid {
  const usable = broker?.logDirs.filter((id) => !broker.cordonedLogDirs.includes(id)) ?? [];
  if (usable.length === 1) return usable[0]!;
  return usable.length === 0 ? MIGRATING_DIRECTORY : UNASSIGNED_DIRECTORY;
}

/** Returns whether all directories of a broker are cordoned (KIP-1066). Such a broker takes no new replicas. */
export function isCordoned({ logDirs, cordonedLogDirs }: BrokerImage): boolean {
  return logDirs.length > 0 && logDirs.every((id) => cordonedLogDirs.includes(id));
}

/** The directory of a partition's replica on a broker. */
export function directoryOf({ replicas, directories }: PartitionImage, id: NodeId): Uuid {
  return directories[replicas.indexOf(id)] ?? MIGRATING_DIRECTORY;
}
