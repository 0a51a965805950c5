/** Divides the system's limit of open files between connections and logs. */

import type { Logger } from "../common/core/logger.ts";
import type { NodeFinding } from "../common/metrics/samples.ts";
import type { Disk } from "../common/platform/disk.ts";

/**
 * The recommended minimum of the open-file limit. Below it, a few thousand partitions and clients compete for file
 * descriptors.
 */
const RECOMMENDED_FILES = 4096;
/** The fraction of the open-file limit that connections may not use, so that it stays available for partition logs. */
const RESERVED_SHARE = 1 / 8;

/**
 * Returns the maximum number of connections, chosen so that enough files remain for the logs. There is no maximum if
 * the system's limit is unknown.
 */
export function connectionsWithin({ openFilesLimit = 0 }: Pick<Disk, "openFilesLimit">): number {
  return openFilesLimit === 0 ? Infinity : Math.floor(openFilesLimit * (1 - RESERVED_SHARE));
}

/** Idle HTTP connections are closed when more than this fraction of the open-file limit is in use. */
const CROWDED_SHARE = 3 / 4;
/**
 * Limits the spare file descriptors that are kept for partition logs. `files` is the maximum number, and `share` is the
 * maximum fraction of the open-file limit.
 */
const RESERVED_FOR_LOGS = { files: 64, share: 1 / 16 };

/**
 * Returns true if most file descriptors are in use; the HTTP server must then close idle connections. As a side effect,
 * refills the spare descriptors that are kept for partition logs.
 */
export function isCrowded(disk: Pick<Disk, "openFilesLimit" | "reserveDescriptors">): boolean {
  const { openFilesLimit = 0 } = disk;
  if (openFilesLimit === 0) return false;
  const spare = Math.min(RESERVED_FOR_LOGS.files, Math.floor(openFilesLimit * RESERVED_FOR_LOGS.share));
  return (disk.reserveDescriptors?.(spare) ?? 0) >= openFilesLimit * CROWDED_SHARE;
}

/** Logs a warning if the open-file limit is low. */
export function warnOfFewFiles(disk: Pick<Disk, "openFilesLimit">, logger: Logger): void {
  const { openFilesLimit = 0 } = disk;
  if (openFilesLimit === 0 || openFilesLimit >= RECOMMENDED_FILES) return;
  const message =
    "the open file limit is low: with many partitions, files are reopened often and connections over the " +
    "limit are rejected. Raise it with ulimit -n, or LimitNOFILE= in systemd";
  logger.warn(message, { limit: openFilesLimit, connections: connectionsWithin(disk), wanted: 100_000 });
}

/** Reports the open-file limit to `sluice doctor`. */
export function openFilesFinding({ openFilesLimit = 0 }: Pick<Disk, "openFilesLimit">): NodeFinding {
  const check = "open files";
  if (openFilesLimit === 0) return { status: "note", check, detail: "the limit is unknown on this system" };
  const detail = `the limit is ${openFilesLimit}`;
  return openFilesLimit < RECOMMENDED_FILES
    ? { status: "note", check, detail: `${detail}; a broker needs ${RECOMMENDED_FILES} or more (ulimit -n)` }
    : { status: "ok", check, detail };
}
