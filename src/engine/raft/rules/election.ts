/**
 * Votes and pre-votes: who gets them, how they are counted, and how an election ends (Raft sections 5.2 and 5.4.1,
 * KIP-595, KIP-996).
 */

import { NO_NODE } from "../../../common/core/ids.ts";
import {
  FENCED_LEADER_EPOCH,
  INVALID_REQUEST,
  INVALID_VOTER_KEY,
  NONE,
  type VoteRequest,
  type VoteResponse,
} from "../messages.ts";
import type { Outstanding } from "../state/peers.ts";
import type { Replica } from "../state/replica.ts";
import type { CandidateState, ProspectiveState } from "../state/role_state.ts";
import type { ReplicaKey } from "../types.ts";
import {
  becomeCandidate,
  becomeFollower,
  becomeLeader,
  becomeProspective,
  becomeUnattached,
  becomeVoted,
} from "./transitions.ts";
import { keyOf, sameReplica } from "../state/voters.ts";

/** How long a replica delays its own election so that another candidate can go first, in milliseconds. */
const YIELD_TO_CANDIDATE_MS = 80;
/**
 * The maximum number of consecutive election retries that use a short back-off instead of the election timeout. The
 * short back-off is used when the leader is known to have resigned.
 */
const MAX_QUICK_RETRIES = 8;

export function handleVoteRequest(replica: Replica, token: number, request: VoteRequest): void {
  const respond = (errorCode: number, voteGranted: boolean) =>
    replica.reply(token, { type: "vote", ...replica.leaderInfo(errorCode), voteGranted });

  if (request.replicaKey.id < 0 || request.replicaKey.id === replica.localKey.id) {
    return respond(INVALID_REQUEST, false);
  }
  // Rejects a request that is addressed to another node id or directory id (KIP-853). The directory id changes when
  // this node's disk is replaced. The node must not vote under its old id, because the old disk may have held a vote
  // that the node no longer remembers.
  if (request.voterKey.id >= 0 && !sameReplica(request.voterKey, replica.localKey)) {
    return respond(INVALID_VOTER_KEY, false);
  }
  if (request.replicaEpoch < replica.epoch) return respond(FENCED_LEADER_EPOCH, false);
  if (request.replicaEpoch > replica.epoch) becomeUnattached(replica, request.replicaEpoch);

  const end = { offset: request.lastOffset, epoch: request.lastOffsetEpoch };
  replica.log.sawVoter(request.replicaKey.id, end);
  const isUpToDate = replica.log.isUpToDate(end);
  if (request.preVote) {
    const isGranted = isUpToDate && grantsPreVote(replica);
    if (isGranted) yieldToLowerId(replica, request.replicaKey);
    return respond(NONE, isGranted);
  }
  const isGranted = grantsVote(replica, request, isUpToDate);
  if (isGranted && replica.votedKey === null) becomeVoted(replica, request.replicaKey);
  respond(NONE, isGranted);
}

/**
 * Delays this replica's election if a replica with a lower id also requests pre-votes. Otherwise both replicas could
 * win their pre-votes and become candidates together, which would split the vote.
 */
function yieldToLowerId(replica: Replica, other: ReplicaKey): void {
  const { state, nowMs } = replica;
  if (state.role === "prospective" && other.id < replica.localKey.id) {
    state.standsAtMs = nowMs + YIELD_TO_CANDIDATE_MS;
  }
}

/**
 * Whether this replica's role allows it to grant a pre-vote (KIP-996). A pre-vote is not binding, so a replica refuses
 * it only if it believes that the leader is alive. Two kinds of replica believe that:
 * - the leader itself,
 * - a follower that has fetched successfully in this epoch and has not timed out since.
 */
function grantsPreVote(replica: Replica): boolean {
  const state = replica.state;
  if (state.role === "leader") return false;
  return state.role !== "follower" || !state.hasFetched;
}

/**
 * Each replica has one vote per epoch. It votes only while it knows no leader. The candidate's log must be at least as
 * up to date as the replica's own log (Raft sections 5.2 and 5.4.1).
 */
function grantsVote(replica: Replica, request: VoteRequest, isUpToDate: boolean): boolean {
  if (replica.votedKey !== null) {
    return sameReplica(replica.votedKey, request.replicaKey) && replica.votedKey.id !== replica.localKey.id;
  }
  if (replica.leaderId !== NO_NODE) return false;
  return isUpToDate;
}

/** Counts a vote or pre-vote. The caller has already dropped the responses to earlier elections. */
export function handleVoteResponse(replica: Replica, sent: Outstanding, response: VoteResponse): void {
  const state = replica.state;
  if (state.role !== "prospective" && state.role !== "candidate") return;
  if (response.errorCode !== NONE) return replica.peers.backOff(sent.to, replica.nowMs);
  state.tally.record(sent.to, response.voteGranted);
}

/** Starts or ends an election, depending on the timers and the votes received. Returns true if the role has changed. */
export function pollElection(replica: Replica): boolean {
  const state = replica.state;
  if (state.role === "unattached") return pollUnattached(replica, state.electionDeadlineMs);
  if (state.role === "prospective") return pollProspective(replica, state);
  if (state.role === "candidate") return pollCandidate(replica, state);
  return false;
}

