/**
 * A consumer in a group. It joins the group, reads its partitions from the committed offsets, commits the processed
 * offsets, and handles rebalances. Only heartbeats run in the background. Assignment changes and listener calls happen
 * while the caller waits in {@link GroupConsumer.next}.
 */

import { messageOf } from "../../../core/errors.ts";
import { addTo } from "../../../core/collections/lists.ts";
import type { Timer } from "../../../platform/platform.ts";
import { Retries } from "../../../platform/time/retries.ts";
import { ErrorCode } from "../../../protocol/error_codes.ts";
import type { Cluster } from "../../cluster.ts";
import type { FetchedRecords } from "../../consumer/fetched.ts";
import { Fetcher } from "../../consumer/fetcher.ts";
import { defaultFetcherOptions } from "../../consumer/options.ts";
import { startingPoints } from "../../consumer/positions.ts";
import { BrokerError, isRetriable } from "../../errors.ts";
import type { TopicPartition } from "../../leaders.ts";
import type { Assignor } from "../assignors/assignor.ts";
import { encodeSubscription, NO_GENERATION, type TopicPartitions } from "../consumer_protocol.ts";
import { Commits, notAMember } from "./commits.ts";
import { ConsumerMembership } from "../consumer_membership.ts";
import { CoordinatorClient } from "../coordinator_client.ts";
import { type CommittedOffset, type Committer, fetchOffsets, type OffsetToCommit } from "../group_offsets.ts";
import { Leader } from "./leader.ts";
import { type GroupMembership, type Joined, Membership } from "./membership.ts";
import { defaultGroupConsumerOptions, type GroupConsumerOptions, type RebalanceListener } from "./options.ts";
import { ReadPositions } from "./read_positions.ts";
import { countPartitions, flatten, keyOf, minus } from "../topic_partitions.ts";

type RequiredOptions = Pick<GroupConsumerOptions, "groupId" | "topics">;

const NO_PARTITIONS: TopicPartitions = new Map();
const REJOIN_BACKOFF_MS = 500;
/**
 * How long to wait for the metadata of an assigned partition. The group leader may have learned about the partition
 * from a broker with newer metadata.
 */
const METADATA_WAIT_MS = 5_000;

