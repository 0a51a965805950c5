/** Lists the definitions of all metrics of a node, grouped by subject as in the documentation. */

import {
  groupTotalMetrics,
  replicationMetrics,
  transactionMetrics,
} from "../../src/engine/broker/metrics/catalog.ts";
import { groupMetrics, partitionMetrics } from "../../src/engine/broker/metrics/partition_catalog.ts";
import { shareMetrics } from "../../src/engine/broker/metrics/share_catalog.ts";
import * as catalog from "../../src/common/metrics/catalog.ts";
import type { Metric } from "../../src/common/metrics/catalog.ts";
import { backupMetrics } from "../../src/features/backup/feature.ts";
import { mirrorMetrics } from "../../src/features/mirror/metrics.ts";
import { applicationMetrics } from "../../src/features/stream_applications/feature.ts";

const [groupsByState, ...groupCounts] = groupTotalMetrics;

/** All metrics by subject, in the order of the documentation. */
export const metricAreas: readonly (readonly [string, readonly Metric[]])[] = [
  ["Node", [...catalog.nodeMetrics, ...catalog.machineMetrics]],
  ["Broker traffic", catalog.brokerTraffic],
  ["Traffic by topic", catalog.topicTraffic],
  ["Size by topic", catalog.topicSizeMetrics],
  ["Traffic by partition", catalog.partitionTraffic],
  ["Requests", [...catalog.requestMetrics, ...catalog.throttleMetrics]],
  ["Connections", catalog.connectionMetrics],
  ["Users", catalog.userMetrics],
  ["Client telemetry", catalog.clientMetrics],
  ["Partitions", partitionMetrics],
  ["Replication", replicationMetrics],
  ["Storage", catalog.storageMetrics],
  ["Groups", [groupsByState!, ...groupMetrics, ...catalog.groupPartitionMetrics, ...groupCounts]],
  ["Share groups", shareMetrics],
  ["Transactions", transactionMetrics],
  ["Mirrors", mirrorMetrics],
  ["Backups", backupMetrics],
  ["Stream applications", applicationMetrics],
  ["Metadata quorum", catalog.quorumMetrics],
  ["Certificates", catalog.certificateMetrics],
  ["Gossip between nodes", catalog.gossipMetrics],
  ["Controller", [...catalog.activeControllerMetrics, ...catalog.controllerMetrics]],
  ["Schemas", catalog.schemaMetrics],
  ["HTTP", catalog.httpMetrics],
  ["Process", catalog.processMetrics],
];

/** All metrics. */
export const allMetrics: readonly Metric[] = metricAreas.flatMap(([, metrics]) => metrics);
