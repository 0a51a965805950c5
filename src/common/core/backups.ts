/** The configs in which backups and restores leave their state in a cluster. */

import type { LeaderEpoch } from "./ids.ts";

/** Cluster-wide configs, in Unix milliseconds. */
export const BackupConfig = {
  lastMs: "backup.last.time.ms",
  /** Backups count as stopped once this time has passed. */
  dueMs: "backup.due.time.ms",
} as const;

/** Unless their interval is known, backups count as stopped no sooner than this, so that a daily job raises no alarm. */
export const MIN_DUE_MS = 26 * 3_600_000;

export const isOverdue = (dueMs: number, nowMs: number): boolean => dueMs > 0 && nowMs >= dueMs;

/** Topic configs. */
export const RestoreConfig = { isRunning: "restore.running", timeMs: "restore.time.ms" } as const;

const MS_PER_LEADER_EPOCH = 2_000;

/**
 * The leader epoch for the first new records of a restored partition. It follows the clock, so it is above all epochs of
 * the original and of earlier restores. A consumer that has read beyond the restored records then finds out where the
 * log diverges (KIP-320).
 */
export function epochAfterRestore(lastEpoch: number, wallMs: number): LeaderEpoch {
  return Math.max(lastEpoch + 1, Math.floor(wallMs / MS_PER_LEADER_EPOCH)) as LeaderEpoch;
}
