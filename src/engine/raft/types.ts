/**
 * The types of the quorum: replicas, their persistent state, their log and their configuration. Events and effects
 * are in step.ts. Requests and responses are in messages.ts.
 */

import {
  type LeaderEpoch,
  leaderEpoch,
  NO_NODE,
  type NodeId,
  type Offset,
  type Uuid,
} from "../../common/core/ids.ts";

/** The address at which a node accepts Raft requests. */
export interface Endpoint {
  /** The listener's name, for example CONTROLLER. */
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

/**
 * Identifies a replica by its node id and directory id (KIP-853). The zero uuid means that the directory is unknown.
 *
 * A node that lost its disk gets a new directory id, and so counts as a different replica. This prevents it from voting
 * as if it still had its log.
 */
export interface ReplicaKey {
  readonly id: NodeId;
  readonly directoryId: Uuid;
}

/** A member of the voter set, as stored in a VotersRecord (KIP-853). */
export interface Voter extends ReplicaKey {
  readonly endpoints: readonly Endpoint[];
  readonly minKRaftVersion: number;
  readonly maxKRaftVersion: number;
}

/** A voter set and the offset of its record. The offset is -1 if the set comes from the configuration or a snapshot. */
export interface VotersAt {
  readonly offset: Offset;
  readonly voters: readonly Voter[];
}

/**
 * A finalised kraft.version and the offset of its record. The offset is -1 if the version comes from the configuration
 * or a snapshot.
 */
export interface KRaftVersionAt {
  readonly offset: Offset;
  readonly version: number;
}

/** The offset at which the records of an epoch begin in the log. */
export interface EpochStart {
  readonly epoch: LeaderEpoch;
  readonly startOffset: Offset;
}

/**
 * An offset and an epoch. In a snapshot id, the offset is the snapshot's exclusive end, and the epoch belongs to the
 * snapshot's last record.
 */
export interface OffsetAndEpoch {
  readonly offset: Offset;
  readonly epoch: LeaderEpoch;
}

/** The content of `quorum-state` (KIP-595, KIP-853), which a replica must never forget. */
export interface QuorumState {
  /** The leader of `leaderEpoch`; -1 if this replica knows none. */
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  /** The candidate that this replica voted for in `leaderEpoch`, or null. */
  readonly votedKey: ReplicaKey | null;
}

/** The election state that a node starts with if it has no `quorum-state` file yet. */
export const INITIAL_QUORUM_STATE: QuorumState = {
  leaderId: NO_NODE,
  leaderEpoch: leaderEpoch(0),
  votedKey: null,
};

/** The end of the committed records. */
export interface Committed extends OffsetAndEpoch {
  /** The number of voters when the offset was committed. */
  readonly voters: number;
}

/** The content of the log when the driver opened it. All of it is durable. */
export interface LogSummary {
  readonly logStartOffset: Offset;
  /**
   * The epoch of the record before `logStartOffset`, or 0 if there is none. It comes from the id of the snapshot that
   * ends at `logStartOffset`.
   */
  readonly logStartEpoch: LeaderEpoch;
  readonly logEndOffset: Offset;
  /** The start offset of each epoch in the log, in ascending order. Epochs before `logStartOffset` may be left out. */
  readonly epochStarts: readonly EpochStart[];
  /** The newest snapshot. It replaces the records below `logStartOffset`, which the log no longer has. */
  readonly latestSnapshot: OffsetAndEpoch | null;
  /** The voter sets in ascending order of offset: the set in the newest snapshot (offset -1), then those in the log. */
  readonly voterSets: readonly VotersAt[];
  readonly kraftVersions: readonly KRaftVersionAt[];
  /**
   * The end offset and epoch of the committed records, as saved before this node restarted. If the log has lost
   * records, this offset may be beyond the log's end.
   */
  readonly committed?: Committed | null;
}

/** The kraft.versions that this implementation supports. In version 1 and later, the voter set can change (KIP-853). */
export const SUPPORTED_KRAFT_VERSIONS = { minKRaftVersion: 0, maxKRaftVersion: 1 } as const;

/** The configuration of a raft replica. The timeouts come from Kafka's `controller.quorum.*` settings. */
export interface RaftConfig {
  readonly localKey: ReplicaKey;
  /** This node's own endpoints. When it is the leader, it announces them to the other nodes. */
  readonly localEndpoints: readonly Endpoint[];
  /**
   * False if the node is only a broker. Such a node is an observer. It never becomes a candidate, even if the voter set
   * lists it.
   */
  readonly canBeVoter: boolean;
  /**
   * The initial voters, which apply before the log has any record. They come from controller.quorum.voters or from the
   * format step. The list may be empty.
   */
  readonly bootstrapVoters: readonly Voter[];
  /** The initial kraft.version: 1 if the voter set can change (KIP-853), or 0 if it is static. */
  readonly bootstrapKRaftVersion: number;
  /**
   * If true, the first leader of a new static quorum of several voters upgrades to kraft.version 1 and writes the
   * voters' directory ids to the log, before any metadata. All voters must support kraft.version 1.
   *
   * A voter that loses its disk gets a new directory id. The quorum then detects the change, and does not let that
   * voter vote with an empty log.
   */
  readonly writesVoterDirectoryIds?: boolean;
  /**
   * Whether an observer automatically requests to become a voter, if it can be one (controller.quorum.auto.join.enable,
   * KIP-1186).
   */
  readonly autoJoin?: boolean;
  /**
   * Whether this node may automatically join the given voter set now. If the function is absent, joining is allowed.
   */
  readonly mayJoin?: (voters: readonly Voter[], hasReplacedDisk: boolean) => boolean;
  /** About how many nodes replicate the log. The more there are, the less often each one asks for the leader. */
  readonly nodeCount?: () => number;
  /**
   * The negative ids that the driver assigns to controller.quorum.bootstrap.servers. Raft queries these servers while
   * it knows no leader.
   */
  readonly bootstrapServerIds: readonly NodeId[];
  /**
   * The value of controller.quorum.election.timeout.ms. Each actual wait is a random time between one and two times
   * this value.
   */
  readonly electionTimeoutMs: number;
  /**
   * The value of controller.quorum.fetch.timeout.ms. Each actual wait is longer by up to a quarter of the election
   * timeout.
   */
  readonly fetchTimeoutMs: number;
  /** controller.quorum.election.backoff.max.ms */
  readonly electionBackoffMaxMs: number;
  /** controller.quorum.request.timeout.ms */
  readonly requestTimeoutMs: number;
  /** The limit of an observer's request timeout, which grows with the cluster. */
  readonly maxObserverTimeoutMs: number;
  /** controller.quorum.retry.backoff.ms */
  readonly retryBackoffMs: number;
  /** How long a leader may hold a fetch that has nothing to return. Well under `fetchTimeoutMs`. */
  readonly fetchMaxWaitMs: number;
  /** The only source of randomness: an integer in [0, bound). A seeded generator makes every run repeatable. */
  readonly random: (bound: number) => number;
}

/**
 * The role of a replica (KIP-595, KIP-996). An observer is always `unattached` or a `follower`.
 *
 * There is no "voted" role: a replica that has voted but knows no leader is `unattached`, and remembers its vote.
 */
export type Role = "unattached" | "prospective" | "candidate" | "leader" | "follower" | "resigned";

/**
 * The progress of a replica as the leader knows it (KIP-836). Times are on the leader's clock, and are -1 if unknown.
 */
export interface ReplicaProgress extends ReplicaKey {
  readonly logEndOffset: Offset;
  /** The replica's own high watermark at its last fetch (KIP-1166); -1 if the fetch did not report it. */
  readonly highWatermark: Offset;
  readonly lastFetchMs: number;
  readonly lastCaughtUpMs: number;
}

/** The content of DescribeQuorum. Only the leader knows the progress of others. */
export interface QuorumDescription {
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly highWatermark: Offset;
  readonly voters: readonly ReplicaProgress[];
  readonly observers: readonly ReplicaProgress[];
}
