/** Regular work on all logs of a node: flushes, rolls, checks of files, checkpoints, and the expiry of producers. */

import { runSteps } from "../../../common/core/work/runner.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { Clock } from "../../../common/platform/platform.ts";
import type { LogContext } from "../log_context.ts";
import type { CheckpointKind, LogDirectory } from "../log_directory.ts";
import type { PartitionLog } from "../partition_log.ts";
import type { OpenLogs } from "./open_logs.ts";
import type { LogScheduler } from "./scheduler.ts";

/** The interval of the check for logs that are due to be flushed or rolled, in milliseconds. */
const FLUSH_CHECK_INTERVAL_MS = 1000;
/** Idle logs are checked in rotation: each once in this many intervals, or less often if there are many logs. */
const IDLE_CHECK_TURNS = 15;
const MAX_IDLE_CHECKS = 10;
/** A log whose segments roll after at least this time counts as idle, so its rolls may be a few intervals late. */
const LONG_ROLL_MS = 86_400_000;
/** New records may stay unsynced until this many milliseconds have passed since the last flush of their log. */
const UNFLUSHED_MS = 60_000;

/** The intervals of the periodic log maintenance tasks. */
export interface UpkeepIntervals {
  /** `producer.id.expiration.check.interval.ms`; ten minutes by default. */
  readonly producerIdCheckIntervalMs?: number;
  /**
   * `log.flush.offset.checkpoint.interval.ms`, also used for the checkpoints of log start offsets; a minute by default.
   */
  readonly checkpointIntervalMs?: number;
  /**
   * After this many bytes of rolled segments have been synced, the recovery points are saved without waiting for
   * `checkpointIntervalMs`. Default: 256 MiB.
   */
  readonly checkpointBytes?: number;
  /** `replica.high.watermark.checkpoint.interval.ms`; 5 s by default. */
  readonly highWatermarkCheckpointIntervalMs?: number;
}

interface UpkeepParts {
  readonly context: LogContext;
  readonly logs: OpenLogs;
  readonly scheduler: LogScheduler;
}

/** Starts the upkeep of the open logs, which continues until the scheduler is stopped. */
export function startUpkeep(
  parts: UpkeepParts,
  directories: readonly LogDirectory[],
  intervals: UpkeepIntervals,
): void {
  const {
    checkpointIntervalMs = 60_000,
    checkpointBytes = 256 * 1024 * 1024,
    highWatermarkCheckpointIntervalMs = 5000,
    producerIdCheckIntervalMs = 600_000,
  } = intervals;
  const { context, logs, scheduler } = parts;
  const { activity, clock } = context;
  const checkpoint = (kind: CheckpointKind) => () => writeCheckpoints(directories, kind);
  const forEachLog = (task: (log: PartitionLog) => void) => async () => {
    await runSteps(eachLog(logs, task), { loop: context, what: "log: upkeep" });
  };
  const checkLogs = logChecker(parts);
  let savedChanges = -1;
  const saveChangedHighWatermarks = async () => {
    const changes = activity.highWatermarkChanges;
    if (changes !== savedChanges) await writeCheckpoints(directories, "highWatermarks");
    savedChanges = changes;
  };

  // After many writes, the recovery points are saved before the next regular checkpoint. A busy node writes tens of
  // gigabytes between two checkpoints, and crash recovery would have to read all of it.
  let savedBytes = 0;
  const saveRecoveryPointsEarly = async () => {
    if (activity.settledBytes - savedBytes < checkpointBytes) return;
    savedBytes = activity.settledBytes;
    await writeCheckpoints(directories, "recoveryPoints");
  };
  const expireProducers = forEachLog((log) =>
    log.expireProducers(clock.wallMs(), context.expiry.producerIdMs)
  );
  scheduler.every(highWatermarkCheckpointIntervalMs, saveChangedHighWatermarks);
  // Repairs change that checkpoint too.
  scheduler.every(
    Math.max(checkpointIntervalMs, highWatermarkCheckpointIntervalMs),
    checkpoint("highWatermarks"),
  );
  scheduler.every(checkpointIntervalMs, checkpoint("recoveryPoints"));
  scheduler.every(checkpointIntervalMs, () => saveLogStartOffsets(scheduler, directories), 0);
  scheduler.every(FLUSH_CHECK_INTERVAL_MS, async () => {
    await runSteps(checkLogs(), { loop: context, what: "log: upkeep" });
  });
  scheduler.every(FLUSH_CHECK_INTERVAL_MS, saveRecoveryPointsEarly);
  scheduler.every(checkpointIntervalMs, async () => {
    await flushOld(parts);
    for (const { journal } of directories) journal.checkpointInBackground();
  });
  scheduler.every(producerIdCheckIntervalMs, expireProducers);
}

