/**
 * The transitions between roles. Each `become` function sets the new role, forgets the outstanding requests, and emits
 * effects to persist the election state and report a changed leader. A former leader also fails the requests that still
 * wait for it. The driver performs the effects later.
 */

import { assert } from "../../../common/core/assert.ts";
import { type LeaderEpoch, leaderEpoch, NO_NODE, type NodeId, offset } from "../../../common/core/ids.ts";
import type { ControlRecord } from "../step.ts";
import { BROKER_NOT_AVAILABLE, NOT_LEADER_OR_FOLLOWER } from "../messages.ts";
import { Confirmation } from "./confirmation.ts";
import { HeldFetches } from "./held_fetches.ts";
import type { Replica } from "../state/replica.ts";
import { type LeaderState, type RoleState, VoteTally } from "../state/role_state.ts";
import type { Endpoint, ReplicaKey } from "../types.ts";
import { keyOf } from "../state/voters.ts";

/** Starts the new role and forgets the requests of the old one. */
function enter(replica: Replica, state: RoleState): void {
  const old = replica.state;
  replica.state = state;
  replica.peers.forgetExcept((sent) => replica.stillAwaits(sent));
  replica.persist();
  replica.announceLeader();
  if (old.role === "leader" && state.role !== "leader") dismiss(replica, old);
}

/** Sends an error response to every request that is still waiting when this replica stops being the leader. */
function dismiss(replica: Replica, leader: LeaderState): void {
  leader.held.dismiss(replica);
  const change = leader.change;
  if (change === null || change.token === null) return;
  const errorCode = replica.shutdownDeadlineMs === null ? NOT_LEADER_OR_FOLLOWER : BROKER_NOT_AVAILABLE;
  replica.reply(change.token, {
    type: change.kind,
    ...replica.leaderInfo(errorCode),
    errorMessage: "This node lost the leadership before the voter change was committed.",
  });
}

/** Moves the replica to `epoch`. If the epoch is new, clears the vote and the leader. */
function moveToEpoch(replica: Replica, epoch: LeaderEpoch): void {
  assert(epoch >= replica.epoch, `epochs never fall: ${epoch} after ${replica.epoch}`);
  if (epoch === replica.epoch) return;
  replica.epoch = epoch;
  replica.votedKey = null;
  replica.leaderId = NO_NODE;
  replica.leaderEndpoints = [];
}

/**
 * Returns the deadline of the election timer. If the timer is already running, its deadline stays the same, because
 * seeing a higher epoch must not postpone an election (Raft section 5.2).
 */
function runningElectionDeadlineMs(replica: Replica): number {
  if (!replica.canStand) return Infinity;
  const state = replica.state;
  const isRunning = state.role === "unattached" || state.role === "prospective" || state.role === "candidate";
  if (isRunning && state.electionDeadlineMs !== Infinity) return state.electionDeadlineMs;
  return replica.nowMs + replica.randomElectionTimeoutMs();
}

/** Enters the unattached role, in which the replica knows no leader for `epoch`. */
export function becomeUnattached(
  replica: Replica,
  epoch: LeaderEpoch,
  electionDeadlineMs: number = runningElectionDeadlineMs(replica),
): void {
  moveToEpoch(replica, epoch);
  replica.leaderId = NO_NODE;
  replica.leaderEndpoints = [];
  enter(replica, { role: "unattached", electionDeadlineMs });
}

/** Votes for `candidate` in this epoch, and restarts the election timer. */
export function becomeVoted(replica: Replica, candidate: ReplicaKey): void {
  assert(replica.votedKey === null, `one vote an epoch: ${replica.votedKey?.id} has it`);
  replica.votedKey = keyOf(candidate);
  const electionDeadlineMs = replica.canStand ? replica.nowMs + replica.randomElectionTimeoutMs() : Infinity;
  enter(replica, { role: "unattached", electionDeadlineMs });
}

/**
 * An observer that cannot reach the leader asks other nodes, and they may name the same leader again. Normally this
 * does not restart the observer's timeout for that leader. After this many failures in a row, the timeout does restart,
 * so that the leader gets enough time to respond.
 */
const MAX_LOST_LEADERS = 4;

/** Becomes a follower of `leader` in `epoch`. */
export function becomeFollower(
  replica: Replica,
  epoch: LeaderEpoch,
  leader: { readonly id: NodeId; readonly endpoints: readonly Endpoint[] },
): void {
  assert(leader.id !== replica.localKey.id, "a replica does not follow itself");
  moveToEpoch(replica, epoch);
  assert(
    replica.leaderId === NO_NODE || replica.leaderId === leader.id,
    `one leader an epoch: ${replica.leaderId} and ${leader.id} in ${epoch}`,
  );
  replica.leaderId = leader.id;
  const known = replica.voters.voter(leader.id)?.endpoints ?? [];
  replica.leaderEndpoints = leader.endpoints.length > 0 ? leader.endpoints : known;
  replica.lostElections = 0;
  if (replica.heardEpoch !== epoch || replica.lostLeaders >= MAX_LOST_LEADERS) {
    replica.heardEpoch = epoch;
    replica.leaderHeardMs = replica.nowMs;
  }
  enter(replica, {
    role: "follower",
    fetchDeadlineMs: replica.fetchDeadlineMs(),
    hasFetched: false,
    roundTripMs: 0,
    leaderHighWatermark: offset(-1),
    download: null,
    upkeepAtMs: replica.nowMs,
  });
}

