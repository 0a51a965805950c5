/**
 * The JSON data that the dashboard receives as server-sent events. There are two kinds of events, besides `problem` for
 * a sampling error:
 * - `layout` describes the brokers, topics and partitions. It is sent when the page opens and when the metadata
 *   changes.
 * - `pulse` is a live update with the values that change often, such as offsets. It is sent once a second.
 *
 * The `offsets` of a pulse have the same order as the topics in the layout with the same `version`. This avoids sending
 * the names every second.
 */

import type { OpenTransaction } from "../../admin/open_transactions.ts";
import type { StoredReplica } from "../../admin/cluster/disks.ts";
import type { Quorum } from "../../admin/cluster/quorum.ts";
import type { ReplicaSets } from "../../../common/core/partition_health.ts";

/** A broker according to the newest metadata. */
export interface BrokerLayout {
  readonly id: number;
  readonly rack: string | null;
  readonly host: string;
  readonly port: number;
  readonly isFenced: boolean;
  readonly isStopping: boolean;
}

export interface PartitionLayout extends ReplicaSets {
  /** The broker id of the leader; -1 if there is none. */
  readonly leader: number;
  readonly leaderEpoch: number;
  /** The replicas that a reassignment will remove. */
  readonly removing?: readonly number[];
}

export interface TopicLayout {
  readonly name: string;
  readonly topicId: string;
  readonly isInternal: boolean;
  readonly minInsyncReplicas: number;
  readonly partitions: readonly PartitionLayout[];
}

export interface Layout {
  /** The version of this layout. It increases with every change. */
  readonly version: number;
  readonly clusterId: string;
  /** The node that serves the page; -1 for `sluice dashboard`. */
  readonly nodeId: number;
  readonly software: string;
  readonly brokers: readonly BrokerLayout[];
  /** The topics, sorted by name. */
  readonly topics: readonly TopicLayout[];
}

