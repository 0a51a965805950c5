/**
 * Incremental fetch sessions (KIP-227): the broker remembers which partitions a client fetches, so that requests and
 * responses contain only the partitions that have changed. With topic ids (KIP-516) partitions are remembered by id.
 *
 * A session may have thousands of partitions, so a fetch reads only the changed ones. A partition becomes changed when:
 * - a request lists the partition,
 * - records are appended, or the partition's state changes,
 * - the last response had records of the partition, or no room for them, or
 * - the next response may differ from the last one.
 */

import { assert } from "../../../common/core/assert.ts";
import { Deadline, Deadlines } from "../../../common/core/collections/deadlines.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import type { Random } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { epochAfter } from "../../../common/protocol/fetch_session.ts";
import type { FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import type { FetchReader, WantedPartition } from "./readers.ts";
import type { FetchPlace, FetchWaiter } from "./waiting_fetches.ts";

type RequestedPartition = FetchRequest["topics"][number]["partitions"][number];

/**
 * One partition of a fetch: the values that the client last requested, and the values that the broker last sent. In a
 * session, it also listens to the replica's changes.
 */
export class FetchedPartition implements WantedPartition, FetchWaiter {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
  currentLeaderEpoch = -1;
  fetchOffset = -1;
  lastFetchedEpoch = -1;
  logStartOffset = -1;
  compactedTo = 0;
  isStale = false;
  isDiskBehind = false;
  maxBytes = 0;
  /** The high watermark that was last sent to the client; -1 if none was. */
  toldHighWatermark = -1;
  /** The log start offset that was last sent to the client. -1 forces the partition into the next response. */
  toldLogStartOffset = -1;
  /** The position of this partition in its session. Partitions with lower numbers are read first. */
  order = 0;
  /** Whether the session's next read includes this partition. */
  isChanged = false;
  /** The wait list that holds this partition. */
  place: FetchPlace | undefined = undefined;
  readonly #session: FetchSession | null;

  constructor(
    { topic, topicId, index }: Pick<WantedPartition, "topic" | "topicId" | "index">,
    session: FetchSession | null,
  ) {
    this.topic = topic;
    this.topicId = topicId;
    this.index = index;
    this.#session = session;
  }

  update(requested: RequestedPartition): this {
    this.currentLeaderEpoch = requested.currentLeaderEpoch;
    this.fetchOffset = requested.fetchOffset;
    this.lastFetchedEpoch = requested.lastFetchedEpoch;
    this.logStartOffset = requested.logStartOffset;
    this.compactedTo = requested.compactedTo;
    this.isStale = requested.isStale;
    this.isDiskBehind = requested.isDiskBehind;
    this.maxBytes = requested.partitionMaxBytes;
    return this;
  }

  /** Moves to another wait list, or to none. */
  listenAt(place: FetchPlace | undefined): void {
    if (place === this.place) return;
    this.place?.delete(this);
    place?.add(this);
    this.place = place;
  }

  get isWaiting(): boolean {
    return this.#session!.waiting !== null;
  }

  onReadable(bytes: number): void {
    const session = this.#session!;
    session.change(this);
    if (session.waiting !== null) session.waiting.onReadable(bytes);
    else if (bytes > 0) this.#onMissed();
  }

  onMoved(): void {
    this.#session!.change(this);
    this.#session!.waiting?.onMoved();
  }

  finish(): void {
    const session = this.#session!;
    session.change(this);
    if (session.waiting !== null) session.waiting.finish();
    else this.#onMissed();
  }

  /**
   * Handles a change of the partition while no fetch is waiting. The session stops listening to the partition until its
   * next read, because further changes add nothing. So an abandoned session costs almost no work while it stays in the
   * session cache.
   */
  #onMissed(): void {
    this.#session!.hasMissed = true;
    this.listenAt(undefined);
  }
}

const NO_PARTITIONS: readonly FetchedPartition[] = [];

/** Sessions that are unused for this long may be evicted for new ones. */
const EVICTABLE_AFTER_MS = 120_000;

