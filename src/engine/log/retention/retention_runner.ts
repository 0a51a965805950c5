/**
 * Applies retention to all logs of a node, except future replicas. The log manager calls `run` every
 * `log.retention.check.interval.ms`, and `runShares` every few seconds. A log's "share" is its size limit under
 * `log.retention.disk.percent` and the topic's `retention.disk.percent`.
 */

import { fairCap } from "../../../common/core/collections/lists.ts";
import { humanBytes } from "../../../common/core/text/amounts.ts";
import { runSteps } from "../../../common/core/work/runner.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import { parsePartitionDirectoryName } from "../files/file_names.ts";
import type { LogContext } from "../log_context.ts";
import type { LogDirectory } from "../log_directory.ts";
import { rangeText } from "../offset_range.ts";
import type { PartitionLog } from "../partition_log.ts";
import { readLastUse, SuspectJumpFiles } from "./last_use.ts";
import { enforceRetention } from "./retention.ts";
import { RetentionClock } from "./retention_clock.ts";
import { segmentBytesUnder } from "./segment_limits.ts";

/**
 * Logs get shares only while they exceed a limit together, and retention keeps them just below it. So their segment
 * sizes are limited already when they use this fraction of the limit.
 */
const NEAR_LIMIT = 0.75;

export class RetentionRunner {
  /** Returns the current `log.retention.disk.percent`, or null if there is no limit. */
  diskPercent: () => number | null = () => null;
  /** The clock that decides when records expire, locally and in tiered storage. */
  readonly clock: RetentionClock;
  readonly #context: LogContext;
  readonly #directories: readonly LogDirectory[];
  readonly #clockFiles: SuspectJumpFiles;
  /**
   * The value of `activity.configChanges` when no log had a disk limit; null if one has. It lets a check be skipped.
   */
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
   * Returns the bytes that each log with a share may keep. `change` is a planned percentage: that of `topic`, or with ""
   * that of the node.
   */
  plannedShares(
    change: { readonly topic: string; readonly percent: number } | null,
  ): Map<PartitionLog, number> {
    const isOfNode = change?.topic === "";
    const nodePercent = isOfNode ? change.percent : this.diskPercent();
    return new Map(this.#directories.flatMap((directory) => {
      const logs = sharingLogs(directory);
      const percents = logs.map((log) =>
        topicOf(log) === change?.topic
          ? change.percent
          : this.#ownPercent(log, isOfNode || log.config.keepsDeadLetters)
      );
      if (nodePercent === null && percents.every((percent) => percent === null)) return [];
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

  #sharesOf({ path }: LogDirectory, { logs, percents, nodePercent }: DiskLimits, part = 1) {
    const { totalBytes } = this.#context.disk.space(path);
    const shares = diskShares(
      logs.map((log, index) => ({
        sizeBytes: log.sizeBytes,
        topic: topicOf(log),
        topicPercent: percents[index]!,
        isExempt: log.config.keepsDeadLetters,
      })),
      { totalBytes: totalBytes * part, percent: nodePercent },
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
    const { shares: nearShares } = this.#sharesOf(directory, { logs, percents, nodePercent }, NEAR_LIMIT);
    for (const [index, log] of logs.entries()) {
      const maxBytes = shares[index]!;
      const ofNode = log.config.keepsDeadLetters ? null : nodePercent;
      const percent = Math.min(ofNode ?? 100, percents[index] ?? 100);
      const shareBytes = Math.min(maxBytes, nearShares[index]! / NEAR_LIMIT, totalBytes * percent / 100);
      log.segmentBytesLimit = segmentBytesUnder(shareBytes);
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

// Divides a percentage of a disk among the logs on that disk (`retention.disk.percent`). Each log gets an equal share.
// The space that small logs do not use goes to the larger logs. When a partition is added, only the largest logs have
// to shrink.

/** A log that shares the space of one disk with other logs. */
interface SharedLog {
  readonly sizeBytes: number;
  readonly topic: string;
  /** The `retention.disk.percent` of the log's topic; null if the topic has no such limit. */
  readonly topicPercent: number | null;
  /** Whether the limit of the whole disk neither counts nor shrinks this log. */
  readonly isExempt?: boolean;
}

/**
 * Returns the size limit in bytes of each log on one disk, in the order of `logs`; Infinity for a log without a limit.
 *
 * The limits keep all logs together within `disk.percent` of the disk, and the logs of each topic within that topic's
 * percentage.
 */
export function diskShares(
  logs: readonly SharedLog[],
  disk: { readonly totalBytes: number; readonly percent: number | null },
): number[] {
  const budgetOf = (percent: number) => disk.totalBytes * percent / 100;
  const nodeCap = disk.percent === null
    ? Infinity
    : fairCap(logs.filter((log) => !log.isExempt).map((log) => log.sizeBytes), budgetOf(disk.percent));
  const topicCaps = new Map<string, number>();
  for (const { topic, topicPercent } of logs) {
    if (topicPercent === null || topicCaps.has(topic)) continue;
    const sizes = logs.filter((log) => log.topic === topic).map((log) => log.sizeBytes);
    topicCaps.set(topic, fairCap(sizes, budgetOf(topicPercent)));
  }
  return logs.map(({ topic, isExempt }) =>
    Math.min(isExempt ? Infinity : nodeCap, topicCaps.get(topic) ?? Infinity)
  );
}
