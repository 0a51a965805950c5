/**
 * The rules for a follower. A follower finds the leader, fetches from it, and truncates diverging records. If the
 * leader has deleted records that the follower needs, the follower loads a snapshot (KIP-595, KIP-630). This file also
 * handles BeginQuorumEpoch and EndQuorumEpoch, and detects the loss of the leader. Voters and observers replicate
 * alike, but after that loss a voter (`canStand`) starts a pre-vote, while an observer only searches for the new
 * leader.
 */

import { assert } from "../../../common/core/assert.ts";
import { DETECTION } from "../../../common/core/failure_detection.ts";
import { NO_NODE, type NodeId, type Offset, offset } from "../../../common/core/ids.ts";
import {
  type BeginQuorumEpochRequest,
  type EndQuorumEpochRequest,
  FENCED_LEADER_EPOCH,
  type FetchedRecords,
  type FetchResponse,
  type FetchSnapshotResponse,
  INVALID_VOTER_KEY,
  type LeaderInfo,
  NONE,
  NOT_LEADER_OR_FOLLOWER,
} from "../messages.ts";
import type { Outstanding } from "../state/peers.ts";
import type { Replica } from "../state/replica.ts";
import type { FollowerState } from "../state/role_state.ts";
import { becomeFollower, becomeProspective, becomeUnattached } from "./transitions.ts";
import type { Endpoint, RaftConfig, Voter } from "../types.ts";
import { pollUpkeep } from "./voter_upkeep.ts";
import { sameReplica } from "../state/voters.ts";

/**
 * Applies the leader information from a message of this epoch or a newer epoch. Returns false if this replica's role
 * has changed. The rest of the response was then meant for the old role.
 */
export function observeLeader(replica: Replica, info: Omit<LeaderInfo, "errorCode">): boolean {
  const leader = { id: info.leaderId, endpoints: info.leaderEndpoints };
  const namesOtherLeader = info.leaderId >= 0 && info.leaderId !== replica.localKey.id;
  if (info.leaderEpoch > replica.epoch) {
    if (namesOtherLeader) becomeFollower(replica, info.leaderEpoch, leader);
    else becomeUnattached(replica, info.leaderEpoch);
    return false;
  }
  const isKnown = replica.leaderId !== NO_NODE || replica.endedEpoch === info.leaderEpoch;
  if (!namesOtherLeader || isKnown || replica.state.role === "resigned") return true;
  becomeFollower(replica, info.leaderEpoch, leader);
  return false;
}

/** Handles BeginQuorumEpoch, with which a new leader announces itself (KIP-595). */
export function handleBeginQuorumEpoch(
  replica: Replica,
  token: number,
  request: BeginQuorumEpochRequest,
): void {
  const respond = (errorCode: number) =>
    replica.reply(token, { type: "beginQuorumEpoch", ...replica.leaderInfo(errorCode) });

  if (request.voterKey.id >= 0 && !sameReplica(request.voterKey, replica.localKey)) {
    return respond(INVALID_VOTER_KEY);
  }
  if (request.leaderEpoch < replica.epoch) return respond(FENCED_LEADER_EPOCH);
  observeLeader(replica, request);
  if (replica.state.role === "prospective" && replica.leaderId === request.leaderId) {
    becomeFollower(replica, replica.epoch, { id: request.leaderId, endpoints: request.leaderEndpoints });
  }
  respond(NONE);
}

/**
 * Handles the leader's resignation. The first replica in the leader's list of successors starts an election at once,
 * the others a little later (KIP-595). A candidate, a leader or a resigned leader only acknowledges the request.
 */
export function handleEndQuorumEpoch(replica: Replica, token: number, request: EndQuorumEpochRequest): void {
  const respond = (errorCode: number) =>
    replica.reply(token, { type: "endQuorumEpoch", ...replica.leaderInfo(errorCode) });

  if (request.leaderEpoch < replica.epoch) return respond(FENCED_LEADER_EPOCH);
  const isFollowed = request.leaderEpoch > replica.epoch || replica.leaderId === NO_NODE ||
    replica.leaderId === request.leaderId;
  const role = replica.state.role;
  if (!isFollowed || role === "leader" || role === "resigned" || role === "candidate") return respond(NONE);
  replica.endedEpoch = request.leaderEpoch;
  const delayMs = replica.canStand ? successionDelayMs(replica, request) : Infinity;
  becomeUnattached(replica, request.leaderEpoch, replica.nowMs + delayMs);
  respond(NONE);
}

