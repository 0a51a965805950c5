/** The state that belongs to one role and ends with it. */

import { type NodeId, type Offset, offset } from "../../../common/core/ids.ts";
import type { ChangeVoterResponse } from "../messages.ts";
import type { Confirmation } from "../rules/confirmation.ts";
import type { HeldFetches } from "../rules/held_fetches.ts";
import type {
  EpochStart,
  KRaftVersionAt,
  OffsetAndEpoch,
  QuorumDescription,
  ReplicaKey,
  ReplicaProgress,
  Voter,
  VotersAt,
} from "../types.ts";
import type { Replica } from "./replica.ts";
import { keyOf, keyText, majorityOf, sameReplica } from "./voters.ts";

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
  /** The time that the last fully held fetch took beyond its wait. */
  roundTripMs: number;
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

/** Counts the votes of one election or pre-vote. It uses the voter set from the start of that election. */
export class VoteTally {
  readonly #voters: readonly Voter[];
  readonly #votes = new Map<NodeId, boolean>();
  /** Voters whose processes are gone. They can still vote when they come back. */
  readonly #gone = new Set<NodeId>();

  constructor(voters: readonly Voter[]) {
    this.#voters = voters;
  }

  /** Records a vote. Ignores repeated responses and nodes that are not voters. */
  record(id: NodeId, isGranted: boolean): void {
    if (this.#votes.has(id) || !this.#voters.some((voter) => voter.id === id)) return;
    this.#votes.set(id, isGranted);
  }

  /** Records that a voter's process seems to have exited. */
  recordGone(id: NodeId): void {
    this.#gone.add(id);
  }

  get isWon(): boolean {
    return this.#count(true) >= majorityOf(this.#voters.length);
  }

  get isUnanimous(): boolean {
    return this.#count(true) === this.#voters.length;
  }

  /** Whether a majority is no longer possible. */
  get isLost(): boolean {
    return this.#voters.length - this.#count(false) < majorityOf(this.#voters.length);
  }

  /** Whether the election cannot be won, unless voters whose processes have exited come back. */
  get isHopeless(): boolean {
    const possible = this.#voters.filter(({ id }) => this.#votes.get(id) ?? !this.#gone.has(id));
    return possible.length < majorityOf(this.#voters.length);
  }

  get awaited(): readonly Voter[] {
    return this.#voters.filter((voter) => !this.#votes.has(voter.id));
  }

  get granting(): readonly ReplicaKey[] {
    return this.#voters.filter((voter) => this.#votes.get(voter.id) === true).map(keyOf);
  }

  #count(isGranted: boolean): number {
    let count = 0;
    for (const vote of this.#votes.values()) if (vote === isGranted) count++;
    return count;
  }
}

// The leader's view of the progress of each voter and observer.

export interface Progress {
  /**
   * The key under which the leader tracks the replica. For a voter, this is its key in the voter set. In a static voter
   * set, this key has no directory id, so it may differ from `reportedKey`.
   */
  key: ReplicaKey;
  /** The key that the replica reports in its own requests. */
  reportedKey: ReplicaKey;
  /** The replica's log end offset; -1 if unknown. */
  logEndOffset: Offset;
  /** The replica's own high watermark at its last fetch (KIP-1166); -1 if the fetch did not report it. */
  highWatermark: Offset;
  /** The time of the replica's last fetch; -1 if it has not fetched in this epoch. */
  lastFetchMs: number;
  lastCaughtUpMs: number;
  /** The log end offset that the leader had when this replica last fetched. */
  logEndAtLastFetch: Offset;
}

/**
 * Returns the key under which the leader tracks a replica. A voter without a known directory id is identified by its
 * node id alone.
 */
function canonicalKey(replica: Replica, key: ReplicaKey): ReplicaKey {
  return keyOf(replica.voters.voters.find((voter) => sameReplica(voter, key)) ?? key);
}

/** The progress of a replica; creates it when it is missing. */
export function progressOf(replica: Replica, leader: LeaderState, reportedKey: ReplicaKey): Progress {
  const key = canonicalKey(replica, reportedKey);
  const text = keyText(key);
  let progress = leader.replicas.get(text);
  if (progress === undefined) {
    const unknown = offset(-1);
    const times = { lastFetchMs: -1, lastCaughtUpMs: -1 };
    progress = {
      key,
      reportedKey,
      logEndOffset: unknown,
      highWatermark: unknown,
      ...times,
      logEndAtLastFetch: unknown,
    };
    leader.replicas.set(text, progress);
  }
  return progress;
}

/** The current voter set with the progress of its members. */
export interface VoterProgress {
  readonly set: VotersAt;
  /** Every voter but the leader itself. */
  readonly others: readonly { readonly voter: Voter; readonly progress: Progress }[];
  /** Whether the leader is a voter itself; a leader that is being removed is not. */
  readonly isVoting: boolean;
}

/**
 * Returns the progress of the voters. The result is cached until the voter set changes, because every event needs it.
 */
export function voterProgress(replica: Replica, leader: LeaderState): VoterProgress {
  const set = replica.voters.latest;
  if (leader.voters?.set === set) return leader.voters;
  const others = set.voters
    .filter((voter) => !sameReplica(voter, replica.localKey))
    .map((voter) => ({ voter, progress: progressOf(replica, leader, voter) }));
  leader.voters = { set, others, isVoting: others.length < set.voters.length };
  return leader.voters;
}

/**
 * Re-keys the progress of each replica for a new voter set. The new set may have directory ids that the old set lacked.
 */
export function reindexProgress(replica: Replica, leader: LeaderState): void {
  const all = [...leader.replicas.values()];
  leader.voters = null;
  leader.replicas.clear();
  for (const progress of all) {
    progress.key = canonicalKey(replica, progress.reportedKey);
    leader.replicas.set(keyText(progress.key), progress);
  }
}

/** Builds the content of DescribeQuorum. The lists of voters and observers are empty unless this replica leads. */
export function describeQuorum(replica: Replica): QuorumDescription {
  const leader = replica.state;
  const base = {
    leaderId: replica.leaderId,
    leaderEpoch: replica.epoch,
    highWatermark: replica.highWatermark,
  };
  if (leader.role !== "leader") return { ...base, voters: [], observers: [] };
  const voters = replica.voters.voters.map((voter): ReplicaProgress => {
    if (!sameReplica(voter, replica.localKey)) return describeProgress(progressOf(replica, leader, voter));
    const { highWatermark, log: { logEndOffset }, nowMs } = replica;
    return { ...replica.localKey, logEndOffset, highWatermark, lastFetchMs: -1, lastCaughtUpMs: nowMs };
  });
  const texts = new Set(voters.map((voter) => keyText(voter)));
  const observers = [...leader.replicas]
    .filter(([text]) => !texts.has(text))
    .map(([, progress]) => describeProgress(progress));
  return { ...base, voters, observers };
}

function describeProgress(progress: Progress): ReplicaProgress {
  const { key, logEndOffset, highWatermark, lastFetchMs, lastCaughtUpMs } = progress;
  return { ...key, logEndOffset, highWatermark, lastFetchMs, lastCaughtUpMs };
}
