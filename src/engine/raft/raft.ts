/**
 * The Raft protocol of the metadata log as a deterministic state machine. Each step takes an event and the time,
 * updates the replica's state in memory, and returns a list of effects. The code uses no clock, timer, socket, disk,
 * promise or randomness of its own, so any run can be repeated and simulated.
 *
 * The driver (quorum/driver.ts), which calls the step function and does the I/O, must follow these rules:
 * - Carry out all effects of a step, in order, before the next step. Queue the events that arrive meanwhile. So no step
 *   runs while `persist` syncs or a snapshot is being loaded.
 * - Make `persist` durable before the next effect, so that a replica never forgets a vote or an epoch that it has sent
 *   (Raft section 5.1).
 * - Apply `truncate`, `appendControl`, `appendProposal` and `appendFetched` to the log at once, exactly as given. A
 *   step has at most one append. The next event must be its result: `appended` (the records are in the log, perhaps not
 *   yet durable) or `appendFailed` (none of them is in the log).
 * - After `installSnapshot`, the next event must be `snapshotInstalled` or `snapshotRefused`.
 * - After an append, sync the log. Then send `flushed`, with the value that `logEnd` had before the sync began. Later
 *   steps may run during the sync, and one sync may cover several appends. Until `flushed`, a leader does not count its
 *   own copy toward a commit, and a follower does not fetch more records.
 * - `send` and `reply` need not finish before the next effect. Every request event gets exactly one `reply`, in the
 *   same step or a later one. Report at most one `response` or `requestFailed` event for each `send`. That event may
 *   come late or never.
 * - For a fetch `reply` with `readFrom`, read whole batches from that offset before the next step, and add them to the
 *   response. Add none if `readFrom` equals `readTo`. For a fetchSnapshot `reply` without an error, add the snapshot's
 *   bytes.
 * - Validate fetched records before the `response` event: check the CRC, that batches are complete and that offsets
 *   have no gaps, and decode the control records. Append the records only if an `appendFetched` effect names their
 *   request.
 * - After each step, set one timer for `nextDeadlineMs`, and send `tick` when it fires.
 * - Before `start`, check whether the log ends before the newest snapshot. If so, replace it with an empty log that
 *   starts at the snapshot's end.
 *
 * To append records, send `propose` with the record count and the epoch for which the records were built. Write the
 * batch at the offset that `appendProposal` gives, and send `appended`. The batch is committed when `highWatermark`
 * passes it. It is lost if `leaderChanged` comes first and the log is then truncated.
 *
 * The owner of the metadata applies only records below the high watermark. After `leaderReady`, it first applies the
 * log up to the high watermark of that step. It then acts as the active controller until the next `leaderChanged`.
 *
 * Inputs and outputs are in types.ts, messages.ts and step.ts. The state is in replica.ts. The rules of the roles are
 * in transitions.ts, election.ts, follower.ts, leader.ts and membership.ts.
 */

import { assert, unreachable } from "../../common/core/assert.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import { type LeaderEpoch, NO_NODE, type NodeId, type Offset, offset } from "../../common/core/ids.ts";
import type { Effects, EventOf, RaftEvent } from "./step.ts";
import { BROKER_NOT_AVAILABLE, NONE, NOT_LEADER_OR_FOLLOWER } from "./messages.ts";
import { electionDeadlineMs, handleVoteRequest, handleVoteResponse, pollElection } from "./rules/election.ts";
import {
  followerDeadlineMs,
  followHighWatermark,
  handleBeginQuorumEpoch,
  handleEndQuorumEpoch,
  handleFetchResponse,
  handleFetchSnapshotResponse,
  observeLeader,
  pollFollower,
  pollLeaderSearch,
  suspectLeader,
} from "./rules/follower.ts";
import {
  handleFetchRequest,
  handleFetchSnapshotRequest,
  leaderDeadlineMs,
  majorityHeardMs,
  pollLeader,
  pollResigned,
  quorumDeadlineMs,
  resignedDeadlineMs,
} from "./rules/leader.ts";
import { handleChangeVoter } from "./rules/membership.ts";
import { becomeFollower, becomeResigned, becomeUnattached } from "./rules/transitions.ts";
import { describeQuorum, reindexProgress } from "./state/role_state.ts";
import { Replica } from "./state/replica.ts";
import type {
  Endpoint,
  LogSummary,
  OffsetAndEpoch,
  QuorumDescription,
  QuorumState,
  RaftConfig,
  Role,
  Voter,
} from "./types.ts";

