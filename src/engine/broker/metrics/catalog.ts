/** The catalog of broker-wide metrics. Each entry reads its value directly from the broker. */

import { isOpen } from "../../coordinator/transaction/transitions.ts";
import { counter, gauge, type Metrics } from "../../../common/metrics/catalog.ts";
import type { PartitionTotals } from "../../../common/metrics/partition_totals.ts";
import type { BrokerMetrics, MeasuredParts } from "./broker_metrics.ts";
import { shareMetrics } from "./share_catalog.ts";
import { cleanerMetrics } from "./cleaner_catalog.ts";
import { sum } from "../../../common/core/collections/lists.ts";

/** The input from which the broker-wide metrics are computed. */
export interface BrokerView {
  /** Null on a node that is only a controller, which reports zeros. */
  readonly broker: MeasuredParts | null;
  readonly metrics: BrokerMetrics | null;
  /** The totals over all partitions of the broker. */
  readonly totals: PartitionTotals;
  readonly transactions: ReturnType<typeof countTransactions>;
}

export const replicationMetrics: Metrics<BrokerView> = [
  gauge("sluice_broker_partitions", {
    help: "Replicas on this broker.",
    read: ({ totals }) => totals.partitions,
    jmx: "kafka.server:type=ReplicaManager,name=PartitionCount",
  }),
  gauge("sluice_broker_leaders", {
    help: "Partitions that this broker leads.",
    read: ({ totals }) => totals.leaders,
    jmx: "kafka.server:type=ReplicaManager,name=LeaderCount",
  }),
  gauge("sluice_broker_under_replicated_partitions", {
    help: "Partitions led by this broker that have an out-of-sync replica.",
    read: ({ totals }) => totals.underReplicated,
    jmx: "kafka.server:type=ReplicaManager,name=UnderReplicatedPartitions",
  }),
  gauge("sluice_broker_under_min_isr_partitions", {
    help: "Partitions led by this broker with fewer in-sync replicas than min.insync.replicas.",
    read: ({ totals }) => totals.underMinIsr,
    jmx: "kafka.server:type=ReplicaManager,name=UnderMinIsrPartitionCount",
  }),
  gauge("sluice_broker_at_min_isr_partitions", {
    help: "Under-replicated partitions led by this broker with exactly min.insync.replicas in-sync replicas.",
    read: ({ totals }) => totals.atMinIsr,
    jmx: "kafka.server:type=ReplicaManager,name=AtMinIsrPartitionCount",
  }),
  gauge("sluice_broker_offline_replicas", {
    help: "Replicas on this broker whose log is offline.",
    read: ({ totals, broker }) => totals.offlineReplicas + (broker?.replicas.unopened().length ?? 0),
    jmx: "kafka.server:type=ReplicaManager,name=OfflineReplicaCount",
  }),
  gauge("sluice_broker_stalled_replicas", {
    help: "Replicas on this broker whose fetches from their leader keep failing.",
    read: ({ metrics }) => sum(metrics?.fetchStalls().map(({ replicas }) => replicas) ?? []),
  }),
  gauge("sluice_broker_damaged_replicas", {
    help: "Replicas on this broker with missing records, until they are repaired or an operator accepts " +
      "the loss.",
    read: ({ totals }) => totals.corrupt.length,
  }),
  gauge("sluice_broker_damaged_records", {
    help:
      "Number of offsets in each corrupt range of a replica. The state is missing while a copy may exist, " +
      "then lost.",
    labels: ["topic", "partition", "first_offset", "last_offset", "state"],
    read: ({ totals }) =>
      totals.corrupt.flatMap(({ topic, partition, damage }) =>
        damage.map(({ from, to, isLost }) =>
          [[topic, partition, from, to - 1, isLost ? "lost" : "missing"], to - from] as const
        )
      ),
  }),
  counter("sluice_broker_scrubbed_bytes_total", {
    help: "Bytes of closed segments that were verified in the background.",
    read: ({ broker }) => broker?.replicas.logs.scrubbedBytes ?? 0,
  }),
  ...cleanerMetrics,
  counter("sluice_broker_isr_shrinks_total", {
    help: "ISR shrinks of partitions led by this broker.",
    read: ({ broker }) => broker?.replicas.counters.isrShrinks ?? 0,
    jmx: "kafka.server:type=ReplicaManager,name=IsrShrinksPerSec",
  }),
  counter("sluice_broker_isr_expands_total", {
    help: "ISR expansions of partitions led by this broker.",
    read: ({ broker }) => broker?.replicas.counters.isrExpands ?? 0,
    jmx: "kafka.server:type=ReplicaManager,name=IsrExpandsPerSec",
  }),
  counter("sluice_broker_failed_isr_updates_total", {
    help: "ISR changes that the controller rejected.",
    read: ({ broker }) => broker?.replicas.counters.failedIsrUpdates ?? 0,
    jmx: "kafka.server:type=ReplicaManager,name=FailedIsrUpdatesPerSec",
  }),
  gauge("sluice_broker_forwarded_replicas", {
    help: "Followers of partitions led by this broker that are sent each append without fetching it.",
    read: ({ broker }) => broker?.replicas.counters.forwardedFlows ?? 0,
  }),
  counter("sluice_broker_forwarded_bytes_total", {
    help: "Bytes that this broker has sent to followers without a fetch.",
    read: ({ broker }) => broker?.replicas.counters.forwardedBytes ?? 0,
  }),
  counter("sluice_broker_forwarding_ends_total", {
    help: "Times that a follower of a partition led by this broker has gone back to fetching.",
    read: ({ broker }) => broker?.replicas.counters.endedFlows ?? 0,
  }),
  gauge("sluice_broker_reassigning_partitions", {
    help: "Partitions led by this broker that are being reassigned.",
    read: ({ totals }) => totals.reassigning,
    jmx: "kafka.server:type=ReplicaManager,name=ReassigningPartitions",
  }),
  gauge("sluice_broker_max_replica_lag_records", {
    help: "Largest follower lag, in records, of the partitions led by this broker.",
    read: ({ totals }) => totals.maxLag,
    jmx: "kafka.server:type=ReplicaFetcherManager,name=MaxLag,clientId=Replica",
  }),
  gauge("sluice_broker_waiting_requests", {
    help: "Requests that wait for replicas or for data.",
    read: ({ broker, totals }) => [
      ["Produce", broker?.replicas.counters.waitingProduces ?? 0],
      ["Fetch", totals.waitingFetches],
    ],
    labels: ["operation"],
    jmx: "kafka.server:type=DelayedOperationPurgatory,name=PurgatorySize,delayedOperation=*",
  }),
  gauge("sluice_broker_fetch_sessions", {
    help:
      "Incremental fetch sessions (KIP-227); new consumers get none above max.incremental.fetch.session.cache.slots.",
    read: ({ broker }) => broker?.fetchSessions.size ?? 0,
    jmx: "kafka.server:type=FetchSessionCache,name=NumIncrementalFetchSessions",
  }),
];

