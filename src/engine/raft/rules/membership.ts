/**
 * Changes the voter set (KIP-853, Raft thesis section 4.1). A new set takes effect as soon as it is in the log. The
 * leader uses this code to add, remove and update voters, and to upgrade kraft.version from 0 to 1.
 *
 * Three rules prevent two majorities without a common voter:
 * - Each change adds or removes only one voter.
 * - A change is rejected with REQUEST_TIMED_OUT until the previous change is committed.
 * - A new leader first commits a record of its own epoch.
 */

import { present } from "../../../common/core/assert.ts";
import { ZERO_UUID } from "../../../common/core/bytes/uuid.ts";
import {
  type AddVoterRequest,
  DUPLICATE_VOTER,
  FENCED_LEADER_EPOCH,
  INVALID_REQUEST,
  INVALID_UPDATE_VERSION,
  NONE,
  NOT_LEADER_OR_FOLLOWER,
  type RemoveVoterRequest,
  REQUEST_TIMED_OUT,
  UNKNOWN_LEADER_EPOCH,
  UNSUPPORTED_VERSION,
  type UpdateVoterRequest,
  type UpgradeKRaftVersionRequest,
  VOTER_NOT_FOUND,
} from "../messages.ts";
import type { Replica } from "../state/replica.ts";
import { type LeaderState, type Progress, progressOf, type VoterChange } from "../state/role_state.ts";
import { keyText, sameReplica } from "../state/voters.ts";
import type { ReplicaKey, Voter } from "../types.ts";
import { appendControl, becomeResigned } from "./transitions.ts";
import { changedEntry, isSameEntry } from "./voter_upkeep.ts";

type ChangeRequest = AddVoterRequest | RemoveVoterRequest | UpdateVoterRequest | UpgradeKRaftVersionRequest;
type Refusal = readonly [errorCode: number, message: string];

/** How long a voter with a new disk may take to join again, in fetch timeouts. */
const REPLACEMENT_TIMEOUTS = 15;

/** Starts a change of the voter set or of kraft.version, or responds with an error. */
export function handleChangeVoter(replica: Replica, token: number, request: ChangeRequest): void {
  const leader = replica.state;
  const refuse = ([errorCode, errorMessage]: Refusal) =>
    replica.reply(token, { type: request.type, ...replica.leaderInfo(errorCode), errorMessage });

  if (leader.role !== "leader") return refuse([NOT_LEADER_OR_FOLLOWER, "This replica is not the leader."]);
  const refusal = membershipRefusal(replica, leader, request);
  if (refusal !== null) return refuse(refusal);
  if (request.type === "updateVoter" && isUnchanged(replica, request.voter)) {
    return replica.reply(token, { type: "updateVoter", ...replica.leaderInfo(NONE), errorMessage: null });
  }
  if (request.type === "removeVoter") noteReplacement(replica, leader, request.voterKey);
  leader.change = {
    kind: request.type,
    token,
    voter: voterOf(replica, request),
    ackWhenCommitted: request.type !== "addVoter" || request.ackWhenCommitted,
    deadlineMs: replica.nowMs +
      (request.type === "updateVoter" ? replica.config.requestTimeoutMs : Math.max(0, request.timeoutMs)),
    offset: null,
  };
}

/** Keeps the place of a removed voter for the same node, if that node is fetching with a new disk. */
function noteReplacement(replica: Replica, leader: LeaderState, removed: ReplicaKey): void {
  const successor = recentFetchersWithId(replica, leader, removed).find(({ reportedKey }) =>
    !sameReplica(reportedKey, removed)
  );
  if (successor === undefined) return;
  const untilMs = replica.nowMs + REPLACEMENT_TIMEOUTS * replica.config.fetchTimeoutMs;
  leader.replacement = { key: successor.reportedKey, untilMs };
}

/**
 * While a voter's place is reserved for a node with a new disk, rejects the automatic joins of other nodes. These are
 * the requests that do not wait for their commit (KIP-1186).
 */
