/** The metrics of compaction and deletion. */

import { sum } from "../../../common/core/collections/lists.ts";
import type { LogManager } from "../../log/log_manager.ts";
import { counter, gauge, type Metrics } from "../../../common/metrics/catalog.ts";

interface CleanerView {
  readonly broker: { readonly replicas: { readonly logs: LogManager } } | null;
}

function ofLogs(read: (logs: LogManager) => number): (view: CleanerView) => number {
  return ({ broker }) => broker === null ? 0 : read(broker.replicas.logs);
}

export const cleanerMetrics: Metrics<CleanerView> = [
  gauge("sluice_cleaner_max_dirty_ratio", {
    help:
      "The uncompacted fraction of the dirtiest log at the last check, from 0 to 1. Records that are too new to compact, or follow an open transaction, do not count.",
    read: ofLogs(({ compaction }) => compaction.totals.maxDirtyRatio),
    jmx: "kafka.log:type=LogCleanerManager,name=max-dirty-percent",
  }),
  gauge("sluice_cleaner_uncleanable_partitions", {
    help: "Logs that cannot be compacted, because of corruption or a disk error.",
    read: ofLogs(({ compaction }) => compaction.stalled.length),
    jmx: "kafka.log:type=LogCleanerManager,name=uncleanable-partitions-count",
  }),
  gauge("sluice_cleaner_uncleanable_bytes", {
    help: "The size of the logs that cannot be compacted.",
    read: ofLogs(({ compaction }) => sum(compaction.stalled.map(({ log }) => log.segments.sizeBytes))),
    jmx: "kafka.log:type=LogCleanerManager,name=uncleanable-bytes",
  }),
  gauge("sluice_cleaner_since_last_run_seconds", {
    help: "The time since the cleaner last looked for logs to compact.",
    read: ofLogs(({ compaction, context }) => (context.clock.monotonicMs() - compaction.checkedMs) / 1000),
    jmx: "kafka.log:type=LogCleanerManager,name=time-since-last-run-ms",
  }),
  gauge("sluice_cleaner_max_compaction_delay_seconds", {
    help: "The longest time by which a log had exceeded max.compaction.lag.ms at the last check.",
    read: ofLogs(({ compaction }) => compaction.totals.maxOverdueMs / 1000),
    jmx: "kafka.log:type=LogCleaner,name=max-compaction-delay-secs",
  }),
  gauge("sluice_cleaner_last_pass_seconds", {
    help: "The duration of the last compaction pass.",
    read: ofLogs(({ compaction }) => compaction.totals.lastPassMs / 1000),
    jmx: "kafka.log:type=LogCleaner,name=max-clean-time-secs",
  }),
  gauge("sluice_cleaner_recopy_ratio", {
    help: "The output of the last compaction pass, as a fraction of its input.",
    read: ofLogs(({ compaction }) => compaction.totals.lastRecopyRatio),
    jmx: "kafka.log:type=LogCleaner,name=cleaner-recopy-percent",
  }),
  gauge("sluice_cleaner_buffer_utilization_ratio", {
    help: "The fraction of log.cleaner.dedupe.buffer.size that the last compaction pass filled.",
    read: ofLogs(({ compaction }) => compaction.totals.lastMapUse),
    jmx: "kafka.log:type=LogCleaner,name=max-buffer-utilization-percent",
  }),
  counter("sluice_cleaner_read_bytes_total", {
    help: "Bytes that compaction has read.",
    read: ofLogs(({ compaction }) => compaction.totals.bytesRead),
  }),
  gauge("sluice_broker_pending_deletion_bytes", {
    help: "Deleted segments and partitions that still occupy the disks, at least for file.delete.delay.ms.",
    read: ofLogs((logs) => logs.pendingDeletionBytes),
  }),
];
