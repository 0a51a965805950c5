/**
 * The state of one replica, and the effects of the current step. The rules that change this state are in
 * transitions.ts, election.ts, follower.ts, leader.ts and membership.ts. No code outside the raft module sees this
 * state.
 */

import { assert } from "../../../common/core/assert.ts";
import {
  type LeaderEpoch,
  NO_EPOCH,
  NO_NODE,
  type NodeId,
  type Offset,
  offset,
} from "../../../common/core/ids.ts";
import type { Effect } from "../step.ts";
import { type LeaderInfo, NONE, type RaftReply, type RaftRequest } from "../messages.ts";
import { LogState } from "./log_state.ts";
import { type Outstanding, Peers } from "./peers.ts";
import type { PendingWork, RoleState } from "./role_state.ts";
import type { Endpoint, LogSummary, QuorumState, RaftConfig, ReplicaKey } from "../types.ts";
import { keyText, VoterHistory } from "./voters.ts";

const SMALL_CLUSTER_NODES = 16;

export class Replica {
  readonly config: RaftConfig;
  readonly log: LogState;
  readonly voters: VoterHistory;
  readonly peers: Peers;

  epoch: LeaderEpoch;
  votedKey: ReplicaKey | null;
  leaderId: NodeId;
  leaderEndpoints: readonly Endpoint[] = [];
  state: RoleState = { role: "unattached", electionDeadlineMs: Infinity };
  highWatermark: Offset;
  pending: PendingWork | null = null;
  /** The deadline of the shutdown in progress; null if no shutdown has begun. */
  shutdownDeadlineMs: number | null = null;
  isClosed = false;
  /** Whether this replica has been a voter at any time since it first caught up with the quorum. */
  hasJoined = false;
  /** Whether this node has found its id among the voters with the directory id of an earlier disk. */
  hasReplacedDisk = false;
  /** Elections in a row that this replica has lost. */
  lostElections = 0;
  /**
   * The newest epoch whose leader has resigned. If another node still reports the leader of this epoch, that report is
   * out of date.
   */
  endedEpoch: LeaderEpoch = NO_EPOCH;
  /**
   * How many times in a row this replica, as an observer, has given up on a leader. A successful fetch from a leader
   * resets the count.
   */
  lostLeaders = 0;
  /**
   * After losing its leader, an observer waits until this time before it asks other nodes for the new leader. The delay
   * gives the voters time for an election.
   */
  searchAtMs = 0;
  /** When this observer first asked for the leader; null once a leader has responded. */
  searchStartMs: number | null = null;
  /** The node that this replica last asked for the leader; null once a leader has responded. */
  lastAskedId: NodeId | null = null;

  /** Nodes besides the voters that may know the leader. */
  serverIds: readonly NodeId[];
  /** The nodes that gossip has declared dead. */
  unreachable: ReadonlySet<NodeId> = new Set();
  /**
   * When this replica last got a response from the leader of {@link heardEpoch}. Before the first response, the value
   * is the time at which this replica learned of that leader.
   */
  leaderHeardMs = 0;
  /** When a leader last responded. Unlike `leaderHeardMs`, hearing of a leader from another node does not count. */
  leaderRespondedMs = -Infinity;
  heardEpoch: LeaderEpoch = NO_EPOCH;
  /** The time at which this process last resumed after a pause. */
  resumedMs = -Infinity;
  /** The total length of this process's pauses, as of the last step. */
  pausedMs = 0;
  /** The earliest time at which a follower may start another pre-vote because its leader seems unreachable. */
  nextSuspicionMs = 0;
  nowMs = 0;
  effects: Effect[] = [];
  /** The high watermark at which this replica first caught up after its start; null until then. */
  #caughtUpOffset: Offset | null = null;
  #persisted: string;
  #persistedVote: string;
  #announced = "";

  constructor(config: RaftConfig, saved: QuorumState, log: LogSummary) {
    this.config = config;
    this.log = new LogState(log);
    this.voters = new VoterHistory(
      [{ offset: offset(-1), voters: config.bootstrapVoters }, ...log.voterSets],
      [{ offset: offset(-1), version: config.bootstrapKRaftVersion }, ...log.kraftVersions],
    );
    this.peers = new Peers(config);
    this.serverIds = config.bootstrapServerIds;
    this.epoch = saved.leaderEpoch;
    this.votedKey = saved.votedKey;
    this.leaderId = saved.leaderId;
    this.highWatermark = log.latestSnapshot?.offset ?? log.logStartOffset;
    this.#persisted = quorumStateText(saved);
    this.#persistedVote = voteText(saved);
  }