function successionDelayMs(replica: Replica, request: EndQuorumEpochRequest): number {
  const position = request.preferredCandidates.findIndex((key) => sameReplica(key, replica.localKey));
  if (position === 0) return 0;
  const { electionBackoffMaxMs, random } = replica.config;
  const step = position < 0 ? request.preferredCandidates.length : position;
  return Math.min(electionBackoffMaxMs, 50 * 2 ** Math.min(step, 10)) + random(50);
}

export function handleFetchResponse(replica: Replica, sent: Outstanding, response: FetchResponse): void {
  const state = replica.state;
  if (state.role !== "follower") {
    // The fetch was sent to find the leader, but the response named no usable leader. Backs off before asking the same
    // peer again.
    return replica.peers.backOff(sent.to, replica.nowMs);
  }
  if (response.errorCode !== NONE) return handleFetchError(replica, sent, response);
  heardFromLeader(replica, state);
  noteRoundTrip(replica, state, sent);
  state.leaderHighWatermark = response.highWatermark;
  if (response.snapshotId !== null) {
    if (response.snapshotId.offset <= replica.highWatermark) {
      return replica.peers.backOff(sent.to, replica.nowMs);
    }
    state.download = { snapshotId: response.snapshotId, position: 0 };
    return;
  }
  if (response.divergingEpoch !== null) {
    const endOffset = replica.log.truncationOffset(response.divergingEpoch);
    if (endOffset >= replica.highWatermark) return replica.truncateTo(endOffset);
    replica.peers.backOff(sent.to, replica.nowMs);
    return replica.emit({ type: "leaderLacksCommitted", from: endOffset, to: replica.highWatermark });
  }
  const records = response.records;
  if (records === null || records.endOffset === records.baseOffset) {
    return followHighWatermark(replica, response.highWatermark);
  }
  if (!continues(replica, records)) return replica.peers.backOff(sent.to, replica.nowMs);
  replica.pending = { kind: "append", source: "fetched", ...records, highWatermark: response.highWatermark };
  replica.emit({
    type: "appendFetched",
    requestId: sent.requestId,
    baseOffset: records.baseOffset,
    endOffset: records.endOffset,
  });
}

/**
 * Whether fetched records start at the log end offset and have valid epochs. The epochs must never decrease, and must
 * not exceed the current epoch.
 */
function continues(replica: Replica, records: FetchedRecords): boolean {
  if (records.baseOffset !== replica.log.logEndOffset || records.endOffset < records.baseOffset) return false;
  let epoch = replica.log.lastEpoch;
  for (const start of records.epochStarts) {
    if (start.epoch < epoch || start.epoch > replica.epoch) return false;
    epoch = start.epoch;
  }
  return records.epochStarts[0]?.startOffset === records.baseOffset;
}

function handleFetchError(replica: Replica, sent: Outstanding, response: LeaderInfo): void {
  if (response.errorCode === NOT_LEADER_OR_FOLLOWER && sent.to === replica.leaderId) {
    // The leader itself reports that it no longer leads this epoch, so there is no need to wait for the fetch timeout.
    return onLeaderResigned(replica);
  }
  replica.peers.backOff(sent.to, replica.nowMs);
}

/**
 * How long a follower waits after losing its leader, so that the other followers notice the loss too, in milliseconds.
 */
const LOSS_NOTICE_MS = 10;
/** The delay between the election starts of successive followers, in milliseconds. */
const ELECTION_STAGGER_MS = 40;

/**
 * Called when the leader refuses or resets a connection, or is silent while gossip reports it as dead.
 *
 * - An observer asks other nodes for the new leader.
 * - A voter starts to grant pre-votes, and soon requests pre-votes itself (KIP-996). Voters with higher ids wait longer
 *   before they request, which avoids a split vote.
 *
 * A false alarm is harmless: if most voters can still reach the leader, they reject the pre-vote.
 */
