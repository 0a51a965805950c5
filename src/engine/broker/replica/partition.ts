/**
 * A partition that has a replica on this broker: its log, leader, in-sync replicas and high watermark.
 *
 * - A leader tracks its followers in a {@link LeaderState}.
 * - A follower gets its records from a fetcher. The fetcher also truncates the log where it diverges from the leader's
 *   log.
 *
 * The step function in role.ts decides which role the replica has.
 */

import { assert } from "../../../common/core/assert.ts";
import { NO_NODE, type NodeId, type Uuid } from "../../../common/core/ids.ts";
import type { AppendOptions, AppendResult } from "../../log/append/append_result.ts";
import { rangeText } from "../../log/offset_range.ts";
import type { EpochEnd } from "../../log/files/leader_epoch_cache.ts";
import type { PartitionLog } from "../../log/partition_log.ts";
import type { MarkerOptions } from "../../log/producers/producer_state.ts";
import type { PartitionImage } from "../../../common/metadata/image.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { BatchCursor, setPartitionLeaderEpoch } from "../../../common/records/batch.ts";
import type { PartitionTier } from "../../tier/partition_tier.ts";
import { WaitingFetches } from "../fetch/waiting_fetches.ts";
import { Traffic } from "../../../common/metrics/traffic.ts";
import { mustFlush } from "../../../common/metadata/durability.ts";
import { type OffsetWaiter, OffsetWaiters } from "./offset_waiters.ts";
import type {
  IsrProposal,
  PartitionContext,
  PartitionIdentity,
  PartitionSettings,
} from "./partition_context.ts";
import type { FollowerFetch } from "../replication/follower_progress.ts";
import { type IsrMember, type LeaderPoint, LeaderState } from "../replication/leader_state.ts";
import { deletedBelow, hasUnrecordedStart } from "./recorded_start.ts";
import type { RoleEffect } from "./role.ts";
import { RoleDriver } from "./role_driver.ts";
import { markUncleanElection, needsMark } from "./unclean_election.ts";
import { abortUndeletedTransactions } from "./undeleted_transactions.ts";

