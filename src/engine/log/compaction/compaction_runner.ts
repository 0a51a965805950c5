/**
 * Compacts the logs of a node one at a time, the highest dirty ratio first.
 *
 * The log manager calls `run` again `log.cleaner.backoff.ms` after each run. Future replicas and logs that await a
 * repair are skipped.
 */

import { ByteQuota } from "../../../common/core/work/byte_quota.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import { type Steps, waitFor } from "../../../common/core/work/steps.ts";
import { DiskError } from "../../../common/platform/disk.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import type { PartitionLog } from "../partition_log.ts";
import { heldFromCompaction } from "../retention/held_jobs.ts";
import { isAboutRemoved } from "../segments/segment.ts";
import { type CompactionResult, compactLog } from "./compaction.ts";
import { type CompactionPlan, dirtyRatio, isDue, planCompaction } from "./compaction_plan.ts";
import { COMPACTION } from "./retained_batch.ts";

/** The settings that may change while the node runs. */
export interface CompactionRunnerSettings {
  /** `log.cleaner.enable`; true by default. */
  readonly isEnabled?: boolean;
  /** `log.cleaner.backoff.ms`: the pause when there is nothing to do; 15 s by default. */
  readonly backoffMs?: number;
  /** `log.cleaner.dedupe.buffer.size`: the most memory for the map of keys; 128 MiB by default. */
  readonly mapBytes?: number;
  /** `log.cleaner.io.buffer.load.factor`; 0.9 by default. */
  readonly maxLoad?: number;
  /** `log.cleaner.io.buffer.size`; 512 KiB by default. */
  readonly ioBufferBytes?: number;
  /** `log.cleaner.io.max.bytes.per.second`; no limit by default. */
  readonly maxBytesPerSecond?: number;
  /** `log.cleaner.replica.wait.ms`; no limit by default. */
  readonly replicaWaitMs?: number;
  /** The size at which the output of a pass is split; by default the largest that the file format allows. */
  readonly maxSegmentBytes?: number;
}

/** Totals since the start, for metrics. */
export interface CompactionTotals {
  bytesRead: number;
  lastPassMs: number;
  /** The dirty ratio of the dirtiest log at the last check; from 0 to 1. */
  maxDirtyRatio: number;
  /** The longest time by which a log had exceeded `max.compaction.lag.ms` at the last check. */
  maxOverdueMs: number;
  /** The size of the output of the last pass, as a fraction of its input. */
  lastRecopyRatio: number;
  /** The fraction of `log.cleaner.dedupe.buffer.size` that the keys of the last pass took. */
  lastMapUse: number;
}

interface LogInDirectory {
  readonly log: PartitionLog;
  readonly directory: LogDirectory;
}

/** A log that should be compacted. */
interface Candidate extends LogInDirectory {
  readonly ratio: number;
}

/** Turns the plan of a log into the plan of the next pass; null for no pass. */
type ChoosePass = (plan: CompactionPlan) => CompactionPlan | null;

const DEFAULT_BACKOFF_MS = 15_000;
const DEFAULT_MAP_BYTES = 128 * 1024 * 1024;

export class CompactionRunner {
  settings: CompactionRunnerSettings = {};
  readonly totals: CompactionTotals = {
    bytesRead: 0,
    lastPassMs: 0,
    maxDirtyRatio: 0,
    maxOverdueMs: 0,
    lastRecopyRatio: 0,
    lastMapUse: 0,
  };
  /** When the logs were last checked, on the monotonic clock. */
  checkedMs: number;
  readonly #context: LogContext;
  readonly #directories: readonly LogDirectory[];
  /**
   * The logs that could not be compacted because of corruption or a permanent disk error. Each log maps to the number
   * of repairs that it had when compaction failed. Compaction skips the log until it is repaired again or the node
   * restarts.
   */
  readonly #uncleanable = new Map<PartitionLog, number>();
  /** The disk error of each log whose last pass has failed. A temporary error is reported only once. */
  readonly #failures = new WeakMap<PartitionLog, string>();
  readonly #quota: ByteQuota;
  #running: Promise<void> | null = null;
  /** Passes run one at a time, so that none follows a plan that another has outdated. */
  readonly #passes = new LimitedRuns(1);
  #isStopped = false;

