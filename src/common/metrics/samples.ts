/**
 * The types of a node's measurements. The metrics page and the live snapshot are built from them. Counters never
 * decrease while the process runs. Long lists are iterators, so that reading them can yield to the event loop.
 */

import type { LagFacts } from "../core/lag.ts";
import type { Metric, Metrics, Reading } from "./catalog.ts";
import type { PartitionTotals } from "./partition_totals.ts";
import type { BrokerCounters, Traffic } from "./traffic.ts";

/**
 * A histogram of durations. `counts[i]` is the number of durations above the previous bound and at most `boundsMs[i]`.
 * The last count covers all longer durations.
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
  /** Kafka's name of the API, such as "Produce". */
  readonly name: string;
  readonly requests: number;
  readonly requestBytes: number;
  readonly responseBytes: number;
  /** The time from the last byte of a request to the last byte of its response. */
  readonly total: HistogramSample;
  readonly phases: Readonly<Record<RequestPhase, HistogramSample>>;
  /** Error counts by name, such as "NOT_LEADER_OR_FOLLOWER"; each error in a response counts once. */
  readonly errors: ReadonlyMap<string, number>;
}

export interface ConnectionSample {
  readonly open: number;
  readonly opened: number;
  /** Connections that were rejected because of a connection limit. */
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
  /**
   * The number of partitions whose per-partition metrics are omitted. They are omitted to keep the total number of
   * metrics small.
   */
  readonly leftOutPartitions: number;
  readonly leftOutTopics: number;
  readonly leftOutGroups: number;
  readonly leftOutGroupPartitions: number;
  readonly leftOutClientSeries: number;
}

/** The Kafka requests of one user, including those that the node sends for the user's HTTP requests. */
export interface UserSample {
  /** Null for the sum of the users beyond the limit. */
  readonly user: string | null;
  readonly connections: number;
  readonly requests: number;
  readonly receivedBytes: number;
  readonly sentBytes: number;
  readonly throttleMs: number;
}

/** Throttling metrics of one quota: how often clients were throttled, and how many bytes were counted. */
export interface ThrottleSample {
  /** How many times a client was throttled. */
  readonly heldBack: number;
  /** The bytes counted against the quota. */
  readonly bytes: number;
}

/** The certificate that expires first in the chain of a listener. */
export interface CertificateSample {
  readonly listener: string;
  readonly subject: string;
  /** In Unix milliseconds. */
  readonly atMs: number;
}

/** The gossip traffic of a node. */
export interface GossipSample {
  readonly received: number;
  readonly receivedBytes: number;
  readonly sent: number;
  readonly sentBytes: number;
  /** The number of received datagrams that were dropped because they did not come from a node of this cluster. */
  readonly dropped: number;
  /** The other nodes by their presumed state; `unheard` means that no response has ever arrived. */
  readonly members: Readonly<Record<"alive" | "suspect" | "dead" | "unheard", number>>;
}

/** The measurements of one partition replica on this node. */
export interface PartitionSample {
  readonly topic: string;
  readonly partition: number;
  readonly isLeader: boolean;
  readonly isUnderReplicated: boolean;
  readonly isUnderMinIsr: boolean;
  readonly isAtMinIsr: boolean;
  readonly isReassigning: boolean;
  /** Whether the replica's log is offline and cannot be used. */
  readonly isOffline: boolean;
  /**
   * The missing offset ranges; `to` is exclusive. A range counts as lost if no copy exists. All other ranges wait for a
   * repair.
   */
  readonly damage: readonly { readonly from: number; readonly to: number; readonly isLost: boolean }[];
  readonly logStartOffset: number;
  readonly highWatermark: number;
  /** On the leader: whether a transaction has been open for longer than the allowed maximum. */
  readonly hasLateTransaction: boolean;
  /** Whether an alert rule needs the series of this partition, for an old transaction or failing tiered storage. */
  readonly isAlerting: boolean;
  readonly logEndOffset: number;
  readonly sizeBytes: number;
  readonly traffic: Readonly<Traffic>;
  /** On the leader: how many records each follower is behind. */
  readonly followerLags: readonly { readonly brokerId: number; readonly lag: number }[];
  /** The number of fetch requests that wait for data. */
  readonly waitingFetches: number;
  /** The log directory that holds the replica. */
  readonly directory: string;
}

export interface GroupPartitionSample {
  readonly topic: string;
  readonly partition: number;
  /** -1 if a member holds the partition and nothing is committed. */
  readonly committedOffset: number;
  /** The group's lag in records; -1 if this node does not know the partition's end offset. */
  readonly lag: number;
  /** The age of the oldest unconsumed record, in seconds; -1 if unknown. */
  readonly lagSeconds: number;
}

/** The measurements of a group whose coordinator is this node. */
export interface GroupSample extends LagFacts {
  readonly groupId: string;
  /** Kafka's name of the group's state. */
  readonly state: string;
  readonly members: number;
  readonly partitions: readonly GroupPartitionSample[];
  /** The partitions that are unavailable, or have records but no committed offset. */
  readonly unknownPartitions: number;
}

/** The disk usage and state of one log directory. Sizes are in bytes. */
export interface DiskSample {
  readonly path: string;
  readonly totalBytes: number;
  readonly freeBytes: number;
  readonly logBytes: number;
  readonly isFull: boolean;
  readonly backlogBytes: number;
  readonly isSaturated: boolean;
  readonly isOnline: boolean;
  /** The number of logs in this directory that still have to be checked after an unclean shutdown. */
  readonly uncheckedLogs: number;
}