/** The maximum number of role changes in one step. Exceeding it indicates a bug. */
const MAX_TRANSITIONS = 8;

export class Raft {
  readonly #replica: Replica;
  #isStarted = false;

  /**
   * Creates a replica. `saved` is the content of `quorum-state`, or INITIAL_QUORUM_STATE if that file does not exist.
   */
  constructor(config: RaftConfig, saved: QuorumState, log: LogSummary) {
    assert(
      log.logEndOffset >= (log.latestSnapshot?.offset ?? 0),
      "the log reaches the end of its newest snapshot",
    );
    this.#replica = new Replica(config, saved, log);
  }

  /**
   * Handles one event. `nowMs` is monotonic, and `pausedMs` is the total length of this process's pauses so far. The
   * effects must be carried out before the next step.
   */
  step(event: RaftEvent, nowMs: number, pausedMs = 0): Effects {
    const replica = this.#replica;
    assert(nowMs >= replica.nowMs, () => `time never moves back: ${nowMs} after ${replica.nowMs}`);
    assert(this.#isStarted !== (event.type === "start"), "a replica is started once, before everything else");
    if (this.#isStarted && nowMs - replica.nowMs > this.#maxSilenceMs) replica.resumedMs = nowMs;
    replica.nowMs = nowMs;
    replica.effects = [];
    extendTimeouts(replica, pausedMs);
    replica.peers.expire(nowMs);
    if (replica.isClosed) this.#refuse(event);
    else {
      this.#handle(event);
      this.#poll();
    }
    return { effects: replica.effects, nextDeadlineMs: this.#nextDeadlineMs() };
  }

  get role(): Role {
    return this.#replica.state.role;
  }

  get isLeader(): boolean {
    return this.role === "leader";
  }

  /** Whether this replica votes; otherwise it observes. */
  get isVoter(): boolean {
    return this.#replica.isVoter;
  }

  /**
   * Whether this replica has been a voter at any time since its start. A voter that was removed does not rejoin
   * automatically.
   */
  get hasJoined(): boolean {
    return this.#replica.hasJoined;
  }

  get leaderEpoch(): LeaderEpoch {
    return this.#replica.epoch;
  }

  /** The id of the current leader; -1 if no leader is known. */
  get leaderId(): NodeId {
    return this.#replica.leaderId;
  }

  get leaderEndpoints(): readonly Endpoint[] {
    return this.#replica.leaderInfo().leaderEndpoints;
  }

  /** The offset below which all records are committed. */
  get highWatermark(): Offset {
    return this.#replica.highWatermark;
  }

  /**
   * The log end offset and the epoch of the last record. A flush that begins now makes all records below this offset
   * durable.
   */
  get logEnd(): OffsetAndEpoch {
    return this.#replica.log.end;
  }

  /** The voter set in force: the newest in the log. */
  get voters(): readonly Voter[] {
    return this.#replica.voters.voters;
  }

  get kraftVersion(): number {
    return this.#replica.voters.kraftVersion.version;
  }

  /**
   * Returns the epoch of the record at offset `at`. The id of a snapshot needs the epoch of the snapshot's last record.
   */
  epochAt(at: Offset): LeaderEpoch {
    return this.#replica.log.epochAt(at);
  }

  /**
   * Whether this replica is connected to the quorum, as far as it can tell. A follower is connected if it recently got
   * a fetch response from the leader. A leader is connected if it recently got fetches from a majority of the voters,
   * or is the only voter. In any other role the result is false.
   */
  hasQuorumContact(nowMs: number): boolean {
    const replica = this.#replica;
    const { role } = replica.state;
    if (role !== "leader" && role !== "follower") return false;
    const heardMs = this.lastContactMs;
    if (heardMs === Infinity) return true;
    // After this process was paused, the first messages that it reads may be old and do not prove a live connection. So
    // only a message counts that was read at least `#maxSilenceMs` after the pause.
    return nowMs < heardMs + this.#maxSilenceMs && heardMs >= replica.resumedMs + this.#maxSilenceMs;
  }

  /**
   * When this replica last heard from a leader or, as the leader, from a majority. Infinity for a leader that is the
   * only voter; -Infinity if no leader has responded yet. Unlike `hasQuorumContact`, it ignores process pauses, so it is not
   * for safety decisions.
   */
  get lastContactMs(): number {
    const replica = this.#replica;
    return replica.state.role === "leader"
      ? majorityHeardMs(replica, replica.state)
      : replica.leaderRespondedMs;
  }

  get #maxSilenceMs(): number {
    return this.#replica.config.fetchMaxWaitMs * DETECTION.contactFactor;
  }

  /** Describes the quorum for DescribeQuorum and metrics. Times are those given to {@link step}. */
  describe(): QuorumDescription {
    return describeQuorum(this.#replica);
  }

  #handle(event: RaftEvent): void {
    const replica = this.#replica;
    const isReport = event.type === "appended" || event.type === "appendFailed" ||
      event.type === "snapshotInstalled" || event.type === "snapshotRefused";
    assert(
      isReport === (replica.pending !== null),
      `the driver reports on the log before anything else: ${event.type}`,
    );
    switch (event.type) {
      case "start":
        return this.#start();
      case "tick":
        return;
      case "request":
        return this.#handleRequest(event);
      case "response":
        return this.#handleResponse(event);
      case "requestFailed":
        return this.#handleRequestFailed(event);
      case "propose":
        return propose(replica, event);
      case "confirm":
        if (replica.state.role === "leader") replica.state.confirmation.wanted = event.round;
        return;
      case "flushed":
        return replica.log.flushed(event.logEnd);
      case "snapshotCreated":
        assert(event.snapshotId.offset <= replica.highWatermark, "a snapshot holds committed records only");
        if (event.snapshotId.offset >= (replica.log.latestSnapshot?.offset ?? 0)) {
          replica.log.latestSnapshot = event.snapshotId;
        }
        return;
      case "logStartAdvanced":
        return replica.log.advanceStart(event.logStartOffset);
      case "shutdown":
        return this.#shutdown(event.timeoutMs);
      case "unreachable":
        replica.unreachable = event.ids;
        return;
      case "servers":
        replica.serverIds = event.ids;
        return;
      case "resign":
        if (replica.state.role === "leader" && event.leaderEpoch === replica.epoch) becomeResigned(replica);
        return;
      case "appended":
      case "appendFailed":
      case "snapshotInstalled":
      case "snapshotRefused":
        return handleLogReport(replica, event);
      default:
        return unreachable(event, "a raft event");
    }
  }

  #start(): void {
    const replica = this.#replica;
    this.#isStarted = true;
    const { id } = replica.localKey;
    const leader = replica.voters.voter(replica.leaderId);
    if (replica.leaderId !== NO_NODE && replica.leaderId !== id && leader !== undefined) {
      return becomeFollower(replica, replica.epoch, leader);
    }
    // A restarted leader does not resume leading its old epoch, because it has lost the followers' progress and the
    // waiting requests (KIP-595).
    becomeUnattached(replica, replica.epoch);
  }

  #handleRequest({ token, request }: EventOf<"request">): void {
    const replica = this.#replica;
    switch (request.type) {
      case "vote":
        return handleVoteRequest(replica, token, request);
      case "beginQuorumEpoch":
        return handleBeginQuorumEpoch(replica, token, request);
      case "endQuorumEpoch":
        return handleEndQuorumEpoch(replica, token, request);
      case "fetch":
        return handleFetchRequest(replica, token, request);
      case "fetchSnapshot":
        return handleFetchSnapshotRequest(replica, token, request);
      case "addVoter":
      case "removeVoter":
      case "updateVoter":
      case "upgradeKRaftVersion":
        return handleChangeVoter(replica, token, request);
      default:
        return unreachable(request, "a raft request");
    }
  }

