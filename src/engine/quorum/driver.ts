/**
 * Drives the pure raft core: passes it events one at a time, carries out its effects in order (disk, network, timer),
 * and reports the high watermark and leader changes to a {@link DriverListener}. It also syncs the log after appends,
 * and adds the log or snapshot bytes to responses. The contract between core and driver is at the head of raft/raft.ts.
 */

import { assert, present, unreachable } from "../../common/core/assert.ts";
import { Deque } from "../../common/core/collections/deque.ts";
import { DecodeError, messageOf } from "../../common/core/errors.ts";
import { type LeaderEpoch, NO_EPOCH, NO_NODE, type NodeId, type Offset } from "../../common/core/ids.ts";
import type { Logger } from "../../common/core/logger.ts";
import { inOneTurn } from "../../common/core/work/runner.ts";
import { NetworkError, type NetworkErrorCode } from "../../common/platform/network/network.ts";
import type { Platform, Timer } from "../../common/platform/platform.ts";
import type { PausedMs } from "../../common/platform/time/pauses.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import type { Effect, EffectOf, RaftEvent } from "../raft/step.ts";
import type {
  FetchSnapshotReply,
  RaftReply,
  RaftRequest,
  RaftResponse,
  UpgradeKRaftVersionRequest,
} from "../raft/messages.ts";
import { Raft } from "../raft/raft.ts";
import type { LogSummary, OffsetAndEpoch, QuorumState, RaftConfig } from "../raft/types.ts";
import { BatchBuilder } from "../../common/records/batch_builder.ts";
import { encodeControlRecord } from "./files/control_records.ts";
import { ElectionLog } from "./election_log.ts";
import { checkFetched, type FetchedBatches, type MetadataLog } from "./files/metadata_log.ts";
import type { QuorumStateFile } from "./files/quorum_state_file.ts";
import type { SnapshotContent, SnapshotDownload } from "./snapshots/snapshot_files.ts";
import { lostCommitsError, OtherHistoryError } from "./files/commit_mark.ts";
import { HistoryCheck } from "./peers/history_check.ts";
import type { PeerResponse } from "./peers/peer_requests.ts";

/**
 * The network errors that suggest the peer's process has exited. The connection was either refused, or closed while a
 * request was pending.
 */
const PROCESS_IS_GONE: readonly NetworkErrorCode[] = ["refused", "reset"];

/** The position of the next append: the log end offset and the current leader epoch. */
export interface LogPosition {
  readonly baseOffset: Offset;
  readonly leaderEpoch: LeaderEpoch;
}

/** A request to append records. The records are built only when their position in the log is known. */
export interface Proposal {
  /**
   * Builds a batch of at least one record. Called once, synchronously, just before the write. Returning null cancels
   * the append.
   */
  prepare(at: LogPosition): { readonly bytes: Uint8Array; readonly records: readonly unknown[] } | null;
  /** Called when the records have been written to the log. They are not committed yet. */
  appended(): void;
  /** Called when the append is rejected. The records are not in the log and never will be. */
  refused(reason: "not-leader" | "storage"): void;
}

/** Receives the events of the log and the quorum, in order. All calls are synchronous. */
export interface DriverListener {
  /** Called when the high watermark advances. All records below `offset` are committed. */
  onHighWatermark(offset: Offset): void;
  onLeader(leaderId: NodeId, leaderEpoch: LeaderEpoch): void;
  /**
   * Called when this leader has committed a record of its own epoch. The node must then apply all records committed so
   * far, before it acts as the active controller.
   */
  onLeaderReady(leaderEpoch: LeaderEpoch): void;
  /** Called when a majority has confirmed this leader, for all calls of {@link Driver.confirm} up to `round`. */
  onConfirmed(round: number): void;
  /** Called before the log is truncated to `endOffset`. If it throws, the log stays unchanged and the replica stops. */
  onTruncating(endOffset: Offset): void;
  /** Called to replace the state with a snapshot from the leader. Throws `DecodeError` to reject the snapshot. */
  onSnapshot(id: OffsetAndEpoch, content: SnapshotContent): void;
  /** Called after a fatal error, such as a disk failure. This node can no longer take part in the quorum. */
  onFailure(error: unknown): void;
}

