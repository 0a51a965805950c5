/**
 * The measured values of a node: the metrics page and the live snapshot are made from them. Totals only grow while
 * the process runs. Long lists are iterators, so that they can be read in steps.
 */

import type { Metric, Metrics, Reading } from "./catalog.ts";
import type { PartitionTotals } from "./partition_totals.ts";
import type { BrokerCounters, Traffic } from "./traffic.ts";

/**
 * A histogram of durations. `counts[i]` counts durations of at most `boundsMs[i]`; the last count covers all longer
 * ones.
 */
export interface HistogramSample {
  readonly boundsMs: ArrayLike<number>;
  readonly counts: ArrayLike<number>;
  readonly sumMs: number;
}

/** The phases of a request, in their order. */
export type RequestPhase = "queue" | "local" | "remote" | "response_queue" | "send";

/** The request statistics of one API. */
export interface ApiSample {
  /** As Kafka names it, such as "Produce". */
  readonly name: string;
  readonly requests: number;
  readonly requestBytes: number;
  readonly responseBytes: number;
  /** From the last byte of a request to the last byte of its response. */
  readonly total: HistogramSample;
  readonly phases: Readonly<Record<RequestPhase, HistogramSample>>;
  /** Error counts by name, such as "NOT_LEADER_OR_FOLLOWER"; each error in a response counts once. */
  readonly errors: ReadonlyMap<string, number>;
}

export interface ConnectionSample {
  readonly open: number;
  readonly opened: number;
  /** Refused for a limit. */
  readonly refused: number;
  /** Connections closed because their client sent invalid data. */
  readonly protocolErrors: number;
  readonly logins: number;
  readonly failedLogins: number;
}

/** The identity and state of this node. */
export interface NodeSample {
  readonly id: number;
  readonly clusterId: string;
  readonly version: string;
  readonly roles: readonly string[];
  readonly checks: readonly { readonly name: string; readonly status: string }[];
  /** The number of partitions whose own metrics are omitted to limit the number of metrics. */
  readonly leftOutPartitions: number;
  readonly leftOutGroupPartitions: number;
}

/** The effect of a quota. */
export interface ThrottleSample {
  /** How many times a client was throttled. */
  readonly heldBack: number;
  /** The bytes counted against the quota. */
  readonly bytes: number;
}

/** The gossip traffic of a node. */
export interface GossipSample {
  readonly received: number;
  readonly receivedBytes: number;
  readonly sent: number;
  readonly sentBytes: number;
  /** Datagrams that were not from this cluster. */
  readonly dropped: number;
  /** The other nodes by their presumed state; `unheard` means that no response has ever arrived. */
  readonly members: Readonly<Record<"alive" | "suspect" | "dead" | "unheard", number>>;
}

/** A replica that this node has, with the values that totals and the dashboard need. */
export interface PartitionSample {
  readonly topic: string;
  readonly partition: number;
  readonly isLeader: boolean;
  readonly isUnderReplicated: boolean;
  readonly isUnderMinIsr: boolean;
  readonly isAtMinIsr: boolean;
  readonly isReassigning: boolean;
  /** Whether its log cannot be used. */
  readonly isOffline: boolean;
  /**
   * The missing offset ranges, with `to` exclusive. A range is lost if no copy exists; otherwise it waits for a repair.
   */
  readonly damage: readonly { readonly from: number; readonly to: number; readonly isLost: boolean }[];
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /** On the leader: whether a transaction has been open for longer than the allowed maximum. */
  readonly hasLateTransaction: boolean;
  readonly logEndOffset: number;
  readonly sizeBytes: number;
  readonly traffic: Readonly<Traffic>;
  /** On the leader: how many records each follower is behind. */
  readonly followerLags: readonly { readonly brokerId: number; readonly lag: number }[];
  /** Requests that wait for data. */
  readonly waitingFetches: number;
  /** The log directory that it is in. */
  readonly directory: string;
}

export interface GroupPartitionSample {
  readonly topic: string;
  readonly partition: number;
  readonly committedOffset: number;
  /** In records; -1 when the end of the partition is not known here. */
  readonly lag: number;
  /** In seconds; -1 when not known. */
  readonly lagSeconds: number;
}

/** A group that is coordinated here. */
export interface GroupSample {
  readonly groupId: string;
  /** As Kafka names it. */
  readonly state: string;
  readonly members: number;
  readonly partitions: readonly GroupPartitionSample[];
}

/** A log directory, in bytes. */
export interface DiskSample {
  readonly path: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly logBytes: number;
  readonly isFull: boolean;
  readonly isOnline: boolean;
  /** How many of its logs are still to be checked after an unclean stop. */
  readonly uncheckedLogs: number;
}

/** The role of this node in the metadata quorum. */
export interface QuorumSample {
  /** leader, candidate, prospective, follower, observer, voted, unattached or resigned. */
  readonly state: string;
  /** -1 when none is known. */
  readonly leaderId: number;
  readonly epoch: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  readonly appliedOffset: number;
  /** How far the applied metadata lags behind the committed metadata, in milliseconds. */
  readonly applyLagMs: number;
  readonly elections: number;
  readonly commitLatency: HistogramSample;
  /** The other replicas, on the leader; empty elsewhere. */
  readonly replicas: readonly {
    readonly id: number;
    readonly isVoter: boolean;
    readonly logEndOffset: number;
    readonly lag: number;
  }[];
}

/** The view of the active controller; null elsewhere. */
export interface ControllerSample {
  readonly activeBrokers: number;
  readonly fencedBrokers: number;
  readonly topics: number;
  readonly partitions: number;
  readonly offlinePartitions: number;
  readonly notPreferredLeaders: number;
  readonly uncleanElections: number;
}

export interface ProcessSample {
  readonly cpuUserSeconds: number;
  readonly cpuSystemSeconds: number;
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  readonly externalBytes: number;
  readonly loopDelay: HistogramSample;
  /** The longest recent turns of the event loop in milliseconds, by the name of the work. */
  readonly longestTurns: ReadonlyMap<string, number>;
}

/** The request statistics of the HTTP server. */
export interface HttpSample {
  /** Requests that are being answered now. */
  readonly active: number;
  /** Response counts by the first digit of the status; the other entries are 0. */
  readonly answers: ArrayLike<number>;
}

/**
 * All metrics of a node. Sums over all partitions come from the samples' totals, which the caller computes in slices.
 */
export interface MetricsSource {
  apis(): Iterable<ApiSample>;
  connections(): ConnectionSample;
  /** The broker's counters; all zero on a node without a broker. */
  counters(): Readonly<BrokerCounters>;
  partitions(): Iterable<PartitionSample>;
  /** The rows that read the samples of {@link partitions} and {@link groups}. */
  readonly rows: { readonly partition: Metrics<PartitionSample>; readonly group: Metrics<GroupSample> };
  /** The metrics of the broker as a whole, with their values. */
  broker(totals: PartitionTotals): Iterable<readonly [Metric, Reading]>;
  /** Yields null now and then while the partitions of a large group are read. */
  groups(): Iterable<GroupSample | null>;
  disks(totals: PartitionTotals): readonly DiskSample[];
  /** Null on a node that only sends requests to the quorum of other nodes. */
  quorum(): QuorumSample | null;
  /** Null where it is off. */
  gossip(): GossipSample | null;
  controller(): ControllerSample | null;
  process(): ProcessSample;
  http(): HttpSample;
  /** By quota. */
  throttles(): ReadonlyMap<string, ThrottleSample>;
}
