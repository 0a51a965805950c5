/**
 * Requests and responses between replicas. They omit the cluster id, topic and partition; the driver adds and checks
 * those fields. Each type mirrors one Kafka message: Vote (52), BeginQuorumEpoch (53), EndQuorumEpoch (54), Fetch (1),
 * FetchSnapshot (59), AddRaftVoter (80), RemoveRaftVoter (81), UpdateRaftVoter (82). The exception is
 * {@link UpgradeKRaftVersionRequest}, which comes from the local controller.
 */

import type { LeaderEpoch, NodeId, Offset } from "../../common/core/ids.ts";
import type {
  Endpoint,
  EpochStart,
  KRaftVersionAt,
  OffsetAndEpoch,
  ReplicaKey,
  Voter,
  VotersAt,
} from "./types.ts";

/** Vote v2 (KIP-595, KIP-996). A pre-vote is not binding: the receiver records no vote for it. */
export interface VoteRequest {
  readonly type: "vote";
  readonly preVote: boolean;
  readonly replicaKey: ReplicaKey;
  readonly replicaEpoch: LeaderEpoch;
  /** The voter that the request is addressed to. Its id is -1 if the request does not name one. */
  readonly voterKey: ReplicaKey;
  /** The end of the sender's log: the epoch of the last record, and the log end offset. */
  readonly lastOffsetEpoch: LeaderEpoch;
  readonly lastOffset: Offset;
}

export interface BeginQuorumEpochRequest {
  readonly type: "beginQuorumEpoch";
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly leaderEndpoints: readonly Endpoint[];
  readonly voterKey: ReplicaKey;
}

export interface EndQuorumEpochRequest {
  readonly type: "endQuorumEpoch";
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly leaderEndpoints: readonly Endpoint[];
  /** The preferred successors of the leader, with the most caught-up replica first. */
  readonly preferredCandidates: readonly ReplicaKey[];
}

export interface FetchRequest {
  readonly type: "fetch";
  /** The replica that fetches. Its id is -1 for a consumer, whose progress the leader does not track. */
  readonly replicaKey: ReplicaKey;
  readonly currentLeaderEpoch: LeaderEpoch;
  readonly fetchOffset: Offset;
  /** The epoch of the record before `fetchOffset`; 0 for an empty log. */
  readonly lastFetchedEpoch: LeaderEpoch;
  /**
   * The high watermark that the replica knows (KIP-1166); -1 if unknown. The driver passes -2 when the version has no
   * such field.
   */
  readonly highWatermark: number;
  readonly maxWaitMs: number;
}

export interface FetchSnapshotRequest {
  readonly type: "fetchSnapshot";
  readonly replicaKey: ReplicaKey;
  readonly currentLeaderEpoch: LeaderEpoch;
  readonly snapshotId: OffsetAndEpoch;
  readonly position: number;
}

/** A voter sends this request when its entry in the voter set has outdated endpoints or versions (KIP-853). */
export interface UpdateVoterRequest {
  readonly type: "updateVoter";
  readonly currentLeaderEpoch: LeaderEpoch;
  readonly voter: Voter;
}

export interface AddVoterRequest {
  readonly type: "addVoter";
  readonly voter: Voter;
  readonly timeoutMs: number;
  /**
   * Whether the leader responds only after the new voter set is committed. If false, it responds right after the append
   * (KIP-1186).
   */
  readonly ackWhenCommitted: boolean;
}

export interface RemoveVoterRequest {
  readonly type: "removeVoter";
  readonly voterKey: ReplicaKey;
  readonly timeoutMs: number;
}

/**
 * Finalises a higher kraft.version (UpdateFeatures, KIP-853). From version 1 on, the voter set is in the log and can
 * change. The leader responds when the new version is committed.
 */
export interface UpgradeKRaftVersionRequest {
  readonly type: "upgradeKRaftVersion";
  readonly kraftVersion: number;
  readonly timeoutMs: number;
}

/** The requests between replicas. Administrators also send the requests that add and remove voters. */
export type RaftRequest =
  | VoteRequest
  | BeginQuorumEpochRequest
  | EndQuorumEpochRequest
  | FetchRequest
  | FetchSnapshotRequest
  | AddVoterRequest
  | RemoveVoterRequest
  | UpdateVoterRequest;

/** The fields of every response: the error code, and the leader that the responding node knows. */
export interface LeaderInfo {
  readonly errorCode: number;
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  readonly leaderEndpoints: readonly Endpoint[];
}