  constructor(context: LogContext, directories: readonly LogDirectory[]) {
    this.#context = context;
    this.checkedMs = context.clock.monotonicMs();
    this.#directories = directories;
    this.#quota = new ByteQuota(context.clock, () => this.settings.maxBytesPerSecond ?? Infinity);
  }

  get backoffMs(): number {
    return this.settings.backoffMs ?? DEFAULT_BACKOFF_MS;
  }

  /** How many logs are skipped after corruption or a permanent disk error. */
  get uncleanableCount(): number {
    return this.#uncleanable.size;
  }

  /** The logs that should be compacted but cannot be, each with the reason. */
  get stalled(): { readonly log: PartitionLog; readonly reason: string }[] {
    return this.#directories.flatMap(({ logs }) => [...logs.values()]).flatMap((log) => {
      const reason = log.integrity.needsRepair ? "the log awaits a repair" : this.#failures.get(log);
      return log.config.cleanupCompact && reason !== undefined ? [{ log, reason }] : [];
    });
  }

  /** Compacts until no due log makes progress. Concurrent calls share one run. */
  run(): Promise<void> {
    this.#running ??= this.#run().finally(() => this.#running = null);
    return this.#running;
  }

  /**
   * Compacts the closed segments of a log now, whatever its dirty ratio. Afterwards `log.firstDirtyOffset` tells how far
   * the log is compacted.
   */
  async compactNow(log: PartitionLog, directory: LogDirectory): Promise<void> {
    const whileDirty: ChoosePass = (plan) => plan.dirtyBytes > 0 ? plan : null;
    const endOffset = log.active.baseOffset;
    while (await this.#compact({ log, directory }, whileDirty) && log.firstDirtyOffset < endOffset);
    // Tombstones are removed only by a pass after the one that has set their delete horizon. A pass needs dirty data,
    // so the last compacted segment counts as dirty again.
    await this.#compact({ log, directory }, (plan) => {
      const last = log.segments.list.findLast(({ baseOffset }) => baseOffset < plan.firstUncleanableOffset);
      const isCompacted = last !== undefined && plan.firstDirtyOffset === plan.firstUncleanableOffset;
      return isCompacted
        ? { ...plan, firstDirtyOffset: Math.max(last.baseOffset, log.logStartOffset) }
        : null;
    });
  }

  /** Cancels running compaction, and resolves when it has stopped. Nothing is compacted after that. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#running;
    await this.#passes.run(() => Promise.resolve());
  }

  async #run(): Promise<void> {
    for (const [log, repairs] of this.#uncleanable) {
      if (log.closed || log.integrity.repairs !== repairs) this.#uncleanable.delete(log);
    }
    let hasProgress = true;
    while (hasProgress && this.#mayRun) {
      hasProgress = false;
      const due = await runSteps(this.#findDue(), { loop: this.#context, what: COMPACTION });
      for (const candidate of due) {
        if (!this.#mayRun) return;
        const ifDue: ChoosePass = (plan) => isDue(plan, candidate.log.config) ? plan : null;
        if (await this.#compact(candidate, ifDue)) hasProgress = true;
      }
    }
  }

  get #mayRun(): boolean {
    return !this.#isStopped && this.settings.isEnabled !== false;
  }

  /** Returns the logs that need compaction, highest dirty ratio first. */
  *#findDue(): Steps<Candidate[]> {
    const due: Candidate[] = [];
    let maxDirtyRatio = 0;
    let maxOverdueMs = 0;
    for (const directory of this.#directories) {
      for (const log of [...directory.logs.values()]) {
        if (log.isFuture || !this.#mayBeCompacted(log)) continue;
        yield;
        const plan = yield* waitFor(this.#attempt(log, () => this.#plan(log)));
        if (plan === null) continue;
        const ratio = dirtyRatio(plan);
        maxDirtyRatio = Math.max(maxDirtyRatio, ratio);
        maxOverdueMs = Math.max(maxOverdueMs, plan.overdueMs);
        if (isDue(plan, log.config)) due.push({ log, directory, ratio });
      }
    }
    this.totals.maxDirtyRatio = maxDirtyRatio;
    this.totals.maxOverdueMs = maxOverdueMs;
    this.checkedMs = this.#context.clock.monotonicMs();
    return due.sort((a, b) => b.ratio - a.ratio);
  }

  #mayBeCompacted(log: PartitionLog): boolean {
    return log.config.cleanupCompact && !log.isBusy && log.segments.count > 1 &&
      !this.#uncleanable.has(log) && !awaitsRepair(log);
  }

  #plan(log: PartitionLog, heldFrom?: number): Promise<CompactionPlan> {
    return planCompaction(log, this.#context.clock.wallMs(), heldFrom);
  }

  /** Compacts one log. Returns true if the pass made progress, so that another pass may follow without a back-off. */
  #compact(place: LogInDirectory, choose: ChoosePass): Promise<boolean> {
    return this.#passes.run(() => this.#runPass(place, choose));
  }

  async #runPass({ log, directory }: LogInDirectory, choose: ChoosePass): Promise<boolean> {
    if (!this.#mayRun || !this.#mayBeCompacted(log)) return false;
    // A segment that is closed meanwhile has not been searched for jobs.
    const { baseOffset } = log.active;
    const heldFrom = await this.#attempt(
      log,
      async () => (await heldFromCompaction(log))?.offset ?? baseOffset,
    );
    if (heldFrom === null || !this.#mayRun || !this.#mayBeCompacted(log)) return false;
    const before = log.firstDirtyOffset;
    const { repairs } = log.integrity;
    const startedMs = this.#context.clock.monotonicMs();
    const result = await this.#attempt(log, async () => {
      const plan = choose(await this.#plan(log, heldFrom));
      return plan === null ? null : await this.#compactAsPlanned(log, plan);
    });
    if (result === null) return false;
    this.#count(result, this.#context.clock.monotonicMs() - startedMs);
    if (result.outcome === "damaged") this.#uncleanable.set(log, repairs);
    if (result.outcome !== "done") return false;
    this.#failures.delete(log);
    this.#report(log, result);
    // A checkpoint that is ahead of the log's inventory file, which has the first dirty offset too, would mean that
    // another program has compacted the log.
    await this.#attempt(log, () => log.inventory.save());
    await directory.writeCheckpoint("cleanerOffsets");
    return log.firstDirtyOffset > before;
  }

  #compactAsPlanned(log: PartitionLog, plan: CompactionPlan): Promise<CompactionResult> {
    const { mapBytes = DEFAULT_MAP_BYTES, maxLoad, ioBufferBytes, replicaWaitMs, maxSegmentBytes } =
      this.settings;
    return compactLog(log, plan, {
      mapBytes,
      maxLoad,
      ioBufferBytes,
      replicaWaitMs,
      maxSegmentBytes,
      quota: this.#quota,
      isStopped: () => !this.#mayRun || log.closed || awaitsRepair(log),
    });
  }

  #count(result: CompactionResult, tookMs: number): void {
    const { totals } = this;
    totals.bytesRead += result.bytesRead;
    totals.lastPassMs = tookMs;
    totals.lastRecopyRatio = result.bytesAfter / Math.max(1, result.bytesBefore);
    totals.lastMapUse = result.mapUse;
  }

  #report(log: PartitionLog, { bytesBefore, bytesAfter, firstDirtyOffset }: CompactionResult): void {
    const message =
      `compacted ${log.name} up to offset ${firstDirtyOffset}: ${bytesBefore} bytes to ${bytesAfter}`;
    this.#context.report({ kind: "compacted", log: log.name, bytesBefore, bytesAfter, message });
  }

  /**
   * Runs a compaction task for `log`. Returns null if the task throws a DiskError, for example because the log was
   * closed. Such an error does not take the log offline, because clients can use the log without compaction.
   */
  async #attempt<T>(log: PartitionLog, task: () => Promise<T>): Promise<T | null> {
    try {
      return await task();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      if (!log.isBusy && !isAboutRemoved(error)) this.#onFailed(log, error);
      return null;
    }
  }

  #onFailed(log: PartitionLog, error: DiskError): void {
    const { isTransient } = error;
    if (isTransient && this.#failures.has(log)) return;
    this.#failures.set(log, error.message);
    if (!isTransient) this.#uncleanable.set(log, log.integrity.repairs);
    const message = isTransient
      ? `failed to compact ${log.name}, will retry: ${error.message}`
      : `stopped compacting ${log.name}: ${error.message}`;
    this.#context.report({ kind: "uncleanable", log: log.name, message });
  }
}

function awaitsRepair({ integrity }: PartitionLog): boolean {
  return integrity.needsRepair || integrity.stale !== null;
}
