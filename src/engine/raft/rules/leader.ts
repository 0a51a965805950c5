/**
 * The leader: tracks the other replicas, commits, serves fetches, and steps down when a majority is silent (KIP-595,
 * KIP-630). It also announces its epoch with BeginQuorumEpoch and, after resigning, sends EndQuorumEpoch. `Raft.step`
 * calls the `poll` function of the current role after each event.
 */

import { type LeaderEpoch, type NodeId, offset } from "../../../common/core/ids.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import {
  BROKER_NOT_AVAILABLE,
  FENCED_LEADER_EPOCH,
  type FetchRequest,
  type FetchSnapshotRequest,
  NONE,
  NOT_LEADER_OR_FOLLOWER,
  UNKNOWN_LEADER_EPOCH,
} from "../messages.ts";
import {
  changeDeadlineMs,
  pollInitialDirectoryIds,
  pollVoterChange,
  pollVoterUpdates,
} from "./membership.ts";
import { fetchReply, replyToFetch } from "./held_fetches.ts";
import type { Replica } from "../state/replica.ts";
import {
  type LeaderState,
  type Progress,
  progressOf,
  type ResignedState,
  voterProgress,
} from "../state/role_state.ts";
import { becomeResigned, becomeUnattached } from "./transitions.ts";
import { keyOf, majorityOf } from "../state/voters.ts";

/** How long DescribeQuorum shows an observer that no longer fetches. */
const OBSERVER_SESSION_MS = 300_000;

/**
 * Validates a request that only the leader of `epoch` can serve. Returns the error code, or 0 if this replica can serve
 * it.
 */
function leaderOnlyError(replica: Replica, epoch: LeaderEpoch): number {
  if (replica.isClosed) return BROKER_NOT_AVAILABLE;
  if (epoch < replica.epoch) return FENCED_LEADER_EPOCH;
  if (epoch > replica.epoch) return UNKNOWN_LEADER_EPOCH;
  return replica.state.role === "leader" ? NONE : NOT_LEADER_OR_FOLLOWER;
}

/**
 * Handles a Fetch: records the sender's position and adds the fetch to the waiting fetches. `pollLeader` then responds
 * at once or keeps it waiting. A non-leader returns an error, and a sender without a replica id gets its response at
 * once.
 */
export function handleFetchRequest(replica: Replica, token: number, request: FetchRequest): void {
  // A voter that has lost records requests no votes, so only its search for the leader shows where its log ends.
  if (request.replicaKey.id !== replica.localKey.id && replica.voters.includes(request.replicaKey)) {
    replica.log.sawVoter(request.replicaKey.id, {
      offset: request.fetchOffset,
      epoch: request.lastFetchedEpoch,
    });
  }
  const leader = replica.state;
  const errorCode = leaderOnlyError(replica, request.currentLeaderEpoch);
  if (errorCode !== NONE || leader.role !== "leader") {
    return replica.reply(token, fetchReply(replica, { errorCode }));
  }
  const isReplica = request.replicaKey.id >= 0 && request.replicaKey.id !== replica.localKey.id;
  if (!isReplica) return replica.reply(token, replyToFetch(replica, request));
  recordFetch(replica, leader, request);
  leader.held.hold(replica, token, request);
}

/**
 * Updates a replica's progress from its fetch. The fetch offset shows how far the replica's log is durable and matches
 * the leader's log. An invalid offset is ignored.
 */
function recordFetch(replica: Replica, leader: LeaderState, request: FetchRequest): void {
  const progress = progressOf(replica, leader, request.replicaKey);
  progress.reportedKey = request.replicaKey;
  progress.highWatermark = offset(Math.max(request.highWatermark, -1));
  const position = replica.log.positionOf(request.fetchOffset, request.lastFetchedEpoch);
  if (position.kind === "valid") {
    progress.logEndOffset = request.fetchOffset;
    if (request.fetchOffset >= replica.log.logEndOffset) progress.lastCaughtUpMs = replica.nowMs;
    else if (progress.lastFetchMs >= 0 && request.fetchOffset >= progress.logEndAtLastFetch) {
      progress.lastCaughtUpMs = Math.max(progress.lastCaughtUpMs, progress.lastFetchMs);
    }
    progress.logEndAtLastFetch = replica.log.logEndOffset;
  }
  recordContact(replica, leader, progress);
}

