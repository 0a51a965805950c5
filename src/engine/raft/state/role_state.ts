/** The state that belongs to one role and ends with it. */

import type { NodeId, Offset } from "../../../common/core/ids.ts";
import type { HeldFetches } from "../rules/held_fetches.ts";
import type { ChangeVoterResponse } from "../messages.ts";
import type { EpochStart, KRaftVersionAt, OffsetAndEpoch, ReplicaKey, Voter, VotersAt } from "../types.ts";
import type { Progress, VoterProgress } from "./progress.ts";
import type { VoteTally } from "./vote_tally.ts";
import type { Confirmation } from "../rules/confirmation.ts";

/** The state of a replica that knows no leader. It waits for a leader or for its election timeout. */
export interface UnattachedState {
  readonly role: "unattached";
  electionDeadlineMs: number;
}

/**
 * The replica requests pre-votes to learn whether it would win an election (KIP-996). Its epoch and leader stay
 * unchanged.
 */
export interface ProspectiveState {
  readonly role: "prospective";
  readonly tally: VoteTally;
  electionDeadlineMs: number;
  /**
   * The earliest time at which this replica may become a candidate. If a replica with a lower id also wants to be
   * elected, this time is postponed to let that replica go first.
   */
  standsAtMs: number;
}

export interface CandidateState {
  readonly role: "candidate";
  readonly sinceMs: number;
  readonly tally: VoteTally;
  /**
   * The time at which the election times out. When the candidate learns that it has lost, this deadline is shortened.
   */
  electionDeadlineMs: number;
  isLost: boolean;
}

/** A snapshot that is being downloaded from the leader. */
export interface SnapshotDownload {
  readonly snapshotId: OffsetAndEpoch;
  position: number;
}

export interface FollowerState {
  readonly role: "follower";
  /** If the leader has not responded to a fetch by this time, the follower assumes that the leader has failed. */
  fetchDeadlineMs: number;
  /**
   * Whether the leader has responded to a fetch in this epoch. If so, the leader counts as alive, and pre-votes are
   * rejected. Reset when the follower suspects that the leader has failed.
   */
  hasFetched: boolean;
  /** The leader's last known high watermark; -1 when unknown. */
  leaderHighWatermark: Offset;
  download: SnapshotDownload | null;
  /** The time at which this follower next checks whether its own entry in the voter set must be added or updated. */
  upkeepAtMs: number;
}

/** The voter change in progress. Only one runs at a time (KIP-853). */
export interface VoterChange {
  readonly kind: ChangeVoterResponse["type"];
  /** The token of the request that awaits a reply; null if no reply is pending. */
  token: number | null;
  /** The voter to add, remove or update. Null for an upgrade of kraft.version. */
  readonly voter: Voter | null;
  readonly ackWhenCommitted: boolean;
  readonly deadlineMs: number;
  /** The offset of the VotersRecord, or null while the new voter is still catching up. */
  offset: Offset | null;
}

export interface LeaderState {
  readonly role: "leader";
  readonly electedMs: number;
  /** A leader that was paused does not resign for lack of a majority before this time. */
  leadsUntilMs: number;
  /** The offset of the LeaderChange record that starts this epoch. */
  readonly epochStartOffset: Offset;
  /** The progress of all voters and observers. The map key is the result of `canonicalKey`, as a string. */
  readonly replicas: Map<string, Progress>;
  voters: VoterProgress | null;
  readonly held: HeldFetches;
  readonly confirmation: Confirmation;
  /**
   * A node with a new disk whose old voter entry was removed. No other node automatically joins in its place before
   * `untilMs`.
   */
  replacement?: { readonly key: ReplicaKey; readonly untilMs: number };
  /** The time at which to remove the observers that no longer fetch. */
  sweepAtMs: number;
  /**
   * For each voter, the time at which the leader sends BeginQuorumEpoch, unless the voter fetches first. If a voter has
   * no entry, the leader sends the request at once.
   */
  readonly announceAtMs: Map<NodeId, number>;
  /** Whether a record of this epoch is committed. */
  isReady: boolean;
  change: VoterChange | null;
}

/** The replica led this epoch and now notifies the voters of its resignation. It never leads this epoch again. */
export interface ResignedState {
  readonly role: "resigned";
  readonly deadlineMs: number;
  readonly unacknowledged: Map<NodeId, Voter>;
  readonly preferredCandidates: readonly ReplicaKey[];
}

export type RoleState =
  | UnattachedState
  | ProspectiveState
  | CandidateState
  | FollowerState
  | LeaderState
  | ResignedState;

/**
 * An append or a snapshot installation that raft has asked its I/O driver to do. The driver's next event must be the
 * result of this work.
 */
export type PendingWork =
  | {
    readonly kind: "append";
    readonly source: "control" | "proposal" | "fetched";
    readonly endOffset: Offset;
    readonly epochStarts: readonly EpochStart[];
    readonly voterSets: readonly VotersAt[];
    readonly kraftVersions: readonly KRaftVersionAt[];
    /** On a follower, the high watermark from the Fetch response that brought these records. On the leader, -1. */
    readonly highWatermark: Offset;
  }
  | { readonly kind: "install"; readonly snapshotId: OffsetAndEpoch };