  get localKey(): ReplicaKey {
    return this.config.localKey;
  }

  /**
   * Whether this replica is a voter. A replica whose directory id differs from its entry in the voter set is only an
   * observer (KIP-853).
   */
  get isVoter(): boolean {
    return this.config.canBeVoter && this.voters.includes(this.localKey);
  }

  /**
   * Whether this replica may be a candidate in an election.
   * - A voter that is being removed may be a candidate until the removal is known to be committed.
   * - A replica that has lost committed records may not be a candidate.
   */
  get canStand(): boolean {
    return this.config.canBeVoter && this.log.lostEnd === null && this.voters.mayNeed(this.localKey);
  }

  get #isObserver(): boolean {
    return !this.isVoter && !this.canStand;
  }

  /** Lengthens an observer's pauses and timeouts in a large cluster, to limit the retries of all nodes together. */
  get sizeFactor(): number {
    return Math.max(1, (this.config.nodeCount?.() ?? 0) / SMALL_CLUSTER_NODES);
  }

  get isOnlyVoter(): boolean {
    return this.isVoter && this.voters.voters.length === 1;
  }

  emit(effect: Effect): void {
    this.effects.push(effect);
  }

  /**
   * Asks the caller of this state machine to write the file `quorum-state`, if its content has changed.
   *
   * The caller must finish the write before it performs any later action. A server may respond only after its term and
   * vote are durable (Raft section 5.1).
   *
   * Consecutive writes are merged, so that a single-node cluster syncs only once at startup.
   */
  persist(): void {
    const state = { leaderId: this.leaderId, leaderEpoch: this.epoch, votedKey: this.votedKey };
    const text = quorumStateText(state);
    if (text === this.#persisted) return;
    // Skips the write if the replica has only lost its leader, while its epoch and vote are unchanged. This is safe:
    // after a restart, the replica would try the old leader and find again that it is gone.
    if (state.leaderId === NO_NODE && voteText(state) === this.#persistedVote) return;
    this.#persisted = text;
    this.#persistedVote = voteText(state);
    let first = this.effects.length;
    while (first > 0 && isLocalOnly(this.effects[first - 1]!)) first--;
    const replaced = this.effects.splice(first);
    // Merging the writes may also have removed a pending `leaderChanged` effect. Resetting `#announced` makes
    // `announceLeader` emit that effect again.
    if (replaced.some(({ type }) => type === "leaderChanged")) this.#announced = "";
    this.emit({ type: "persist", state });
  }

  /** Emits `leaderChanged` if the leader or the epoch has changed since the last announcement. */
  announceLeader(): void {
    const text = `${this.leaderId}@${this.epoch}`;
    if (text === this.#announced) return;
    this.#announced = text;
    this.emit({
      type: "leaderChanged",
      leaderId: this.leaderId,
      leaderEpoch: this.epoch,
      isLocal: this.state.role === "leader",
    });
  }

  send(to: NodeId, endpoints: readonly Endpoint[], request: RaftRequest): void {
    const timeoutMs = this.#requestTimeoutMs(to);
    const requestId = this.peers.sent(to, request, this.nowMs, timeoutMs);
    this.emit({ type: "send", requestId, to, endpoints, request, timeoutMs });
  }

  /** A timeout closes the connection, so an observer waits longer in a large cluster, and for a slow peer. */
  #requestTimeoutMs(to: NodeId): number {
    const { requestTimeoutMs, maxObserverTimeoutMs } = this.config;
    if (!this.#isObserver) return requestTimeoutMs;
    if (this.peers.slow.has(to)) return maxObserverTimeoutMs;
    return Math.min(maxObserverTimeoutMs, Math.floor(requestTimeoutMs * this.sizeFactor));
  }

  /**
   * Whether a request stays valid in a new role. An observer that searches for the leader keeps waiting for its fetch,
   * because a leader that is only slow would otherwise do all its work in vain. The log cannot change meanwhile.
   * The first fetch from an unreachable leader is dropped, because its connection may be broken.
   */
  stillAwaits({ to, request }: Outstanding): boolean {
    return this.#isObserver && request.type === "fetch" && request.currentLeaderEpoch === this.epoch &&
      (this.leaderId === NO_NODE || this.leaderId === to) &&
      (!this.unreachable.has(to) || this.peers.slow.has(to));
  }

  reply(token: number, reply: RaftReply): void {
    this.emit({ type: "reply", token, reply });
  }

  refuseProposal(token: number, errorCode: number): void {
    const { leaderId, epoch: leaderEpoch } = this;
    this.emit({ type: "refuseProposal", token, errorCode, leaderId, leaderEpoch });
  }

  /**
   * Builds the fields that every raft response has: the error code, and the current leader's id, epoch and endpoints.
   */
  leaderInfo(errorCode: number = NONE): LeaderInfo {
    const isLocal = this.leaderId === this.localKey.id;
    return {
      errorCode,
      leaderId: this.leaderId,
      leaderEpoch: this.epoch,
      leaderEndpoints: isLocal ? this.config.localEndpoints : this.leaderEndpoints,
    };
  }

  /** Advances the high watermark to `to`. Returns false, and changes nothing, if `to` is not higher. */
  advanceHighWatermark(to: Offset): boolean {
    if (to <= this.highWatermark) return false;
    assert(to <= this.log.logEndOffset, () => `the high watermark ${to} is within the log`);
    this.highWatermark = to;
    // Checks every voter set up to the new high watermark, not only the latest. This replica may have been added and
    // removed again since the last check.
    const from = this.#caughtUpOffset;
    if (from !== null && this.voters.hadBetween(from, to, this.localKey)) this.hasJoined = true;
    this.voters.trimBelow(to);
    this.emit({ type: "highWatermark", offset: to });
    return true;
  }

  /** Whether this replica has had the quorum's current high watermark since its start. */
  get hasCaughtUp(): boolean {
    return this.#caughtUpOffset !== null;
  }

  /**
   * Called when the high watermark has reached the leader's. Older voter sets are history: a replica that fetches the
   * log anew finds its former membership there, which must not keep it from joining.
   */
  reachLeaderHighWatermark(): void {
    const { highWatermark, log, voters } = this;
    // The high watermark of a new leader may be outdated until it has committed a record of its epoch.
    if (this.hasCaughtUp || highWatermark <= 0 || log.epochAt(highWatermark - 1 as Offset) !== this.epoch) {
      return;
    }
    this.#caughtUpOffset = highWatermark;
    voters.trimBelow(highWatermark);
    if (voters.hadBetween(0 as Offset, highWatermark, this.localKey)) this.hasJoined = true;
  }

  /** Truncates the log to `endOffset`, and reverts the voter set changes in the removed records. */
  truncateTo(endOffset: Offset): void {
    if (endOffset >= this.log.logEndOffset) return;
    assert(
      endOffset >= this.highWatermark,
      `committed records stay: the log would be cut at ${endOffset}, below the high watermark ${this.highWatermark}`,
    );
    this.log.truncateTo(endOffset);
    this.emit({ type: "truncate", endOffset });
    const before = this.voters.latest;
    this.voters.truncateTo(endOffset);
    if (this.voters.latest !== before) this.emit({ type: "votersChanged", voters: this.voters.voters });
  }

  /**
   * Returns the deadline for the leader's next fetch response: the fetch timeout plus jitter from now. Without jitter,
   * all followers would time out together, become candidates and split the votes.
   */
  fetchDeadlineMs(): number {
    const { fetchTimeoutMs, electionTimeoutMs, random } = this.config;
    return this.nowMs + fetchTimeoutMs + random(Math.floor(electionTimeoutMs / 4) + 1);
  }

  /** Returns a random timeout between one and two times the configured election timeout (Raft section 5.2). */
  randomElectionTimeoutMs(): number {
    return this.config.electionTimeoutMs + this.config.random(this.config.electionTimeoutMs + 1);
  }
}

/**
 * Whether an effect (an action that raft asks its caller to perform) is invisible to other nodes. Such an effect may be
 * dropped when a newer effect replaces it.
 */
function isLocalOnly(effect: Effect): boolean {
  return effect.type === "persist" || effect.type === "leaderChanged";
}

function voteText({ leaderEpoch, votedKey }: QuorumState): string {
  return `${leaderEpoch} ${votedKey === null ? "" : keyText(votedKey)}`;
}

function quorumStateText(state: QuorumState): string {
  return `${state.leaderId} ${voteText(state)}`;
}