export class Partition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
  #log: PartitionLog;
  readonly traffic = new Traffic();
  /** The partition's tiered storage; null without tiered storage, and on followers. */
  tier: PartitionTier | null = null;
  /** The fetch requests that wait for this partition. */
  readonly fetches = new WaitingFetches();
  readonly role: RoleDriver;
  /** The other brokers that a reassignment has removed. They keep their logs while a repair may need them. */
  readonly formerReplicas = new Set<NodeId>();
  #settings: PartitionSettings;
  readonly #context: PartitionContext;
  readonly #waiters = new OffsetWaiters();
  /** The DeleteRecords requests that wait until all live replicas have deleted the records. */
  readonly #deletions = new OffsetWaiters();
  #state: PartitionImage;
  #hasBeenInSync = false;
  /** On a follower: the log start offset that the leader last reported; Infinity if there is none. */
  leaderStartOffset = Infinity;
  /** Whether the last election was unclean, and this replica has not begun to lead since. */
  #needsUncleanMark = false;
  /**
   * The leader's view of its followers. Null if this broker is a follower, or if the partition has only one replica.
   */
  #leading: LeaderState | null = null;
  /** See {@link acksNeedFlush}. */
  #acksNeedFlush = false;
  /** The end of the records that were acknowledged without waiting for the high watermark. */
  #acknowledgedTo = 0;

  constructor(
    identity: PartitionIdentity,
    log: PartitionLog,
    context: PartitionContext,
    { state, settings }: { readonly state: PartitionImage; readonly settings: PartitionSettings },
  ) {
    this.topic = identity.topic;
    this.topicId = identity.topicId;
    this.index = identity.index;
    this.#log = log;
    this.#context = context;
    this.#state = state;
    this.#settings = settings;
    const onCorruptionFound = () => context.onCorruptionFound(this);
    const onOffline = () => {
      if (this.#acksNeedFlush) this.#waiters.onLost();
      this.fetches.onLogChanged();
      onCorruptionFound();
    };
    const mayRemoveDeletions = (endOffset: number) =>
      this.#leading?.mayRemoveDeletions(endOffset, context.clock.monotonicMs()) ?? true;
    const compactedElsewhere = () => context.compactedElsewhere(this);
    log.listen({
      onExpired: () => this.#onExpired(),
      onFlushed: () => this.#acksNeedFlush && this.isLeader && this.#advance(),
      onOffline,
      onCorruptionFound,
      mayRemoveDeletions,
      compactedElsewhere,
    });
    this.role = new RoleDriver({
      log: () => this.#log,
      state: () => this.#state,
      onStep: (effects) => this.#onRoleStep(effects),
      onLateRole: () => context.onLateRole(this),
      onTruncated: () => this.fetches.onLogChanged(),
    }, context);
    this.role.onAssigned(null);
  }

  get log(): PartitionLog {
    return this.#log;
  }

  /**
   * Switches to another log object. This is either a finished copy of the log in another log directory, or the same log
   * after it was reopened.
   */
  useLog(copy: PartitionLog): void {
    this.#log = copy;
    // Flushes the new log object, because requests may still be waiting for a flush of the old one.
    if (!this.#acksNeedFlush || !this.isLeader) return;
    copy.commit();
    this.#advance();
  }

  /**
   * The partition's leader, replicas and ISR. They come from the metadata log, or from an AlterPartition response if
   * that is newer.
   */
  get state(): PartitionImage {
    return this.#state;
  }

  /** The id of this broker. */
  get localId(): NodeId {
    return this.#context.nodeId;
  }

  /** Whether this broker serves the partition as its leader. */
  get isLeader(): boolean {
    return this.role.name === "leading";
  }

  get leaderEpoch(): number {
    return this.#state.leaderEpoch;
  }

  /** The first offset that consumers can read, including tiered storage. */
  get startOffset(): number {
    return this.tier?.startOffset ?? this.log.logStartOffset;
  }

  /**
   * The log start offset that is reported to consumers. For a tiered topic whose local log starts above 0, it is -1
   * (unknown) in two cases:
   * - The list of remote segments is not loaded yet.
   * - This broker is a follower, which knows only its local log.
   */
  get reportedStartOffset(): number {
    const isKnown = this.tier?.isLoaded ?? (this.isLeader || this.log.config.tier === null);
    return isKnown || this.log.logStartOffset === 0 ? this.startOffset : -1;
  }

  /** The offset below which every in-sync replica has all records. Consumers can read only below it. */
  get highWatermark(): number {
    return this.log.highWatermark;
  }

  /** The offset up to which read_committed consumers may read. */
  get lastStableOffset(): number {
    return this.log.lastStableOffset;
  }

  /** The log end offset at the start of this leader's epoch. A high watermark below it may be stale (KIP-207). */
  get epochStartOffset(): number {
    return this.#leading?.epochStartOffset ?? 0;
  }

  /**
   * The leader's view of its followers. Null if this broker is a follower, or if the partition has only one replica.
   */
  get leading(): LeaderState | null {
    return this.#leading;
  }

  /**
   * Whether this replica could catch up with a leader, and has not done so since it was opened. A replica that a
   * reassignment adds does not count, because the partition does not depend on it yet.
   */
  get isCatchingUp(): boolean {
    const { leader, addingReplicas } = this.#state;
    return !this.#hasBeenInSync && leader !== NO_NODE && !addingReplicas.includes(this.localId);
  }

  /** Whether a reassignment has removed this replica. Its log then only serves the repairs of the others. */
  get isMovedAway(): boolean {
    return !this.#state.replicas.includes(this.localId);
  }

  get closed(): boolean {
    return this.role.name === "closed";
  }

  get settings(): PartitionSettings {
    return this.#settings;
  }
  set settings(settings: PartitionSettings) {
    this.#settings = settings;
    this.#updateFlushing();
    // A lower min.insync.replicas may let the high watermark advance.
    if (this.isLeader) this.#advance();
  }

  /**
   * Applies the partition's next state. The state comes from the metadata log or, on the leader, from a response of the
   * controller.
   */
  update(state: PartitionImage): void {
    // Ignores a state that is older than the current one. This happens when an AlterPartition response arrives before
    // the metadata log has caught up.
    if (state.partitionEpoch < this.#state.partitionEpoch) return;
    const before = this.#state;
    this.#state = state;
    const wasLeader = this.isLeader;
    const { localId, log } = this;
    for (const id of before.replicas) {
      if (id !== localId && !state.replicas.includes(id)) this.formerReplicas.add(id);
    }
    // A leader has just added this replica to the ISR, which proves that the local log has every committed record.
    if (state.isr.length > 1 && state.isr.includes(localId) && !before.isr.includes(localId)) {
      log.repair.onEndProven();
    }
    if (state.leader !== before.leader) this.#needsUncleanMark = needsMark(before, state);
    this.role.onAssigned(before);
    if (this.isLeader && wasLeader) this.#context.counters.onIsr(before.isr, state.isr);
    if (state.leader !== before.leader || state.leaderEpoch !== before.leaderEpoch) this.fetches.finish();
  }

  /** Completes all waiting requests, because the partition is deleted or the broker is stopping. */
  close(): void {
    this.role.close();
    this.fetches.finish();
  }

  /**
   * Returns NONE if the client's leader epoch is current. Otherwise returns an error code that makes the client refresh
   * its metadata (KIP-320).
   */
  checkLeaderEpoch(clientEpoch: number): number {
    if (!this.isLeader) return ErrorCode.NOT_LEADER_OR_FOLLOWER;
    return this.checkEpoch(clientEpoch);
  }

  /** Like {@link checkLeaderEpoch}, for a replica that need not be the leader (KIP-392). */
  checkEpoch(clientEpoch: number): number {
    if (clientEpoch < 0 || clientEpoch === this.leaderEpoch) return ErrorCode.NONE;
    return clientEpoch < this.leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH;
  }

  /** Whether enough replicas are in sync for acks=all. */
  get hasEnoughInSync(): boolean {
    return this.#state.isr.length >= this.#effectiveMinIsr();
  }

  /** Appends batches; the log validates them and assigns their offsets in place. Call it only on the leader. */
  append(records: Uint8Array, options: Omit<AppendOptions, "leaderEpoch" | "marker"> = {}): AppendResult {
    // Copies the fields one by one, because object spread would be ten times slower on this hot path.
    const { origin, guard, checked } = options;
    return this.#append(records, { leaderEpoch: this.leaderEpoch, origin, guard, checked });
  }

  /** See {@link PartitionLog.stage}. Call it only on the leader. */
  stage(records: Uint8Array, checked: AppendOptions["checked"]): AppendResult | null {
    assert(this.#settings.writeMode.kind === "producers", "only its importer appends to an imported topic");
    if (this.log.stagedBytes === 0) this.#beforeAppend();
    return this.log.stage(records, {
      leaderEpoch: this.leaderEpoch,
      origin: undefined,
      guard: null,
      checked,
    });
  }

  /** Appends the marker that ends a transaction. Only to be called on the leader. */
  appendMarker(batch: Uint8Array, marker: MarkerOptions): AppendResult {
    return this.#append(batch, { leaderEpoch: this.leaderEpoch, origin: "coordinator", marker });
  }

  /**
   * Appends an importer's batches with their own offsets, as a follower does. They get this leader's epoch in place,
   * which their checksums do not cover.
   */
  appendImported(records: Uint8Array): AppendResult {
    assert(
      this.#settings.writeMode.kind !== "producers",
      "a topic that producers write takes no batches with offsets",
    );
    this.#beforeAppend();
    const batch = new BatchCursor(records);
    while (batch.next()) setPartitionLeaderEpoch(records, batch.at, this.leaderEpoch);
    // All local replicas get the same gaps, so the source's compaction is no reason for one to copy the log again.
    const source = { highWatermark: 0, leaderEpoch: -1, bounds: this.log.compaction };
    return this.#afterAppend(records, this.log.appendAsFollower(records, source));
  }

  #append(records: Uint8Array, options: AppendOptions): AppendResult {
    assert(this.#settings.writeMode.kind === "producers", "only its importer appends to an imported topic");
    this.#beforeAppend();
    return this.#afterAppend(records, this.log.append(records, options));
  }

  #beforeAppend(): void {
    if (!this.isLeader) {
      assert(false, `cannot append to ${this.topic}-${this.index}: this broker is not the leader`);
    }
    this.#leading?.onAppend(this.log.logEndOffset);
  }

  #afterAppend(records: Uint8Array, result: AppendResult): AppendResult {
    if (result.error === null && !result.duplicate) this.onWritten(records.length);
    return result;
  }

  /** Called when the leader's log has grown. Moves the high watermark, and wakes consumers and followers. */
  onWritten(bytes: number): void {
    // Marks the local log as complete, so that this broker stops looking for lost records on other replicas. Lost
    // records could not be restored any more, because the new records now use their offsets.
    this.#log.repair.onEndProven();
    this.fetches.onAppended(bytes);
    // Starts a flush even if the producer does not wait for it, because consumers can read the records only after it.
    if (this.#acksNeedFlush) this.#log.commit();
    else this.#advance();
    this.fetches.replicas.onReadable(bytes);
  }

  /** Whether only flushed records count for the high watermark, and so for `acks=all` and for consumers. */
  get acksNeedFlush(): boolean {
    return this.#acksNeedFlush;
  }

  /** Applies the rule in durability.ts. Called when the ISR, the leader or the settings may have changed. */
  #updateFlushing(): void {
    const { leader, isr } = this.#state;
    const proposedIsr = this.#leading?.proposed?.map(({ brokerId }) => brokerId);
    const isNeeded = mustFlush(this.#settings.flushing, { leader, isr, proposedIsr }, this.#context);
    if (isNeeded === this.#acksNeedFlush) return;
    this.#acksNeedFlush = isNeeded;
    // Records that were committed by replication alone now depend on this machine too.
    if (isNeeded) this.#log.commit();
  }

  /**
   * Notes that a producer does not wait for the records below `endOffset`: it uses `acks=0` or `acks=1`, or they end
   * with the marker of its transaction.
   */
  onAcknowledged(endOffset: number): void {
    this.#acknowledgedTo = Math.max(this.#acknowledgedTo, endOffset);
  }

  /**
   * Returns what a request for the end of the log must wait for, if anything. With a single replica, Kafka clients
   * expect that end to include each record that was acknowledged, also with `acks=1`.
   */
  untilAcknowledgedIsFlushed(): Promise<boolean> | null {
    const endOffset = Math.min(this.#acknowledgedTo, this.#log.logEndOffset);
    return this.#acksNeedFlush && endOffset > this.#log.flushedOffset ? this.flushed(endOffset) : null;
  }

  /** Whether the log has records that this replica may acknowledge only after a flush. */
  get needsFlush(): boolean {
    return this.localEndOffset < this.log.logEndOffset;
  }

  /**
   * Resolves with true when all records below `endOffset` are flushed on this broker, or with false if the flush fails.
   */
  async flushed(endOffset: number): Promise<boolean> {
    const { log } = this;
    const durable = await log.flushedTo(endOffset);
    // If the log moved to another directory during the flush, flushes the log in the new directory.
    if (!durable && log !== this.log) return await this.flushed(endOffset);
    return durable;
  }

  /**
   * Resolves with true when every in-sync replica has all records below `endOffset`. Resolves with false if the
   * leadership is lost or a flush fails first.
   */
  replicated(endOffset: number): true | Promise<boolean> {
    if (this.highWatermark >= endOffset) return true;
    return new Promise((settle) => this.whenReplicated({ offset: endOffset, settle }));
  }

  /** Like {@link replicated}, with a callback. It may be called before this method returns. */
  whenReplicated(waiter: OffsetWaiter): void {
    if (this.highWatermark >= waiter.offset) return waiter.settle(true);
    if (!this.isLeader || this.#acksNeedFlush && this.#log.offline !== null) return waiter.settle(false);
    this.#waiters.add(waiter);
  }

  /** How long a producer must wait before it writes more, because the disk of a replica in sync is behind. */
  get producerDelayMs(): number {
    const ownMs = this.log.active.diskDelayMs("producer");
    if (this.#leading === null || this.#state.isr.length === 1) return ownMs;
    return Math.max(ownMs, this.#leading.producerDelayMs(this.log.context.clock.monotonicMs()));
  }

  /**
   * Updates a follower's progress from its fetch. That may move the high watermark and bring the follower back into
   * the ISR. Returns the error code for the follower.
   */
  onFollowerFetch(fetch: FollowerFetch): number {
    const leading = this.#leading;
    const point = this.#point;
    if (leading === null || !leading.onFetch(fetch, point.endOffset, point.nowMs)) {
      return this.#state.replicas.includes(fetch.replicaId)
        ? ErrorCode.NOT_LEADER_OR_FOLLOWER
        : ErrorCode.UNKNOWN_LEADER_EPOCH;
    }
    if (leading.mayExpand(fetch.replicaId, point)) this.#context.onAlterPartitionNeeded(this);
    this.#confirmDeletions();
    if (this.highWatermark < fetch.fetchOffset) this.#advance();
    return ErrorCode.NONE;
  }

  /** Whether the high watermark waits for this follower, because the follower is in the ISR or about to join it. */
  isWaitedFor(id: NodeId): boolean {
    const nowMs = this.#context.clock.monotonicMs();
    return this.#leading?.isWaitedFor(id, this.log.logEndOffset, nowMs) === true;
  }

  /**
   * Checks whether a follower has fallen behind or may be in sync again. Call it periodically, and when brokers start
   * or stop. Checking only on fetches is not enough, because incremental fetches omit idle partitions.
   */
  checkIsr(): void {
    const leading = this.#leading;
    if (leading === null || !this.isLeader) return;
    const point = this.#point;
    if (leading.mayShrink(point) || leading.mayExpandToAny(point)) this.#context.onAlterPartitionNeeded(this);
    this.#requestStartRecording();
    this.#confirmDeletions();
    // A follower that is about to join the ISR also holds back the high watermark. If that follower has fallen behind
    // again, it no longer counts, and the high watermark can advance.
    this.#advance();
  }

  /**
   * Returns the new ISR to request from the controller. Returns null if no change is needed, or if a request is already
   * in progress.
   */
  proposeIsr(brokerEpoch: number): IsrProposal | null {
    // A leader with an offline log does not change the ISR. Its followers cannot fetch and so appear to lag. They must
    // stay in the ISR, so that one of them can become the leader.
    if (!this.isLeader || this.log.offline !== null) return null;
    const { leaderEpoch, partitionEpoch } = this.#state;
    const hasNews = hasUnrecordedStart(this.log, this.#state);
    const { logStartOffset: offset, epochs } = this.log;
    const logStart = hasNews ? { offset, leaderEpoch: epochs.earliestEpoch } : null;
    const members = this.#leading === null
      ? this.#proposeAlone(brokerEpoch)
      : this.#leading.propose(this.#point, brokerEpoch, { hasNews });
    this.#updateFlushing();
    return members === null ? null : { members, leaderEpoch, partitionEpoch, logStart };
  }

  /**
   * Returns whether an ISR proposal is still current. It is current if this broker is still the elected leader, and the
   * partition's state has not changed since the proposal was made.
   */
  isCurrent({ leaderEpoch, partitionEpoch, members }: IsrProposal): boolean {
    return this.role.isElected && leaderEpoch === this.#state.leaderEpoch &&
      partitionEpoch === this.#state.partitionEpoch &&
      (this.#leading === null || this.#leading.proposed === members);
  }

  /** Cancels the proposed ISR change. Call it when the controller has definitely not applied that change. */
  withdrawIsr(): void {
    this.#leading?.withdraw();
    this.#updateFlushing();
    if (this.isLeader) this.#advance();
  }

  /** Returns the latest leader epoch at or before `epoch` in this log, with its end offset (KIP-279). */
  endOfEpoch(epoch: number): EpochEnd {
    if (epoch === this.leaderEpoch) return { epoch, endOffset: this.log.logEndOffset };
    return this.log.epochs.endOffsetFor(epoch, this.log.logEndOffset);
  }

  /** Deletes the records below `offset`, which is at most the high watermark. */
  raiseLogStart(offset: number): void {
    this.log.raiseLogStartOffset(offset);
    this.fetches.finish();
    this.#requestStartRecording();
  }

  /**
   * Moves an offset past the gap that the metadata may declare below `resetOffset`. Readers skip such a gap, where a
   * trim alone would put them out of range. The gap is recorded before its trim, so the result is at most the start of
   * the log.
   */
  offsetAfterGap(offset: number): number {
    const { resetOffset = 0 } = this.#state;
    if (offset < 0 || offset >= resetOffset) return offset;
    return Math.max(offset, Math.min(resetOffset, this.reportedStartOffset));
  }

  #requestStartRecording(): void {
    if (this.isLeader && hasUnrecordedStart(this.log, this.#state)) {
      this.#context.onAlterPartitionNeeded(this);
    }
  }

  /** Deletes the records below `offset`, which an earlier leader has deleted without this replica. */
  #applyRecordedStart(offset: number): void {
    const { log } = this;
    const range = { from: log.logStartOffset, to: offset };
    if (range.to <= range.from || log.offline !== null || log.config.tier !== null) return;
    log.raiseLogStartOffset(offset);
    this.#onExpired();
    const message = `deleted ${rangeText(range)}, as an earlier leader did while this replica was offline`;
    log.context.report({ kind: "extended", log: log.name, message });
  }

  /**
   * Called when retention has raised the log start offset. Notifies waiting fetches, so that followers get the new
   * offset even without new records.
   */
  #onExpired(): void {
    this.fetches.replicas.onReadable(0);
    this.fetches.onLogChanged();
    this.#context.onExpired(this);
    this.#requestStartRecording();
  }

  /** On a follower: called after the leader's records were appended. */
  onReplicated(bytes: number): void {
    this.#context.counters.onReplicated(this.traffic, bytes);
  }

  /** The lowest log start offset of the replicas that are alive. */
  get lowWatermark(): number {
    const { logStartOffset } = this.log;
    return this.#leading?.lowWatermark(logStartOffset) ?? logStartOffset;
  }

  /**
   * Resolves with true when all live replicas have deleted the records below `offset`, and the metadata tells later
   * leaders to do so.
   */
  deleted(offset: number): true | Promise<boolean> {
    return this.#deletedTo >= offset ? true : this.#deletions.wait(offset);
  }

  get #deletedTo(): number {
    const { lowWatermark, log } = this;
    if (!hasUnrecordedStart(log, this.#state)) return lowWatermark;
    const recorded = this.#state.logStart?.offset ?? 0;
    // A higher offset was recorded before an unclean election, and is about other records.
    return recorded > log.logStartOffset ? 0 : Math.min(lowWatermark, recorded);
  }

  #confirmDeletions(): void {
    if (this.#deletions.size > 0) this.#deletions.onReached(this.#deletedTo);
  }

  /** On a follower: updates the high watermark from the leader. It never moves back. */
  onLeaderHighWatermark(offset: number): void {
    // A successor that serves fetches has finished copying, or is a Kafka broker, which does not copy.
    this.role.endHandover();
    const next = Math.min(offset, this.log.logEndOffset);
    if (next <= this.log.highWatermark) return;
    const stableBefore = this.lastStableOffset;
    this.log.highWatermark = next;
    this.fetches.readers.finish();
    if (this.lastStableOffset > stableBefore) this.fetches.committedReaders.finish();
    else this.fetches.committedReaders.onMoved();
  }

  /**
   * Completes the end check, in which an elected replica compares its log end with those of the other replicas.
   * `compared` lists the replicas that responded.
   */
  onEndChecked(compared: readonly NodeId[]): void {
    if (this.#leading !== null && !this.isLeader) this.#leading.epochStartOffset = this.log.logEndOffset;
    this.role.onEndChecked(compared);
  }

  #onRoleStep(effects: readonly RoleEffect[]): void {
    this.#hasBeenInSync ||= this.#state.isr.includes(this.localId);
    // An elected broker may be unable to lead for a while, for example during a truncation. It keeps its
    // `LeaderState` during that time, because the state may hold a pending ISR request.
    if (this.role.isElected) this.#leading?.update(this.#state, this.#point);
    else this.#leading = null;
    if (effects.includes("resign")) {
      this.#waiters.onLost();
      this.#deletions.onLost();
    }
    if (effects.includes("lead")) {
      if (this.#needsUncleanMark) markUncleanElection(this);
      this.#needsUncleanMark = false;
      this.fetches.onLeader(this.log);
      this.#reportShortened();
    }
    this.#updateFlushing();
    if (this.isLeader) this.#lead();
  }

  /**
   * Warns if this new leader lacks records that the old one served, because retention by disk percentage has deleted
   * them here.
   */
  #reportShortened(): void {
    const { log, leaderStartOffset: from } = this;
    this.leaderStartOffset = Infinity;
    if (from >= log.logStartOffset || log.segmentBytesLimit === Infinity || log.config.tier !== null) return;
    const message =
      `all replicas delete ${rangeText({ from, to: log.logStartOffset })}, which this broker has ` +
      "deleted already; retention.disk.percent or log.retention.disk.percent limits its log";
    log.context.report({ kind: "shortened", log: log.name, message });
  }

  /** Brings a leader's epoch, followers and high watermark up to date with the partition's state. */
  #lead(): void {
    const state = this.#state;
    this.log.beginEpoch(state.leaderEpoch);
    this.#applyRecordedStart(deletedBelow(this.log, state));
    const at = this.#point;
    if (state.replicas.length === 1) this.#leading = null;
    else this.#leading ??= new LeaderState(this.#context, state, at);
    const { undeletedEpoch, writeMode } = this.#settings;
    if (undeletedEpoch !== undefined && writeMode.kind === "producers") {
      abortUndeletedTransactions(this, undeletedEpoch);
    }
    const wishes = state.leaderRecoveryState !== 0 ||
      this.#leading?.mayExpandToAny(at) === true;
    if (wishes) this.#context.onAlterPartitionNeeded(this);
    this.#requestStartRecording();
    this.#confirmDeletions();
    this.#advance();
    // A new leader flushes the records that it appended while it was a follower, because there may never be another
    // append that triggers a flush.
    if (this.#acksNeedFlush) this.#log.commit();
  }

  /**
   * Builds the ISR proposal of a partition with a single replica. It is needed only to report that the leader has
   * recovered after an unclean election (KIP-704).
   */
  #proposeAlone(brokerEpoch: number): readonly IsrMember[] | null {
    if (this.#state.leaderRecoveryState === 0) return null;
    return [{ brokerId: this.#context.nodeId, brokerEpoch }];
  }

  /** The end offset of this replica. With {@link acksNeedFlush}, only flushed records count. */
  get localEndOffset(): number {
    return this.acksNeedFlush ? this.log.flushedOffset : this.log.logEndOffset;
  }

  /**
   * The values against which the followers' progress is checked: the leader's high watermark, its log end offset, and
   * the current time.
   */
  get #point(): LeaderPoint {
    const nowMs = this.#context.clock.monotonicMs();
    return {
      logStartOffset: this.log.logStartOffset,
      highWatermark: this.highWatermark,
      endOffset: this.log.logEndOffset,
      nowMs,
    };
  }

  #effectiveMinIsr(): number {
    return Math.min(this.#settings.minInSyncReplicas, this.#state.replicas.length);
  }

  #advance(): void {
    const highWatermark = this.log.highWatermark;
    const next = this.#replicatedOffset();
    if (next <= highWatermark) return;
    assert(next <= this.localEndOffset, "a leader commits only records that it has stored");
    assert(
      this.#state.replicas.length === 1 || this.hasEnoughInSync,
      "records are committed only with min.insync.replicas",
    );
    const stableBefore = this.lastStableOffset;
    this.log.highWatermark = next;
    this.#waiters.onReached(next);
    this.fetches.onHighWatermark(this.log, highWatermark, stableBefore);
    if (this.#leading !== null) this.fetches.replicas.onMoved();
  }

  #replicatedOffset(): number {
    if (this.#state.replicas.length === 1) return this.localEndOffset;
    // The high watermark must not advance while the ISR is smaller than min.insync.replicas. Otherwise an eligible
    // leader replica (ELR, KIP-966) could lack committed records.
    if (this.#leading === null || !this.hasEnoughInSync) return -1;
    const nowMs = this.#context.clock.monotonicMs();
    return this.#leading.replicatedOffset(this.localEndOffset, this.log.logEndOffset, nowMs);
  }
}