/** First offset and high watermark of each partition of a topic; -1 when the leader does not respond. */
export interface TopicOffsets {
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

export interface MemberSnapshot {
  readonly assigned: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

export interface GroupSnapshot {
  readonly groupId: string;
  /** The group's state, with Kafka's names, such as Empty or Stable. */
  readonly state: string;
  /** The group's type, such as classic or consumer. */
  readonly type: string;
  readonly coordinator: number;
  readonly members: readonly MemberSnapshot[];
  /** The partitions that have a commit or a member. `offset` is -1 without a commit. */
  readonly committed: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
  }[];
  /** The lag for each entry of `committed`; null when the leader does not respond. */
  readonly lags: readonly (number | null)[];
  /** Set if the lag is unknown, because partitions have records but no committed offset. */
  readonly lacksOffsets?: true;
  /** Whether `committed` may leave out topics that ACLs hide from the user. */
  readonly mayHideTopics?: boolean;
  /** Set if the coordinator has not returned the offsets, because it does not respond or ACLs deny them. */
  readonly hasUnknownOffsets?: true;
}

export type QuorumSnapshot = Quorum;

/** A replica on a broker's disk. */
export interface ReplicaSnapshot {
  readonly broker: number;
  readonly topic: string;
  readonly partition: number;
  readonly sizeBytes: number;
  /** The tiered storage state. Only the leader reports it, and only if the partition uses tiered storage. */
  readonly remote?: RemoteSnapshot;
}

/** The state of a partition in tiered storage. `failure` is the error message, or empty if there is no error. */
export type RemoteSnapshot = NonNullable<StoredReplica["remote"]> & { readonly failure: string };

export interface DiskSnapshot {
  readonly broker: number;
  readonly path: string;
  /** The size of the disk in bytes; -1 if unknown. */
  readonly totalBytes: number;
  readonly usableBytes: number;
}

export interface StorageSnapshot {
  readonly disks: readonly DiskSnapshot[];
  readonly replicas: readonly ReplicaSnapshot[];
}

export type TransactionSnapshot = OpenTransaction;

/** The recent requests of one Kafka API. The percentiles of their latency are null if none has finished. */
export interface ApiLoad {
  readonly name: string;
  readonly requestsPerSecond: number;
  readonly errorsPerSecond: number;
  readonly p50Ms: number | null;
  readonly p95Ms: number | null;
  readonly p99Ms: number | null;
}

/** The load of the node that serves the page, over the last few seconds. */
export interface NodeLoad {
  readonly uptimeMs: number;
  readonly connections: number;
  readonly bytesInPerSecond: number;
  readonly bytesOutPerSecond: number;
  /** The CPU use, as a percentage of one core. */
  readonly cpuPercent: number;
  readonly residentBytes: number;
  readonly maxLoopDelayMs: number;
  readonly apis: readonly ApiLoad[];
}

export interface Pulse {
  /** The time of this update, in Unix milliseconds. */
  readonly atMs: number;
  /** The version of the `Layout` that this update refers to. `offsets` lists the topics in the order of that layout. */
  readonly version: number;
  /** The last applied metadata offset of the node that serves the page; -1 if `sluice dashboard` serves the page. */
  readonly metadataOffset: number;
  /** The offsets of each topic, in the layout's order; null until the leaders have responded. */
  readonly offsets: readonly TopicOffsets[] | null;
  /**
   * The time at which `offsets` was fetched, in Unix milliseconds. With many partitions, offsets are not fetched for
   * every update.
   */
  readonly offsetsAtMs: number;
  /** The consumer groups; null if they were not refreshed since the previous update. */
  readonly groups: readonly GroupSnapshot[] | null;
  /** The time at which the groups were last fetched, in Unix milliseconds. */
  readonly groupsAtMs: number;
  /** Set with `groups` if ACLs may hide whole groups from the user. */
  readonly mayHideGroups?: true;
  /** Set while a coordinator is loading, so that the last `groups` may be incomplete. */
  readonly areGroupsLoading?: true;
  /** The state of the metadata quorum; null while no controller responds, and with `isQuorumHidden`. */
  readonly quorum: QuorumSnapshot | null;
  /** Set if the user may not describe the quorum, or if the cluster has no quorum. */
  readonly isQuorumHidden?: true;
  /** The disk and replica sizes; null if they were not refreshed since the previous update. */
  readonly storage: StorageSnapshot | null;
  /** Null in `sluice dashboard`, for a user who may not describe the cluster, and until it has been measured. */
  readonly load: NodeLoad | null;
  /**
   * The transactions that have been open for more than two seconds, oldest first; null if they were not refreshed since
   * the previous update.
   */
  readonly transactions: readonly TransactionSnapshot[] | null;
}

/** The recorded history of the last hour, as time series with a common time axis. */
export interface Past {
  /** The time of each sample, in Unix seconds, ascending. */
  readonly times: readonly number[];
  /** The values of each series, one for each entry of `times`; null where the value is unknown. */
  readonly series: Readonly<Record<string, readonly (number | null)[]>>;
}

/** Names the login session of a response. A request with this header is refused in any other session. */
export const SESSION_HEADER = "sluice-session";
/** Identifies a change, so that it is not made again if a browser repeats the request after losing its connection. */
export const REQUEST_ID_HEADER = "sluice-request-id";

/** The response to the page's first request. It lists the optional features that the page may show. */
export interface Session {
  /** Whether the failure injection screen is available, which is the case only in `sluice demo`. */
  readonly demo: boolean;
  /** The name of the logged-in user; omitted if there is no login. */
  readonly user?: string | undefined;
  /** Set only when the page is served by `sluice dashboard`. */
  readonly remote?: {
    readonly isReadOnly: boolean;
    readonly hasRegistry: boolean;
    /** The name of the shown cluster. `clusters` lists all clusters, with URLs relative to the page. */
    readonly cluster: string;
    readonly clusters: readonly { readonly name: string; readonly href: string }[];
  };
}