function recordContact(replica: Replica, leader: LeaderState, progress: Progress): void {
  progress.lastFetchMs = replica.nowMs;
  leader.announceAtMs.set(progress.key.id, replica.nowMs + announceIntervalMs(replica));
}

/**
 * Handles FetchSnapshot. The request also counts as a sign of life, because a replica sends no Fetch while it downloads
 * a snapshot.
 */
export function handleFetchSnapshotRequest(
  replica: Replica,
  token: number,
  request: FetchSnapshotRequest,
): void {
  const leader = replica.state;
  const errorCode = leaderOnlyError(replica, request.currentLeaderEpoch);
  if (errorCode === NONE && leader.role === "leader" && request.replicaKey.id >= 0) {
    recordContact(replica, leader, progressOf(replica, leader, request.replicaKey));
  }
  replica.reply(token, {
    type: "fetchSnapshot",
    ...replica.leaderInfo(errorCode),
    snapshotId: request.snapshotId,
    position: request.position,
  });
}

/** Performs the leader's due work after an event or a timeout; true when the role has changed. */
export function pollLeader(replica: Replica, leader: LeaderState): boolean {
  advanceCommit(replica, leader);
  pollVoterUpdates(replica, leader);
  if (pollVoterChange(replica, leader)) return true;
  if (replica.nowMs >= quorumDeadlineMs(replica, leader)) {
    // Resigns because a majority has been silent for too long and may follow another leader by now ("check quorum",
    // Raft thesis section 6.2).
    becomeResigned(replica);
    return true;
  }
  leader.held.respondToDue(replica);
  leader.confirmation.poll(replica, leader);
  announce(replica, leader);
  forgetObservers(replica, leader);
  return false;
}

/**
 * Advances the high watermark to the offset that is durable on a majority of the voters. The leader's own log counts
 * only if the leader is a voter (KIP-853).
 *
 * The high watermark does not move until a majority has a record of the current epoch. Until then, a later leader could
 * still overwrite the records of earlier epochs (Raft section 5.4.2, figure 8). `leaderReady` is emitted once per
 * epoch, after that commit and, in a new static quorum, the commit of the directory ids.
 */
function advanceCommit(replica: Replica, leader: LeaderState): void {
  const { others, isVoting } = voterProgress(replica, leader);
  const requiresDirectoryIds = replica.voters.kraftVersion.version > 0;
  // With kraft.version 1, a voter does not count toward the majority while its directory id is unknown. Without that
  // id, nobody would notice if the voter lost its disk. It could then help to elect a leader that lacks committed
  // records.
  const ends = others.map(({ voter, progress }) =>
    requiresDirectoryIds && voter.directoryId === ZERO_UUID ? offset(-1) : progress.logEndOffset
  );
  if (isVoting) ends.push(replica.log.flushedOffset);
  ends.sort((left, right) => right - left);
  const committed = ends[majorityOf(ends.length) - 1] ?? offset(-1);
  if (committed <= leader.epochStartOffset) return;
  replica.advanceHighWatermark(offset(Math.min(committed, replica.log.logEndOffset)));
  replica.reachLeaderHighWatermark();
  if (leader.isReady || !pollInitialDirectoryIds(replica, leader)) return;
  leader.isReady = true;
  replica.emit({ type: "leaderReady", leaderEpoch: replica.epoch });
}

/**
 * Returns the latest time T such that a majority of the voters has contacted this leader at or after T.
 *
 * The leader counts toward the majority if it is a voter. Returns Infinity if the leader alone is a majority.
 */
export function majorityHeardMs(replica: Replica, leader: LeaderState): number {
  const { others, isVoting } = voterProgress(replica, leader);
  const needed = majorityOf(others.length + (isVoting ? 1 : 0)) - (isVoting ? 1 : 0);
  if (needed === 0) return Infinity;
  const heard = others.map(({ progress }) => Math.max(leader.electedMs, progress.lastFetchMs));
  heard.sort((left, right) => right - left);
  return heard[needed - 1]!;
}