export function suspectLeader(replica: Replica, state: FollowerState): void {
  const { config, nowMs } = replica;
  if (!replica.canStand) {
    const waitMs = Math.min(
      config.fetchTimeoutMs / 4,
      ELECTION_STAGGER_MS * 2 ** Math.min(replica.lostLeaders++, 8),
    );
    becomeUnattached(replica, replica.epoch, Infinity);
    replica.searchAtMs = nowMs + waitMs - config.random(Math.floor(waitMs / 2) + 1);
    return;
  }
  const others = replica.voters.voters.map(({ id }) => id).filter((id) => id !== replica.leaderId);
  const turn = others.filter((id) => id < replica.localKey.id).length;
  const soonMs = nowMs + LOSS_NOTICE_MS + turn * ELECTION_STAGGER_MS + config.random(LOSS_NOTICE_MS);
  state.hasFetched = false;
  state.fetchDeadlineMs = Math.min(state.fetchDeadlineMs, soonMs);
}

/** Stops following. A voter starts an election soon, after a random time so that candidates do not collide. */
function onLeaderResigned(replica: Replica): void {
  replica.endedEpoch = replica.epoch;
  const soonMs = replica.config.random(Math.max(1, Math.floor(replica.config.electionTimeoutMs / 4)));
  becomeUnattached(replica, replica.epoch, replica.canStand ? replica.nowMs + soonMs : Infinity);
}

export function handleFetchSnapshotResponse(
  replica: Replica,
  sent: Outstanding,
  response: FetchSnapshotResponse,
): void {
  const state = replica.state;
  if (state.role !== "follower" || state.download === null) return;
  if (response.errorCode !== NONE) {
    // The leader has deleted the snapshot or no longer leads. Cancels the download, so that the follower starts again
    // with a Fetch.
    state.download = null;
    return handleFetchError(replica, sent, response);
  }
  heardFromLeader(replica, state);
  const download = state.download;
  const isExpected = response.snapshotId.offset === download.snapshotId.offset &&
    response.snapshotId.epoch === download.snapshotId.epoch && response.position === download.position;
  if (!isExpected) return replica.peers.backOff(sent.to, replica.nowMs);
  download.position += response.length;
  if (download.position < response.size) {
    if (response.length === 0) replica.peers.backOff(sent.to, replica.nowMs);
    return;
  }
  state.download = null;
  replica.pending = { kind: "install", snapshotId: download.snapshotId };
  replica.emit({ type: "installSnapshot", snapshotId: download.snapshotId });
}

function heardFromLeader(replica: Replica, state: FollowerState): void {
  replica.leaderHeardMs = replica.leaderRespondedMs = replica.nowMs;
  state.hasFetched = true;
  replica.lostLeaders = 0;
  replica.searchStartMs = null;
  replica.lastAskedId = null;
  state.fetchDeadlineMs = replica.fetchDeadlineMs();
}

/** A response that arrives before the end of the fetch's wait does not show how long the leader has held it. */
function noteRoundTrip({ nowMs }: Replica, state: FollowerState, { request, sentMs }: Outstanding): void {
  assert(request.type === "fetch", "a fetch response answers a fetch");
  const lateMs = nowMs - sentMs - request.maxWaitMs;
  if (lateMs >= 0) state.roundTripMs = lateMs;
}

/**
 * How long the leader may hold the next fetch. A distant follower asks for less, because its contact with the quorum
 * would otherwise expire before each response.
 */
function fetchWaitMs({ config, isVoter }: Replica, { roundTripMs }: FollowerState): number {
  const { fetchMaxWaitMs } = config;
  const usualMs = isVoter ? fetchMaxWaitMs : observerWaitMs(config);
  const inTimeMs = fetchMaxWaitMs * DETECTION.fetchCycleFactor - roundTripMs;
  return Math.floor(Math.min(usualMs, Math.max(inTimeMs, fetchMaxWaitMs * DETECTION.minWaitShare)));
}

