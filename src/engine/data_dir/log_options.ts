/**
 * Converts a node's configs to the settings of its log manager, and starts the background tasks that depend on topic
 * configs.
 */

import { isCordoned, logConfigOf, percentOrNull } from "../broker/replica/log_configs.ts";
import { isInternalTopic } from "../../common/core/topic_names.ts";
import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { reserveOf } from "../../common/config/disk_reserve.ts";
import type { CompactionRunnerSettings } from "../log/compaction/compaction_runner.ts";
import type { LogManager, LogManagerOptions } from "../log/log_manager.ts";
import type { Platform } from "../../common/platform/platform.ts";
import { METADATA_TOPIC } from "../quorum/files/metadata_log.ts";
import type { NodeDirectories } from "./directories.ts";
import type { LogReports } from "./log_reports.ts";

export function logManagerOptions(
  node: { readonly platform: Platform; readonly config: BrokerConfig },
  { logs: directories, missing }: Pick<NodeDirectories, "logs" | "missing">,
  reports: LogReports,
): LogManagerOptions {
  const { platform, config } = node;
  // Uses the broker's defaults at first. The topic configs are known only after the metadata log is replayed.
  const defaults = logConfigOf(config.topic());
  return {
    platform,
    directories,
    missing: new Set(missing.keys()),
    configOf: () => defaults,
    // The controller manages the metadata log itself.
    isForeign: ({ topic }) => topic === METADATA_TOPIC,
    // After an unclean shutdown, internal topics are recovered first, because group and transaction coordinators need
    // them.
    checkLater: { isUrgent: isInternalTopic },
    isCordoned: (directory) => isCordoned(config, directory, platform.disk),
    lock: false,
    report: (event) => reports.take(event),
    producerIdCheckIntervalMs: config.get("producer.id.expiration.check.interval.ms"),
    // A dynamic config may keep producers longer than the static one, so none expires before `startCleaning`.
    producerIdExpirationMs: Infinity,
    checkpointIntervalMs: config.get("log.flush.offset.checkpoint.interval.ms"),
    highWatermarkCheckpointIntervalMs: config.get("replica.high.watermark.checkpoint.interval.ms"),
  };
}

/**
 * Starts retention, compaction, scrubbing (background checksum verification) and the expiry of producers, and applies
 * later config changes. Call it once every log has the configs of its topic.
 */
export function startCleaning(logs: LogManager, config: BrokerConfig): void {
  logs.context.expiry.splits.reserveOf = (total) => reserveOf(config.get("log.reserved.disk.bytes"), total);
  logs.startRetention({
    checkIntervalMs: config.get("log.retention.check.interval.ms"),
    firstCheckMs: config.get("log.initial.task.delay.ms"),
    diskPercent: () => percentOrNull(config.get("log.retention.disk.percent")),
  });
  logs.startCompaction(compactionSettings(config));
  logs.startScrubbing(() => config.get("log.scrub.interval.ms"));
  const apply = () => {
    logs.compaction.settings = compactionSettings(config);
    for (const { writeBack } of logs.directories) writeBack.isEnabled = config.get("log.write.back.enable");
    logs.context.expiry.producerIdMs = config.get("producer.id.expiration.ms");
  };
  apply();
  config.onChange(apply);
}

/** The current compaction settings. */
export function compactionSettings(config: BrokerConfig): CompactionRunnerSettings {
  return {
    isEnabled: config.get("log.cleaner.enable"),
    backoffMs: config.get("log.cleaner.backoff.ms"),
    replicaWaitMs: config.get("log.cleaner.replica.wait.ms"),
    mapBytes: config.get("log.cleaner.dedupe.buffer.size"),
    maxLoad: config.get("log.cleaner.io.buffer.load.factor"),
    ioBufferBytes: config.get("log.cleaner.io.buffer.size"),
    maxBytesPerSecond: config.get("log.cleaner.io.max.bytes.per.second"),
  };
}
