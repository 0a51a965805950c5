/**
 * Writes the events of partition logs to the server log. Each event gets one line, except that repeated disk failures
 * and deletions by retention are rate-limited. Recoveries are also added up for one summary line.
 */

import type { Logger } from "../../common/core/logger.ts";
import { WarningLimiter, type WarningLimiterParts } from "../../common/core/warning_limiter.ts";
import type { LogEvent } from "../log/log_context.ts";
import { EventLog } from "../../common/core/event_log.ts";
import { parsePartitionDirectoryName } from "../log/files/file_names.ts";

const DAY_MS = 24 * 3_600_000;
/** Checkpoints are retried every few seconds, so a full disk fails the same operation again and again. */
const FAILURE_REPEAT_MS = 300_000;

export class LogReports {
  readonly #logger: Logger;
  readonly #failures: WarningLimiter;
  readonly #deletions: EventLog;
  /** The number of logs that still await recovery after an unclean shutdown. */
  #unchecked = 0;
  #recovered = 0;
  #scannedBytes = 0;

  constructor(parts: WarningLimiterParts) {
    this.#logger = parts.logger;
    this.#deletions = new EventLog(parts);
    this.#failures = new WarningLimiter(parts, { repeatMs: FAILURE_REPEAT_MS, logsNewReason: true });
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
      const failure = { path: event.log, reason: event.message };
      return this.#failures.warn("a disk operation failed", failure, { key: event.log, level: "error" });
    }
    if (event.kind === "expired") {
      const { topic = event.log, partition } = parsePartitionDirectoryName(event.log) ?? {};
      return this.#deletions.info(
        "retention deleted records",
        { topic, partition, reason: event.message },
        { subject: topic },
      );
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
    if (event.cutBytes === 0) return this.#logger.debug("recovered a log", fields);
    if (event.wasUnsynced) {
      return this.#logger.info("log recovery removed writes that a power failure had interrupted", fields);
    }
    this.#logger.warn(
      "log recovery removed incomplete or damaged data from the end of a log; the records in that data " +
        "are lost on this replica",
      fields,
    );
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
