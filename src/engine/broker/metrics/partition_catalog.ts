/** The catalog of per-partition and per-group metrics. Each entry reads its value from the replica or the group. */

import { type Group, isOfType } from "../../coordinator/group/group.ts";
import { lagGauge } from "../../../common/core/lag.ts";
import { counter, gauge, labelled, maxLagSeconds, type Reading } from "../../../common/metrics/catalog.ts";
import type { GroupSample, PartitionSample } from "../../../common/metrics/samples.ts";
import type { PartitionTier } from "../../tier/partition_tier.ts";
import type { Partition } from "../replica/partition.ts";
import type { BrokerMetrics } from "./broker_metrics.ts";

/** The input from which the metrics of one partition are computed. */
export interface ReplicaSample extends PartitionSample {
  readonly replica: Partition;
  readonly metrics: BrokerMetrics;
  /** The replica's data in tiered storage; null on followers, and without tiered storage. */
  readonly remote: PartitionTier["sample"] | null;
}

/** The input from which the metrics of one group are computed. */
export interface CoordinatedGroup extends GroupSample {
  readonly group: Group;
}

/** Wraps the read function of an end offset, which an empty tiered log knows only once it has reached tiered storage. */
const ofKnownEnd = (read: (one: ReplicaSample) => Reading) => (one: ReplicaSample) =>
  one.replica.tier?.isEndUnknown ? null : read(one);

/** Wraps a metric's read function, so that only the partition's leader reports a value. */
const led = (read: (one: ReplicaSample) => Reading) => (one: ReplicaSample) =>
  one.isLeader ? read(one) : null;

/** Wraps the read function of a metric whose value is unknown until the partition's remote objects have been listed. */
const listed = (read: (remote: PartitionTier["sample"]) => Reading) => ({ replica, remote }: ReplicaSample) =>
  remote !== null && replica.tier?.isLoaded ? read(remote) : null;

