/** Converts a node's configs to the settings of its log manager. */

import { isCordoned, logConfigOf, percentOrNull } from "../broker/replica/log_configs.ts";
import { isInternalTopic } from "../core/topic_names.ts";
import type { BrokerConfig } from "../config/broker_config.ts";
import type { Logger } from "../core/logger.ts";
import type { CompactionRunnerSettings } from "../log/compaction/compaction_runner.ts";
import type { LogManager, LogManagerOptions } from "../log/log_manager.ts";
import type { LogEvent } from "../log/log_context.ts";
import type { Platform } from "../platform/platform.ts";
import { METADATA_TOPIC } from "../quorum/files/metadata_log.ts";
import type { NodeDirectories } from "./directories.ts";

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
    isCordoned: (directory) => isCordoned(config, directory),
    lock: false,
    report: (event) => reports.take(event),
    producerIdCheckIntervalMs: config.get("producer.id.expiration.check.interval.ms"),
    // A dynamic config may keep producers longer than the static one, so none expires before `startCleaning`.
    producerIdExpirationMs: Infinity,
    checkpointIntervalMs: config.get("log.flush.offset.checkpoint.interval.ms"),
    highWatermarkCheckpointIntervalMs: config.get("replica.high.watermark.checkpoint.interval.ms"),
  };
}

/** Starts retention, compaction and the expiry of producers. Call it once every log has the configs of its topic. */
export function startCleaning(logs: LogManager, config: BrokerConfig): void {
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
    logs.context.producerIdExpirationMs = config.get("producer.id.expiration.ms");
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

const DAY_MS = 24 * 3_600_000;

/** Logs the events of partition logs for operators: important events one by one, the others as a summary. */
export class LogReports {
  readonly #logger: Logger;
  /** The number of logs that still await recovery after an unclean shutdown. */
  #unchecked = 0;
  #recovered = 0;
  #scannedBytes = 0;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  take(event: LogEvent): void {
    if (event.kind === "unchecked") return this.#onUnchecked(event.logs, event.bytes);
    if (event.kind === "clock") return this.#logger[event.byMs < DAY_MS ? "info" : "warn"](event.message);
    const fields = { log: event.log, reason: event.message };
    if (event.kind === "offline") return this.#logger.error("a log is offline", fields);
    if (event.kind === "damaged") return this.#logger.error("a log is damaged", fields);
    if (event.kind === "repaired") return this.#logger.warn("repaired a log", fields);
    if (event.kind === "extended") return this.#logger.info("caught up before leading", fields);
    if (event.kind === "restored") return this.#logger.info("found lost records again", fields);
    if (event.kind === "stale") return this.#logger.warn("copying a compacted log again", fields);
    if (event.kind === "lost") return this.#logger.error("a log has permanently lost records", fields);
    if (event.kind === "uncleanable") return this.#logger.warn("a log cannot be compacted", fields);
    if (event.kind === "compacted") return this.#logger.debug("compacted a log", fields);
    if (event.kind === "unflushed") {
      return this.#logger.warn(
        "the node stopped before all logs were flushed; it will recover them at the next start",
        fields,
      );
    }
    if (event.kind === "moved") {
      return this.#logger.warn("moved a log, but failed to delete its old files", fields);
    }
    if (event.kind === "unused") return this.#logger.warn("a directory of a log is not used", fields);
    if (event.kind === "failed") {
      return this.#logger.error("a disk operation failed", { path: event.log, reason: event.message });
    }
    if (event.kind === "limited") return this.#logger.info("a log exceeded its share of the disk", fields);
    if (event.kind === "shortened") {
      return this.#logger.warn("the new leader of a partition keeps fewer records", fields);
    }
    if (event.kind === "rebuilt") {
      return this.#logger.warn(
        "a log's index, checkpoint or producer snapshot was unusable, so it was rebuilt or ignored",
        fields,
      );
    }
    this.#recovered++;
    this.#scannedBytes += event.scannedBytes;
    if (event.cutBytes === 0) this.#logger.debug("recovered a log", fields);
    else {this.#logger.warn(
        "log recovery removed incomplete or damaged data from the end of a log; the records in that data " +
          "are lost on this replica",
        fields,
      );}
  }

  #onUnchecked(logs: number, bytes: number): void {
    this.#unchecked = logs;
    if (logs === 0) return this.onOpened();
    this.#logger.info("checking logs after an unclean shutdown; each log is available once it is checked", {
      logs,
      bytes,
    });
  }

  /** Logs a summary of the recovery, once no log is waiting for recovery. Logs nothing after a clean shutdown. */
  onOpened(): void {
    if (this.#recovered === 0 || this.#unchecked > 0) return;
    const fields = { logs: this.#recovered, verifiedBytes: this.#scannedBytes };
    this.#logger.info("recovered logs after an unclean shutdown", fields);
    this.#recovered = this.#scannedBytes = 0;
  }
}