function replacementRefusal(
  replica: Replica,
  { replacement }: LeaderState,
  request: AddVoterRequest,
): Refusal | null {
  if (replacement === undefined || request.ackWhenCommitted || replica.nowMs >= replacement.untilMs) {
    return null;
  }
  const { id } = replacement.key;
  if (id === request.voter.id || replica.voters.voter(id) !== undefined) return null;
  return [REQUEST_TIMED_OUT, `Node ${id} is rejoining the voters with a new disk.`];
}

/** The replicas with this node id that have fetched recently. */
function recentFetchersWithId(replica: Replica, leader: LeaderState, { id }: ReplicaKey): Progress[] {
  return [...leader.replicas.values()].filter(({ key, lastFetchMs }) =>
    key.id === id && lastFetchMs >= 0 && replica.nowMs - lastFetchMs < replica.config.fetchTimeoutMs
  );
}

function voterOf(replica: Replica, request: ChangeRequest): Voter | null {
  if (request.type === "upgradeKRaftVersion") return null;
  if (request.type === "addVoter") return request.voter;
  const key = request.type === "removeVoter" ? request.voterKey : request.voter;
  const entry = present(replica.voters.voter(key.id), "the voter to change");
  // An update keeps the voter's existing directory id, because a request that was sent before the upgrade to
  // kraft.version 1 has no directory id.
  return request.type === "removeVoter" ? entry : { ...request.voter, directoryId: entry.directoryId };
}

function membershipRefusal(replica: Replica, leader: LeaderState, request: ChangeRequest): Refusal | null {
  if (request.type === "updateVoter" && request.currentLeaderEpoch !== replica.epoch) {
    const isOld = request.currentLeaderEpoch < replica.epoch;
    return [isOld ? FENCED_LEADER_EPOCH : UNKNOWN_LEADER_EPOCH, `The leader's epoch is ${replica.epoch}.`];
  }
  const kraftVersion = replica.voters.kraftVersion.version;
  if (kraftVersion < 1 && (request.type === "addVoter" || request.type === "removeVoter")) {
    return [UNSUPPORTED_VERSION, `Voter changes require kraft.version 1, but it is ${kraftVersion}.`];
  }
  if (!leader.isReady) return [REQUEST_TIMED_OUT, "The leader has not yet committed a record of its epoch."];
  if (leader.change !== null || replica.voters.latest.offset >= replica.highWatermark) {
    return [REQUEST_TIMED_OUT, "Another voter change is in progress."];
  }
  if (request.type === "addVoter") {
    return addRefusal(replica, request.voter) ?? replacementRefusal(replica, leader, request);
  }
  if (request.type === "upgradeKRaftVersion") return upgradeRefusal(replica, leader, request.kraftVersion);
  const key = request.type === "removeVoter" ? request.voterKey : request.voter;
  if (!replica.voters.includes(key)) return [VOTER_NOT_FOUND, `${keyText(key)} is not a voter.`];
  if (request.type === "removeVoter") return removeRefusal(replica, leader, request.voterKey);
  return versionRefusal(request.voter, kraftVersion);
}

function addRefusal(replica: Replica, voter: Voter): Refusal | null {
  const entry = replica.voters.voter(voter.id);
  if (entry !== undefined) {
    return [DUPLICATE_VOTER, `Node ${voter.id} is already a voter as ${keyText(entry)}.`];
  }
  if (voter.endpoints.length === 0) return [INVALID_REQUEST, `Voter ${voter.id} has no endpoint.`];
  return versionRefusal(voter, replica.voters.kraftVersion.version);
}

/**
 * Returns the reason to reject a voter's removal, or null.
 *
 * One reason is that two live nodes use the voter's node id, with different directory ids. A node that finds its node
 * id with another directory id assumes that its disk was replaced, and asks to remove that voter (KIP-1186). So the two
 * nodes would remove each other in an endless loop.
 */