export const partitionMetrics = labelled<ReplicaSample>(
  ["topic", "partition"],
  [
    gauge("sluice_partition_log_start_offset", {
      help: "The log start offset.",
      read: (one) => one.replica.tier?.isLoaded === false ? null : one.logStartOffset,
      jmx: "kafka.log:type=Log,name=LogStartOffset,topic=*,partition=*",
    }),
    gauge("sluice_partition_high_watermark", {
      help: "The high watermark: the end of the records that consumers can read.",
      read: ofKnownEnd((one) => one.highWatermark),
    }),
    gauge("sluice_partition_last_stable_offset", {
      help: "The last stable offset: the end of the records that read_committed consumers can read.",
      read: ofKnownEnd(({ replica }) => replica.lastStableOffset),
    }),
    gauge("sluice_partition_last_stable_offset_lag", {
      help: "The number of offsets that open transactions hide from read_committed consumers.",
      read: led(({ replica }) => replica.highWatermark - replica.lastStableOffset),
      jmx: "kafka.cluster:type=Partition,name=LastStableOffsetLag,topic=*,partition=*",
    }),
    gauge("sluice_partition_open_transactions", {
      help: "Transactions that are open.",
      read: led(({ replica }) => replica.log.producers.ongoingTxns),
    }),
    gauge("sluice_partition_oldest_transaction_seconds", {
      help: "Age of the open transaction that blocks read_committed consumers; 0 if there is none.",
      read: led(({ replica, metrics }) => metrics.oldestTransactionSeconds(replica)),
    }),
    gauge("sluice_partition_log_end_offset", {
      help: "The offset of the next record.",
      read: ofKnownEnd((one) => one.logEndOffset),
      jmx: "kafka.log:type=Log,name=LogEndOffset,topic=*,partition=*",
    }),
    gauge("sluice_partition_log_size_bytes", {
      help: "The size of the log without its indexes.",
      read: (one) => one.sizeBytes,
      jmx: "kafka.log:type=Log,name=Size,topic=*,partition=*",
    }),
    gauge("sluice_partition_log_segments", {
      help: "How many segments the log has.",
      read: ({ replica }) => replica.log.segments.count,
      jmx: "kafka.log:type=Log,name=NumLogSegments,topic=*,partition=*",
    }),
    gauge("sluice_partition_remote_size_bytes", {
      help: "Bytes of the partition in tiered storage.",
      read: listed((remote) => remote.sizeBytes),
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteLogSizeBytes,topic=*",
    }),
    gauge("sluice_partition_remote_copy_lag_bytes", {
      help: "Bytes of closed segments that are not yet copied to tiered storage.",
      read: ({ remote }) => remote && remote.copyLagBytes,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteCopyLagBytes,topic=*",
    }),
    gauge("sluice_partition_remote_failing", {
      help: "Whether the last tiered storage operation failed; the log has the cause.",
      read: ({ remote }) => remote && remote.failure !== null,
    }),
    gauge("sluice_partition_remote_segments", {
      help: "How many segments of the partition are in tiered storage.",
      read: listed((remote) => remote.segments),
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteLogMetadataCount,topic=*",
    }),
    gauge("sluice_partition_remote_copy_lag_segments", {
      help: "How many closed segments are not copied to tiered storage yet.",
      read: ({ remote }) => remote && remote.copyLagSegments,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteCopyLagSegments,topic=*",
    }),
    counter("sluice_partition_remote_copied_bytes_total", {
      help: "Bytes copied to tiered storage.",
      read: ({ remote }) => remote && remote.copiedBytes,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteCopyBytesPerSec,topic=*",
    }),
    counter("sluice_partition_remote_copies_total", {
      help: "Segments that were copied to tiered storage.",
      read: ({ remote }) => remote && remote.copies,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteCopyRequestsPerSec,topic=*",
    }),
    counter("sluice_partition_remote_copy_errors_total", {
      help: "Failed uploads to and deletions from tiered storage.",
      read: ({ remote }) => remote && remote.copyErrors,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteCopyErrorsPerSec,topic=*",
    }),
    counter("sluice_partition_remote_fetched_bytes_total", {
      help: "Bytes read from tiered storage for consumers.",
      read: ({ remote }) => remote && remote.fetchedBytes,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteFetchBytesPerSec,topic=*",
    }),
    counter("sluice_partition_remote_fetches_total", {
      help: "Reads from tiered storage for consumers.",
      read: ({ remote }) => remote && remote.fetches,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteFetchRequestsPerSec,topic=*",
    }),
    counter("sluice_partition_remote_fetch_errors_total", {
      help: "How often reading from tiered storage failed.",
      read: ({ remote }) => remote && remote.fetchErrors,
      jmx: "kafka.server:type=BrokerTopicMetrics,name=RemoteFetchErrorsPerSec,topic=*",
    }),
    gauge("sluice_partition_leader", {
      help: "Whether this broker leads the partition.",
      read: (one) => one.isLeader,
    }),
    gauge("sluice_partition_leader_epoch", {
      help: "The epoch of the leader.",
      read: ({ replica }) => replica.leaderEpoch,
    }),
    gauge("sluice_partition_replicas", {
      help: "How many replicas the partition has.",
      read: led(({ replica }) => replica.state.replicas.length),
      jmx: "kafka.cluster:type=Partition,name=ReplicasCount,topic=*,partition=*",
    }),
    gauge("sluice_partition_in_sync_replicas", {
      help: "How many replicas are in sync.",
      read: led(({ replica }) => replica.state.isr.length),
      jmx: "kafka.cluster:type=Partition,name=InSyncReplicasCount,topic=*,partition=*",
    }),
    gauge("sluice_partition_under_replicated", {
      help: "Whether a partition led by this broker has an out-of-sync replica.",
      read: led((one) => one.isUnderReplicated),
      jmx: "kafka.cluster:type=Partition,name=UnderReplicated,topic=*,partition=*",
    }),
    gauge("sluice_partition_under_min_isr", {
      help: "Whether a partition led by this broker has fewer in-sync replicas than min.insync.replicas.",
      read: led((one) => one.isUnderMinIsr),
      jmx: "kafka.cluster:type=Partition,name=UnderMinIsr,topic=*,partition=*",
    }),
    gauge("sluice_partition_replica_lag_records", {
      help:
        "The lag of a follower behind this leader, in records; the whole log until it has fetched from this leader.",
      read: led(({ topic, partition, followerLags }) =>
        followerLags.map(({ brokerId, lag }) => [[topic, partition, brokerId], lag])
      ),
      labels: ["topic", "partition", "replica"],
      jmx: "kafka.server:type=FetcherLagMetrics,name=ConsumerLag,clientId=*,topic=*,partition=*",
    }),
  ],
);

export const groupMetrics = labelled<CoordinatedGroup>(
  ["group"],
  [
    gauge("sluice_group_members", {
      help: "The number of members of a group.",
      read: (one) => one.members,
    }),
    gauge("sluice_group_generation", {
      help: "The number of membership changes of a group.",
      read: ({ group }) => group.epoch,
    }),
    gauge("sluice_group_tasks", {
      help: "The active and standby tasks that the members of a streams group have.",
      read: ({ group }) =>
        isOfType(group, "streams")
          ? group.taskCounts.map(([role, count]) => [[group.groupId, role], count])
          : null,
      labels: ["group", "role"],
    }),
    gauge("sluice_group_lag_records", {
      help:
        "The lag of a consumer group, in records, over all its partitions. Its coordinator omits it if a partition is unavailable, or if it is 0 although offsets are missing.",
      read: (one) => one.group.type === "share" ? null : lagGauge(one),
    }),
    gauge("sluice_group_unknown_lag_partitions", {
      help:
        "Partitions in which a group's lag is unknown, because they are unavailable, or have records but no committed offset.",
      read: (one) => one.group.type === "share" ? null : one.unknownPartitions,
    }),
    gauge("sluice_group_max_lag_seconds", {
      help:
        "Age of the oldest record that a group has not consumed, by its timestamp. For a timestamp before 2000, by its arrival.",
      read: maxLagSeconds,
    }),
  ],
);