/** Advances the high watermark to the leader's high watermark, but not beyond the local log end offset. */
export function followHighWatermark(replica: Replica, leaderHighWatermark: Offset): void {
  replica.advanceHighWatermark(offset(Math.min(leaderHighWatermark, replica.log.logEndOffset)));
  if (replica.highWatermark >= leaderHighWatermark) replica.reachLeaderHighWatermark();
}

/**
 * Returns the longest expected gap between two messages from a healthy leader or follower. The result includes no
 * margin for short pauses of the process.
 */
export function silenceMs({ fetchMaxWaitMs }: Pick<RaftConfig, "fetchMaxWaitMs">): number {
  return fetchMaxWaitMs * DETECTION.lateFactor;
}

/** An observer's fetch waits less than a voter's, because a missing fetch is the first sign of its failure. */
export function observerWaitMs({ fetchMaxWaitMs }: Pick<RaftConfig, "fetchMaxWaitMs">): number {
  return Math.floor(fetchMaxWaitMs * DETECTION.observerWaitShare);
}

/**
 * Returns when this follower gives up on a leader that gossip reports as dead. Returns Infinity without such a
 * report.
 *
 * Each response from the leader postpones this time, because the reports may be wrong: a firewall may block only the
 * leader's gossip traffic.
 */
function silentLeaderMs(replica: Replica): number {
  if (!replica.unreachable.has(replica.leaderId)) return Infinity;
  return Math.max(replica.leaderHeardMs + silenceMs(replica.config), replica.nextSuspicionMs);
}

/**
 * Sends a fetch when possible, and requests pre-votes if the leader is silent. Returns true if the role has changed.
 */
export function pollFollower(replica: Replica, state: FollowerState): boolean {
  if (replica.nowMs >= state.fetchDeadlineMs) {
    if (replica.canStand && replica.shutdownDeadlineMs === null) becomeProspective(replica);
    else becomeUnattached(replica, replica.epoch);
    return true;
  }
  if (replica.nowMs >= silentLeaderMs(replica)) {
    replica.nextSuspicionMs = replica.nowMs + DETECTION.preVoteRetryMs;
    const { leaderId } = replica;
    suspectLeader(replica, state);
    replica.peers.slow.add(leaderId);
    if (replica.state !== state) return true;
  }
  pollUpkeep(replica, state);
  if (!replica.peers.isReady(replica.leaderId, replica.nowMs) || !isFlushed(replica)) return false;
  if (state.download === null) {
    sendFetch(replica, replica.leaderId, replica.leaderEndpoints, fetchWaitMs(replica, state));
  } else {
    replica.send(replica.leaderId, replica.leaderEndpoints, {
      type: "fetchSnapshot",
      replicaKey: replica.localKey,
      currentLeaderEpoch: replica.epoch,
      snapshotId: state.download.snapshotId,
      position: state.download.position,
    });
  }
  return false;
}

/**
 * A follower fetches only after its log is flushed, because the fetch offset tells the leader that everything below it
 * is durable.
 */
function isFlushed(replica: Replica): boolean {
  return replica.log.flushedOffset === replica.log.logEndOffset && replica.pending === null;
}

/**
 * Queries the voters and bootstrap servers in turn for the leader. The query is a Fetch, whose response names the
 * leader if that node knows one.
 */
export function pollLeaderSearch(replica: Replica): void {
  if (!isFlushed(replica) || replica.nowMs < replica.searchAtMs) return;
  const { peers, nowMs } = replica;
  const targets = searchTargets(replica);
  if (targets.some(({ id }) => heldUntilMs(replica, id) > nowMs)) return;
  const ready = targets.filter(({ id }) => peers.isReady(id, nowMs));
  if (ready.length === 0) return;
  const target = nextInTurn(replica, ready);
  replica.lastAskedId = target.id;
  sendFetch(replica, target.id, target.endpoints, 0);
  const pauseMs = replica.canStand ? 0 : searchPauseMs(replica);
  if (pauseMs > 0) replica.searchAtMs = nowMs + pauseMs - replica.config.random(Math.ceil(pauseMs / 2));
}

/**
 * A search starts at a random node, so that the brokers do not all query the same one. It continues in the order of the
 * ids, because querying a frozen node repeatedly could outlast the broker's session.
 */