export class GroupConsumer {
  readonly #cluster: Cluster;
  readonly #options: GroupConsumerOptions;
  readonly #listener: RebalanceListener;
  readonly #coordinator: CoordinatorClient;
  readonly #membership: GroupMembership;
  readonly #leader: Leader;
  readonly #fetcher: Fetcher;
  readonly #positions = new ReadPositions();
  readonly #commits: Commits;
  #topics: readonly string[];
  /**
   * The member must join again when these two counters differ:
   * - `#news` counts all calls of {@link rejoin}.
   * - `#toldNews` is the value that `#news` had at the last JoinGroup request.
   */
  #news = 0;
  #toldNews = 0;
  /**
   * The partition count of each topic at the member's first join. Partitions that were added later are read from their
   * beginning.
   */
  #firstCounts: ReadonlyMap<string, number> | null = null;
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
  #isLeader = false;
  #given: FetchedRecords | null = null;
  #ready: FetchedRecords | null = null;
  #readError: unknown = null;
  #isReading = false;
  #wake: () => void = () => {};
  #wakeTimer: Timer | null = null;
  #wakeAtMs = Infinity;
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
    this.#options = { ...defaultGroupConsumerOptions, ...options };
    this.#topics = this.#options.topics;
    this.#listener = this.#options.listener;
    this.#coordinator = new CoordinatorClient(cluster, options.groupId);
    const parts = {
      cluster,
      coordinator: this.#coordinator,
      options: this.#options,
      isAlive: () => this.#isIdle || this.#nowMs() - this.#lastIdleMs < this.#options.rebalanceTimeoutMs,
      onAttention: () => this.#wake(),
    };
    this.#membership = this.#options.protocol === "classic"
      ? new Membership(parts)
      : new ConsumerMembership(parts, () => this.#topics);
    this.#leader = new Leader(cluster);
    this.#commits = new Commits({
      cluster,
      coordinator: this.#coordinator,
      membership: this.#membership,
      positions: this.#positions,
      options: this.#options,
    });
    const { fetcher } = this.#options;
    this.#fetcher = new Fetcher(cluster, {
      ...fetcher,
      onReset: (place, from, to) => {
        this.#positions.seek(place, to);
        fetcher.onReset?.(place, from, to);
      },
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
   * it.
   */
  position(place: TopicPartition): number | undefined {
    return this.#positions.position(place);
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
    if (this.#given !== null) this.#positions.process(this.#given, this.#given.nextOffset);
    this.#given = null;
    const running = this.#next();
    this.#running = running.catch(() => {});
    try {
      return await running;
    } catch (error) {
      if (this.#closed) return null;
      throw error;
    }
  }

  /**
   * Commits offsets and handles rebalances while the caller is still processing the records from {@link next}. Call it
   * when that processing takes a long time.
   *
   * Resolves with true if the caller should process the remaining records, and with false if the caller must drop them.
   * Rejects with the same errors as {@link next}.
   */
  async keepUp(): Promise<boolean> {
    if (this.#closed) return false;
    const running = this.#attendToGroup();
    this.#running = running.catch(() => {});
    await running;
    return this.#given !== null && !this.#closed;
  }

  /**
   * Confirms that a partition's records below `offset` have been processed. Use this to confirm progress before
   * requesting the next records.
   */
  processed(place: TopicPartition, offset: number): void {
    this.#positions.process(place, offset);
  }

  /** Changes the subscription. Topics that are new are read from their start. */
  subscribe(topics: readonly string[]): void {
    this.#topics = topics;
    this.rejoin("the subscription changed");
  }

  /** Triggers a rebalance of the group. */
  rejoin(reason: string): void {
    this.#news++;
    this.#membership.requestRejoin(reason);
  }

  /**
   * Stops returning records of a partition until {@link resume}. Records that were already fetched are dropped, and
   * fetched again after the resume.
   */
  pause(place: TopicPartition): void {
    this.#fetcher.remove(place);
    if (this.#ready !== null && keyOf(this.#ready) === keyOf(place)) this.#ready = null;
  }

  resume(place: TopicPartition): void {
    // Drops the records that are already fetched; otherwise they would be returned twice.
    this.pause(place);
    const offset = this.#positions.position(place);
    if (offset !== undefined) this.#fetcher.add(place, offset, this.#positions.leaderEpoch(place));
  }

  /** Commits the processed offsets, or those given. Throws {@link BrokerError} when the coordinator refuses. */
  async commit(offsets?: readonly OffsetToCommit[]): Promise<void> {
    await this.#commits.settled();
    await this.#commits.commit(offsets ?? this.#positions.uncommitted());
  }

  /**
   * Returns the member's identity and its uncommitted offsets, for a commit in a transaction. Throws
   * {@link BrokerError} if the member is not in the group.
   */
  progress(): { readonly committer: Committer; readonly offsets: readonly OffsetToCommit[] } {
    // A valid generation is not enough here. A member that was removed and has rejoined has a valid generation, but may
    // still have uncommitted offsets for partitions that it has lost.
    if (!this.#isMember) throw notAMember(this.#options.groupId);
    return { committer: this.#commits.committer(), offsets: this.#positions.uncommitted() };
  }

  /** The committed offsets of the group; partitions without one are left out. */
  committed(places: readonly TopicPartition[]): Promise<CommittedOffset[]> {
    return fetchOffsets(this.#cluster, this.#coordinator, this.#options.groupId, places);
  }

  /** Commits the processed offsets, leaves the group and ends a waiting {@link next}. */
  close(): Promise<void> {
    return this.#closing ??= this.#close();
  }

  async #close(): Promise<void> {
    this.#closed = true;
    this.#wake();
    // Cancels a running JoinGroup, because it may be waiting for other members.
    if (this.#joining !== null) this.#membership.stopJoining();
    await this.#running;
    await this.#joining;
    this.#wakeTimer?.cancel();
    if (this.#isMember) {
      await this.#commits.commitLast();
      await this.#listener.onRevoked?.(this.#owned);
    }
    this.#fetcher.close();
    await this.#membership.leave("the consumer was closed");
    this.#coordinator.close();
  }

  async #next(): Promise<FetchedRecords | null> {
    while (!this.#closed) {
      await this.#attendToGroup();
      const fetched = await this.#read();
      if (fetched === null || !this.#positions.give(fetched)) continue;
      this.#given = fetched;
      return fetched;
    }
    return null;
  }

  async #attendToGroup(): Promise<void> {
    this.#lastIdleMs = this.#nowMs();
    if (this.#membership.failure !== null) throw this.#membership.failure;
    await this.#followGroup();
    if (this.#isMember) this.#wakeAt(Math.min(this.#commits.runIfDue(), this.#watchTopicsIfDue()));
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
    if (this.#joined !== null && !this.#closed) await this.#takeOver(this.#joined);
  }

  /** Prepares for joining (again), then joins. */
  async #startJoin(): Promise<void> {
    if (this.#membership.losses !== this.#lossesSeen) await this.#lose();
    if (this.#owned.size > 0) {
      await this.#listener.onJoining?.();
      await this.#commits.commitLast();
      if (!this.#membership.isCooperative) await this.#revoke(this.#owned);
    }
    this.#joining = this.#join().finally(() => {
      this.#joining = null;
      this.#wake();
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
    this.#toldNews = this.#news;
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

  /**
   * Handles a failed join. Throws the error, unless all of these conditions allow a retry:
   * - The error is temporary.
   * - The member has joined successfully before.
   * - `outageTimeoutMs` has not passed yet.
   */
  async #onJoinError(): Promise<void> {
    const error = this.#joinError;
    this.#joinError = null;
    if (this.#closed) return;
    const outageTimeoutMs = this.#options.fetcher.outageTimeoutMs ?? defaultFetcherOptions.outageTimeoutMs;
    this.#failingSinceMs ??= this.#nowMs();
    const isPatient = this.#hasJoined && this.#nowMs() - this.#failingSinceMs < outageTimeoutMs;
    if (!isRetriable(error) || !isPatient) throw error;
    this.#cluster.options.logger.warn("could not join the group", { reason: messageOf(error) });
    this.#membership.requestRejoin("the coordinator did not respond");
    await this.#cluster.options.timers.sleep(REJOIN_BACKOFF_MS);
  }

  /**
   * Applies a new generation: gives up the partitions that the member no longer owns, and starts reading the new
   * partitions.
   */
  async #takeOver({ isLeader, assignor, losses, ...joined }: Joined): Promise<void> {
    this.#joined = null;
    this.#failingSinceMs = null;
    this.#hasJoined = true;
    this.#isLeader = isLeader;
    this.#topicsDueMs = isLeader ? this.#nowMs() + this.#options.metadataMaxAgeMs : Infinity;
    this.#commits.restart();
    if (losses !== this.#lossesSeen) await this.#lose();
    this.#lossesSeen = losses;
    const assigned = await this.#existing(joined.assigned);
    this.#cluster.options.logger.debug("joined the group", {
      generation: this.#membership.generationId,
      assignor: assignor.name,
      isLeader,
      partitions: countPartitions(assigned),
    });
    const revoked = minus(this.#owned, assigned);
    if (revoked.size > 0) {
      await this.#commits.commitLast();
      await this.#revoke(revoked);
      // Rejoins, so that the next rebalance assigns the revoked partitions to their new owners (KIP-429).
      this.#membership.requestRejoin("partitions were revoked");
    }
    const added = minus(assigned, this.#owned);
    await this.#begin(flatten(added));
    this.#owned = assigned;
    this.#membership.onReconciled?.();
    if (this.#toldNews < this.#news) {
      this.#membership.requestRejoin("the metadata changed while the member was joining");
    }
    await this.#listener.onAssigned?.(added);
  }

  /** Reads partitions from the committed offset, or from the configured start when there is none. */
  async #begin(places: readonly TopicPartition[]): Promise<void> {
    if (places.length === 0) return;
    const offsets = await this.#stableOffsets(places);
    const committed = new Map(offsets.map((one) => [keyOf(one), one]));
    const unknown = places.filter((place) => !committed.has(keyOf(place)));
    const { startAt, fetcher: { isolation } } = this.#options;
    const starts = new Map<string, number>();
    for (const [position, isNew] of [[startAt, false], [{ at: "start" }, true]] as const) {
      const begun = unknown.filter(({ topic, partition }) =>
        partition >= (this.#firstCounts?.get(topic) ?? 0) === isNew
      );
      if (begun.length === 0) continue;
      const points = await startingPoints(this.#cluster, begun, position, isolation);
      for (const point of points) starts.set(keyOf(point), point.offset);
    }
    for (const place of places) {
      const known = committed.get(keyOf(place));
      const offset = Number(known?.offset ?? starts.get(keyOf(place)) ?? 0);
      this.#positions.start(place, offset, known);
      this.#fetcher.add(place, offset, known?.leaderEpoch);
    }
  }

  /**
   * Fetches the committed offsets. If an open transaction has pending commits for these partitions, waits without a
   * time limit until that transaction ends (KIP-447).
   */
  async #stableOffsets(places: readonly TopicPartition[]): Promise<CommittedOffset[]> {
    while (true) {
      try {
        return await this.committed(places);
      } catch (error) {
        const isOpen = error instanceof BrokerError && error.code === ErrorCode.UNSTABLE_OFFSET_COMMIT;
        if (!isOpen || this.#closed) throw error;
      }
    }
  }

  /**
   * Filters an assignment: keeps the partitions that exist and whose topic this member subscribes to. The filter is
   * needed because the group leader may be any client, with metadata that differs from this member's.
   */
  async #existing(assigned: TopicPartitions): Promise<TopicPartitions> {
    const places = flatten(assigned).filter(({ topic }) => this.#topics.includes(topic));
    const exists = ({ topic, partition }: TopicPartition) =>
      this.#cluster.known(topic)?.partitions[partition] !== undefined;
    // Refreshes the metadata when new partitions are assigned, because their topic may have been recreated since this
    // member last read it.
    const hasNew = minus(assigned, this.#owned).size > 0;
    if (this.#firstCounts === null || hasNew || !places.every(exists)) {
      const retries = new Retries(this.#cluster.options, { timeoutMs: METADATA_WAIT_MS });
      for (;;) {
        await this.#cluster.refresh(this.#topics);
        if (places.every(exists) || this.#closed || !await retries.next()) break;
        this.#cluster.askAnother();
      }
    }
    this.#firstCounts ??= new Map(
      this.#topics.map((topic) => [topic, this.#cluster.known(topic)?.partitions.length ?? 0]),
    );
    const existing = new Map<string, number[]>();
    for (const { topic, partition } of places.filter(exists)) addTo(existing, topic, partition);
    return existing;
  }

  async #revoke(partitions: TopicPartitions): Promise<void> {
    await this.#listener.onRevoked?.(partitions);
    this.#drop(partitions);
  }

  /**
   * Called after the member was removed from the group. Drops all partitions without committing their offsets, and
   * calls `onLost`.
   */
  async #lose(): Promise<void> {
    this.#lossesSeen = this.#membership.losses;
    const lost = this.#owned;
    this.#drop(lost);
    if (lost.size > 0) await this.#listener.onLost?.(lost);
  }

  #drop(partitions: TopicPartitions): void {
    this.#owned = minus(this.#owned, partitions);
    for (const place of flatten(partitions)) {
      if (this.#given !== null && keyOf(this.#given) === keyOf(place)) this.#given = null;
      this.#positions.stop(place);
      // Also drops the records that are already fetched. If the partition is assigned again, it is fetched anew.
      this.pause(place);
    }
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

  /**
   * Waits for the next fetched records. Returns null if the consumer must first handle something else, such as a
   * rebalance or a commit.
   */
  async #read(): Promise<FetchedRecords | null> {
    if (this.#ready === null && this.#readError === null) {
      this.#fetchNext();
      const { rejoinReason, failure } = this.#membership;
      const mustAct = (rejoinReason !== null && this.#joining === null) || failure !== null ||
        this.#joined !== null || this.#joinError !== null;
      this.#isIdle = true;
      if (!mustAct && !this.#closed) await new Promise<void>((resolve) => this.#wake = resolve);
      this.#isIdle = false;
      this.#wake = () => {};
    }
    if (this.#readError !== null) throw this.#readError;
    const fetched = this.#ready;
    this.#ready = null;
    return fetched;
  }

  /**
   * Starts waiting for the fetcher's next records, unless a wait is already running. The result wakes {@link #read}.
   */
  #fetchNext(): void {
    if (this.#isReading) return;
    this.#isReading = true;
    this.#fetcher.next().then(
      (fetched) => this.#ready = fetched,
      (error) => this.#readError = error,
    ).finally(() => {
      this.#isReading = false;
      this.#wake();
    });
  }

  /**
   * Schedules a wake-up at `dueMs`. Does nothing if an earlier wake-up is already scheduled. This is safe, because the
   * method is called again after every wake-up.
   */
  #wakeAt(dueMs: number): void {
    if (dueMs >= this.#wakeAtMs || this.#closed) return;
    this.#wakeTimer?.cancel();
    this.#wakeAtMs = dueMs;
    this.#wakeTimer = this.#cluster.options.timers.after(Math.max(0, dueMs - this.#nowMs()), () => {
      this.#wakeAtMs = Infinity;
      this.#wake();
    });
  }

  #nowMs(): number {
    return this.#cluster.options.clock.monotonicMs();
  }
}