/** The role of this node in the metadata quorum. */
export interface QuorumSample {
  /** The node's state: leader, candidate, prospective, follower, observer, unattached or resigned. */
  readonly state: string;
  /** The id of the quorum's leader; -1 if none is known. */
  readonly leaderId: number;
  readonly epoch: number;
  readonly highWatermark: number;
  readonly logEndOffset: number;
  readonly appliedOffset: number;
  /** How far the applied metadata lags behind the committed metadata, in milliseconds. */
  readonly applyLagMs: number;
  readonly elections: number;
  readonly commitLatency: HistogramSample;
  /** The other replicas of the metadata log. The list is empty unless this node is the leader. */
  readonly replicas: readonly {
    readonly id: number;
    readonly isVoter: boolean;
    /** Null if the replica has not fetched from this leader. */
    readonly lag: number | null;
  }[];
}

/** Cluster-wide counts that only the active controller reports. */
export interface ControllerSample {
  readonly activeBrokers: number;
  readonly fencedBrokers: number;
  readonly topics: number;
  readonly partitions: number;
  readonly offlinePartitions: number;
  readonly notPreferredLeaders: number;
}

export interface ProcessSample {
  readonly cpuUserSeconds: number;
  readonly cpuSystemSeconds: number;
  readonly residentBytes: number;
  readonly heapUsedBytes: number;
  readonly heapTotalBytes: number;
  readonly externalBytes: number;
  readonly loopDelay: HistogramSample;
  /** For each kind of work, the longest time that it has recently blocked the event loop, in milliseconds. */
  readonly longestTurns: ReadonlyMap<string, number>;
}

/** The helper processes for schemas: how many run, how many jobs wait, and counts of jobs. */
export type SchemaHelperSample = Readonly<
  Record<"helpers" | "waiting" | "jobs" | "atLimit" | "atDeadline" | "failed", number>
>;

/** The request statistics of the HTTP server. */
export interface HttpSample {
  /** Requests that are being handled now. */
  readonly active: number;
  /**
   * Response counts, indexed by the first digit of the HTTP status. For example, `responses[4]` counts the 4xx
   * responses. Unused indexes hold 0.
   */
  readonly responses: ArrayLike<number>;
}

/** One value that a client reports about itself (KIP-714). The client chooses the texts. */
export interface ClientSeries {
  readonly name: string;
  /** Such as "node_id=1,topic=orders". */
  readonly attributes: string;
  readonly value: number;
  readonly isCounter: boolean;
}

/** A client that pushes its metrics to this broker. */
export interface ClientSample {
  readonly instanceId: string;
  readonly clientId: string;
  /** The group of a consumer; empty for other clients. */
  readonly groupId: string;
  readonly connectionId: number;
  /** The time since its last push to this broker. */
  readonly ageMs: number;
  readonly series: readonly ClientSeries[];
  /** The number of values of its last push that were dropped because of the limits on series. */
  readonly leftOut: number;
}

/**
 * The source of all metrics of a node. Sums over all partitions (`totals`) are computed by the caller, which can spread
 * that work over several event loop iterations.
 */
export interface MetricsSource {
  apis(): Iterable<ApiSample>;
  connections(): ConnectionSample;
  /** The `limit` users with the most traffic, and the sum of the others. */
  users(limit: number): readonly UserSample[];
  /** The broker's counters; all zero on a node without a broker. */
  counters(): Readonly<BrokerCounters>;
  partitions(): Iterable<PartitionSample>;
  /** The offsets of a partition, if this node has a replica that knows them. */
  offsetsOf(
    topic: string,
    partition: number,
  ): { readonly startOffset: number; readonly highWatermark: number } | undefined;
  /** The definitions of the metrics that are read from the samples of {@link partitions} and {@link groups}. */
  readonly rows: { readonly partition: Metrics<PartitionSample>; readonly group: Metrics<GroupSample> };
  /** The metrics of the broker as a whole, with their values. */
  broker(totals: PartitionTotals): Iterable<readonly [Metric, Reading]>;
  /**
   * Yields a sample for each group. While it reads a large group, it also yields null, so that the caller can let other
   * work run.
   */
  groups(): Iterable<GroupSample | null>;
  /**
   * Reads the end offsets and timestamps that samples of groups have lacked since a monotonic time, so that the next
   * sample has them. Returns null if none is missing.
   */
  readMissingLags(sinceMs: number): Promise<unknown> | null;
  clients(): readonly ClientSample[];
  disks(totals: PartitionTotals): readonly DiskSample[];
  /**
   * The state of the metadata quorum. A broker-only node reports it too, as an observer.
   */
  quorum(): QuorumSample | null;
  /** The gossip statistics; null if gossip is disabled. */
  gossip(): GossipSample | null;
  /** Null on a node without certificates. */
  certificates(): readonly CertificateSample[] | null;
  /** Null unless this node is the active controller. */
  controller(): ControllerSample | null;
  /** The unclean elections that this node has held as the active controller. */
  uncleanElections(): number;
  process(): ProcessSample;
  http(): HttpSample;
  schemaHelpers(): SchemaHelperSample;
  /** The throttling statistics, keyed by the name of the quota. */
  throttles(): ReadonlyMap<string, ThrottleSample>;
}

/** A finding of `sluice doctor` that only the node itself can make, from its health checks and metrics. */
export interface NodeFinding {
  readonly status: "ok" | "note" | "wrong";
  readonly check: string;
  readonly detail: string;
  /** The topic or group that the text names. Only a user who may describe it gets the finding. */
  readonly topic?: string;
  readonly group?: string;
}
