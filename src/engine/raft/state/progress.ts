/** The leader's view of the progress of each voter and observer. */

import { type Offset, offset } from "../../../common/core/ids.ts";
import type { Replica } from "./replica.ts";
import type { LeaderState } from "./role_state.ts";
import type { QuorumDescription, ReplicaKey, ReplicaProgress, Voter, VotersAt } from "../types.ts";
import { keyOf, keyText, sameReplica } from "./voters.ts";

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
