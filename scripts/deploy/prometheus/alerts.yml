# Generated from scripts/monitoring/alerts.ts by scripts/generate/docs.ts.
groups:
  - name: sluice-cluster
    rules:
      - alert: SluiceNodeDown
        expr: "(up == 0 and on (job, instance) (last_over_time(sluice_node_info[1h]) or ALERTS{alertname=\"SluiceNodeDown\"})) or (up{pod!=\"\"} == 0 and on (job, namespace, pod) (last_over_time(sluice_node_info[1h]) or ALERTS{alertname=\"SluiceNodeDown\"})) or up{job=\"sluice\"} == 0"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} does not respond"
          description: "Its metrics cannot be scraped. Is the process running, and can the network reach it?"
      - alert: SluiceBrokerDown
        expr: "sluice_machine_broker_up == 0"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }}: broker {{ $labels.core }} of the machine does not respond"
          description: "It hangs, keeps crashing or is still starting. See /health and the log of the machine."
      - alert: SluiceCertificateExpires
        expr: "sluice_certificate_expiry_timestamp_seconds - time() < 1209600"
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: a certificate of listener {{ $labels.listener }} expires within two weeks"
          description: "Renew it, or replace its CA. `sluice doctor` names the certificate."
      - alert: SluiceNoActiveController
        expr: "sum by (job, cluster_id) (sluice_controller_active * on (job, instance) group_left (cluster_id) group by (job, instance, cluster_id) (sluice_node_info)) == 0"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "There is no active controller"
          description: "No metadata can change. Is a majority of the voters up, and can they reach each other?"
      - alert: SluiceOfflinePartitions
        expr: "max by (job) (sluice_controller_offline_partitions) > 0"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "They can be neither written nor read. Bring back the brokers that have their replicas."
      - alert: SluiceFencedBroker
        expr: "max by (job) (sluice_controller_fenced_brokers) > 0"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} registered brokers are fenced"
          description: "They send no heartbeats. Start them again, or unregister those that are permanently gone."
      - alert: SluiceCheckFails
        expr: "sluice_node_check_up == 0"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the check {{ $labels.check }} is failing"
          description: "See /health of the node for details."
      - alert: SluiceRestarts
        expr: "changes(process_start_time_seconds[15m]) > 3 and on (job, instance) last_over_time(sluice_node_info[15m])"
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} restarts repeatedly"
          description: "See its log for the cause."
  - name: sluice-replication
    rules:
      - alert: SluiceUnderMinIsr
        expr: "sum by (job, instance) (sluice_broker_under_min_isr_partitions) > 0"
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} partitions reject acks=all"
          description: "Fewer replicas are in sync than min.insync.replicas. Bring back the brokers that are missing."
      - alert: SluiceUnderReplicated
        expr: "sum by (job, instance) (sluice_broker_under_replicated_partitions) > 0"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} partitions are under-replicated"
          description: "Another failure may make them unavailable. Is a broker down, slow, or unreachable?"
      - alert: SluiceHangingTransaction
        expr: "max by (job, topic, partition) (sluice_partition_oldest_transaction_seconds) > 1200"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.topic }}-{{ $labels.partition }}: a transaction is hanging"
          description: "It blocks read_committed consumers at its first offset. Find and abort it."
      - alert: SluiceIsrFlaps
        expr: "max by (job, instance) (rate(sluice_broker_isr_shrinks_total[10m])) > 0.1"
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: replicas leave the ISR repeatedly"
          description: "Followers keep falling behind. Check the network, the disks and the event loop delay."
      - alert: SluiceUncleanElection
        expr: "increase(sluice_controller_unclean_elections_total[5m]) > 0 or (sluice_controller_unclean_elections_total > 0 unless sluice_controller_unclean_elections_total offset 5m unless on (job, instance) time() - process_start_time_seconds > 600)"
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "An out-of-sync replica was elected leader"
          description: "Records that were acknowledged may be lost. unclean.leader.election.enable allowed it."
      - alert: SluiceQuorumUnstable
        expr: "max by (job, instance) (changes(sluice_quorum_epoch[10m])) > 5"
        for: 0m
        labels:
          severity: warning
        annotations:
          summary: "The metadata quorum changes its leader repeatedly"
          description: "The voters do not reach each other in time, or are too busy."
      - alert: SluiceMetadataLag
        expr: "sluice_quorum_apply_lag_seconds > 10"
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has stale metadata"
          description: "Committed metadata has not been applied there for {{ $value }} s."
  - name: sluice-storage
    rules:
      - alert: SluiceDiskFull
        expr: "sluice_log_directory_full == 1"
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }}: produce requests are rejected, {{ $labels.directory }} is nearly full"
          description: "Free space, lower the retention, or add a disk; producing then resumes automatically."
      - alert: SluiceRemoteStorageFailing
        expr: "sum by (job, instance) (sluice_partition_remote_failing) > 0"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: tiered storage is failing for {{ $value }} partitions"
          description: "Segments stay on the local disk meanwhile. Run sluice doctor to see the reason."
      - alert: SluiceLogUncleanable
        expr: "sluice_cleaner_uncleanable_partitions > 0"
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} logs cannot be compacted"
          description: "They grow until the disk is full. Run sluice doctor to see the logs and the reasons."
      - alert: SluiceDiskFillsUp
        expr: "sluice_disk_free_bytes / sluice_disk_size_bytes < 0.25 and predict_linear(sluice_disk_free_bytes[6h], 86400) < 0"
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.directory }} will be full within a day"
          description: "Predicted from the last six hours."
      - alert: SluiceLogDirectoryFailed
        expr: "sluice_log_directory_offline == 1"
        for: 0m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.directory }} failed"
          description: "Its replicas cannot be used. Replace the disk and start the broker again."
      - alert: SluiceRecordsMissing
        expr: "sluice_broker_damaged_replicas > 0"
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replicas are missing records"
          description: "No copy was found so far. `sluice doctor` names the offsets."
  - name: sluice-clients
    rules:
      - alert: SluiceGroupLags
        expr: "max by (job, group) (sluice_group_max_lag_seconds) > 300"
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.group }} is {{ $value | humanizeDuration }} behind"
          description: "Its consumers are too slow, stuck, or gone."
      - alert: SluiceGroupRebalances
        expr: "max by (job, instance) (rate(sluice_group_rebalances_total[10m])) > 0.2"
        for: 10m
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }}: groups rebalance repeatedly"
          description: "Members keep joining and leaving, or do not poll in time: check their max.poll.interval.ms."
      - alert: SluiceProduceSlow
        expr: "histogram_quantile(0.99, sum by (le, job, instance, node_id) (rate(sluice_request_duration_seconds_bucket{api=\"Produce\"}[5m]))) > 1"
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: one in a hundred Produce requests takes {{ $value | humanizeDuration }}"
          description: "The performance dashboard shows which phase is slow."
      - alert: SluiceRequestsFail
        expr: "sum by (job, instance, api, error) (rate(sluice_request_errors_total{error=~\"UNKNOWN_SERVER_ERROR|KAFKA_STORAGE_ERROR|NOT_ENOUGH_REPLICAS|NOT_ENOUGH_REPLICAS_AFTER_APPEND|REQUEST_TIMED_OUT|CORRUPT_MESSAGE\"}[5m])) > 0.1"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: {{ $labels.api }} fails with {{ $labels.error }}"
          description: "{{ $value }} per second. Retriable errors are not counted."
      - alert: SluiceConnectionsRefused
        expr: "sum by (job, instance) (rate(sluice_connections_refused_total[5m])) > 0"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} rejects connections"
          description: "max.connections or max.connections.per.ip is reached."
  - name: sluice-mirrors
    rules:
      - alert: SluiceMirrorStalled
        expr: "sum by (job, mirror) (sluice_mirror_stalled_partitions + sluice_mirror_failed_tasks) > 0"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Mirror {{ $labels.mirror }} cannot copy from its source"
          description: "The copy is falling behind. \"sluice mirror status\" shows the cause."
  - name: sluice-backups
    rules:
      - alert: SluiceBackupsStopped
        expr: "max by (job) (sluice_backup_overdue) > 0"
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The backups of the cluster have stopped"
          description: "\"sluice doctor\" shows the time of the last one. Look at the output of \"sluice backup create\"."
  - name: sluice-process
    rules:
      - alert: SluiceEventLoopLate
        expr: "histogram_quantile(0.99, sum by (le, job, instance, node_id) (rate(sluice_event_loop_delay_seconds_bucket[5m]))) > 0.1"
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }}: the event loop is {{ $value | humanizeDuration }} late"
          description: "The node is out of CPU, or a task blocks it. More brokers on the machine would share the work."
      - alert: SluiceMetricsLeftOut
        expr: "sluice_metrics_left_out > 0"
        for: 1h
        labels:
          severity: info
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} of {{ $labels.kind }} have no metrics of their own"
          description: "Raise metrics.max.partitions, metrics.max.group.partitions or metrics.max.client.series if you need them."