/** Returns the steps of one check: all busy logs, and the next idle logs of the rotation. */
function logChecker(
  { context: { activity: { busyLogs }, clock }, logs }: UpkeepParts,
): () => PlainSteps<void> {
  const checkedEnds = new WeakMap<PartitionLog, number>();
  let waiting: string[] = [];
  let turn = 0;
  return function* () {
    if (turn++ % IDLE_CHECK_TURNS === 0 && waiting.length === 0) {
      waiting = Array.from(logs.values(), ({ name }) => name);
    }
    const idle = new Set(waiting.splice(-MAX_IDLE_CHECKS));
    for (const name of idle) busyLogs.add(name);
    for (const name of [...busyLogs]) {
      const log = logs.named(name);
      if (log === undefined || !hasDeadline(log)) busyLogs.delete(name);
      if (log === undefined) continue;
      log.rollIfOld();
      log.removeEmptiedSegment();
      if (log.flushedOffset < log.logEndOffset && unsyncedMs(log, clock) >= log.config.flushMs) {
        void log.flush();
      }
      if (idle.has(name) || checkedEnds.get(log) !== log.logEndOffset) log.checkFiles([log.active]);
      checkedEnds.set(log, log.logEndOffset);
      yield;
    }
  };
}

/** Whether a log must be flushed or rolled on time, even without new records. */
function hasDeadline({ flushedOffset, logEndOffset, config }: PartitionLog): boolean {
  const flushMs = flushedOffset < logEndOffset ? config.flushMs : Infinity;
  return Math.min(flushMs, config.segmentMs, config.maxCompactionLagMs) < LONG_ROLL_MS;
}

function* eachLog(logs: OpenLogs, task: (log: PartitionLog) => void): PlainSteps<void> {
  for (const log of logs.values()) {
    task(log);
    yield;
  }
}

/**
 * Flushes the logs whose last flush was a while ago, so that recovery has less data to scan after a power cut. Also
 * saves each log's list of segments (its inventory file) if it has changed.
 *
 * The logs are handled one at a time. That is fast enough: no client is waiting, and the operating system has already
 * written most of the data.
 */
async function flushOld({ context, logs, scheduler }: UpkeepParts): Promise<void> {
  for (const log of logs.values()) {
    if (scheduler.stopped) return;
    if (unsyncedMs(log, context.clock) >= UNFLUSHED_MS) await log.flush();
    if (!log.isBusy && log.inventory.isUnsaved) await scheduler.forLog(log, () => log.inventory.save());
  }
}

/**
 * Saves the log start offsets. A directory that is new, or that another program has used, is adopted first: its logs
 * save their inventories, so that later starts can treat a missing segment as data loss.
 */
async function saveLogStartOffsets(
  scheduler: LogScheduler,
  directories: readonly LogDirectory[],
): Promise<void> {
  await forEachDirectory(directories, async (directory) => {
    if (scheduler.stopped) return;
    if (!directory.isAdopted && directory.unopened.size === 0) {
      const unsaved = [...directory.logs.values()].filter((log) => log.inventory.isUnsaved);
      for (const log of unsaved) if (!log.isBusy) await scheduler.forLog(log, () => log.inventory.save());
      if (unsaved.every((log) => log.inventory.saved !== null || !log.inventory.isUnsaved)) directory.adopt();
    }
    if (scheduler.stopped) return;
    await directory.writeCheckpoint("logStartOffsets");
  });
}

/** Saves a checkpoint file of every directory, in order. Throws DiskError. */
export async function writeCheckpoints(
  directories: Iterable<LogDirectory>,
  kind: CheckpointKind,
): Promise<void> {
  await forEachDirectory(directories, (directory) => directory.writeCheckpoint(kind));
}

/** Runs `task` for every directory, even if a disk fails. Throws the first DiskError at the end. */
async function forEachDirectory(
  directories: Iterable<LogDirectory>,
  task: (directory: LogDirectory) => Promise<void>,
): Promise<void> {
  let failure: DiskError | null = null;
  for (const directory of directories) {
    try {
      await task(directory);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      failure ??= error;
    }
  }
  if (failure !== null) throw failure;
}

/** The time since the last sync of a log; -1 if its segments have no unsynced records, or if it is offline. */
function unsyncedMs(log: PartitionLog, clock: Clock): number {
  if (log.offline !== null || log.flusher.syncedOffset >= log.logEndOffset) return -1;
  return clock.monotonicMs() - log.flusher.lastSyncMs;
}