function removeRefusal(replica: Replica, leader: LeaderState, key: ReplicaKey): Refusal | null {
  if (replica.voters.voters.length === 1) return [INVALID_REQUEST, "The last voter cannot be removed."];
  const ofNode = recentFetchersWithId(replica, leader, key);
  const isLocal = key.id === replica.localKey.id;
  const isAlive = isLocal || ofNode.some((progress) => sameReplica(progress.reportedKey, key));
  const hasRival = ofNode.some((progress) =>
    !sameReplica(progress.reportedKey, isLocal ? replica.localKey : key)
  );
  return isAlive && hasRival ? [INVALID_REQUEST, `Two live nodes have the id ${key.id}.`] : null;
}

/**
 * Returns the reason to reject a kraft.version upgrade, or null. Version 1 stores directory ids in the voter set, so
 * every voter must already have reported its id in a fetch.
 */
function upgradeRefusal(replica: Replica, leader: LeaderState, to: number): Refusal | null {
  const from = replica.voters.kraftVersion.version;
  if (from !== 0 || to !== 1) {
    return [
      INVALID_UPDATE_VERSION,
      `Cannot change kraft.version from ${from} to ${to}; only 0 to 1 is supported.`,
    ];
  }
  for (const voter of votersWithDirectories(replica, leader)) {
    if (voter.directoryId === ZERO_UUID) {
      return [REQUEST_TIMED_OUT, `Voter ${voter.id} has not contacted the leader yet.`];
    }
    const refusal = versionRefusal(voter, to);
    if (refusal !== null) return refusal;
  }
  return null;
}

/**
 * Writes the voters' directory ids to the log, before any metadata record. Applies only to a new cluster with a static
 * voter list. Returns true when the ids are committed, or if they are not needed.
 *
 * A voter that has lost its disk must not vote. The quorum recognizes such a voter by its changed directory id.
 *
 * The leader learns each id from the voter's first fetch. If a voter has not fetched yet, its id is written later, and
 * the voter does not count toward a majority for commits until then.
 */
export function pollInitialDirectoryIds(replica: Replica, leader: LeaderState): boolean {
  const { log, voters, config } = replica;
  if (config.writesVoterDirectoryIds !== true) return true;
  // The cluster is new if the log holds nothing but one LeaderChange record per epoch.
  const isNew = log.logStartOffset === 0 && log.logEndOffset === log.epochStarts.length;
  if (voters.kraftVersion.version > 0 || voters.voters.length === 1 || !isNew) {
    return voters.latest.offset < replica.highWatermark;
  }
  if (replica.pending === null) appendKRaftUpgrade(replica, leader);
  return false;
}

/** Appends the control records that start kraft.version 1: the version, and the voter set with its directory ids. */
function appendKRaftUpgrade(replica: Replica, leader: LeaderState): void {
  const voters = votersWithDirectories(replica, leader);
  appendControl(replica, [{ type: "kraftVersion", kraftVersion: 1 }, { type: "voters", voters }]);
}

/**
 * Starts an update of the voter set if the leader's own entry is outdated, or if a voter's directory id has become
 * known.
 */
export function pollVoterUpdates(replica: Replica, leader: LeaderState): void {
  const { voters } = replica;
  if (leader.change !== null || !leader.isReady || voters.latest.offset >= replica.highWatermark) return;
  const hasNewDirectoryId = ({ id, directoryId }: Voter) =>
    directoryId !== ZERO_UUID && voters.voter(id)?.directoryId === ZERO_UUID;
  const voter = changedEntry(replica) ??
    (voters.kraftVersion.version < 1
      ? undefined
      : votersWithDirectories(replica, leader).find(hasNewDirectoryId));
  if (voter === undefined) return;
  leader.change = {
    kind: "updateVoter",
    token: null,
    voter,
    ackWhenCommitted: true,
    deadlineMs: Infinity,
    offset: null,
  };
}

function votersWithDirectories(replica: Replica, leader: LeaderState): Voter[] {
  return replica.voters.voters.map((voter) => {
    const isLocal = sameReplica(voter, replica.localKey);
    const { directoryId } = isLocal ? replica.localKey : progressOf(replica, leader, voter).reportedKey;
    return { ...voter, directoryId };
  });
}

