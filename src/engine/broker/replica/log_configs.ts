/** Converts configs to the settings of the log layer. */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import type { TopicConfig } from "../../../common/config/table.ts";
import type { LogConfig } from "../../log/log_config.ts";
import { keepsDeadLetters } from "../../../common/config/changes/disk_losses.ts";
import { absolutePathOn, type Disk } from "../../../common/platform/disk.ts";

export function logConfigOf(topic: TopicConfig): LogConfig {
  let config = known.get(topic);
  if (config === undefined) known.set(topic, config = translate(topic));
  return config;
}

/** Caches the log config of each topic config, because thousands of topics may share one config object. */
const known = new WeakMap<TopicConfig, LogConfig>();

function translate(topic: TopicConfig): LogConfig {
  return {
    segmentBytes: topic["segment.bytes"],
    segmentMs: topic["segment.ms"],
    segmentJitterMs: topic["segment.jitter.ms"],
    segmentIndexBytes: topic["segment.index.bytes"],
    indexIntervalBytes: topic["index.interval.bytes"],
    maxMessageBytes: topic["max.message.bytes"],
    maxDecompressedMessageBytes: topic["max.decompressed.message.bytes"],
    maxDecompressedBatchBytes: topic["max.decompressed.batch.bytes"],
    flushMessages: topic["flush.messages"],
    flushMs: topic["flush.ms"],
    messageTimestampType: topic["message.timestamp.type"],
    messageTimestampBeforeMaxMs: topic["message.timestamp.before.max.ms"],
    messageTimestampAfterMaxMs: topic["message.timestamp.after.max.ms"],
    cleanupDelete: topic["cleanup.policy"].includes("delete"),
    cleanupCompact: topic["cleanup.policy"].includes("compact"),
    minCleanableDirtyRatio: topic["min.cleanable.dirty.ratio"],
    minCompactionLagMs: topic["min.compaction.lag.ms"],
    maxCompactionLagMs: topic["max.compaction.lag.ms"],
    deleteRetentionMs: topic["delete.retention.ms"],
    ...retentionOf(topic),
    retainedFromMs: 0,
    retentionDiskPercent: percentOrNull(topic["retention.disk.percent"]),
    keepsDeadLetters: keepsDeadLetters((name) => String(topic[name])),
    fileDeleteDelayMs: topic["file.delete.delay.ms"],
  };
}

/**
 * Converts a topic's retention configs. With tiered storage, `local.retention.*` limits the local log; the value -2
 * means the same limit as `retention.*`.
 */
function retentionOf(
  topic: TopicConfig,
): Pick<LogConfig, "retentionMs" | "retentionBytes" | "tier" | "deletesStored"> {
  const retentionMs = topic["retention.ms"];
  const retentionBytes = topic["retention.bytes"];
  if (!topic["remote.storage.enable"]) {
    return { retentionMs, retentionBytes, tier: null, deletesStored: topic["remote.log.delete.on.disable"] };
  }
  const localMs = insteadOf(-2, topic["local.retention.ms"], retentionMs);
  const localBytes = insteadOf(-2, topic["local.retention.bytes"], retentionBytes);
  const isKept = !topic["cleanup.policy"].includes("delete");
  return {
    retentionMs: localMs,
    retentionBytes: localBytes,
    deletesStored: false,
    tier: {
      retentionMs: isKept ? -1 : retentionMs,
      retentionBytes: isKept ? -1 : retentionBytes,
      isCopyDisabled: topic["remote.log.copy.disable"],
      copyLagMs: insteadOf(-1, topic["remote.copy.lag.ms"], insteadOf(-1, localMs, Infinity)),
      copyLagBytes: insteadOf(-1, topic["remote.copy.lag.bytes"], insteadOf(-1, localBytes, Infinity)),
    },
  };
}

/** Returns `other` if `value` equals the sentinel `sign`, otherwise `value`. */
function insteadOf(sign: number, value: number, other: number): number {
  return value === sign ? other : value;
}

/** Whether a log directory takes no new replicas (KIP-1066). The config may name it by a relative or absolute path. */
export function isCordoned(config: BrokerConfig, directory: string, disk: Disk): boolean {
  return config.get("cordoned.log.dirs").some((one) =>
    one === "*" || absolutePathOn(disk, one) === absolutePathOn(disk, directory)
  );
}

/** Converts a percentage config to a number, or to null for -1 (no limit). */
export function percentOrNull(percent: number): number | null {
  return percent < 0 ? null : percent;
}
