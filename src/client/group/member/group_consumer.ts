/**
 * A consumer in a group. It joins the group, reads its partitions from the committed offsets, commits the processed
 * offsets, and handles rebalances. It supports the classic and the consumer protocol (KIP-848).
 *
 * Heartbeats and fetches run in the background. Joins and automatic commits start, assignments change, and the listener
 * is called only inside `next` or `close`.
 */

import { isSameList } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { WarningLimiter } from "../../../common/core/warning_limiter.ts";
import { Gate } from "../../../common/core/work/gate.ts";
import { Alarm } from "../../../common/platform/time/alarm.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Cluster } from "../../cluster.ts";
import type { FetchedRecords } from "../../consumer/fetched.ts";
import type { Position } from "../../consumer/positions.ts";
import { UNKNOWN_OFFSET } from "../../consumer/reading.ts";
import type { RecordSource } from "../../consumer/record_source.ts";
import { BrokerError, isRetriable } from "../../errors.ts";
import type { TopicPartition } from "../../leaders.ts";
import { ONCE_IF_LASTING } from "../../warnings.ts";
import type { Assignor } from "../assignors/assignor.ts";
import { encodeSubscription, NO_GENERATION, type TopicPartitions } from "../consumer_protocol.ts";
import { Commits } from "./commits.ts";
import { ConsumerMembership } from "../consumer_membership.ts";
import { CoordinatorClient } from "../coordinator_client.ts";
import { type CommittedOffset, type Committer, fetchOffsets, type OffsetToCommit } from "../group_offsets.ts";
import { Leader } from "./leader.ts";
import { MemberReader } from "./member_reader.ts";
import { type GroupMembership, type Joined, Membership } from "./membership.ts";
import {
  defaultGroupConsumerOptions,
  type GroupConsumerOptions,
  outageTimeoutOf,
  type RebalanceListener,
} from "./options.ts";
import type { Commit } from "./read_positions.ts";
import { countPartitions, flatten, keyOf, minus } from "../topic_partitions.ts";

type RequiredOptions = Pick<GroupConsumerOptions, "groupId" | "topics">;

const NO_PARTITIONS: TopicPartitions = new Map();
const REJOIN_BACKOFF_MS = 500;

export class GroupConsumer implements RecordSource {
  readonly #cluster: Cluster;
  readonly #options: GroupConsumerOptions;
  readonly #listener: RebalanceListener;
  readonly #coordinator: CoordinatorClient;
  readonly #membership: GroupMembership;
  readonly #leader: Leader;
  readonly #reader: MemberReader;
  readonly #commits: Commits;
  #topics: readonly string[];
  /**
   * The member must join again when these two counters differ:
   * - `#rejoinRequests` counts all calls of {@link rejoin}.
   * - `#rejoinRequestsAtJoin` is the value that `#rejoinRequests` had at the last JoinGroup request.
   */
  #rejoinRequests = 0;
  #rejoinRequestsAtJoin = 0;
  #owned: TopicPartitions = NO_PARTITIONS;
  /**
   * Detects that the member has lost its partitions. This field is a copy of the counter `Membership.losses`, taken
   * when the partitions were assigned. The partitions are lost if the counter no longer equals the copy.
   */
  #lossesSeen = 0;
  #joining: Promise<void> | null = null;
  #joined: Joined | null = null;
  #joinError: unknown = null;
  #hasJoined = false;
  #failingSinceMs: number | null = null;
  readonly #joinWarnings: WarningLimiter;
  #isLeader = false;
  readonly #wake = new Gate();
  /** Wakes the consumer for its periodic work. It is set again after every wake-up. */
  readonly #alarm: Alarm;
  #topicsDueMs = Infinity;
  #running: Promise<unknown> = Promise.resolve();
  /**
   * True while the consumer is waiting for records. False while application code is running, including the rebalance
   * listener. The member leaves the group if this flag stays false for longer than the rebalance timeout.
   */
  #isIdle = false;
  #lastIdleMs: number;
  #closed = false;
  #closing: Promise<void> | null = null;

