/**
 * The data that the dashboard receives, as JSON in two server-sent events. `layout` is sent when the page opens and
 * whenever the metadata changes. `pulse` is sent once a second with the changing values. Arrays in a pulse follow the
 * order of the layout with the same `version`, so that names need not be sent every second.
 */

import type { OpenTransaction } from "../../admin/open_transactions.ts";
import type { RemoteStorageState } from "../../client/admin/cluster.ts";
import type { QuorumDescription } from "../../client/admin/quorum.ts";
import type { LiveSnapshot } from "../live/live.ts";

/** A broker according to the newest metadata. */
export interface BrokerLayout {
  readonly id: number;
  readonly rack: string | null;
  readonly host: string;
  readonly port: number;
  readonly isFenced: boolean;
  readonly isStopping: boolean;
}

export interface PartitionLayout {
  /** -1 for none. */
  readonly leader: number;
  readonly leaderEpoch: number;
  /** In the order of preference. */
  readonly replicas: readonly number[];
  readonly isr: readonly number[];
}

export interface TopicLayout {
  readonly name: string;
  readonly isInternal: boolean;
  readonly minInsyncReplicas: number;
  readonly partitions: readonly PartitionLayout[];
}

export interface Layout {
  /** Rises with every change. */
  readonly version: number;
  readonly clusterId: string;
  /** The node that serves the page; -1 for `sluice dashboard`. */
  readonly nodeId: number;
  readonly software: string;
  readonly brokers: readonly BrokerLayout[];
  /** By name. */
  readonly topics: readonly TopicLayout[];
  /** The number of topics that are left out, because the cluster has too many partitions. */
  readonly omittedTopics?: number;
}

/** First offset and high watermark of each partition of a topic; -1 when the leader does not respond. */
export interface TopicOffsets {
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

export interface MemberPicture {
  readonly memberId: string;
  readonly clientId: string;
  readonly host: string;
  readonly assigned: readonly { readonly topic: string; readonly partitions: readonly number[] }[];
}

/** A pulse has at most this many groups, the first by name. */
export const MAX_GROUPS = 2_000;

export interface GroupPicture {
  readonly groupId: string;
  /** As Kafka names it: Empty, Stable, ... */
  readonly state: string;
  /** classic, consumer, ... */
  readonly type: string;
  readonly assignor: string;
  readonly coordinator: number;
  readonly members: readonly MemberPicture[];
  readonly committed: readonly {
    readonly topic: string;
    readonly partition: number;
    readonly offset: number;
  }[];
  /** The end offset and the lag for each entry of `committed`; null when the leader does not respond. */
  readonly ends: readonly (number | null)[];
  readonly lags: readonly (number | null)[];
}

export type QuorumPicture = QuorumDescription;

/** A replica on a broker's disk. */
export interface ReplicaPicture {
  readonly broker: number;
  readonly topic: string;
  readonly partition: number;
  readonly sizeBytes: number;
  /** In records. */
  readonly lag: number;
  /** From the leader, when the partition has remote storage. */
  readonly remote?: RemotePicture;
}

/** A partition in remote storage; `failure` is empty when the store works. */
export type RemotePicture = RemoteStorageState & { readonly failure: string };

export interface DiskPicture {
  readonly broker: number;
  readonly path: string;
  /** -1 when unknown. */
  readonly totalBytes: number;
  readonly usableBytes: number;
}

export interface StoragePicture {
  readonly disks: readonly DiskPicture[];
  readonly replicas: readonly ReplicaPicture[];
}

export type TransactionPicture = OpenTransaction;

/** The data of the node that serves the page. */
export type LocalPicture = Pick<
  LiveSnapshot,
  "nodeId" | "uptimeMs" | "windowMs" | "totals" | "produce" | "fetch" | "apis" | "process"
>;

export interface Pulse {
  /** In Unix milliseconds. */
  readonly atMs: number;
  /** The version of the layout that defines the order of the offsets. */
  readonly version: number;
  /** The offset up to which the node that serves the page has applied the metadata log; -1 for `sluice dashboard`. */
  readonly metadataOffset: number;
  /** By topic; null before the leaders have answered. */
  readonly offsets: readonly TopicOffsets[] | null;
  /**
   * When the leaders responded, in Unix milliseconds. With many partitions, offsets are not fetched for every pulse.
   */
  readonly offsetsAtMs: number;
  /** Null when it has not changed since the last pulse. */
  readonly groups: readonly GroupPicture[] | null;
  /** Null while no quorum answers. */
  readonly quorum: QuorumPicture | null;
  /** Set when the user may not describe the quorum, or the cluster has none. */
  readonly isQuorumHidden?: true;
  /** Null when it has not changed since the last pulse. */
  readonly storage: StoragePicture | null;
  readonly local: LocalPicture | null;
  /** The transactions that have been open for more than two seconds, oldest first; null when unchanged. */
  readonly transactions: readonly TransactionPicture[] | null;
}

/** The recorded last hour: values by series, in the order of the times. */
export interface Past {
  /** Unix seconds, ascending. */
  readonly times: readonly number[];
  /** Null where nothing is known. */
  readonly series: Readonly<Record<string, readonly (number | null)[]>>;
}

/** The response to the page's first request. It says which features the page may show besides the cluster. */
export interface Session {
  /** Whether there is a failure laboratory, as with `sluice demo`. */
  readonly demo: boolean;
  /** Only with `sluice dashboard`. */
  readonly remote?: {
    readonly isReadOnly: boolean;
    readonly hasRegistry: boolean;
    /** The name of this cluster, and the addresses of all, relative to the page. */
    readonly cluster: string;
    readonly clusters: readonly { readonly name: string; readonly href: string }[];
    /** Null without a login. */
    readonly user: string | null;
  };
}
