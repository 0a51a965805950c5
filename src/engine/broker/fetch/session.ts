/**
 * Incremental fetch sessions (KIP-227): the broker remembers which partitions a client fetches, so that requests and
 * responses contain only the partitions that have changed. With topic ids (KIP-516) partitions are remembered by id.
 */

import { FairSlots } from "../../../common/core/work/fair_slots.ts";
import { assert } from "../../../common/core/assert.ts";
import type { Uuid } from "../../../common/core/ids.ts";
import type { Steps } from "../../../common/core/work/steps.ts";
import type { Random } from "../../../common/platform/platform.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { epochAfter } from "../../../common/protocol/fetch_session.ts";
import { SessionLinks } from "./session_links.ts";

/** One partition of a fetch: the values that the client last requested, and the values that the broker last sent. */
export interface FetchedPartition {
  readonly topic: string;
  readonly topicId: Uuid;
  readonly index: number;
  currentLeaderEpoch: number;
  fetchOffset: number;
  lastFetchedEpoch: number;
  logStartOffset: number;
  /** How far a follower's log is compacted, if that is beyond its end; otherwise 0. */
  compactedTo: number;
  /** Whether a follower is replacing its old segments, and must not join the ISR yet. */
  isStale: boolean;
  /** Whether a follower has waited for its disk before this fetch. */
  isDiskBehind: boolean;
  maxBytes: number;
  /** The high watermark that was last sent to the client; -1 if none was. */
  toldHighWatermark: number;
  /** The log start offset that was last sent to the client. -1 forces the partition into the next response. */
  toldLogStartOffset: number;
  /** The position of this partition in its session. Partitions with lower numbers are read first. */
  order: number;
}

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
  /** The partitions of the session, keyed by {@link sessionKey}. */
  readonly partitions = new Map<string, FetchedPartition>();
  nextEpoch = 1;
  lastUsedMs: number;
  /** Tracks which partitions have changed since the client's last response. */
  readonly links = new SessionLinks();
  /** Settles when the current read for a request of this session is done; null while no read is in progress. */
  reading: Promise<void> | null = null;
  /**
   * The values that affect the responses but are not partition data, such as the client's isolation level,
   * rack and permissions.
   */
  #view: readonly unknown[] = [];
  #lastOrder = 0;

  constructor(id: number, kind: SessionKind, nowMs: number) {
    this.id = id;
    this.holder = kind.holder;
    this.usesTopicIds = kind.usesTopicIds;
    this.isFollower = kind.isFollower;
    this.lastUsedMs = nowMs;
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

  /**
   * `view` lists the values other than partition data that affect a response, such as the client's permissions. If any
   * of them has changed since the previous request, this method marks all partitions as changed.
   */
  lookFrom(view: readonly unknown[]): void {
    const before = this.#view;
    this.#view = view;
    if (view.length === before.length && view.every((one, index) => one === before[index])) return;
    for (const one of this.partitions.values()) this.links.change(one);
  }
}

export function sessionKey(usesTopicIds: boolean, partition: FetchedPartition): string {
  return `${usesTopicIds ? partition.topicId : partition.topic}/${partition.index}`;
}

/** The sessions of one broker. Users share the slots by the rule of {@link FairSlots}. */
export class FetchSessions {
  readonly #random: Random;
  /** Ordered by last use, least recently used first. */
  readonly #sessions = new Map<number, FetchSession>();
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
    if (this.#sessions.size >= this.#slots.limit) {
      const oldest: FetchSession | undefined = this.#sessions.values().next().value;
      const isFree = oldest !== undefined && nowMs - oldest.lastUsedMs >= EVICTABLE_AFTER_MS;
      if (isFree) this.remove(oldest.id);
      else if (!kind.isFollower && !this.#slots.admits(kind.holder)) return null;
    }
    let id = 0;
    while (id === 0 || this.#sessions.has(id)) id = this.#random.below(0x7fffffff);
    const session = new FetchSession(id, kind, nowMs);
    this.#sessions.set(id, session);
    this.#slots.take(kind.holder);
    return session;
  }

  remove(id: number): void {
    const session = this.#sessions.get(id);
    if (session === undefined) return;
    session.links.close();
    this.#sessions.delete(id);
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
    this.#sessions.delete(id);
    this.#sessions.set(id, session);
    return session;
  }
}