/** Returns the time at which the leader must resign unless a majority of the voters contacts it. */
export function quorumDeadlineMs(replica: Replica, leader: LeaderState): number {
  return Math.max(
    majorityHeardMs(replica, leader) + replica.config.fetchTimeoutMs * 1.5,
    leader.leadsUntilMs,
  );
}

/**
 * Sends BeginQuorumEpoch to the voters that are not fetching from this leader (KIP-595). The request is sent right
 * after the election, and is then repeated periodically. It also goes to the voters that must confirm the leadership.
 */
function announce(replica: Replica, leader: LeaderState): void {
  for (const { voter } of voterProgress(replica, leader).others) {
    if (replica.nowMs < announceAtMs(leader, voter.id)) continue;
    if (!replica.peers.isReady(voter.id, replica.nowMs)) continue;
    leader.announceAtMs.set(voter.id, replica.nowMs + announceIntervalMs(replica));
    leader.confirmation.onSent(voter.id);
    replica.send(voter.id, voter.endpoints, {
      type: "beginQuorumEpoch",
      leaderId: replica.localKey.id,
      leaderEpoch: replica.epoch,
      leaderEndpoints: replica.config.localEndpoints,
      voterKey: keyOf(voter),
    });
  }
}

function announceAtMs(leader: LeaderState, id: NodeId): number {
  return leader.confirmation.awaits(id) ? 0 : leader.announceAtMs.get(id) ?? 0;
}

function announceIntervalMs(replica: Replica): number {
  return replica.config.fetchTimeoutMs / 2;
}

function forgetObservers(replica: Replica, leader: LeaderState): void {
  if (replica.nowMs < leader.sweepAtMs) return;
  leader.sweepAtMs = replica.nowMs + OBSERVER_SESSION_MS / 10;
  for (const [text, progress] of leader.replicas) {
    const isSilent = progress.lastFetchMs >= 0 && progress.lastFetchMs + OBSERVER_SESSION_MS < replica.nowMs;
    if (isSilent && !replica.voters.includes(progress.key)) leader.replicas.delete(text);
  }
}

/** Returns the time at which {@link pollLeader} must run next. */
export function leaderDeadlineMs(replica: Replica, leader: LeaderState): number {
  let deadlineMs = Math.min(
    quorumDeadlineMs(replica, leader),
    changeDeadlineMs(leader),
    leader.held.deadlineMs,
  );
  for (const { voter } of voterProgress(replica, leader).others) {
    deadlineMs = Math.min(
      deadlineMs,
      Math.max(announceAtMs(leader, voter.id), replica.peers.readyAtMs(voter.id)),
    );
  }
  return deadlineMs;
}

/**
 * Runs the periodic work of a leader that has resigned. Returns true if the replica's role has changed.
 *
 * The replica sends EndQuorumEpoch to each voter until that voter acknowledges it (KIP-595). At `state.deadlineMs` it
 * changes to the Unattached role. During a shutdown, it changes earlier if all voters have acknowledged.
 */
export function pollResigned(replica: Replica, state: ResignedState): boolean {
  const isOver = state.unacknowledged.size === 0 && replica.shutdownDeadlineMs !== null;
  if (isOver || replica.nowMs >= state.deadlineMs) {
    // The former leader keeps its vote for itself in this epoch, so it cannot vote for another candidate. It also never
    // leads this epoch again.
    becomeUnattached(replica, replica.epoch);
    return true;
  }
  for (const voter of state.unacknowledged.values()) {
    if (!replica.peers.isReady(voter.id, replica.nowMs)) continue;
    replica.send(voter.id, voter.endpoints, {
      type: "endQuorumEpoch",
      leaderId: replica.localKey.id,
      leaderEpoch: replica.epoch,
      leaderEndpoints: replica.config.localEndpoints,
      preferredCandidates: state.preferredCandidates,
    });
  }
  return false;
}

/** Returns the time at which {@link pollResigned} must run next. */
export function resignedDeadlineMs(replica: Replica, state: ResignedState): number {
  let deadlineMs = state.deadlineMs;
  for (const id of state.unacknowledged.keys()) {
    deadlineMs = Math.min(deadlineMs, replica.peers.readyAtMs(id));
  }
  return deadlineMs;
}
