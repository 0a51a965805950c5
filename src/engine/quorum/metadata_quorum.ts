/**
 * A node's replica in the metadata quorum. It holds the replicated log and the latest committed metadata image. A
 * controller runs it as a voter (or an observer until it joins the voters), and a broker-only node as an observer. It
 * repairs and opens the log, applies committed batches, publishes each new image to listeners, and triggers snapshots.
 * The active controller writes metadata through {@link MetadataQuorum.append}.
 */

import { Deque } from "../../common/core/collections/deque.ts";
import { messageOf } from "../../common/core/errors.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import { Histogram } from "../../common/metrics/histogram.ts";
import { type LeaderEpoch, NO_NODE, type NodeId, type Offset } from "../../common/core/ids.ts";
import type { MetadataChange } from "../../common/metadata/change.ts";
import { compareImages } from "../../common/metadata/replay/compare_images.ts";
import type { MetadataImage } from "../../common/metadata/image.ts";
import { ImageLoader, type ImageUpdate } from "../../common/metadata/replay/image_loader.ts";
import type { Address } from "../../common/platform/network/network.ts";
import type { Timer } from "../../common/platform/platform.ts";
import { PauseClock } from "../../common/platform/time/pauses.ts";
import type { RaftRequest, UpgradeKRaftVersionRequest } from "../raft/messages.ts";
import type { Endpoint, OffsetAndEpoch, QuorumDescription, Role, Voter } from "../raft/types.ts";
import { type AppendRefusal, Appends, type MakeRecords } from "./appends.ts";
import { CommitLog, type CommittedBatch, imageOfLog } from "./commit_log.ts";
import { checkCommitted, checkTruncation, CommitMark } from "./files/commit_mark.ts";
import { type CompletedReply, Driver, type DriverListener, type DriverOptions } from "./driver.ts";
import type { MetadataLog } from "./files/metadata_log.ts";
import { openRepaired, savedQuorumState, summarizeRepaired } from "./files/file_repair.ts";
import type { QuorumOptions } from "./options.ts";
import { PeerRequests } from "./peers/peer_requests.ts";
import { QuorumStateFile } from "./files/quorum_state_file.ts";
import { raftConfigOf } from "./raft_config.ts";
import { type SnapshotContent, SnapshotDownload } from "./snapshots/snapshot_files.ts";
import { imageOfSnapshot, type StartImage, startImageOf } from "./snapshots/snapshot_image.ts";
import { Snapshotter } from "./snapshots/snapshotter.ts";

/** Receives every committed metadata image, in order, together with the changes since the previous image. */
export type ImageListener = (image: MetadataImage, change: MetadataChange) => void;

/** The current leader of the quorum and its epoch. `leaderId` is -1 if this node knows no leader. */
export interface Leadership {
  readonly leaderId: NodeId;
  readonly leaderEpoch: LeaderEpoch;
  /**
   * Whether this node is the active leader, which may append. A leader is active once it has applied all records that
   * earlier leaders committed.
   */
  readonly isActive: boolean;
}

export type LeaderListener = (leadership: Leadership) => void;

/**
 * The result of an append:
 * - On success, the log is committed up to and including `lastOffset`.
 * - An {@link AppendRefusal} means that nothing was appended, because this node is not the active leader or its disk is
 *   full.
 * - "lost" means that this node lost leadership before the commit. The new leader may or may not have the records.
 */
export type AppendOutcome =
  | { readonly ok: true; readonly lastOffset: Offset }
  | { readonly ok: false; readonly reason: AppendRefusal | "lost" };

interface Waiter {
  readonly lastOffset: Offset;
  /** The time at which the records were appended, in monotonic milliseconds. Null if the append had no records. */
  readonly appendedMs: number | null;
  resolve(outcome: AppendOutcome): void;
}

export class MetadataQuorum {
  /** The pauses of this process. They do not count toward the timeouts for other nodes. */
  readonly pauses: PauseClock;
  /** See {@link StartImage}. */
  readonly hasUnloggedBootstrap: boolean;
  readonly #options: QuorumOptions;
  readonly #log: MetadataLog;
  readonly #peers: PeerRequests;
  readonly #driver: Driver;
  #pauseWatch: Timer | null = null;
  readonly #commits: CommitLog;
  readonly #mark: CommitMark;
  readonly #loader: ImageLoader;
  readonly #snapshotter: Snapshotter;
  readonly #imageListeners = new Set<ImageListener>();
  readonly #leaderListeners = new Set<LeaderListener>();
  /** The callers that wait for an offset to be committed, in ascending order of offset. */
  readonly #waiters = new Deque<Waiter>();
  /** The callers of {@link confirmLeadership}, by round. */
  readonly #confirmations = new Map<number, (isConfirmed: boolean) => void>();
  #lastRound = 0;
  #leadership: Leadership = { leaderId: NO_NODE, leaderEpoch: 0 as LeaderEpoch, isActive: false };
  /** A new leader becomes active when it has applied the log up to this offset. */
  #readyAt: { readonly leaderEpoch: LeaderEpoch; readonly offset: Offset } | null = null;
  readonly #appends: Appends;
  /**
   * The metadata image after the last committed batch of metadata records. Control batches do not update this field,
   * because they change only an image's log position.
   */
  #applied: MetadataImage;
  #highWatermark: Offset;
  #hasFailed = false;

