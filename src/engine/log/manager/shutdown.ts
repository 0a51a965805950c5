/** Closes the logs of a node so that the next start has nothing to recover. */

import { DiskError } from "../../../common/platform/disk.ts";
import { within } from "../../../common/platform/time/within.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { PartitionLog } from "../partition_log.ts";

const CLOSED_AT_ONCE = 16;
/** From this number of logs on, shutdown saves time by letting up to `CLOSED_TOGETHER` logs share one sync. */
const SHARED_SYNC_LOGS = 200;
const CLOSED_TOGETHER = 1024;

/** How logs are closed. */
export interface ShutdownOptions {
  /** The broker epoch to write into the clean-shutdown marker (KIP-966). The default, -1, means unknown. */
  readonly brokerEpoch?: number;
  /**
   * The timeout for closing, in milliseconds. Logs that are not closed by then stay as they are, and the next start
   * recovers them.
   */
  readonly withinMs?: number;
  /** True if the directories are deleted right after the shutdown, so that nothing needs to be saved. */
  readonly isTemporary?: boolean;
}

/**
 * Closes the logs of the directories and saves their checkpoints. A directory whose logs could all be closed gets the
 * clean-shutdown marker. Disk failures are reported. The timeout counts from `sinceMs`, in monotonic milliseconds.
 */
export async function closeDirectories(
  context: LogContext,
  directories: Iterable<LogDirectory>,
  { brokerEpoch = -1, withinMs = Infinity, sinceMs }: ShutdownOptions & { readonly sinceMs: number },
): Promise<void> {
  const { clock, pool, report } = context;
  const endMs = sinceMs + withinMs;
  const all = [...directories];
  const together = Math.min(CLOSED_TOGETHER, pool.maxAtOnce);
  const areTogether = await syncTogether(context, all, { endMs, atOnce: together });
  const atOnce = areTogether ? together : Math.min(CLOSED_AT_ONCE, together);
  for (const directory of all) {
    const isOver = () => {
      // A log that is abandoned would otherwise still sync the segment that has entries.
      if (clock.monotonicMs() >= endMs) directory.journal.stop();
      return clock.monotonicMs() >= endMs;
    };
    const { isClean, late } = await closeAll(directory.logs.values(), { atOnce, isOver });
    if (late > 0) {
      const message = `${late} logs were not flushed within ${withinMs} ms`;
      report({ kind: "unflushed", log: directory.path, message });
    }
    const isComplete = isClean && directory.unopened.size === 0;
    if (isComplete) directory.adopt();
    try {
      await directory.journal.close();
      await directory.writeCheckpoint("recoveryPoints");
      await directory.writeCheckpoint("logStartOffsets");
      await directory.writeCheckpoint("highWatermarks");
      // Logs that were never opened still need recovery. In that case no clean-shutdown marker is written, so that the
      // next start recovers them.
      if (isComplete) await directory.writeCleanShutdownMarker(brokerEpoch);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      report({ kind: "failed", log: directory.path, message: error.message });
    }
  }
}

/**
 * Calls `Disk.syncTogether`, after which one sync covers the files of many logs. Returns false if there are too few
 * logs to benefit, or if the disk cannot enable this by `endMs`.
 */
async function syncTogether(
  { clock, disk, timers }: LogContext,
  directories: readonly LogDirectory[],
  { endMs, atOnce }: { readonly endMs: number; readonly atOnce: number },
): Promise<boolean> {
  const count = directories.reduce((sum, { logs }) => sum + logs.size, 0);
  if (count < SHARED_SYNC_LOGS || disk.syncTogether === undefined) return false;
  const paths = directories.map(({ path }) => path);
  return await within(timers, endMs - clock.monotonicMs(), disk.syncTogether(paths, atOnce)) ?? false;
}

/**
 * Closes logs, several at a time so that their syncs overlap. Stops once `isOver` returns true. `isClean` is true if
 * all logs were closed cleanly. `late` counts the logs that were closed without a flush after the timeout.
 */
async function closeAll(
  logs: Iterable<PartitionLog>,
  { atOnce, isOver }: { readonly atOnce: number; readonly isOver: () => boolean },
): Promise<{ readonly isClean: boolean; readonly late: number }> {
  const waiting = logs[Symbol.iterator]();
  let isClean = true;
  let late = 0;
  const closeNext = async () => {
    for (let next = waiting.next(); next.done !== true; next = waiting.next()) {
      if (isOver()) {
        next.value.abandon();
        late++;
      } else isClean = await next.value.close() && isClean;
    }
  };
  await Promise.all(Array.from({ length: atOnce }, closeNext));
  return { isClean: isClean && late === 0, late };
}