export interface VoteResponse extends LeaderInfo {
  readonly type: "vote";
  readonly voteGranted: boolean;
}

interface QuorumEpochResponse extends LeaderInfo {
  readonly type: "beginQuorumEpoch" | "endQuorumEpoch";
}

interface FetchResultFields extends LeaderInfo {
  readonly type: "fetch";
  /** The leader's high watermark; -1 if unknown. */
  readonly highWatermark: Offset;
  readonly logStartOffset: Offset;
  /**
   * Set if the follower's log diverges from the leader's log, and so must be truncated (KIP-595). `epoch` is the
   * largest epoch in the leader's log that does not exceed the follower's last epoch. `offset` is the end offset of
   * that epoch on the leader.
   */
  readonly divergingEpoch: OffsetAndEpoch | null;
  /**
   * The snapshot that the follower must load, because its fetch offset is before the start of the leader's log
   * (KIP-630).
   */
  readonly snapshotId: OffsetAndEpoch | null;
}

/** The leader's reply to a Fetch, without the records. The driver adds them. */
export interface FetchReply extends FetchResultFields {
  /**
   * The start of the offset range to send; `readTo` is its end. The raft driver reads this range from the log, as whole
   * batches, and adds it to the response. Null or an empty range means no records.
   */
  readonly readFrom: Offset | null;
  readonly readTo: Offset;
}

/** A summary of records that the driver has received and validated (whole batches, CRC, rising offsets, epochs). */
export interface FetchedRecords {
  readonly baseOffset: Offset;
  /** One past the last record. */
  readonly endOffset: Offset;
  /** The epochs of these records, ascending; the first starts at `baseOffset`. */
  readonly epochStarts: readonly EpochStart[];
  /** The VotersRecords among these records, with their offsets; usually empty. */
  readonly voterSets: readonly VotersAt[];
  readonly kraftVersions: readonly KRaftVersionAt[];
}

/** The response to a follower's Fetch. */
export interface FetchResponse extends FetchResultFields {
  readonly records: FetchedRecords | null;
}

/**
 * The leader's reply to FetchSnapshot, without the data. If `errorCode` is 0, the driver adds the bytes, or sets the
 * error SNAPSHOT_NOT_FOUND or POSITION_OUT_OF_RANGE.
 */
export interface FetchSnapshotReply extends LeaderInfo {
  readonly type: "fetchSnapshot";
  readonly snapshotId: OffsetAndEpoch;
  readonly position: number;
}

/**
 * A FetchSnapshot response as the follower sees it. The driver has already written the received bytes to their position
 * in the partial snapshot.
 */
export interface FetchSnapshotResponse extends LeaderInfo {
  readonly type: "fetchSnapshot";
  readonly snapshotId: OffsetAndEpoch;
  /** The byte position in the snapshot at which the received chunk starts. */
  readonly position: number;
  readonly length: number;
  /** The size of the whole snapshot in bytes. */
  readonly size: number;
}

export interface ChangeVoterResponse extends LeaderInfo {
  readonly type: "addVoter" | "removeVoter" | "updateVoter" | "upgradeKRaftVersion";
  readonly errorMessage: string | null;
}

/** The replies that a replica sends. The driver adds the data to FetchReply and FetchSnapshotReply. */
export type RaftReply =
  | VoteResponse
  | QuorumEpochResponse
  | FetchReply
  | FetchSnapshotReply
  | ChangeVoterResponse;

/** The responses that a replica can receive to its own Raft requests. */
export type RaftResponse =
  | VoteResponse
  | QuorumEpochResponse
  | FetchResponse
  | FetchSnapshotResponse
  | ChangeVoterResponse;

// The Kafka error codes that the quorum returns. The `raft` module imports only from `core`, so it defines the few
// codes that it needs. The `protocol` module has the whole table, with messages and retriability.

export const NONE = 0;
export const NOT_LEADER_OR_FOLLOWER = 6;
export const REQUEST_TIMED_OUT = 7;
export const BROKER_NOT_AVAILABLE = 8;
export const UNSUPPORTED_VERSION = 35;
export const INVALID_REQUEST = 42;
export const FENCED_LEADER_EPOCH = 74;
export const UNKNOWN_LEADER_EPOCH = 75;
export const INVALID_UPDATE_VERSION = 95;
export const INVALID_VOTER_KEY = 125;
export const DUPLICATE_VOTER = 126;
export const VOTER_NOT_FOUND = 127;