/** A new vote count for the current voter set, with the replica's own vote if it is a voter. */
function newTally(replica: Replica): VoteTally {
  const tally = new VoteTally(replica.voters.voters);
  if (replica.isVoter) tally.record(replica.localKey.id, true);
  return tally;
}

/** Starts requesting pre-votes. The epoch and its known leader stay unchanged (KIP-996). */
export function becomeProspective(replica: Replica): void {
  const tally = newTally(replica);
  const electionDeadlineMs = replica.nowMs + replica.randomElectionTimeoutMs();
  enter(replica, { role: "prospective", tally, electionDeadlineMs, standsAtMs: replica.nowMs });
}

/** Becomes a candidate: increments the epoch and votes for itself (Raft section 5.2). */
export function becomeCandidate(replica: Replica): void {
  assert(replica.canStand, "only voters stand for election");
  moveToEpoch(replica, leaderEpoch(replica.epoch + 1));
  replica.votedKey = replica.localKey;
  const tally = newTally(replica);
  const electionDeadlineMs = replica.nowMs + replica.randomElectionTimeoutMs();
  enter(replica, { role: "candidate", tally, sinceMs: replica.nowMs, electionDeadlineMs, isLost: false });
}

/** After a won election, becomes the leader and opens the epoch with a LeaderChange record (KIP-595). */
export function becomeLeader(replica: Replica): void {
  const candidate = replica.state;
  assert(candidate.role === "candidate" && candidate.tally.isWon, "only the winner of an election leads");
  replica.leaderId = replica.localKey.id;
  replica.leaderEndpoints = replica.config.localEndpoints;
  replica.lostElections = 0;
  enter(replica, {
    role: "leader",
    electedMs: replica.nowMs,
    leadsUntilMs: replica.nowMs,
    epochStartOffset: replica.log.logEndOffset,
    replicas: new Map(),
    voters: null,
    held: new HeldFetches(),
    confirmation: new Confirmation(),
    sweepAtMs: replica.nowMs,
    announceAtMs: new Map(),
    isReady: false,
    change: null,
  });
  appendEpochStart(replica, candidate.tally.granting);
}

/**
 * Appends the LeaderChange record that starts an epoch. Also appends the initial voter set and kraft.version if they
 * are not in the log yet.
 */
function appendEpochStart(replica: Replica, grantingVoters: readonly ReplicaKey[]): void {
  const voters = replica.voters.voters;
  const records: ControlRecord[] = [{
    type: "leaderChange",
    leaderId: replica.localKey.id,
    voters: voters.map(keyOf),
    grantingVoters,
  }];
  const { version } = replica.voters.kraftVersion;
  // Whether followers can already get the voter set from the log or from a snapshot. Followers never fetch the snapshot
  // at offset 0 that `kafka-storage format` writes, so that snapshot does not count.
  const isKnownToAll = replica.voters.latest.offset >= 0 || (replica.log.latestSnapshot?.offset ?? 0) > 0;
  if (version > 0 && !isKnownToAll) {
    records.push({ type: "kraftVersion", kraftVersion: version }, { type: "voters", voters });
  }
  appendControl(replica, records);
}

/** Emits the effect that appends `records` to the log as one control batch. */
export function appendControl(replica: Replica, records: readonly ControlRecord[]): void {
  assert(replica.pending === null, "one append at a time");
  const baseOffset = replica.log.logEndOffset;
  const at = (index: number) => offset(baseOffset + index);
  replica.pending = {
    kind: "append",
    source: "control",
    endOffset: at(records.length),
    epochStarts: [{ epoch: replica.epoch, startOffset: baseOffset }],
    voterSets: records.flatMap((record, index) =>
      record.type === "voters" ? [{ offset: at(index), voters: record.voters }] : []
    ),
    kraftVersions: records.flatMap((record, index) =>
      record.type === "kraftVersion" ? [{ offset: at(index), version: record.kraftVersion }] : []
    ),
    highWatermark: offset(-1),
  };
  replica.emit({ type: "appendControl", baseOffset, leaderEpoch: replica.epoch, records });
}

/** Resigns, and ranks the other voters as successors, most caught-up first (KIP-595). `pollResigned` notifies them. */
export function becomeResigned(replica: Replica): void {
  const leader = replica.state;
  assert(leader.role === "leader", "only a leader resigns");
  const others = replica.voters.voters.filter((voter) => voter.id !== replica.localKey.id);
  const endOf = (key: ReplicaKey) =>
    [...leader.replicas.values()].find((progress) => progress.key.id === key.id)?.logEndOffset ?? -1;
  const preferredCandidates = others.map(keyOf).sort((left, right) =>
    endOf(right) - endOf(left) || left.id - right.id
  );
  replica.leaderId = NO_NODE;
  replica.leaderEndpoints = [];
  enter(replica, {
    role: "resigned",
    deadlineMs: replica.nowMs + replica.randomElectionTimeoutMs(),
    unacknowledged: new Map(others.map((voter) => [voter.id, voter])),
    preferredCandidates,
  });
}
