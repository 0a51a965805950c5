/** The metrics of share groups. The counters cover only the partitions that this broker leads. */

import { AcknowledgeType } from "../../coordinator/share/acknowledgements.ts";
import { counter, gauge, type Metrics } from "../../../common/metrics/catalog.ts";
import type { BrokerView } from "./catalog.ts";
import { shareLag } from "../../coordinator/share/lag.ts";

const JMX = "kafka.server:type=ShareGroupMetrics,name=";

export const shareMetrics: Metrics<BrokerView> = [
  gauge("sluice_share_group_lag_records", {
    help:
      "An upper bound of the unfinished records of a share group, in the partitions whose state this broker stores.",
    read: lagsByGroup,
    labels: ["group"],
  }),
  gauge("sluice_share_group_locked_records", {
    help: "Records that workers hold, in the partitions led by this broker.",
    read: (view) => countsByGroup(view, "acquired"),
    labels: ["group"],
  }),
  gauge("sluice_share_group_waiting_records", {
    help: "Records that wait for a due time, a backoff or their key, in the partitions led by this broker.",
    read: (view) => countsByGroup(view, "waiting"),
    labels: ["group"],
  }),
  gauge("sluice_share_sessions", {
    help: "Share sessions; new workers are refused above group.share.max.share.sessions.",
    read: ({ broker }) => broker?.shares.sessions.size ?? 0,
    jmx: "kafka.server:type=ShareSessionCache,name=ShareSessionsCount",
  }),
  counter("sluice_share_acquired_records_total", {
    help: "Deliveries of records to workers.",
    read: ({ broker }) => broker?.shares.counters.acquired ?? 0,
  }),
  counter("sluice_share_acknowledged_records_total", {
    help: "Records that workers acknowledged, by type: accept, release, reject, renew or gap.",
    read: ({ broker }) =>
      Object.entries(AcknowledgeType)
        .map(([name, type]) =>
          [name.toLowerCase(), broker?.shares.counters.acknowledged[type] ?? 0] as const
        ),
    labels: ["type"],
    jmx: `${JMX}RecordAcknowledgementsPerSec,ackType=*`,
  }),
  counter("sluice_share_expired_locks_total", {
    help: "Records whose lock expired before their worker acknowledged them.",
    read: ({ broker }) => broker?.shares.counters.expiredLocks ?? 0,
    jmx: "kafka.server:type=SharePartitionMetrics,name=AcquisitionLockTimeoutPerSec",
  }),
  counter("sluice_share_deleted_records_total", {
    help: "Offsets that retention or compaction deleted before a share group had finished them.",
    read: ({ broker }) => broker?.shares.counters.deleted ?? 0,
  }),
  counter("sluice_share_given_up_records_total", {
    help: "Records that a worker rejected or that reached the delivery limit; the log has their offsets.",
    read: ({ broker }) => broker?.shares.counters.givenUp ?? 0,
  }),
  counter("sluice_share_dead_letters_total", {
    help: "Dead letters that were written.",
    read: ({ broker }) => broker?.shares.counters.deadLetters ?? 0,
  }),
  counter("sluice_share_dead_letter_failures_total", {
    help: "Failed attempts to write dead letters; the log has the reason.",
    read: ({ broker }) => broker?.shares.counters.deadLetterFailures ?? 0,
  }),
];

/**
 * Computes each share group's lag from the share coordinator's stored state. Partition leaders cannot provide the lag,
 * because they keep no state for a group without active consumers. A group with an unknown lag is left out.
 */
export function lagsByGroup({ broker, metrics }: BrokerView): Map<string, number> {
  const lags = new Map<string, number>();
  const unknown = new Set<string>();
  for (const runner of broker?.shares.coordinator.shards ?? []) {
    if (!runner.isLoaded) continue;
    for (
      const { key: { groupId, topicId, partition }, startOffset, deliveryCompleteCount } of runner.shard
        .states
    ) {
      const topic = broker!.metadata.topicById(topicId)?.name;
      if (topic === undefined) continue;
      const local = broker!.replicas.find(topic, partition);
      const isCurrent = local !== undefined && metrics!.knowsOffsets(local, startOffset);
      const end = (isCurrent ? local : metrics!.remoteEnd(topic, partition))?.highWatermark;
      const lag = shareLag({ startOffset, deliveryCompleteCount }, end);
      if (lag === null) unknown.add(groupId);
      else lags.set(groupId, (lags.get(groupId) ?? 0) + lag);
    }
  }
  for (const groupId of unknown) lags.delete(groupId);
  return lags;
}

function countsByGroup({ broker }: BrokerView, kind: "acquired" | "waiting"): [string, number][] {
  const groups = [...broker?.shares.sessions.groups.values() ?? []].filter(({ shares }) => shares.size > 0);
  return groups.map(({ groupId, shares }) => [
    groupId,
    [...shares.values()].reduce((sum, share) => sum + (share.refresh()?.counts[kind] ?? 0), 0),
  ]);
}