  #handleResponse({ requestId, response }: EventOf<"response">): void {
    const replica = this.#replica;
    const sent = replica.peers.onResponse(requestId, replica.nowMs);
    if (sent === null || sent.request.type !== response.type) return;
    // Ignores a response from an earlier epoch and backs off, so that the peer has time to catch up.
    if (response.leaderEpoch < replica.epoch) return replica.peers.backOff(sent.to, replica.nowMs);
    const hasSameRole = observeLeader(replica, response);
    if (!hasSameRole && !(response.errorCode === NONE && replica.stillAwaits(sent))) return;
    switch (response.type) {
      case "vote":
        return handleVoteResponse(replica, sent, response);
      case "fetch":
        return handleFetchResponse(replica, sent, response);
      case "fetchSnapshot":
        return handleFetchSnapshotResponse(replica, sent, response);
      case "beginQuorumEpoch":
        if (response.errorCode !== NONE) return replica.peers.backOff(sent.to, replica.nowMs);
        if (replica.state.role === "leader") replica.state.confirmation.onAccepted(sent.to);
        return;
      case "endQuorumEpoch":
        if (replica.state.role === "resigned") replica.state.unacknowledged.delete(sent.to);
        return;
      default:
        // The other response types only identify the leader, and `observeLeader` has already applied that.
        return;
    }
  }

  #handleRequestFailed({ requestId, refused }: EventOf<"requestFailed">): void {
    const replica = this.#replica;
    const sent = replica.peers.failed(requestId, replica.nowMs);
    if (sent === null || refused !== true) return;
    // If the leader refused the connection, its process has probably exited. Before an election starts, a pre-vote
    // checks that the other voters have lost the leader too.
    const { state } = replica;
    if (state.role === "follower" && sent.to === replica.leaderId) suspectLeader(replica, state);
    if (state.role === "candidate" && sent.request.type === "vote") state.tally.recordGone(sent.to);
  }

  #shutdown(timeoutMs: number): void {
    const replica = this.#replica;
    if (replica.shutdownDeadlineMs !== null) return;
    replica.shutdownDeadlineMs = replica.nowMs + timeoutMs;
    if (replica.state.role === "leader") becomeResigned(replica);
  }

  /**
   * Runs the due work of the current role, and repeats that after each role change. Completes a requested shutdown,
   * unless a former leader is still notifying the voters.
   */
  #poll(): void {
    const replica = this.#replica;
    for (let transitions = 0; replica.pending === null && this.#pollRole(); transitions++) {
      assert(transitions < MAX_TRANSITIONS, `a step ends: still changing roles as ${replica.state.role}`);
    }
    const isHandoverOver = replica.state.role !== "resigned" ||
      replica.nowMs >= (replica.shutdownDeadlineMs ?? Infinity);
    if (replica.shutdownDeadlineMs === null || !isHandoverOver || replica.pending !== null) return;
    replica.isClosed = true;
    replica.emit({ type: "shutdownComplete" });
  }

  #pollRole(): boolean {
    const replica = this.#replica;
    const state = replica.state;
    if (state.role === "leader") return pollLeader(replica, state);
    if (state.role === "follower") return pollFollower(replica, state);
    if (state.role === "resigned") return pollResigned(replica, state);
    if (pollElection(replica)) return true;
    if (replica.state.role === "unattached" && replica.shutdownDeadlineMs === null) pollLeaderSearch(replica);
    return false;
  }

  #nextDeadlineMs(): number {
    const replica = this.#replica;
    const state = replica.state;
    if (replica.isClosed || replica.pending !== null) return Infinity;
    const deadlineMs = Math.min(
      electionDeadlineMs(replica),
      followerDeadlineMs(replica),
      state.role === "leader" ? leaderDeadlineMs(replica, state) : Infinity,
      state.role === "resigned" ? resignedDeadlineMs(replica, state) : Infinity,
    );
    return Math.min(deadlineMs, replica.shutdownDeadlineMs ?? Infinity);
  }

  /** Handles an event after the shutdown: rejects requests and proposals, and leaves the state unchanged. */
  #refuse(event: RaftEvent): void {
    const replica = this.#replica;
    const info = replica.leaderInfo(BROKER_NOT_AVAILABLE);
    if (event.type === "propose") replica.refuseProposal(event.token, BROKER_NOT_AVAILABLE);
    if (event.type !== "request") return;
    const { token, request } = event;
    if (request.type === "vote") return replica.reply(token, { type: "vote", ...info, voteGranted: false });
    if (request.type === "fetch") return handleFetchRequest(replica, token, request);
    if (request.type === "fetchSnapshot") return handleFetchSnapshotRequest(replica, token, request);
    if (request.type === "beginQuorumEpoch" || request.type === "endQuorumEpoch") {
      return replica.reply(token, { type: request.type, ...info });
    }
    replica.reply(token, { type: request.type, ...info, errorMessage: "This replica is shutting down." });
  }
}

