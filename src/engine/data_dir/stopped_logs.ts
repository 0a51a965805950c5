/** Opens and appends to the logs of a stopped node, for commands that write to its directories. */

import { BrokerConfig } from "../../common/config/broker_config.ts";
import { silentLogger } from "../../common/core/logger.ts";
import type { AppendResult } from "../log/append/append_result.ts";
import { LogManager } from "../log/log_manager.ts";
import type { PartitionLog } from "../log/partition_log.ts";
import { DiskError } from "../../common/platform/disk.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { logManagerOptions } from "./log_options.ts";
import { LogReports } from "./log_reports.ts";

/** Opens the logs in these directories with default configs. Throws `DiskError`. */
export function openStoppedLogs(platform: Platform, directories: readonly string[]): Promise<LogManager> {
  const node = { platform, config: BrokerConfig.of({}) };
  const places = { logs: directories, missing: new Map() };
  const reports = new LogReports({ logger: silentLogger, clock: platform.clock });
  return LogManager.open(logManagerOptions(node, places, reports));
}

/**
 * Commits an append by advancing the high watermark, without waiting for replicas. Throws `DiskError` if the append was
 * rejected.
 */
export function commitAppend(log: PartitionLog, result: AppendResult): void {
  if (result.error !== null) {
    throw new DiskError("io", log.directory, `append to ${log.name}: ${result.message}`);
  }
  log.highWatermark = log.logEndOffset;
}