export const groupTotalMetrics: Metrics<BrokerView> = [
  gauge("sluice_groups", {
    help: "Groups coordinated by this broker, by state.",
    read: ({ broker }) => broker === null ? [] : groupsByState(broker),
    labels: ["state"],
    jmx: "kafka.server:type=group-coordinator-metrics group-count",
  }),
  counter("sluice_group_rebalances_total", {
    help: "Rebalances of the groups coordinated by this broker.",
    read: ({ broker }) => broker?.groups.counters.rebalances ?? 0,
    jmx: "kafka.server:type=group-coordinator-metrics group-completed-rebalance-count",
  }),
  counter("sluice_group_offset_commits_total", {
    help: "Offsets committed to this broker.",
    read: ({ broker }) => broker?.groups.counters.offsetCommits ?? 0,
    jmx: "kafka.server:type=group-coordinator-metrics offset-commit-count",
  }),
];

export const transactionMetrics: Metrics<BrokerView> = [
  gauge("sluice_transactions", {
    help: "Transactional ids coordinated by this broker, by the state of their last transaction.",
    read: ({ transactions }) => transactions.byState,
    labels: ["state"],
  }),
  gauge("sluice_transaction_oldest_open_seconds", {
    help: "Age of the oldest open transaction coordinated by this broker; 0 if there is none.",
    read: ({ transactions }) => transactions.oldestOpenMs / 1000,
  }),
  counter("sluice_transaction_verification_failures_total", {
    help: "Writes that were rejected because their partition was not in the transaction (KIP-890).",
    read: ({ broker }) => broker?.transactions.verificationFailures ?? 0,
    jmx: "kafka.server:type=AddPartitionsToTxnManager,name=VerificationFailureRate",
  }),
  gauge("sluice_partitions_with_late_transactions", {
    help:
      "Partitions led by this broker with a transaction open for longer than the maximum timeout (KIP-664).",
    read: ({ totals }) => totals.withLateTransaction,
    jmx: "kafka.server:type=ReplicaManager,name=PartitionsWithLateTransactionsCount",
  }),
];

/** All broker-wide metrics of the engine. */
export const brokerMetrics = [
  ...replicationMetrics,
  ...groupTotalMetrics,
  ...shareMetrics,
  ...transactionMetrics,
];

/** Builds the {@link BrokerView} from which the metrics read their current values. */
export function viewOf(metrics: BrokerMetrics | null, totals: PartitionTotals): BrokerView {
  const broker = metrics?.broker ?? null;
  return {
    broker,
    metrics,
    totals,
    transactions: countTransactions(broker),
  };
}

function groupsByState({ groups }: MeasuredParts): ReadonlyMap<string, number> {
  const byState = new Map<string, number>();
  for (const { shard } of groups.shards) {
    for (const [state, of] of shard.countByState()) byState.set(state, (byState.get(state) ?? 0) + of);
  }
  return byState;
}

/**
 * Counts the transactions that a broker coordinates. There may be very many, so all transaction metrics share this
 * single pass.
 */
function countTransactions(broker: MeasuredParts | null) {
  const nowMs = broker?.platform.clock.wallMs() ?? 0;
  const byState = new Map<string, number>();
  let oldestMs = nowMs;
  for (const { shard, isLoaded } of broker?.transactions.shards ?? []) {
    if (!isLoaded) continue;
    for (const { state } of shard.summaries()) {
      byState.set(state.status, (byState.get(state.status) ?? 0) + 1);
      if (isOpen(state)) oldestMs = Math.min(oldestMs, state.startMs);
    }
  }
  return { byState, oldestOpenMs: nowMs - oldestMs };
}