/** The response to a peer: raft's reply, plus the data that the driver adds. */
export interface CompletedReply {
  readonly reply: RaftReply;
  /** The log records of a Fetch response, or the snapshot chunk of a FetchSnapshot response. */
  readonly bytes: Uint8Array | null;
  /** The size of the whole snapshot, for FetchSnapshot. */
  readonly snapshotSize: number;
}

export interface DriverOptions {
  readonly platform: Pick<Platform, "clock" | "timers">;
  readonly pausedMs: PausedMs;
  readonly logger: Logger;
  readonly raftConfig: RaftConfig;
  readonly saved: QuorumState;
  readonly summary: LogSummary;
  readonly log: MetadataLog;
  readonly stateFile: QuorumStateFile;
  readonly download: SnapshotDownload;
  /** Sends a request to a peer. Resolves with the response, or with null if the response is invalid. */
  readonly ask: (effect: EffectOf<"send">) => Promise<PeerResponse | null>;
  readonly listener: DriverListener;
}

interface Waiting {
  resolve(reply: CompletedReply): void;
  readonly maxBytes: number;
}

export class Driver {
  readonly raft: Raft;
  readonly #options: DriverOptions;
  readonly #log: MetadataLog;
  readonly #elections: ElectionLog;
  readonly #history: HistoryCheck;
  readonly #queue = new Deque<RaftEvent | Proposal>();
  /** True while the driver is processing events and their effects. */
  #isBusy = false;
  #isSyncing = false;
  /**
   * The offset up to which the log is synced to disk. A truncation lowers it, because rewritten records must be synced
   * again.
   */
  #flushedOffset: number;
  #isStarted = false;
  #isClosed = false;
  #timer: Timer | null = null;
  #timerAtMs = Infinity;
  #nextToken = 1;
  readonly #requests = new Map<number, Waiting>();
  /** The records of fetch responses, by request id. They are kept until raft decides whether to append them. */
  readonly #fetched = new Map<number, FetchedBatches>();
  /**
   * The request to append metadata records (a proposal) that the Raft state machine is currently handling; null if
   * there is none.
   */
  #proposed: Proposed | null = null;
  /** The result of the last log change, as an event. Raft must receive it before any other event. */
  #report: RaftEvent | null = null;
  #onShutdown: (() => void) | null = null;

  constructor(options: DriverOptions) {
    this.#options = options;
    this.#log = options.log;
    this.#elections = new ElectionLog(options.logger);
    this.#flushedOffset = options.summary.logEndOffset;
    this.raft = new Raft(options.raftConfig, options.saved, options.summary);
    this.#history = new HistoryCheck({ raft: this.raft, log: options.log, ask: options.ask });
  }

