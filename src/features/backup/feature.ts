/** Registers backups with the engine: the rules for a topic that is being restored, two APIs, and the metrics. */

import { BackupConfig, epochAfterRestore, isOverdue, RestoreConfig } from "../../common/core/backups.ts";
import { isInternalTopic } from "../../common/core/topic_names.ts";
import { partitionRecord } from "../../common/metadata/replay/image_snapshot.ts";
import { gauge, type Metrics } from "../../common/metrics/catalog.ts";
import type { BrokerView } from "../../engine/broker/metrics/catalog.ts";
import type { BrokerPlugin } from "../../engine/broker/plugins.ts";
import type { ControllerPlugin } from "../../engine/controller/context.ts";
import type { LogConfig } from "../../engine/log/log_config.ts";
import type { Feature } from "../feature.ts";
import { restoreRecordsApi } from "./handlers/1040_restore_records.ts";
import { exportCredentialsApi } from "./handlers/1041_export_credentials.ts";

const HOLD_WHILE_RESTORING: Partial<LogConfig> = {
  // The groups of an incomplete topic do not hold their unfinished jobs yet.
  minCompactionLagMs: Infinity,
  retainedFromMs: Infinity,
  // A restore that has filled a disk frees it as soon as its topic is deleted.
  fileDeleteDelayMs: 0,
};

const brokerPlugin: BrokerPlugin = {
  writeModeOf(topic, { config }) {
    // The coordinators go on writing their topics, whatever a user sets.
    if (!config[RestoreConfig.isRunning] || isInternalTopic(topic)) return undefined;
    const refusal = `"${topic}" is read-only until its restore has finished`;
    return { kind: "importer", refusal, isIncomplete: true };
  },
  holdOf(config) {
    if (config[RestoreConfig.isRunning]) return HOLD_WHILE_RESTORING;
    const retainedFromMs = config[RestoreConfig.timeMs];
    return retainedFromMs === 0 ? undefined : { retainedFromMs };
  },
};

const controllerPlugin: ControllerPlugin = {
  /** Starts new leader epochs when a restore ends. A PartitionChangeRecord could raise an epoch only by one. */
  onTopicConfigs(topic, { before, after, wallMs }) {
    if (before.get(RestoreConfig.isRunning) !== "true" || after.has(RestoreConfig.isRunning)) return [];
    return topic.partitions.map((partition, index) =>
      partitionRecord(topic, index, {
        ...partition,
        leaderEpoch: epochAfterRestore(partition.leaderEpoch, wallMs),
        partitionEpoch: partition.partitionEpoch + 1,
      })
    );
  },
};

export const backupMetrics: Metrics<BrokerView> = [
  gauge("sluice_backup_last_time_seconds", {
    help: "Time of the cluster's last complete backup, in Unix seconds; 0 if it has had none.",
    read: ({ broker }) => (broker?.config.get(BackupConfig.lastMs) ?? 0) / 1000,
  }),
  gauge("sluice_backup_overdue", {
    help: "Whether backups that used to run have stopped: 1 or 0.",
    read: ({ broker }) =>
      Number(
        broker !== null && isOverdue(broker.config.get(BackupConfig.dueMs), broker.platform.clock.wallMs()),
      ),
  }),
];

export const backups: Feature = {
  brokerPlugin: () => brokerPlugin,
  brokerApis: [restoreRecordsApi, exportCredentialsApi],
  controllerPlugin,
  metrics: backupMetrics,
};