/** The kind of a fetch session: whether it identifies topics by id, and whether its client is a follower. */
export interface SessionKind {
  /** The user whose share of the slots the session takes. */
  readonly holder: string;
  readonly usesTopicIds: boolean;
  readonly isFollower: boolean;
}

export class FetchSession {
  readonly id: number;
  readonly holder: string;
  /** Whether the session's requests identify topics by id instead of by name. */
  readonly usesTopicIds: boolean;
  readonly isFollower: boolean;
  nextEpoch = 1;
  lastUsedMs: number;
  /** The session's entry in the order of eviction. */
  readonly eviction: Deadline<FetchSession> = new Deadline<FetchSession>(this);
  /** Settles when the current read for a request of this session is done; null while no read is in progress. */
  reading: Promise<void> | null = null;
  /** The fetch request that is currently waiting on this session, or null. */
  waiting: FetchWaiter | null = null;
  /** Whether a partition got records or a new state since the current request began, and before it began to wait. */
  hasMissed = false;
  /** The sender of the latest request. */
  reader: FetchReader | null = null;
  /** The partitions by the name or id of their topic, and by index. No topic is empty. */
  readonly #topics = new Map<string, Map<number, FetchedPartition>>();
  #changed: FetchedPartition[] = [];
  #lastOrder = 0;
  #isClosed = false;

  constructor(id: number, kind: SessionKind, nowMs: number) {
    this.id = id;
    this.holder = kind.holder;
    this.usesTopicIds = kind.usesTopicIds;
    this.isFollower = kind.isFollower;
    this.lastUsedMs = nowMs;
  }

  get isEmpty(): boolean {
    return this.#topics.size === 0;
  }