  private constructor(options: QuorumOptions, parts: QuorumParts) {
    this.#options = options;
    this.pauses = new PauseClock(options.platform);
    this.hasUnloggedBootstrap = parts.hasUnloggedBootstrap;
    this.#log = parts.log;
    this.#peers = parts.peers;
    this.#mark = parts.mark;
    this.#loader = new ImageLoader(parts.image);
    this.#applied = parts.image;
    this.#highWatermark = (parts.image.offset + 1) as Offset;
    this.#snapshotter = new Snapshotter({ ...options, log: parts.log }, parts.image);
    if (parts.snapshot !== null) this.#snapshotter.onCommitted(0, parts.snapshot.control);
    this.#commits = new CommitLog({
      log: parts.log,
      platform: options.platform,
      startOffset: this.#highWatermark,
      loader: this.#loader,
      onBatch: (batch, updates) => this.#onBatch(batch, updates),
      onFailure: (error) => this.#fail(error),
    });
    this.#driver = new Driver({
      ...parts.driver,
      pausedMs: this.pauses.pausedMs,
      listener: this.#listener(),
    });
    this.#appends = new Appends({
      platform: options.platform,
      propose: (proposal) => this.#driver.propose(proposal),
      isActive: (epoch) => this.#leadership.isActive && this.#leadership.leaderEpoch === epoch,
      image: parts.image,
    });
  }

  /**
   * Opens the metadata log and the newest snapshot. Until {@link start} is called, the node sends no requests, and
   * treats all records after the snapshot as uncommitted.
   *
   * Throws:
   * - `DiskError` if the disk fails.
   * - `DecodeError` if the log is corrupt and cannot be repaired.
   * - `UsageError` if the log has lost committed records and no other controller exists.
   */
  static async open(options: QuorumOptions): Promise<MetadataQuorum> {
    const { platform, logger, directory, meta } = options;
    const log = await openRepaired(options);
    const mark = new CommitMark({ ...platform, directory, log, logger });
    checkCommitted(log, mark, options);
    const snapshot = log.loadNewestSnapshot();
    const stateFile = new QuorumStateFile(platform.disk, log.directory);
    const download = new SnapshotDownload(platform.disk, log.directory);
    download.removeLeftovers();
    const peers = new PeerRequests(options);
    const summary = { ...await summarizeRepaired(log, snapshot, options), committed: mark.found };
    const start = startImageOf(meta.clusterId, summary, snapshot);
    const saved = await savedQuorumState(stateFile, summary, options);
    const quorum: MetadataQuorum = new MetadataQuorum(options, {
      log,
      peers,
      mark,
      ...start,
      snapshot,
      driver: {
        platform,
        logger,
        log,
        stateFile,
        download,
        raftConfig: raftConfigOf(options, () => quorum.image),
        saved,
        summary,
        ask: (effect) => peers.ask(effect),
      },
    });
    return quorum;
  }

  start(): void {
    this.#pauseWatch = this.pauses.watch(() => this.#pauseCheckMs);
    this.#driver.start();
  }

  /** Hands over leadership within `timeoutMs`, and closes the log. */
  async shutdown(timeoutMs: number): Promise<void> {
    await this.#driver.shutdown(timeoutMs);
    this.#pauseWatch?.cancel();
    this.#setLeadership({ ...this.#leadership, isActive: false });
    this.#commits.close();
    await this.#snapshotter.idle();
    await this.#mark.save();
    await this.#log.close();
  }

  /** Stops as in a crash: it neither hands over leadership nor flushes the log. For tests. */
  abandon(): void {
    this.#driver.close();
    this.#commits.close();
    this.#pauseWatch?.cancel();
    this.#mark.cancel();
    this.#log.abandon();
  }

  get #pauseCheckMs(): number {
    const { brokers } = this.image;
    const isAlone = this.voters.length === 1 && brokers.size === 1 && brokers.has(this.voters[0]!.id);
    const intervalMs = isAlone ? DETECTION.lonePauseCheckMs : DETECTION.pauseCheckMs;
    return Math.min(intervalMs, this.#options.config.get("broker.session.timeout.ms") / 4);
  }

  /** The numbers of waiting requests, buffered fetch responses and queued events in the driver. */
  get held() {
    return this.#driver.held;
  }

  /** The newest committed image. */
  get image(): MetadataImage {
    return this.#loader.image;
  }

  /** Whether a metadata transaction is open (KIP-868). */
  get isInTransaction(): boolean {
    return this.#loader.isInTransaction;
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  /** The leader's endpoints, as far as this node knows them. */
  get leaderEndpoints(): readonly Endpoint[] {
    return this.#driver.raft.leaderEndpoints;
  }

  get voters(): readonly Voter[] {
    return this.#driver.raft.voters;
  }

  /** The finalized kraft.version. In version 1 and later, the voter set can change (KIP-853). */
  get kraftVersion(): number {
    return this.#driver.raft.kraftVersion;
  }

  get logStartOffset(): Offset {
    return this.#log.startOffset;
  }

  get highWatermark(): Offset {
    return this.#highWatermark;
  }

  /** A histogram of the time from this node's append until the records are committed and applied. */
  readonly commitLatency = new Histogram();

  /** This node's role in the quorum. */
  get role(): Role | "observer" {
    const { role, isVoter } = this.#driver.raft;
    return role === "follower" && !isVoter ? "observer" : role;
  }

  get logEndOffset(): Offset {
    return this.#driver.raft.logEnd.offset;
  }

  /**
   * Whether this node has had recent contact with the quorum. If false, its metadata may be outdated: for example,
   * partitions that it led may have new leaders. This is a safety guard, which any short pause trips, so it is no
   * reason for a warning.
   */
  get hasQuorumContact(): boolean {
    return this.#driver.raft.hasQuorumContact(this.#options.platform.clock.monotonicMs());
  }

  /** When this node last heard from the quorum, on the monotonic clock. */
  get lastContactMs(): number {
    return this.#driver.raft.lastContactMs;
  }

  /** Sets the nodes that gossip has declared dead: this node uses shorter timeouts for them. */
  setUnreachable(ids: ReadonlySet<NodeId>): void {
    this.#driver.setUnreachable(ids);
  }

  /** Replaces the bootstrap servers with the addresses of controllers that raft can query to find the leader. */
  setBootstrapServers(controllers: readonly Address[]): void {
    this.#driver.setServers(this.#peers.take(controllers));
  }

  /** Builds a metadata image from the whole log, including uncommitted records. */
  readAll(): Promise<MetadataImage> {
    return imageOfLog(this.#log, this.image, this.#options.platform);
  }

  /** The content of DescribeQuorum. Times are monotonic milliseconds of this node. */
  describe(): QuorumDescription {
    return this.#driver.raft.describe();
  }

  /** Calls `listener` for every committed image from now on. Returns a function that removes the listener. */
  onImage(listener: ImageListener): () => void {
    this.#imageListeners.add(listener);
    return () => this.#imageListeners.delete(listener);
  }

  /** Calls `listener` whenever the leader, the epoch or the leader's readiness changes. */
  onLeadership(listener: LeaderListener): () => void {
    this.#leaderListeners.add(listener);
    return () => this.#leaderListeners.delete(listener);
  }

  /** Handles a request from a peer. `maxBytes` limits the size of the records or snapshot chunk in the response. */
  request(request: RaftRequest | UpgradeKRaftVersionRequest, maxBytes = 0): Promise<CompletedReply> {
    return this.#driver.request(request, maxBytes);
  }

  /**
   * Appends records as the active leader, all or none; resolves when they are committed and applied. If the append is
   * refused or leadership is lost, resolves with `ok: false`. Rejects if `make` throws or its records contradict the
   * image.
   */
  append(make: MakeRecords): Promise<AppendOutcome> {
    return new Promise((resolve, reject) => {
      this.#appends.add({
        make,
        appended: (lastOffset, written) => {
          if (written !== null) this.#commits.appended(written);
          const appendedMs = written === null ? null : this.#options.platform.clock.monotonicMs();
          this.#wait({ lastOffset, appendedMs, resolve });
        },
        refused: (reason) => resolve({ ok: false, reason }),
        failed: reject,
      });
    });
  }

  /**
   * Resolves with true once a majority of the voters has confirmed that this node was still the leader at the time of
   * the call. Resolves with false if it is not the active leader, or ceases to be.
   */
  confirmLeadership(): Promise<boolean> {
    if (!this.#leadership.isActive) return Promise.resolve(false);
    return new Promise((resolve) => {
      this.#confirmations.set(++this.#lastRound, resolve);
      this.#driver.confirm(this.#lastRound);
    });
  }

  #endConfirmations(lastRound: number, { isConfirmed }: { readonly isConfirmed: boolean }): void {
    for (const [round, resolve] of this.#confirmations) {
      if (round > lastRound) return;
      this.#confirmations.delete(round);
      resolve(isConfirmed);
    }
  }

  #wait(waiter: Waiter): void {
    if (waiter.lastOffset < this.#commits.nextOffset) {
      return waiter.resolve({ ok: true, lastOffset: waiter.lastOffset });
    }
    this.#waiters.pushLast(waiter);
  }

  #listener(): DriverListener {
    return {
      onHighWatermark: (offset) => {
        this.#highWatermark = offset;
        this.#commits.commit(offset);
      },
      onLeader: (leaderId, leaderEpoch) => {
        this.#readyAt = null;
        this.#setLeadership({ leaderId, leaderEpoch, isActive: false });
      },
      onLeaderReady: (leaderEpoch) => {
        this.#readyAt = { leaderEpoch, offset: this.#highWatermark };
        this.#activateIfReady();
      },
      onConfirmed: (round) => this.#endConfirmations(round, { isConfirmed: true }),
      onTruncating: (endOffset) => {
        checkTruncation(endOffset, this.#mark, this.#log.directory);
        this.#commits.truncated(endOffset);
      },
      onSnapshot: (id, content) => this.#onSnapshot(id, content),
      onFailure: (error) => this.#fail(error),
    };
  }

  #onBatch(batch: CommittedBatch, updates: readonly ImageUpdate[] | null): void {
    const { own } = batch;
    this.#snapshotter.onCommitted(batch.sizeBytes, batch.control);
    if (own !== null && own.base === this.#applied && !this.#loader.isInTransaction) {
      this.#loader.accept(own.update);
      this.#applied = own.update.image;
      this.#publish(own.update);
    } else {
      for (const update of updates ?? this.#loader.load(batch)) this.#publish(update);
      // A control batch does not change the metadata.
      if (batch.control === null) this.#applied = this.#loader.image;
    }
    for (let first = this.#waiters.first(); first !== undefined; first = this.#waiters.first()) {
      if (first.lastOffset > batch.lastOffset) break;
      this.#waiters.takeFirst();
      if (first.appendedMs !== null) {
        this.commitLatency.observe(this.#options.platform.clock.monotonicMs() - first.appendedMs);
      }
      first.resolve({ ok: true, lastOffset: first.lastOffset });
    }
    const offset = (batch.lastOffset + 1) as Offset;
    this.#mark.advance({ offset, epoch: batch.epoch, voters: this.voters.length });
    this.#activateIfReady();
    if (!this.#snapshotter.isDue(this.#loader.image) || this.#loader.isInTransaction) return;
    this.#snapshotter.write(this.#loader.image, (id, start) => this.#driver.snapshotCreated(id, start));
  }

  #publish({ image, change }: ImageUpdate): void {
    this.#snapshotter.onImage(image, change);
    for (const listener of this.#imageListeners) listener(image, change);
  }

  #onSnapshot(id: OffsetAndEpoch, content: SnapshotContent): void {
    const before = this.#loader.image;
    const image = imageOfSnapshot(before.clusterId, id, content);
    this.#loader.reset(image);
    this.#applied = image;
    this.#commits.restartAt(id.offset);
    this.#snapshotter.onCommitted(0, content.control);
    this.#publish({ image, change: { ...compareImages(before, image), isFromSnapshot: true } });
  }

  #activateIfReady(): void {
    const ready = this.#readyAt;
    if (ready === null || this.#commits.nextOffset < ready.offset) return;
    this.#readyAt = null;
    this.#applied = this.#appends.latest = this.#loader.image;
    this.#setLeadership({ ...this.#leadership, isActive: true });
  }

  #setLeadership(leadership: Leadership): void {
    this.#leadership = leadership;
    if (!leadership.isActive) {
      this.#endConfirmations(Infinity, { isConfirmed: false });
      for (let first = this.#waiters.takeFirst(); first !== undefined; first = this.#waiters.takeFirst()) {
        first.resolve({ ok: false, reason: "lost" });
      }
    }
    for (const listener of this.#leaderListeners) listener(leadership);
  }

  #fail(error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#options.logger.error("this node can no longer use the metadata log", { reason: messageOf(error) });
    this.#driver.close();
    this.#commits.close();
    this.#setLeadership({ ...this.#leadership, leaderId: NO_NODE, isActive: false });
    this.#options.onFailure?.(error);
  }
}

interface QuorumParts extends StartImage {
  readonly log: MetadataLog;
  readonly peers: PeerRequests;
  readonly mark: CommitMark;
  readonly snapshot: SnapshotContent | null;
  readonly driver: Omit<DriverOptions, "listener" | "pausedMs">;
}