  /** Counts the waiting requests, the fetch responses that await raft's decision, and the queued events. */
  get held() {
    return { requests: this.#requests.size, fetched: this.#fetched.size, queued: this.#queue.size };
  }

  start(): void {
    this.#isStarted = true;
    this.#enqueue({ type: "start" });
  }

  /** Queues a proposal. Its records are appended to the log after all earlier events have been handled. */
  propose(proposal: Proposal): void {
    if (this.#isClosed) return proposal.refused("not-leader");
    this.#queue.pushLast(proposal);
    this.#pump();
  }

  /** Handles a request of a peer or an administrator; a fetch may wait. After `close` every request is refused. */
  request(request: RaftRequest | UpgradeKRaftVersionRequest, maxBytes = 0): Promise<CompletedReply> {
    if (this.#isClosed) return Promise.resolve(CLOSED);
    return new Promise((resolve) => {
      const token = this.#nextToken++;
      this.#requests.set(token, { resolve, maxBytes });
      this.#enqueue({ type: "request", token, request });
    });
  }

  /**
   * Notifies raft that this node has written a snapshot. `logStartOffset` is the new log start offset, or null if it is
   * unchanged.
   */
  snapshotCreated(snapshotId: OffsetAndEpoch, logStartOffset: Offset | null): void {
    this.#enqueue({ type: "snapshotCreated", snapshotId });
    if (logStartOffset !== null) this.#enqueue({ type: "logStartAdvanced", logStartOffset });
  }

  /** Asks the voters to confirm that this node still leads. `round` must increase with each call. */
  confirm(round: number): void {
    this.#enqueue({ type: "confirm", round });
  }

  /** Tells raft which nodes gossip has declared dead. */
  setUnreachable(ids: ReadonlySet<NodeId>): void {
    if (this.#isStarted) this.#enqueue({ type: "unreachable", ids });
  }

  /** Sets the nodes, besides the voters, that raft can query to find the leader. */
  setServers(ids: readonly NodeId[]): void {
    if (this.#isStarted) this.#enqueue({ type: "servers", ids });
  }

  /** Hands over leadership within `timeoutMs`, then stops. */
  async shutdown(timeoutMs: number): Promise<void> {
    // A node that was not started has nothing to hand over.
    if (this.#isStarted && !this.#isClosed) {
      await new Promise<void>((resolve) => {
        this.#onShutdown = resolve;
        this.#enqueue({ type: "shutdown", timeoutMs });
      });
    }
    this.close();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#timer = null;
    for (let work = this.#queue.takeFirst(); work !== undefined; work = this.#queue.takeFirst()) {
      if (!("type" in work)) work.refused("not-leader");
    }
    for (const { resolve } of this.#requests.values()) resolve(CLOSED);
    this.#requests.clear();
    this.#onShutdown?.();
  }

  #enqueue(event: RaftEvent): void {
    if (this.#isClosed) return;
    this.#queue.pushLast(event);
    this.#pump();
  }

  #pump(): void {
    if (this.#isBusy || this.#isClosed) return;
    this.#isBusy = true;
    this.#work().catch((error) => this.#fail(error));
  }

  /** Handles the queued events. Runs synchronously unless an effect is asynchronous. */
  async #work(): Promise<void> {
    for (let work = this.#queue.takeFirst(); work !== undefined; work = this.#queue.takeFirst()) {
      let event = "type" in work
        ? work
        : inOneTurn(this.#options.platform, "metadata log", () => this.#prepare(work));
      const requestId = event?.type === "response" ? event.requestId : -1;
      while (event !== null && !this.#isClosed) {
        const { platform: { clock }, pausedMs } = this.#options;
        const { effects, nextDeadlineMs } = this.raft.step(event, clock.monotonicMs(), pausedMs());
        this.#elections.onStep(event, effects, this.raft);
        for (const effect of effects) {
          const time = this.#perform(effect);
          if (time !== undefined) await time;
          // Stops if the log has gone offline, because it no longer matches raft's view of it.
          if (this.#log.offline !== null) throw this.#log.offline;
        }
        this.#scheduleTick(nextDeadlineMs);
        // If an effect has changed the log, raft must receive the result of that change before any other event.
        event = this.#report;
        this.#report = null;
      }
      this.#fetched.delete(requestId);
      this.#sync();
    }
    this.#isBusy = false;
  }

  /**
   * Builds the records of a proposal for the current log end, and returns the `propose` event. Returns null if this
   * node is not the leader or there is nothing to append.
   */
  #prepare(proposal: Proposal): RaftEvent | null {
    const { raft } = this;
    if (!raft.isLeader) {
      proposal.refused("not-leader");
      return null;
    }
    const leaderEpoch = raft.leaderEpoch as LeaderEpoch;
    const prepared = proposal.prepare({ baseOffset: raft.logEnd.offset, leaderEpoch });
    if (prepared === null) return null;
    const { bytes, records } = prepared;
    this.#proposed = { proposal, batch: bytes };
    return { type: "propose", token: this.#nextToken++, recordCount: records.length, leaderEpoch };
  }

  async #truncate(endOffset: Offset): Promise<void> {
    await this.#history.checkBoundary(endOffset);
    if (this.#isClosed) return;
    this.#options.listener.onTruncating(endOffset);
    this.#flushedOffset = Math.min(this.#flushedOffset, endOffset);
    await this.#log.truncateTo(endOffset);
  }

  /** Carries out one effect. Returns a promise if the effect is asynchronous. */
  #perform(effect: Effect): Promise<void> | undefined {
    const { listener, stateFile } = this.#options;
    switch (effect.type) {
      case "persist":
        return stateFile.write(effect.state);
      case "truncate":
        return this.#truncate(effect.endOffset);
      case "leaderLacksCommitted":
        throw lostCommitsError(this.#options.log.directory, effect);
      case "appendControl":
        return this.#appendControl(effect);
      case "appendProposal":
        return this.#appendProposal(effect);
      case "refuseProposal":
        return void this.#takeProposed().proposal.refused("not-leader");
      case "appendFetched":
        return this.#appendFetched(effect);
      case "send":
        return void this.#send(effect);
      case "reply":
        return this.#reply(effect.token, effect.reply);
      case "highWatermark":
        return void listener.onHighWatermark(effect.offset);
      case "leaderChanged":
        return void listener.onLeader(effect.leaderId, effect.leaderEpoch);
      case "leaderReady":
        return void listener.onLeaderReady(effect.leaderEpoch);
      case "confirmed":
        return void listener.onConfirmed(effect.round);
      case "votersChanged":
        this.#options.logger.info("the voters of the metadata quorum changed", {
          voters: effect.voters.map((voter) => voter.id).join(","),
        });
        return;
      case "installSnapshot":
        return this.#installSnapshot(effect.snapshotId);
      case "shutdownComplete":
        return void this.close();
      default:
        return unreachable(effect, "a raft effect");
    }
  }

  #appended(isWritten: boolean): void {
    this.#report = isWritten
      ? { type: "appended", endOffset: this.#log.endOffset }
      : { type: "appendFailed" };
  }

  #appendControl({ leaderEpoch, records }: EffectOf<"appendControl">): undefined {
    const builder = new BatchBuilder({ isControl: true, partitionLeaderEpoch: leaderEpoch });
    const timestamp = this.#options.platform.clock.wallMs();
    for (const record of records) builder.append({ timestamp, ...encodeControlRecord(record) });
    this.#appended(this.#log.append(builder.build(), leaderEpoch));
  }

  #appendProposal({ baseOffset, leaderEpoch }: EffectOf<"appendProposal">): undefined {
    const { proposal, batch } = this.#takeProposed();
    assert(baseOffset === this.#log.endOffset, "a proposal is appended where it was prepared for");
    const isWritten = this.#log.append(batch, leaderEpoch);
    this.#appended(isWritten);
    if (isWritten) proposal.appended();
    else proposal.refused("storage");
  }

  #takeProposed(): Proposed {
    const proposed = present(this.#proposed, "the proposal that raft was asked about");
    this.#proposed = null;
    return proposed;
  }

  #appendFetched({ requestId, baseOffset, endOffset }: EffectOf<"appendFetched">): undefined {
    const fetched = present(this.#fetched.get(requestId), "the records to append");
    assert(
      fetched.baseOffset === baseOffset && fetched.endOffset === endOffset,
      "all fetched records are appended",
    );
    this.#appended(this.#log.appendFetched(fetched.bytes));
  }

  #send(effect: EffectOf<"send">): void {
    const { requestId, request } = effect;
    this.#history.ask(effect).then(
      (reply) => {
        const response = reply === null ? null : this.#takeBytes(effect, reply);
        if (response === null) this.#enqueue({ type: "requestFailed", requestId });
        else this.#enqueue({ type: "response", requestId, response });
      },
      (error) => {
        if (error instanceof OtherHistoryError) throw error;
        const refused = error instanceof NetworkError && PROCESS_IS_GONE.includes(error.code);
        const fields = { to: effect.to, request: request.type, reason: messageOf(error) };
        this.#options.logger.debug("a request to another controller failed", fields);
        this.#enqueue({ type: "requestFailed", requestId, refused });
      },
    ).catch((error) => this.#fail(error));
  }

  /**
   * Takes the payload out of a peer's response. Snapshot bytes are written to the download file. Fetched records are
   * kept until raft decides whether to append them.
   *
   * Returns the response to pass to raft, or null if the payload is invalid.
   */
  #takeBytes(
    { requestId, request }: EffectOf<"send">,
    { response, bytes }: PeerResponse,
  ): RaftResponse | null {
    if (bytes === null || bytes.length === 0 || response.errorCode !== 0) return response;
    if (request.type === "fetch" && response.type === "fetch") {
      const batches = checkFetched(bytes, request.fetchOffset);
      if (batches === null) return null;
      this.#fetched.set(requestId, batches);
      return { ...response, records: batches };
    }
    if (response.type === "fetchSnapshot") {
      this.#options.download.put(response.snapshotId, response.position, bytes);
    }
    return response;
  }

  #reply(token: number, reply: RaftReply): Promise<void> | undefined {
    const waiting = this.#requests.get(token);
    // The driver was closed meanwhile, and closing has already responded to the request.
    if (waiting === undefined) return;
    this.#requests.delete(token);
    if (reply.type === "fetch" && reply.readFrom !== null && reply.readFrom < reply.readTo) {
      return this.#log.read(reply.readFrom, { upTo: reply.readTo, maxBytes: waiting.maxBytes })
        .then((bytes) => waiting.resolve({ reply, bytes, snapshotSize: 0 }));
    }
    if (reply.type === "fetchSnapshot" && reply.errorCode === ErrorCode.NONE) {
      waiting.resolve(this.#snapshotPiece(reply, waiting.maxBytes));
    } else waiting.resolve({ reply, bytes: null, snapshotSize: 0 });
    return;
  }

  #snapshotPiece(reply: FetchSnapshotReply, maxBytes: number): CompletedReply {
    const { snapshotId, position } = reply;
    const id = this.#log.snapshots.find((one) =>
      one.offset === snapshotId.offset && one.epoch === snapshotId.epoch
    );
    const refuse = (errorCode: number) => ({ reply: { ...reply, errorCode }, bytes: null, snapshotSize: 0 });
    if (id === undefined) return refuse(ErrorCode.SNAPSHOT_NOT_FOUND);
    const { bytes, size } = this.#log.readSnapshotPiece(id, position, maxBytes);
    if (bytes.length === 0) return refuse(ErrorCode.POSITION_OUT_OF_RANGE);
    return { reply, bytes, snapshotSize: size };
  }

