/** The alert rules for Prometheus. Each says what is wrong, for how long it may be, and what to do. */

import { SERVER_ERRORS, THRESHOLDS } from "../../src/common/metrics/thresholds.ts";
import { EXPIRY_WARNING_MS } from "../../src/common/security/reloading_tls.ts";

interface Alert {
  readonly name: string;
  readonly expr: string;
  /** How long it must be true, such as `5m`. */
  readonly lasts: string;
  readonly severity: "critical" | "warning" | "info";
  readonly summary: string;
  readonly description: string;
}

const p99 = (histogram: string, by: string, labels = "") =>
  `histogram_quantile(0.99, sum by (le, ${by}) (rate(${histogram}_bucket${labels}[5m])))`;

/**
 * The targets that are nodes. A job's name does not tell, because Kubernetes puts the pods of all programs into one job,
 * or names the job after the release. The alert itself keeps a node known, however long it is down.
 */
const KNOWN_NODES = '(last_over_time(sluice_node_info[1h]) or ALERTS{alertname="SluiceNodeDown"})';
const UNCLEAN = "sluice_controller_unclean_elections_total";

const groups: Readonly<Record<string, readonly Alert[]>> = {
  "sluice-cluster": [
    {
      name: "SluiceNodeDown",
      // A replaced pod keeps its name, but not its address. Only the job "sluice" also covers a node that never ran.
      expr: `(up == 0 and on (job, instance) ${KNOWN_NODES}) or ` +
        `(up{pod!=""} == 0 and on (job, namespace, pod) ${KNOWN_NODES}) or up{job="sluice"} == 0`,
      lasts: "1m",
      severity: "critical",
      summary: "{{ $labels.instance }} does not respond",
      description: "Its metrics cannot be scraped. Is the process running, and can the network reach it?",
    },
    {
      name: "SluiceBrokerDown",
      expr: "sluice_machine_broker_up == 0",
      lasts: "1m",
      severity: "critical",
      summary: "{{ $labels.instance }}: broker {{ $labels.core }} of the machine does not respond",
      description: "It hangs, keeps crashing or is still starting. See /health and the log of the machine.",
    },
    {
      name: "SluiceCertificateExpires",
      expr: `sluice_certificate_expiry_timestamp_seconds - time() < ${EXPIRY_WARNING_MS / 1000}`,
      lasts: "1m",
      severity: "warning",
      summary:
        "{{ $labels.instance }}: a certificate of listener {{ $labels.listener }} expires within two weeks",
      description: "Renew it, or replace its CA. `sluice doctor` names the certificate.",
    },
    {
      name: "SluiceNoActiveController",
      // Several clusters may share a job.
      expr:
        "sum by (job, cluster_id) (sluice_controller_active * on (job, instance) group_left (cluster_id) " +
        "group by (job, instance, cluster_id) (sluice_node_info)) == 0",
      lasts: "1m",
      severity: "critical",
      summary: "There is no active controller",
      description: "No metadata can change. Is a majority of the voters up, and can they reach each other?",
    },
    {
      name: "SluiceOfflinePartitions",
      expr: "max by (job) (sluice_controller_offline_partitions) > 0",
      lasts: "1m",
      severity: "critical",
      summary: "{{ $value }} partitions have no leader",
      description: "They can be neither written nor read. Bring back the brokers that have their replicas.",
    },
    {
      name: "SluiceFencedBroker",
      expr: "max by (job) (sluice_controller_fenced_brokers) > 0",
      lasts: "5m",
      severity: "warning",
      summary: "{{ $value }} registered brokers are fenced",
      description:
        "They send no heartbeats. Start them again, or unregister those that are permanently gone.",
    },
    {
      name: "SluiceCheckFails",
      expr: "sluice_node_check_up == 0",
      lasts: "5m",
      severity: "warning",
      summary: "{{ $labels.instance }}: the check {{ $labels.check }} is failing",
      description: "See /health of the node for details.",
    },
    {
      name: "SluiceRestarts",
      expr:
        "changes(process_start_time_seconds[15m]) > 3 and on (job, instance) last_over_time(sluice_node_info[15m])",
      lasts: "0m",
      severity: "warning",
      summary: "{{ $labels.instance }} restarts repeatedly",
      description: "See its log for the cause.",
    },
  ],
  "sluice-replication": [
    {
      name: "SluiceUnderMinIsr",
      expr: "sum by (job, instance) (sluice_broker_under_min_isr_partitions) > 0",
      lasts: "1m",
      severity: "critical",
      summary: "{{ $labels.instance }}: {{ $value }} partitions reject acks=all",
      description:
        "Fewer replicas are in sync than min.insync.replicas. Bring back the brokers that are missing.",
    },
    {
      name: "SluiceUnderReplicated",
      expr: "sum by (job, instance) (sluice_broker_under_replicated_partitions) > 0",
      lasts: "5m",
      severity: "warning",
      summary: "{{ $labels.instance }}: {{ $value }} partitions are under-replicated",
      description: "Another failure may make them unavailable. Is a broker down, slow, or unreachable?",
    },
    {
      name: "SluiceHangingTransaction",
      expr:
        `max by (job, topic, partition) (sluice_partition_oldest_transaction_seconds) > ${THRESHOLDS.openTransactionSeconds}`,
      lasts: "5m",
      severity: "warning",
      summary: "{{ $labels.topic }}-{{ $labels.partition }}: a transaction is hanging",
      description: "It blocks read_committed consumers at its first offset. Find and abort it.",
    },
    {
      name: "SluiceIsrFlaps",
      expr:
        `max by (job, instance) (rate(sluice_broker_isr_shrinks_total[10m])) > ${THRESHOLDS.isrShrinksPerSecond}`,
      lasts: "10m",
      severity: "warning",
      summary: "{{ $labels.instance }}: replicas leave the ISR repeatedly",
      description: "Followers keep falling behind. Check the network, the disks and the event loop delay.",
    },
    {
      name: "SluiceUncleanElection",
      // increase() misses an election before the first scrape of a node that has just started.
      expr: `increase(${UNCLEAN}[5m]) > 0 or (${UNCLEAN} > 0 unless ${UNCLEAN} offset 5m ` +
        "unless on (job, instance) time() - process_start_time_seconds > 600)",
      lasts: "0m",
      severity: "critical",
      summary: "An out-of-sync replica was elected leader",
      description: "Records that were acknowledged may be lost. unclean.leader.election.enable allowed it.",
    },
    {
      name: "SluiceQuorumUnstable",
      // A restarted node counts the leaders that it finds as elections, but the epoch stays the same.
      expr:
        `max by (job, instance) (changes(sluice_quorum_epoch[10m])) > ${THRESHOLDS.electionsInTenMinutes}`,
      lasts: "0m",
      severity: "warning",
      summary: "The metadata quorum changes its leader repeatedly",
      description: "The voters do not reach each other in time, or are too busy.",
    },
    {
      name: "SluiceMetadataLag",
      expr: "sluice_quorum_apply_lag_seconds > 10",
      lasts: "1m",
      severity: "warning",
      summary: "{{ $labels.instance }} has stale metadata",
      description: "Committed metadata has not been applied there for {{ $value }} s.",
    },
  ],
  "sluice-storage": [
    {
      name: "SluiceDiskFull",
      expr: "sluice_log_directory_full == 1",
      lasts: "0m",
      severity: "critical",
      summary:
        "{{ $labels.instance }}: produce requests are rejected, {{ $labels.directory }} is nearly full",
      description: "Free space, lower the retention, or add a disk; producing then resumes automatically.",
    },
    {
      name: "SluiceRemoteStorageFailing",
      expr: "sum by (job, instance) (sluice_partition_remote_failing) > 0",
      lasts: "5m",
      severity: "warning",
      summary: "{{ $labels.instance }}: tiered storage is failing for {{ $value }} partitions",
      description: "Segments stay on the local disk meanwhile. Run sluice doctor to see the reason.",
    },
    {
      name: "SluiceLogUncleanable",
      expr: "sluice_cleaner_uncleanable_partitions > 0",
      lasts: "15m",
      severity: "warning",
      summary: "{{ $labels.instance }}: {{ $value }} logs cannot be compacted",
      description: "They grow until the disk is full. Run sluice doctor to see the logs and the reasons.",
    },
    {
      name: "SluiceDiskFillsUp",
      expr:
        "sluice_disk_free_bytes / sluice_disk_size_bytes < 0.25 and predict_linear(sluice_disk_free_bytes[6h], 86400) < 0",
      lasts: "1h",
      severity: "warning",
      summary: "{{ $labels.instance }}: {{ $labels.directory }} will be full within a day",
      description: "Predicted from the last six hours.",
    },
    {
      name: "SluiceLogDirectoryFailed",
      expr: "sluice_log_directory_offline == 1",
      lasts: "0m",
      severity: "critical",
      summary: "{{ $labels.instance }}: {{ $labels.directory }} failed",
      description: "Its replicas cannot be used. Replace the disk and start the broker again.",
    },
    {
      name: "SluiceRecordsMissing",
      expr: "sluice_broker_damaged_replicas > 0",
      lasts: "5m",
      severity: "critical",
      summary: "{{ $labels.instance }}: {{ $value }} replicas are missing records",
      description: "No copy was found so far. `sluice doctor` names the offsets.",
    },
  ],
  "sluice-clients": [
    {
      name: "SluiceGroupLags",
      expr: `max by (job, group) (sluice_group_max_lag_seconds) > ${THRESHOLDS.groupLagSeconds}`,
      lasts: "10m",
      severity: "warning",
      summary: "{{ $labels.group }} is {{ $value | humanizeDuration }} behind",
      description: "Its consumers are too slow, stuck, or gone.",
    },
    {
      name: "SluiceGroupRebalances",
      expr:
        `max by (job, instance) (rate(sluice_group_rebalances_total[10m])) > ${THRESHOLDS.rebalancesPerSecond}`,
      lasts: "10m",
      severity: "info",
      summary: "{{ $labels.instance }}: groups rebalance repeatedly",
      description:
        "Members keep joining and leaving, or do not poll in time: check their max.poll.interval.ms.",
    },
    {
      name: "SluiceProduceSlow",
      expr: `${
        p99("sluice_request_duration_seconds", "job, instance, node_id", '{api="Produce"}')
      } > ${THRESHOLDS.produceP99Seconds}`,
      lasts: "10m",
      severity: "warning",
      summary:
        "{{ $labels.instance }}: one in a hundred Produce requests takes {{ $value | humanizeDuration }}",
      description: "The performance dashboard shows which phase is slow.",
    },
    {
      name: "SluiceRequestsFail",
      expr: "sum by (job, instance, api, error) " +
        `(rate(sluice_request_errors_total{error=~"${SERVER_ERRORS.join("|")}"}[5m])) > ` +
        THRESHOLDS.serverErrorsPerSecond,
      lasts: "5m",
      severity: "warning",
      summary: "{{ $labels.instance }}: {{ $labels.api }} fails with {{ $labels.error }}",
      description: "{{ $value }} per second. Retriable errors are not counted.",
    },
    {
      name: "SluiceConnectionsRefused",
      expr: "sum by (job, instance) (rate(sluice_connections_refused_total[5m])) > 0",
      lasts: "5m",
      severity: "warning",
      summary: "{{ $labels.instance }} rejects connections",
      description: "max.connections or max.connections.per.ip is reached.",
    },
  ],
  "sluice-mirrors": [
    {
      name: "SluiceMirrorStalled",
      expr: "sum by (job, mirror) (sluice_mirror_stalled_partitions + sluice_mirror_failed_tasks) > 0",
      lasts: "5m",
      severity: "warning",
      summary: "Mirror {{ $labels.mirror }} cannot copy from its source",
      description: 'The copy is falling behind. "sluice mirror status" shows the cause.',
    },
  ],
  "sluice-backups": [
    {
      name: "SluiceBackupsStopped",
      expr: "max by (job) (sluice_backup_overdue) > 0",
      lasts: "5m",
      severity: "warning",
      summary: "The backups of the cluster have stopped",
      description:
        '"sluice doctor" shows the time of the last one. Look at the output of "sluice backup create".',
    },
  ],
  "sluice-process": [
    {
      name: "SluiceEventLoopLate",
      expr: `${
        p99("sluice_event_loop_delay_seconds", "job, instance, node_id")
      } > ${THRESHOLDS.loopDelayP99Seconds}`,
      lasts: "10m",
      severity: "warning",
      summary: "{{ $labels.instance }}: the event loop is {{ $value | humanizeDuration }} late",
      description:
        "The node is out of CPU, or a task blocks it. More brokers on the machine would share the work.",
    },
    {
      name: "SluiceMetricsLeftOut",
      expr: "sluice_metrics_left_out > 0",
      lasts: "1h",
      severity: "info",
      summary: "{{ $labels.instance }}: {{ $value }} of {{ $labels.kind }} have no metrics of their own",
      description:
        "Raise metrics.max.partitions, metrics.max.group.partitions or metrics.max.client.series if you need them.",
    },
  ],
};

/** The rules as Prometheus reads them. Strings of JSON are strings of YAML. */
export function alertRules(): string {
  const out = ["# Generated from scripts/monitoring/alerts.ts by scripts/generate/docs.ts.", "groups:"];
  for (const [name, alerts] of Object.entries(groups)) {
    out.push(`  - name: ${name}`, "    rules:");
    for (const alert of alerts) {
      out.push(
        `      - alert: ${alert.name}`,
        `        expr: ${JSON.stringify(alert.expr)}`,
        `        for: ${alert.lasts}`,
        "        labels:",
        `          severity: ${alert.severity}`,
        "        annotations:",
        `          summary: ${JSON.stringify(alert.summary)}`,
        `          description: ${JSON.stringify(alert.description)}`,
      );
    }
  }
  return out.join("\n") + "\n";
}