  partitions(): FetchedPartition[] {
    return [...this.#topics.values()].flatMap((topic) => [...topic.values()]);
  }

  /** `topic` is the name or the id, whichever the session uses. */
  find(topic: string, index: number): FetchedPartition | undefined {
    return this.#topics.get(topic)?.get(index);
  }

  add(partition: FetchedPartition): void {
    const topic = this.usesTopicIds ? partition.topicId : partition.topic;
    this.#topics.set(topic, (this.#topics.get(topic) ?? new Map()).set(partition.index, partition));
    this.moveToEnd(partition);
    this.change(partition);
  }

  forget(topic: string, index: number): void {
    const partition = this.find(topic, index);
    if (partition === undefined) return;
    const others = this.#topics.get(topic)!;
    others.delete(index);
    if (others.size === 0) this.#topics.delete(topic);
    partition.listenAt(undefined);
    partition.isChanged = false;
  }

  /** Starts a request. If its sender differs from the last one, for example in its permissions, all partitions count as changed. */
  begin(reader: FetchReader): void {
    this.hasMissed = false;
    if (reader === this.reader) return;
    this.reader = reader;
    for (const partition of this.partitions()) this.change(partition);
  }

  /** Marks a partition as changed, so that the next fetch reads it. Marking an unchanged partition is harmless. */
  change(partition: FetchedPartition): void {
    if (!partition.isChanged) this.#changed.push(partition);
    partition.isChanged = true;
  }

  /** Returns the changed partitions, which the caller must read. Those that were served most recently come last. */
  takeChanged(): readonly FetchedPartition[] {
    const changed = this.#changed;
    if (changed.length === 0) return NO_PARTITIONS;
    this.#changed = [];
    let count = 0;
    for (let index = 0; index < changed.length; index++) {
      const partition = changed[index]!;
      if (partition.isChanged) changed[count++] = partition;
      partition.isChanged = false;
    }
    if (count < changed.length) changed.length = count;
    return count > 1 ? changed.sort(byOrder) : changed;
  }

  /**
   * Subscribes to the changes of a partition, just before each read. The wait list can differ between calls: a client may
   * add a partition to its session before this broker has that partition.
   */
  listen(partition: FetchedPartition, place: FetchPlace | undefined): void {
    if (!this.#isClosed) partition.listenAt(place);
  }

  /** Runs the read steps of one request; the next request waits until they are done. */
  *read<R>(steps: Steps<R>): Steps<R> {
    assert(this.reading === null, "only one request of a fetch session reads at a time");
    const { promise, resolve } = Promise.withResolvers<void>();
    this.reading = promise;
    try {
      return yield* steps;
    } finally {
      this.reading = null;
      resolve();
    }
  }

  /**
   * Moves a partition to the end of the read order, so that no partition starves. Called for a new partition, and for
   * one that has just returned data.
   */
  moveToEnd(partition: FetchedPartition): void {
    partition.order = ++this.#lastOrder;
  }

  /** A waiting request is completed now, because the closed session could no longer wake it. */
  close(): void {
    this.#isClosed = true;
    for (const partition of this.partitions()) partition.listenAt(undefined);
    this.takeChanged();
    this.waiting?.finish();
  }
}

function byOrder(one: FetchedPartition, other: FetchedPartition): number {
  return one.order - other.order;
}

/** The sessions of one broker. Users share the slots by the rule of {@link FairSlots}. */
export class FetchSessions {
  readonly #random: Random;
  readonly #sessions = new Map<number, FetchSession>();
  /** The times from which sessions may be evicted. A use does not update them, so they may be too early. */
  readonly #evictions = new Deadlines<FetchSession>();
  readonly #slots: FairSlots;

  constructor(random: Random, maxSessions: () => number) {
    this.#random = random;
    this.#slots = new FairSlots(maxSessions);
  }

  get size(): number {
    return this.#sessions.size;
  }

  /**
   * Creates a session. Returns null if sessions in use leave no slot for its user. Followers always get a session, because
   * there are few followers and their fetches cost more without a session.
   */
  create(kind: SessionKind, nowMs: number): FetchSession | null {
    const isFull = this.#sessions.size >= this.#slots.limit && !this.#evictOldest(nowMs);
    if (isFull && !kind.isFollower && !this.#slots.admits(kind.holder)) return null;
    let id = 0;
    while (id === 0 || this.#sessions.has(id)) id = this.#random.below(0x7fffffff);
    const session = new FetchSession(id, kind, nowMs);
    this.#sessions.set(id, session);
    this.#evictions.arm(session.eviction, nowMs + EVICTABLE_AFTER_MS);
    this.#slots.take(kind.holder);
    return session;
  }

  /** Removes the session that has been unused the longest, if that is long enough. Returns whether it did. */
  #evictOldest(nowMs: number): boolean {
    while (this.#evictions.nextMs <= nowMs) {
      const listedMs = this.#evictions.nextMs;
      const session = this.#evictions.takeDue(nowMs)!.what;
      const evictableMs = session.lastUsedMs + EVICTABLE_AFTER_MS;
      if (evictableMs <= listedMs) {
        this.remove(session.id);
        return true;
      }
      this.#evictions.arm(session.eviction, evictableMs);
    }
    return false;
  }

  remove(id: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    session.close();
    this.#sessions.delete(id);
    this.#evictions.disarm(session.eviction);
    this.#slots.release(session.holder);
  }

  /** Returns the session with this id, without checking its epoch. */
  find(id: number): FetchSession | undefined {
    return this.#sessions.get(id);
  }

  /**
   * Returns the session for an incremental fetch and advances its epoch. If the id or epoch is invalid, returns an
   * error code that makes the client start a new session.
   */
  use(id: number, epoch: number, options: { usesTopicIds: boolean; nowMs: number }): FetchSession | number {
    const session = this.#sessions.get(id);
    if (session === undefined) return ErrorCode.FETCH_SESSION_ID_NOT_FOUND;
    if (session.usesTopicIds !== options.usesTopicIds) return ErrorCode.FETCH_SESSION_TOPIC_ID_ERROR;
    if (epoch !== session.nextEpoch) return ErrorCode.INVALID_FETCH_SESSION_EPOCH;
    session.nextEpoch = epochAfter(epoch);
    session.lastUsedMs = options.nowMs;
    return session;
  }
}