  async #installSnapshot(snapshotId: OffsetAndEpoch): Promise<void> {
    const { download, listener, logger } = this.#options;
    try {
      const content = await download.complete(snapshotId);
      listener.onSnapshot(snapshotId, content);
      await this.#log.restartAt(snapshotId);
      this.#flushedOffset = snapshotId.offset;
      this.#log.addSnapshot(snapshotId);
      const { voterSets: [voters = null], kraftVersions: [kraftVersion = null] } = content.control;
      this.#report = { type: "snapshotInstalled", snapshotId, voters, kraftVersion };
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      logger.warn("a metadata snapshot from the leader is corrupt", { reason: messageOf(error) });
      download.discard();
      this.#report = { type: "snapshotRefused", snapshotId };
    }
  }

  /** Syncs the log. Only one sync runs at a time, and it covers everything that was appended before it began. */
  #sync(): void {
    const { logEnd } = this.raft;
    if (this.#isSyncing || this.#isClosed || logEnd.offset <= this.#flushedOffset) return;
    this.#isSyncing = true;
    this.#log.flushedTo(logEnd.offset).then((isDurable) => {
      this.#isSyncing = false;
      if (this.#isClosed) return;
      if (this.#log.offline !== null) return this.#fail(this.#log.offline);
      if (isDurable) this.#flushedOffset = logEnd.offset;
      this.#enqueue({ type: "flushed", logEnd });
    }).catch((error) => this.#fail(error));
  }

  #scheduleTick(deadlineMs: number): void {
    if (deadlineMs === this.#timerAtMs && this.#timer !== null) return;
    this.#timer?.cancel();
    this.#timer = null;
    this.#timerAtMs = deadlineMs;
    if (deadlineMs === Infinity || this.#isClosed) return;
    const { clock, timers } = this.#options.platform;
    this.#timer = timers.after(Math.max(0, deadlineMs - clock.monotonicMs()), () => {
      this.#timer = null;
      this.#enqueue({ type: "tick" });
    });
  }

  /** Stops this replica after a disk failure or a broken invariant, and notifies the listener. */
  #fail(error: unknown): void {
    if (this.#isClosed) return;
    this.close();
    this.#options.listener.onFailure(error);
  }
}

/** The error response to all requests once the driver is closed. */
const CLOSED: CompletedReply = {
  reply: {
    type: "endQuorumEpoch",
    errorCode: ErrorCode.BROKER_NOT_AVAILABLE,
    leaderId: NO_NODE,
    leaderEpoch: NO_EPOCH,
    leaderEndpoints: [],
  },
  bytes: null,
  snapshotSize: 0,
};

interface Proposed {
  readonly proposal: Proposal;
  readonly batch: Uint8Array;
}