function nextInTurn<Node extends { readonly id: NodeId }>(
  { config, lastAskedId }: Replica,
  nodes: readonly Node[],
): Node {
  if (lastAskedId === null) return nodes[config.random(nodes.length)]!;
  const sorted = nodes.toSorted((one, other) => one.id - other.id);
  return sorted.find(({ id }) => id > lastAskedId) ?? sorted[0]!;
}

/** An ordinary election ends within this time, so observers query without a pause until then. */
const EAGER_SEARCH_MS = 250;
/** After that, the pause is at most this fraction of the time so far, so it prolongs an outage only a little. */
const SEARCH_PAUSE_SHARE = 1 / 8;

/** Slows a long search, because the queries of a hundred brokers would keep busy voters from finishing an election. */
function searchPauseMs(replica: Replica): number {
  const { config, nowMs } = replica;
  const overdueMs = nowMs - (replica.searchStartMs ??= nowMs) - EAGER_SEARCH_MS;
  const pauseMs = replica.sizeFactor * Math.min(overdueMs * SEARCH_PAUSE_SHARE, config.fetchMaxWaitMs);
  return Math.floor(Math.min(pauseMs, config.fetchTimeoutMs));
}

/**
 * Returns when the search for the leader stops waiting for a response from node `id` and asks another node.
 *
 * An observer waits only briefly. A voter waits for the full request timeout. It cannot send a vote request to a node
 * while an earlier request to that node is in flight.
 */
function heldUntilMs({ peers, canStand }: Replica, id: NodeId): number {
  return canStand ? peers.readyAtMs(id) : peers.heldUntilMs(id);
}

/** Returns the nodes that can be queried to find the leader: other voters and the bootstrap servers. */
function searchTargets(
  replica: Replica,
): readonly { readonly id: NodeId; readonly endpoints: readonly Endpoint[] }[] {
  const { canStand, nowMs, peers, unreachable } = replica;
  const others = otherVoters(replica);
  // Prefers reachable voters, because a request to an unreachable voter would delay the search until it times out.
  const reachable = others.filter(({ id }) => !unreachable.has(id));
  // A voter that is marked as unreachable may be reachable again. So an observer also tries these voters once its
  // requests to all other voters have failed.
  const hasUsableVoter = reachable.some(({ id }) => canStand || !peers.hasFailed(id, nowMs));
  return [
    ...(hasUsableVoter ? reachable : others),
    ...replica.serverIds.map((id) => ({ id, endpoints: [] })),
  ];
}

function otherVoters({ voters, localKey }: Replica): readonly Voter[] {
  return voters.voters.filter(({ id }) => id !== localKey.id);
}

function sendFetch(replica: Replica, to: NodeId, endpoints: readonly Endpoint[], maxWaitMs: number): void {
  const end = replica.log.end;
  replica.send(to, endpoints, {
    type: "fetch",
    replicaKey: replica.localKey,
    currentLeaderEpoch: replica.epoch,
    fetchOffset: end.offset,
    lastFetchedEpoch: end.epoch,
    highWatermark: replica.highWatermark,
    maxWaitMs,
  });
}

/** Returns the time at which {@link pollFollower} or {@link pollLeaderSearch} must run next. */
export function followerDeadlineMs(replica: Replica): number {
  const state = replica.state;
  if (state.role === "follower") {
    const suspicionMs = Math.min(state.fetchDeadlineMs, silentLeaderMs(replica));
    return isFlushed(replica)
      ? Math.min(suspicionMs, replica.peers.readyAtMs(replica.leaderId))
      : suspicionMs;
  }
  if (state.role !== "unattached" || !isFlushed(replica)) return Infinity;
  const { peers, searchAtMs, serverIds } = replica;
  // Includes voters that are marked as unreachable. An observer falls back to them if no reachable voter responds.
  const ids = [...otherVoters(replica).map(({ id }) => id), ...serverIds];
  const firstReadyMs = Math.min(...ids.map((id) => peers.readyAtMs(id)));
  return Math.max(
    searchAtMs,
    firstReadyMs,
    ...searchTargets(replica).map(({ id }) => heldUntilMs(replica, id)),
  );
}