function versionRefusal(voter: Voter, kraftVersion: number): Refusal | null {
  if (voter.minKRaftVersion <= kraftVersion && kraftVersion <= voter.maxKRaftVersion) return null;
  return [
    INVALID_UPDATE_VERSION,
    `Voter ${voter.id} supports kraft.version ${voter.minKRaftVersion} to ${voter.maxKRaftVersion}, not ${kraftVersion}.`,
  ];
}

function isUnchanged(replica: Replica, voter: Voter): boolean {
  const entry = replica.voters.voter(voter.id);
  return entry !== undefined && isSameEntry(entry, voter);
}

/** Advances the voter change in progress. Returns true if this leader resigned because it is no longer a voter. */
export function pollVoterChange(replica: Replica, leader: LeaderState): boolean {
  if (leader.change !== null) progressChange(replica, leader, leader.change);
  if (replica.isVoter || replica.highWatermark <= replica.voters.latest.offset) return false;
  // The leader's own removal from the voter set is now committed, so it resigns (KIP-853).
  becomeResigned(replica);
  return true;
}

function progressChange(replica: Replica, leader: LeaderState, change: VoterChange): void {
  const isLate = replica.nowMs >= change.deadlineMs;
  if (change.offset === null) {
    if (isLate) {
      finish(replica, leader, [REQUEST_TIMED_OUT, "The new voter has not caught up with the leader."]);
    } else if (replica.pending === null && isCaughtUp(replica, leader, change)) {
      appendChange(replica, leader, change);
    }
    return;
  }
  if (replica.highWatermark > change.offset) finish(replica, leader, [NONE, ""]);
  else if (!change.ackWhenCommitted) respond(replica, change, [NONE, ""]);
  else if (isLate) respond(replica, change, [REQUEST_TIMED_OUT, "The voter change is not committed yet."]);
}

/** A new voter joins the set only after it has caught up, so that it does not hold up commits. */
function isCaughtUp(replica: Replica, leader: LeaderState, change: VoterChange): boolean {
  if (change.kind !== "addVoter" || change.voter === null) return true;
  const progress = leader.replicas.get(keyText(change.voter));
  if (progress === undefined || progress.lastCaughtUpMs < 0) return false;
  return progress.lastCaughtUpMs >= replica.nowMs - replica.config.fetchTimeoutMs;
}

function appendChange(replica: Replica, leader: LeaderState, change: VoterChange): void {
  const { voter } = change;
  change.offset = replica.log.logEndOffset;
  if (voter === null) return appendKRaftUpgrade(replica, leader);
  if (replica.voters.kraftVersion.version < 1) {
    // kraft.version 0 has no VotersRecord, so new endpoints are kept only in memory, for as long as this leader leads.
    replica.voters.replaceInMemory(voter);
    replica.emit({ type: "votersChanged", voters: replica.voters.voters });
    return finish(replica, leader, [NONE, ""]);
  }
  const others = replica.voters.voters.filter(({ id }) => id !== voter.id);
  const voters = change.kind === "removeVoter" ? others : [...others, voter];
  appendControl(replica, [{ type: "voters", voters: voters.sort((left, right) => left.id - right.id) }]);
}

function finish(replica: Replica, leader: LeaderState, outcome: Refusal): void {
  const change = leader.change;
  leader.change = null;
  if (change !== null) respond(replica, change, outcome);
}

function respond(replica: Replica, change: VoterChange, [errorCode, message]: Refusal): void {
  if (change.token === null) return;
  const errorMessage = errorCode === NONE ? null : message;
  replica.reply(change.token, { type: change.kind, ...replica.leaderInfo(errorCode), errorMessage });
  change.token = null;
}

/** Returns the time at which {@link pollVoterChange} must run next. */
export function changeDeadlineMs(leader: LeaderState): number {
  const change = leader.change;
  if (change === null || (change.offset !== null && change.token === null)) return Infinity;
  return change.deadlineMs;
}
