/**
 * A snapshot of a node's activity for the dashboard, as one plain object. It holds the current state and the rates of
 * the last few seconds.
 *
 * The node builds the snapshot without asking other nodes, which limits its scope:
 * - Traffic covers only the partitions that this node leads.
 * - Groups are only those that this node coordinates.
 * - Brokers, controllers and leaders cover the whole cluster.
 */

import type {
  DiskSample,
  GroupPartitionSample,
  PartitionSample,
  ProcessSample,
  QuorumSample,
} from "../../../common/metrics/samples.ts";

/** Latency percentiles over the last few seconds, in milliseconds; null if nothing was measured in that time. */
export interface LatencyPercentiles {
  readonly p50Ms: number | null;
  readonly p95Ms: number | null;
  readonly p99Ms: number | null;
}

/** Traffic per second. */
export interface TrafficRates {
  readonly bytesInPerSecond: number;
  readonly bytesOutPerSecond: number;
  readonly recordsInPerSecond: number;
  readonly recordsOutPerSecond: number;
}

/** The statistics of one Kafka API. Present only if the API was used in the last few seconds. */
export interface LiveApi extends LatencyPercentiles {
  readonly name: string;
  readonly requestsPerSecond: number;
  readonly errorsPerSecond: number;
}

/** A partition of which this node has a replica. */
export interface LivePartition extends
  TrafficRates,
  Pick<
    PartitionSample,
    "isLeader" | "logStartOffset" | "highWatermark" | "logEndOffset" | "sizeBytes"
  > {
  readonly index: number;
}

/** A topic that has replicas on this node. The rates are sums over the partitions that this node leads. */
export interface LiveTopic extends TrafficRates {
  readonly name: string;
  readonly isInternal: boolean;
  readonly sizeBytes: number;
  readonly partitions: readonly LivePartition[];
}

/** A group's progress in one partition. */
interface LiveGroupPartition extends Omit<GroupPartitionSample, "lag" | "lagSeconds"> {
  /** The lag in records; null if this node does not lead the partition. */
  readonly lag: number | null;
  /** The age in seconds of the first unconsumed record; null when unknown. */
  readonly lagSeconds: number | null;
}

/** A group that this node coordinates. */
export interface LiveGroup {
  readonly groupId: string;
  /** The group's state, with Kafka's names, such as Empty, Stable or PreparingRebalance. */
  readonly state: string;
  readonly members: number;
  /** The total lag over all partitions whose lag is known. */
  readonly lag: number;
  /** False if partitions are unavailable, or committed offsets are missing. */
  readonly isLagComplete: boolean;
  readonly maxLagSeconds: number | null;
  readonly partitions: readonly LiveGroupPartition[];
}

/** A broker of the cluster, as this node's metadata describes it. */
export interface LiveBroker {
  readonly id: number;
  readonly rack: string | null;
  readonly host: string;
  readonly port: number;
  readonly isFenced: boolean;
  readonly isThisNode: boolean;
  readonly leaders: number;
  readonly replicas: number;
  /** The number of replicas on this broker that are not in their partition's ISR. */
  readonly outOfSync: number;
}

export type LiveQuorum = Omit<QuorumSample, "applyLagMs" | "elections" | "commitLatency">;

export interface LiveProcess extends Pick<ProcessSample, "residentBytes" | "heapUsedBytes"> {
  /** CPU use over the last few seconds, as a percentage of one core. */
  readonly cpuPercent: number;
  /** The longest event loop delay in the measurement window, in milliseconds. */
  readonly maxLoopDelayMs: number;
}

/** The part of a snapshot that the dashboard's charts show. */
export type NodeTraffic = Pick<LiveSnapshot, "windowMs" | "produce" | "fetch"> & {
  readonly totals: TrafficRates;
};

export interface LiveSnapshot {
  /** The time of the snapshot, in Unix milliseconds. */
  readonly atMs: number;
  /** The measurement period of the rates, in milliseconds; 0 in the first snapshot, where all rates are 0. */
  readonly windowMs: number;
  readonly nodeId: number;
  readonly clusterId: string;
  readonly version: string;
  readonly uptimeMs: number;
  readonly totals: TrafficRates & {
    readonly requestsPerSecond: number;
    readonly errorsPerSecond: number;
    readonly connections: number;
    readonly topics: number;
    readonly partitions: number;
    readonly leaders: number;
    readonly underReplicated: number;
    readonly underMinIsr: number;
    readonly offline: number;
  };
  readonly produce: LatencyPercentiles;
  readonly fetch: LatencyPercentiles;
  readonly apis: readonly LiveApi[];
  readonly topics: readonly LiveTopic[];
  readonly groups: readonly LiveGroup[];
  readonly brokers: readonly LiveBroker[];
  /** Null on a node that does not take part in the quorum. */
  readonly quorum: LiveQuorum | null;
  readonly disks: readonly Omit<DiskSample, "isOnline" | "uncheckedLogs" | "backlogBytes" | "isSaturated">[];
  readonly process: LiveProcess;
}