// Changes to the log: raft requests them from its driver, and the driver reports the result.

/**
 * Asks the log to append the proposed records. Rejects them unless this replica is the leader in the epoch that the
 * proposal names.
 */
function propose(replica: Replica, event: EventOf<"propose">): void {
  assert(event.recordCount > 0, "a proposal has records");
  if (replica.state.role !== "leader" || event.leaderEpoch !== replica.epoch) {
    return replica.refuseProposal(event.token, NOT_LEADER_OR_FOLLOWER);
  }
  const baseOffset = replica.log.logEndOffset;
  replica.pending = {
    kind: "append",
    source: "proposal",
    endOffset: offset(baseOffset + event.recordCount),
    epochStarts: [{ epoch: replica.epoch, startOffset: baseOffset }],
    voterSets: [],
    kraftVersions: [],
    highWatermark: offset(-1),
  };
  replica.emit({ type: "appendProposal", token: event.token, baseOffset, leaderEpoch: replica.epoch });
}

/**
 * Handles the result of the last append or snapshot installation. The driver, which does the disk I/O, reports that
 * result.
 */
function handleLogReport(
  replica: Replica,
  event: EventOf<"appended" | "appendFailed" | "snapshotInstalled" | "snapshotRefused">,
): void {
  const pending = replica.pending;
  replica.pending = null;
  if (event.type === "appended") {
    assert(
      pending?.kind === "append" && event.endOffset === pending.endOffset,
      "the append is the one asked for",
    );
    replica.log.appended(pending.epochStarts, pending.endOffset);
    replica.voters.append(pending.voterSets, pending.kraftVersions);
    if (pending.voterSets.length > 0) {
      if (replica.state.role === "leader") reindexProgress(replica, replica.state);
      replica.emit({ type: "votersChanged", voters: replica.voters.voters });
    }
    if (pending.highWatermark >= 0) followHighWatermark(replica, pending.highWatermark);
  } else if (event.type === "appendFailed") {
    assert(pending?.kind === "append", "no append was asked for");
    // A leader resigns if its control records cannot be appended, because it cannot commit without them. A follower
    // just fetches again.
    if (pending.source === "control" && replica.state.role === "leader") becomeResigned(replica);
    if (pending.source === "fetched") replica.peers.backOff(replica.leaderId, replica.nowMs);
  } else {
    assert(pending?.kind === "install", "no snapshot was to be installed");
    if (event.type === "snapshotRefused") return replica.peers.backOff(replica.leaderId, replica.nowMs);
    const { snapshotId } = pending;
    replica.log.installSnapshot(snapshotId);
    replica.voters.installSnapshot(event.voters, event.kraftVersion);
    replica.emit({ type: "votersChanged", voters: replica.voters.voters });
    replica.advanceHighWatermark(snapshotId.offset);
  }
}

/**
 * Postpones the running timeouts by the pauses since the last step. `totalMs` is the length of all pauses so far.
 *
 * A replica does not hold its own pauses against other nodes, because their messages may be waiting in its sockets.
 * Without this rule, controllers that lack CPU time would replace each leader before it has become active.
 *
 * Only the timeouts that detect failures are extended. Held fetches and back-offs end on time, so that a slow replica
 * does not become slower. A replica that runs normally notices a failed leader as soon as before.
 */
function extendTimeouts(replica: Replica, totalMs: number): void {
  const pauseMs = totalMs - replica.pausedMs;
  if (pauseMs <= 0) return;
  replica.pausedMs = totalMs;
  replica.peers.postpone(pauseMs);
  replica.leaderHeardMs = Math.min(replica.nowMs, replica.leaderHeardMs + pauseMs);
  const { state } = replica;
  if (state.role === "follower") state.fetchDeadlineMs += pauseMs;
  else if (state.role === "leader") {
    const deadlineMs = quorumDeadlineMs(replica, state);
    if (deadlineMs !== Infinity) state.leadsUntilMs = deadlineMs + pauseMs;
  } else if (state.role !== "resigned") state.electionDeadlineMs += pauseMs;
}