function pollUnattached(replica: Replica, electionDeadlineMs: number): boolean {
  if (!replica.canStand || replica.shutdownDeadlineMs !== null) return false;
  if (replica.isOnlyVoter) {
    // The only voter needs no other votes, so it starts the election without waiting for the election timeout.
    becomeCandidate(replica);
    return true;
  }
  if (replica.nowMs < electionDeadlineMs) return false;
  becomeProspective(replica);
  return true;
}

/**
 * Returns the earliest time at which a replica that has won its pre-vote may become a candidate.
 *
 * An empty log cannot tell a new cluster from lost disks. A majority of empty replicas would begin a new history, and
 * push out the voter that has the old one. So an empty replica becomes a candidate only if every voter granted the
 * pre-vote.
 */
function standsAtMs(replica: Replica, { standsAtMs, tally }: ProspectiveState): number {
  return replica.log.logEndOffset > 0 || tally.isUnanimous ? standsAtMs : Infinity;
}

function pollProspective(replica: Replica, state: ProspectiveState): boolean {
  if (state.tally.isWon && replica.nowMs >= standsAtMs(replica, state)) {
    becomeCandidate(replica);
    return true;
  }
  if (state.tally.isLost || replica.nowMs >= state.electionDeadlineMs) {
    // The pre-vote was lost or has timed out. This replica follows the known leader again, or waits if there is none.
    if (replica.leaderId !== NO_NODE) {
      becomeFollower(replica, replica.epoch, { id: replica.leaderId, endpoints: replica.leaderEndpoints });
    } else {
      // If the leader of this epoch has resigned, retries after a short back-off instead of a full election timeout.
      // The other replicas may not have known of the resignation when they refused the pre-vote, so a retry may
      // succeed.
      const isEnded = replica.endedEpoch === replica.epoch &&
        replica.lostElections++ < MAX_QUICK_RETRIES;
      const waitMs = isEnded ? electionBackoffMs(replica) : replica.randomElectionTimeoutMs();
      becomeUnattached(replica, replica.epoch, replica.nowMs + waitMs);
    }
    return true;
  }
  requestVotes(replica, state);
  return false;
}

function pollCandidate(replica: Replica, state: CandidateState): boolean {
  if (state.tally.isWon) {
    becomeLeader(replica);
    return true;
  }
  if (state.tally.isHopeless && !state.isLost) {
    // KIP-595: a candidate backs off after a lost election, longer each time, so that candidates do not split the
    // votes again.
    state.isLost = true;
    const backoffMs = electionBackoffMs(replica, replica.nowMs - state.sinceMs);
    state.electionDeadlineMs = Math.min(state.electionDeadlineMs, replica.nowMs + backoffMs);
    replica.lostElections++;
  }
  if (replica.nowMs >= state.electionDeadlineMs) {
    becomeProspective(replica);
    return true;
  }
  if (!state.isLost) requestVotes(replica, state);
  return false;
}

/**
 * A random back-off below a limit that doubles with each lost election (KIP-595). Two distant candidates split the
 * votes again unless their back-offs differ by more than the network latency between them, so the limit begins at
 * `roundTripMs`.
 */
function electionBackoffMs(replica: Replica, roundTripMs = 0): number {
  const { retryBackoffMs, electionBackoffMaxMs, random } = replica.config;
  const limitMs = Math.min(
    electionBackoffMaxMs,
    Math.max(retryBackoffMs, roundTripMs) * 2 ** Math.min(replica.lostElections + 1, 16),
  );
  return 1 + random(Math.max(1, Math.floor(limitMs)));
}

/** Sends vote requests to all voters that have not responded and are not backing off. */
function requestVotes(replica: Replica, state: ProspectiveState | CandidateState): void {
  const end = replica.log.end;
  for (const voter of state.tally.awaited) {
    if (!replica.peers.isReady(voter.id, replica.nowMs)) continue;
    replica.send(voter.id, voter.endpoints, {
      type: "vote",
      preVote: state.role === "prospective",
      replicaKey: replica.localKey,
      replicaEpoch: replica.epoch,
      voterKey: keyOf(voter),
      lastOffsetEpoch: end.epoch,
      lastOffset: end.offset,
    });
  }
}

/** Returns the time at which {@link pollElection} must run next. */
export function electionDeadlineMs(replica: Replica): number {
  const state = replica.state;
  if (state.role === "unattached") return replica.canStand ? state.electionDeadlineMs : Infinity;
  if (state.role !== "prospective" && state.role !== "candidate") return Infinity;
  let deadlineMs = state.electionDeadlineMs;
  if (state.role === "candidate" && state.isLost) return deadlineMs;
  if (state.role === "prospective" && state.tally.isWon) {
    deadlineMs = Math.min(deadlineMs, Math.max(replica.nowMs, standsAtMs(replica, state)));
    if (replica.log.logEndOffset > 0) return deadlineMs;
  }
  for (const voter of state.tally.awaited) {
    deadlineMs = Math.min(deadlineMs, replica.peers.readyAtMs(voter.id));
  }
  return deadlineMs;
}
