/**
 * Applies retention to all logs of a node, except future replicas. The log manager calls `run` every
 * `log.retention.check.interval.ms`, and `runShares` every few seconds. A log's "share" is its size limit under
 * `log.retention.disk.percent` and the topic's `retention.disk.percent`.
 */

import { runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import { rangeText } from "../offset_range.ts";
import { parsePartitionDirectoryName } from "../files/file_names.ts";
import type { PartitionLog } from "../partition_log.ts";
import { diskShares } from "./disk_share.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import { readLastUse, SuspectJumpFiles } from "./last_use.ts";
import { enforceRetention } from "./retention.ts";
import { RetentionClock } from "./retention_clock.ts";

/**
 * The segment size is reduced so that at least this many segments fit into a log's disk space limit. Retention can then
 * remove whole segments, and need not copy any.
 */
const SEGMENTS_PER_SHARE = 8;
const MIN_SEGMENT_BYTES = 64 * 1024;

export class RetentionRunner {
  /** Returns the current `log.retention.disk.percent`, or null if there is no limit. */
  diskPercent: () => number | null = () => null;
  /** The clock that decides when records expire, locally and in remote storage. */
  readonly clock: RetentionClock;
  readonly #context: LogContext;
  readonly #directories: readonly LogDirectory[];
  readonly #clockFiles: SuspectJumpFiles;
  /** The count of config changes at which no log had a share; null if one has. */
  #unlimitedAt: number | null = null;

  constructor(context: LogContext, directories: readonly LogDirectory[]) {
    this.#context = context;
    this.#directories = directories;
    const lastUse = readLastUse(context.disk, directories);
    this.#clockFiles = new SuspectJumpFiles(context.disk, directories, lastUse);
    this.clock = new RetentionClock(
      context.clock,
      lastUse,
      (byMs) => context.report({ kind: "clock", log: "", byMs, message: describeJump(byMs) }),
    );
  }

  /** Enforces the retention of every log. */
  async run(): Promise<void> {
    await runSteps(this.#removeOld(), { loop: this.#context, what: "log: retention" });
    await this.runShares();
  }

  *#removeOld(): Steps<void> {
    for (const directory of this.#directories) {
      for (const log of [...directory.logs.values()]) {
        if (!log.isFuture) yield enforceRetention(log, this.clock);
        yield;
      }
    }
  }

  /**
   * Enforces retention by disk percentage: removes data from the largest logs that use more of the disk than they may.
   * Also limits their segment sizes, and detects and saves jumps of the wall clock.
   */
  async runShares(): Promise<void> {
    this.clock.look();
    await this.#clockFiles.update(this.clock);
    const { configChanges } = this.#context.activity;
    if (configChanges === this.#unlimitedAt && this.diskPercent() === null) return;
    this.#unlimitedAt = configChanges;
    for (const directory of this.#directories) await this.#shareDisk(directory);
  }

  /**
   * Returns the bytes that each log could keep if a percentage were changed: that of `topic`, or with "" that of the
   * node.
   */
  plannedShares(
    { topic, percent }: { readonly topic: string; readonly percent: number },
  ): Map<PartitionLog, number> {
    const nodePercent = topic === "" ? percent : this.diskPercent();
    return new Map(this.#directories.flatMap((directory) => {
      const logs = sharingLogs(directory);
      const percents = logs.map((log) =>
        topicOf(log) === topic ? percent : this.#ownPercent(log, topic === "")
      );
      const { shares } = this.#sharesOf(directory, { logs, percents, nodePercent });
      return logs.map((log, index) => [log, shares[index]!] as const);
    }));
  }

  /** A topic inherits the broker's percentage, so only another value is its own. */
  #ownPercent({ config }: PartitionLog, omitsInherited: boolean): number | null {
    return omitsInherited && config.retentionDiskPercent === this.diskPercent()
      ? null
      : config.retentionDiskPercent;
  }

  #sharesOf({ path }: LogDirectory, { logs, percents, nodePercent }: DiskLimits) {
    const { totalBytes } = this.#context.disk.space(path);
    const shares = diskShares(
      logs.map((log, index) => ({
        sizeBytes: log.sizeBytes,
        topic: topicOf(log),
        topicPercent: percents[index]!,
        isExempt: log.config.keepsDeadLetters,
      })),
      { totalBytes, percent: nodePercent },
    );
    return { totalBytes, shares };
  }

  async #shareDisk(directory: LogDirectory): Promise<void> {
    const logs = sharingLogs(directory);
    const nodePercent = this.diskPercent();
    const percents = logs.map((log) => this.#ownPercent(log, log.config.keepsDeadLetters));
    if (nodePercent === null && percents.every((percent) => percent === null)) {
      for (const log of logs) log.segmentBytesLimit = Infinity;
      return;
    }
    this.#unlimitedAt = null;
    const { totalBytes, shares } = this.#sharesOf(directory, { logs, percents, nodePercent });
    for (const [index, log] of logs.entries()) {
      const maxBytes = shares[index]!;
      const ofNode = log.config.keepsDeadLetters ? null : nodePercent;
      const percent = Math.min(ofNode ?? 100, percents[index] ?? 100);
      const shareBytes = Math.min(maxBytes, totalBytes * percent / 100);
      log.segmentBytesLimit = Math.max(MIN_SEGMENT_BYTES, Math.floor(shareBytes / SEGMENTS_PER_SHARE));
      if (log.sizeBytes <= maxBytes) continue;
      const from = log.logStartOffset;
      await enforceRetention(log, this.clock, { maxBytes });
      if (log.logStartOffset <= from) continue;
      const limits = [
        ...ofNode === null ? [] : [`log.retention.disk.percent=${ofNode}`],
        ...percents[index] === null || percents[index] === nodePercent
          ? []
          : [`retention.disk.percent=${percents[index]}`],
      ];
      const message =
        `deleted ${rangeText({ from, to: log.logStartOffset })} from this disk: the log may use ` +
        `${humanBytes(maxBytes)} under ${limits.join(" and ")}`;
      this.#context.report({ kind: "limited", log: log.name, message });
    }
  }
}

/** The logs of a directory, with the percentage of each one's topic. */
interface DiskLimits {
  readonly logs: readonly PartitionLog[];
  readonly percents: readonly (number | null)[];
  readonly nodePercent: number | null;
}

function sharingLogs({ logs }: LogDirectory): PartitionLog[] {
  return [...logs.values()].filter((log) =>
    log.offline === null && log.config.cleanupDelete && !log.isFuture
  );
}

function topicOf({ name }: PartitionLog): string {
  return parsePartitionDirectoryName(name)?.topic ?? name;
}

function describeJump(byMs: number): string {
  const hours = Math.round(byMs / 360_000) / 10;
  return `the clock jumped ${hours} h ahead, or this node was down that long; retention ignores the jump for ` +
    "one day, so that you can correct a wrong clock before records are deleted";
}