  constructor(cluster: Cluster, options: RequiredOptions & Partial<GroupConsumerOptions>) {
    this.#cluster = cluster;
    this.#alarm = new Alarm(cluster.options, () => this.#wake.open());
    this.#joinWarnings = new WarningLimiter(cluster.options, ONCE_IF_LASTING);
    this.#options = { ...defaultGroupConsumerOptions, ...options };
    this.#topics = this.#options.topics;
    this.#listener = this.#options.listener;
    this.#coordinator = new CoordinatorClient(cluster, options.groupId);
    const parts = {
      cluster,
      coordinator: this.#coordinator,
      options: this.#options,
      isAlive: () => this.#isAlive(),
      onAttention: () => this.#wake.open(),
    };
    this.#membership = this.#options.protocol === "classic"
      ? new Membership(parts)
      : new ConsumerMembership(parts, () => this.#topics);
    this.#leader = new Leader(cluster);
    this.#reader = new MemberReader({
      ...parts,
      onNews: () => this.#wake.open(),
      // The member has got back a partition that it lost with uncommitted progress. It commits at once, because the
      // next record may exceed the poll timeout too.
      onRegained: () => this.#commits.hurry(),
    });
    this.#commits = new Commits({
      ...parts,
      membership: this.#membership,
      positions: this.#reader.positions,
      isMember: () => this.#isMember,
      awaitSeeks: (timeoutMs) => this.#reader.awaitSeeks(timeoutMs),
    });
    this.#lastIdleMs = this.#nowMs();
  }

  /** The member's current partitions. */
  get assignment(): TopicPartitions {
    return this.#owned;
  }

  get memberId(): string {
    return this.#membership.memberId;
  }

  get generationId(): number {
    return this.#membership.generationId;
  }

  /**
   * The offset of the next record that {@link next} returns for a partition; undefined when the member does not own
   * it, or does not know the offset yet.
   */
  position(place: TopicPartition): number | undefined {
    const position = this.#reader.positions.of(place)?.position;
    return position === UNKNOWN_OFFSET ? undefined : position;
  }

  /**
   * Waits for the next records from the member's partitions. Each call confirms that the previous records have been
   * processed. Resolves with null after the consumer is closed.
   *
   * Rejects with:
   * - `BrokerError` if the group rejects this member or a partition cannot be read,
   * - `UnreachableError` if no broker responds.
   */
  async next(): Promise<FetchedRecords | null> {
    if (this.#closed) return null;
    this.#reader.confirm();
    const running = this.#next();
    this.#running = running.catch(() => {});
    try {
      return await running;
    } catch (error) {
      if (this.#closed) return null;
      throw error;
    }
  }

  get given(): FetchedRecords | null {
    return this.#reader.given;
  }

  putBack(offset: number): void {
    this.#reader.putBack(offset);
  }

  /**
   * Confirms that a partition's records below `offset` have been processed. Use this to confirm progress before
   * requesting the next records.
   */
  processed(place: TopicPartition, offset: number): void {
    this.#reader.positions.process(place, offset);
  }

  subscribe(topics: readonly string[]): void {
    if (isSameList(topics, this.#topics)) return;
    this.#topics = topics;
    this.rejoin("the subscription changed");
  }

  /** Triggers a rebalance of a classic group. With the consumer protocol, it only sends the subscription again. */
  rejoin(reason: string): void {
    this.#rejoinRequests++;
    this.#membership.requestRejoin(reason);
  }

  /** The id of the topic that the positions of a partition belong to. It changes right before `onReset`. */
  topicIdOf(place: TopicPartition): string {
    return this.#reader.positions.topicIdOf(place);
  }

  pause(place: TopicPartition): void {
    this.#reader.pause(place);
  }

  resume(place: TopicPartition): void {
    this.#reader.resume(place);
  }

  seek(place: TopicPartition, to: number | Position): void {
    this.#reader.seek(place, to);
  }

  /** Call this before {@link progress}. See `MemberReader.awaitSeeks`. */
  awaitSeeks(): Promise<void> | null {
    return this.#reader.awaitSeeks(this.#cluster.options.requestTimeoutMs);
  }

  /** Commits the processed offsets, or those given. Throws {@link BrokerError} when the coordinator refuses. */
  commit(offsets?: readonly OffsetToCommit[]): Promise<void> {
    return this.#commits.commit(offsets);
  }

  /**
   * Returns the member's identity and the offsets for a commit in a transaction: those given, or else the processed
   * ones. Throws {@link BrokerError} if the member is not in the group, or if another member may repeat records that
   * this one has processed.
   */
  progress(offsets?: readonly OffsetToCommit[]): Commit & { readonly committer: Committer } {
    const committer = this.#commits.committer();
    const { positions } = this.#reader;
    // The coordinator checks only the generation, which is valid again after the rebalance.
    const taken = offsets === undefined ? positions.abandoned : undefined;
    if (taken !== undefined) {
      throw new BrokerError(
        `cannot commit offsets for group "${committer.groupId}"`,
        ErrorCode.ILLEGAL_GENERATION,
        `${
          keyOf(taken)
        } was revoked before its processed records were committed, so the group reads them again`,
      );
    }
    this.#commits.usesTransactions = true;
    return { committer, ...positions.commitOf(offsets) };
  }

  /** The committed offsets of the group; partitions without one are left out. */
  committed(places: readonly TopicPartition[]): Promise<CommittedOffset[]> {
    return fetchOffsets(this.#cluster, this.#coordinator, this.#options.groupId, places);
  }

  /** Commits the processed offsets if automatic commits are on, leaves the group and ends a waiting {@link next}. */
  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  /** Drops the connections to the coordinator, so that a {@link close} which waits for it ends at once. */
  disconnect(): void {
    this.#reader.close();
    this.#coordinator.close();
    void this.#membership.leave("the consumer was closed");
  }

  /** Closes without a last commit and without calling the listener, because the group's cluster is gone. */
  abandon(): void {
    this.#owned = NO_PARTITIONS;
    this.#closed = true;
    this.#closing ??= Promise.resolve();
    this.#alarm.cancel();
    this.disconnect();
    this.#wake.open();
  }

  async #close(): Promise<void> {
    this.#closed = true;
    // The reader stays open for the offsets of seeks, which the last commits need.
    this.#reader.stop(flatten(this.#owned));
    this.#wake.open();
    // Cancels a running JoinGroup, because it may be waiting for other members.
    if (this.#joining !== null) this.#membership.stopJoining();
    await this.#running;
    await this.#joining;
    this.#alarm.cancel();
    try {
      if (this.#isMember) await this.#revoke(this.#owned);
    } finally {
      this.#reader.close();
      await this.#membership.leave("the consumer was closed");
      this.#coordinator.close();
    }
  }

  async #next(): Promise<FetchedRecords | null> {
    while (!this.#closed) {
      await this.#attendToGroup();
      const { rejoinReason, failure } = this.#membership;
      const mustAct = (rejoinReason !== null && this.#joining === null) || failure !== null ||
        this.#joined !== null || this.#joinError !== null;
      if (mustAct || this.#closed) continue;
      // A member that was removed while it joined must not read the partitions that it had.
      const fetched = this.#membership.losses === this.#lossesSeen ? this.#reader.poll() : null;
      this.#lastIdleMs = this.#nowMs();
      if (fetched !== null) return fetched;
      if (this.#closed) break;
      this.#isIdle = true;
      await this.#wake.wait();
      this.#isIdle = false;
    }
    return null;
  }

  /** Whether the caller asks for records often enough to keep its partitions (KIP-62). Warns if it does not. */
  #isAlive(): boolean {
    const { groupId, rebalanceTimeoutMs } = this.#options;
    if (this.#isIdle || this.#nowMs() - this.#lastIdleMs < rebalanceTimeoutMs) return true;
    this.#cluster.options.logger.warn("the consumer leaves its group until it asks for more records", {
      reason: `processing in group "${groupId}" has taken more than ${rebalanceTimeoutMs} ms`,
    });
    return false;
  }

  async #attendToGroup(): Promise<void> {
    this.#lastIdleMs = this.#nowMs();
    if (this.#membership.failure !== null) throw this.#membership.failure;
    if (this.#isMember && this.#nowMs() >= this.#commits.renewalDueMs) await this.#commits.renew();
    await this.#followGroup();
    if (this.#isMember) {
      const dueMs = Math.min(this.#commits.runIfDue(), this.#commits.renewalDueMs, this.#watchTopicsIfDue());
      if (!this.#closed) this.#alarm.set(dueMs);
    }
  }

  /**
   * Joins the group when needed, and applies the new assignment. In a cooperative rebalance, reading continues during
   * the join.
   */
  async #followGroup(): Promise<void> {
    const { rejoinReason, isCooperative, losses } = this.#membership;
    if (this.#joined?.losses !== losses) this.#joined = null;
    // The member applies its last assignment before it joins again. Otherwise its JoinGroup request would not list the
    // new partitions as owned, and the rebalance would move them to other members (KIP-429).
    if (this.#joined === null && this.#joining === null && rejoinReason !== null) await this.#startJoin();
    if (this.#joining !== null && (!isCooperative || this.#owned.size === 0)) await this.#joining;
    if (this.#joinError !== null) await this.#onJoinError();
    if (this.#joined !== null && !this.#closed) await this.#applyAssignment(this.#joined);
  }

  /** Prepares for joining (again), then joins. */
  async #startJoin(): Promise<void> {
    if (this.#membership.losses !== this.#lossesSeen) await this.#lose();
    if (this.#owned.size > 0) {
      await this.#listener.onJoining?.();
      await (this.#membership.isCooperative ? this.#commits.commitLast() : this.#revoke(this.#owned));
    }
    if (this.#closed) return;
    this.#joining = this.#join().finally(() => {
      this.#joining = null;
      this.#wake.open();
    });
  }

  async #join(): Promise<void> {
    try {
      this.#joined = await this.#membership.join({
        metadataFor: (assignor) => this.#subscription(assignor),
        assign: (assignor, members) => this.#leader.assign(assignor, members),
        watch: (members) => this.#leader.watch(members),
      });
    } catch (error) {
      this.#joinError = error;
    }
  }

  #subscription(assignor: Assignor): Uint8Array {
    const { generationId, losses } = this.#membership;
    this.#rejoinRequestsAtJoin = this.#rejoinRequests;
    return encodeSubscription({
      topics: new Set(this.#topics),
      userData: assignor.userData(generationId),
      // If the member has lost its partitions during the join, it reports none as owned. Another member may own them
      // now.
      owned: losses === this.#lossesSeen ? this.#owned : NO_PARTITIONS,
      generationId,
      rackId: null,
    });
  }

  async #onJoinError(): Promise<void> {
    const error = this.#joinError;
    this.#joinError = null;
    await this.#backOffOrThrow(error);
    this.#membership.requestRejoin("the coordinator did not respond");
  }

  /**
   * Waits before the next attempt to join. Throws the error instead, unless all of these conditions allow a retry:
   * - The error is temporary.
   * - The member has joined successfully before, or has `waitsForFirstJoin`.
   * - `outageTimeoutMs` has not passed yet.
   */
  async #backOffOrThrow(error: unknown): Promise<void> {
    if (this.#closed) return;
    this.#failingSinceMs ??= this.#nowMs();
    const mayRetry = (this.#hasJoined || this.#options.waitsForFirstJoin) &&
      this.#nowMs() - this.#failingSinceMs < outageTimeoutOf(this.#options);
    if (!isRetriable(error) || !mayRetry) throw error;
    this.#joinWarnings.warn("could not join the group", { reason: messageOf(error) });
    await this.#cluster.options.timers.sleep(REJOIN_BACKOFF_MS);
  }

  /**
   * Applies a new generation: gives up the partitions that the member no longer owns, and starts reading the new
   * partitions.
   */
  async #applyAssignment({ isLeader, assignor, losses, ...joined }: Joined): Promise<void> {
    this.#joined = null;
    const isFirst = !this.#hasJoined;
    this.#hasJoined = true;
    this.#isLeader = isLeader;
    this.#topicsDueMs = isLeader ? this.#nowMs() + this.#options.metadataMaxAgeMs : Infinity;
    this.#commits.restart();
    if (losses !== this.#lossesSeen) await this.#lose();
    this.#lossesSeen = losses;
    // The group leader may be any client, and may assign topics that this member does not subscribe to.
    const subscribed = new Set(this.#topics);
    const assigned = new Map([...joined.assigned].filter(([topic]) => subscribed.has(topic)));
    const added = minus(assigned, this.#owned);
    if (isFirst || added.size > 0) await this.#refreshTopics();
    this.#failingSinceMs = null;
    this.#joinWarnings.clear();
    this.#cluster.options.logger.debug("joined the group", {
      generation: this.#membership.generationId,
      assignor: assignor.name,
      isLeader,
      partitions: countPartitions(assigned),
    });
    const revoked = minus(this.#owned, assigned);
    if (revoked.size > 0) {
      await this.#revoke(revoked);
      // Rejoins, so that the next rebalance assigns the revoked partitions to their new owners (KIP-429).
      this.#membership.requestRejoin("partitions were revoked");
    }
    await this.#reader.begin(flatten(added), this.#topics);
    if (this.#closed) return;
    this.#owned = assigned;
    this.#membership.onReconciled?.();
    if (this.#rejoinRequestsAtJoin < this.#rejoinRequests) {
      this.#membership.requestRejoin("the metadata changed while the member was joining");
    }
    await this.#listener.onAssigned?.(added);
  }

  /** Refreshes the metadata, because a topic may have been created again since this member last read it. */
  async #refreshTopics(): Promise<void> {
    while (!this.#closed) {
      try {
        return void await this.#cluster.refresh(this.#topics);
      } catch (error) {
        await this.#backOffOrThrow(error);
      }
    }
  }

  /** Gives up partitions in order. No commit of them is under way afterwards, when another member may own them. */
  async #revoke(partitions: TopicPartitions): Promise<void> {
    await this.#commits.commitLast();
    await this.#listener.onRevoked?.(partitions);
    await this.#commits.settled();
    this.#drop(partitions);
  }

  /**
   * Called after the member was removed from the group. Drops all partitions without committing their offsets, and
   * calls `onLost`.
   */
  async #lose(): Promise<void> {
    const lost = this.#owned;
    this.#drop(lost);
    this.#lossesSeen = this.#membership.losses;
    if (lost.size > 0) await this.#listener.onLost?.(lost);
  }

  #drop(partitions: TopicPartitions): void {
    this.#owned = minus(this.#owned, partitions);
    this.#reader.drop(flatten(partitions), { isLost: !this.#isMember });
  }

  get #isMember(): boolean {
    return this.#membership.generationId !== NO_GENERATION && this.#membership.losses === this.#lossesSeen;
  }

  /**
   * If this member is the group leader and the check is due, checks for new partitions. Returns the time of the next
   * check.
   */
  #watchTopicsIfDue(): number {
    if (this.#nowMs() < this.#topicsDueMs) return this.#topicsDueMs;
    this.#topicsDueMs = this.#nowMs() + this.#options.metadataMaxAgeMs;
    void this.#leader.whatChanged().then((change) => {
      if (change !== null && this.#isLeader) this.#membership.requestRejoin(change);
    });
    return this.#topicsDueMs;
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }
}
