/**
 * Keeps this replica's entry in the voter set up to date (KIP-853, KIP-1186). The replica reports changed endpoints and
 * versions to the leader. With `autoJoin`, it also joins the voter set, and replaces its old entry if the node has lost
 * its disk.
 */

import type { RaftRequest } from "../messages.ts";
import type { Replica } from "../state/replica.ts";
import type { FollowerState } from "../state/role_state.ts";
import { isExactReplica, keyOf, keyText, sameReplica } from "../state/voters.ts";
import { SUPPORTED_KRAFT_VERSIONS, type Voter } from "../types.ts";

/** The entry that this replica should have in the voter set. */
function localVoter(replica: Replica): Voter {
  return { ...replica.localKey, endpoints: replica.config.localEndpoints, ...SUPPORTED_KRAFT_VERSIONS };
}

/** Whether two entries of a voter set are equal. */
export function isSameEntry(left: Voter, right: Voter): boolean {
  return keyText(left) === keyText(right) && left.minKRaftVersion === right.minKRaftVersion &&
    left.maxKRaftVersion === right.maxKRaftVersion && left.endpoints.length === right.endpoints.length &&
    left.endpoints.every(({ name, host, port }, index) => {
      const other = right.endpoints[index]!;
      return other.name === name && other.host === host && other.port === port;
    });
}

/**
 * Returns this replica's updated voter entry if its endpoints or versions have changed. Returns undefined if nothing
 * has changed, or if the replica is not a voter. As a side effect, sets `replica.hasJoined` once the entry is
 * committed.
 */
export function changedEntry(replica: Replica): Voter | undefined {
  const { config, localKey, voters } = replica;
  const entry = voters.voter(localKey.id);
  if (config.localEndpoints.length === 0 || entry === undefined || !sameReplica(entry, localKey)) return;
  // Remembers that this replica has been a voter, so that it does not rejoin automatically after an administrator
  // removes it (KAFKA-19850).
  const isCommitted = replica.hasCaughtUp && voters.latest.offset < replica.highWatermark;
  if (isCommitted && isExactReplica(entry, localKey)) replica.hasJoined = true;
  // Copies the directory id from the existing entry. In a static voter set, entries have no directory id, and this
  // update must not add one.
  const changed = { ...localVoter(replica), directoryId: entry.directoryId };
  return isSameEntry(entry, changed) ? undefined : changed;
}

/**
 * Returns the request that a follower must send to add, update or remove its own voter entry; null if none is needed.
 */
function upkeepRequest(replica: Replica, state: FollowerState): RaftRequest | null {
  const { config, localKey } = replica;
  if (!config.canBeVoter || config.localEndpoints.length === 0) return null;
  const entry = replica.voters.voter(localKey.id);
  if (entry !== undefined && sameReplica(entry, localKey)) {
    const voter = changedEntry(replica);
    return voter === undefined ? null : { type: "updateVoter", currentLeaderEpoch: replica.epoch, voter };
  }
  const isCaughtUp = state.leaderHighWatermark >= 0 && replica.log.logEndOffset >= state.leaderHighWatermark;
  if (config.autoJoin !== true || !isCaughtUp || replica.voters.kraftVersion.version < 1) return null;
  // No administrator has removed this replica if its node has an entry with another directory: the node has run without
  // its disk. It takes the entry back only once, so that two running nodes with one id do not take turns.
  if (entry !== undefined && !replica.hasReplacedDisk) replica.hasJoined = false;
  if (replica.hasJoined) return null;
  const timeoutMs = config.requestTimeoutMs;
  if (entry !== undefined) {
    replica.hasReplacedDisk = true;
    return { type: "removeVoter", voterKey: keyOf(entry), timeoutMs };
  }
  if (config.mayJoin?.(replica.voters.voters, replica.hasReplacedDisk) === false) return null;
  return { type: "addVoter", voter: localVoter(replica), timeoutMs, ackWhenCommitted: false };
}

/**
 * Asks the leader to add, update or remove this replica's voter entry, if that is needed.
 *
 * The leader rejects the request while another voter change is in progress, so the request is repeated a few times per
 * fetch timeout. The response is ignored, because the replica sees the result in the log that it fetches.
 */
export function pollUpkeep(replica: Replica, state: FollowerState): void {
  if (!state.hasFetched || replica.nowMs < state.upkeepAtMs) return;
  const request = upkeepRequest(replica, state);
  const { config: { autoJoin, canBeVoter, fetchTimeoutMs }, localKey, voters } = replica;
  // A controller that is waiting to become a voter retries more often, so that a new cluster becomes fault tolerant
  // sooner.
  const wantsToJoin = autoJoin === true && canBeVoter && voters.voter(localKey.id) === undefined;
  state.upkeepAtMs = replica.nowMs + fetchTimeoutMs / (wantsToJoin ? 20 : 4);
  if (request === null) return;
  const requestId = replica.peers.newRequestId();
  replica.emit({
    type: "send",
    requestId,
    to: replica.leaderId,
    endpoints: replica.leaderEndpoints,
    request,
    timeoutMs: replica.config.requestTimeoutMs,
  });
}
