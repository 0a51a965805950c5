/**
 * Tracks the log appends that are not yet committed or rejected, and the responses that wait for them.
 *
 * The group coordinator and the share coordinator both use this queue. After the append's timeout, a waiting response
 * gets an error. Its append is not cancelled: the records may still be committed later, and then take effect as usual.
 */

import { assert } from "../../../common/core/assert.ts";
import { Deque } from "../../../common/core/collections/deque.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { ShardMarker, ShardTransaction } from "../shard.ts";
import type { ClassicGroup } from "./classic/classic_group.ts";
import type { GroupRecord } from "./types.ts";

/**
 * Receives the result of a log append, exactly once: NONE, the log's error, REQUEST_TIMED_OUT, or NOT_COORDINATOR if
 * the shard is unloaded.
 */
export type OnSettled = (errorCode: number) => void;

/** The fields that the in-flight appends of all coordinator types share. */
export interface PendingAppend {
  readonly appendId: number;
  readonly dueMs: number;
  /** The callbacks to call when the append is committed, fails or times out. */
  waiters: OnSettled[];
  settled: boolean;
}

export interface InFlightAppend extends PendingAppend {
  /** The classic group that these records belong to; null if they do not belong to a classic group. */
  readonly group: ClassicGroup | null;
  readonly records: readonly GroupRecord[];
  /**
   * Called if the log rejects the append, even if the request has already timed out. Reverts the in-memory changes that
   * were made in advance for this append.
   */
  readonly undo?: (() => void) | undefined;
  /**
   * Called when the log commits or rejects the append, even if the request has already timed out. It runs after the
   * other callbacks.
   */
  readonly onFate?: (() => void) | undefined;
  /** The transaction that the records belong to. */
  readonly transaction?: ShardTransaction | undefined;
  /** A transaction marker, which is appended instead of `records`. */
  readonly marker?: ShardMarker | undefined;
}

export class InFlightAppends<Append extends PendingAppend = InFlightAppend> {
  /** The appends in log order. Ids are consecutive, so an append's position can be computed from its id. */
  readonly #queue = new Deque<Append>();
  /** The id of the oldest append that has not timed out. */
  #firstWaitingId = 1;
  #nextId = 1;

  get size(): number {
    return this.#queue.size;
  }

  /**
   * The time in milliseconds at which the next append times out. {@link giveUp} must be called then. Infinity if no
   * append can time out.
   */
  get nextDueMs(): number {
    return this.#at(this.#firstWaitingId)?.dueMs ?? Infinity;
  }

  /** The newest append that is still in flight, or undefined if there is none. */
  get last(): Append | undefined {
    for (let index = this.#queue.size - 1; index >= 0; index--) {
      const append = this.#queue.at(index);
      if (append !== undefined && !append.settled) return append;
    }
    return undefined;
  }

  add(append: Omit<Append, "appendId" | "settled">): number {
    const appendId = this.#nextId++;
    this.#queue.pushLast({ ...append, appendId, settled: false } as Append);
    if (this.#queue.size === 1) this.#firstWaitingId = appendId;
    return appendId;
  }

  /** Removes and returns the append with this id; undefined if it was already settled. */
  take(appendId: number): Append | undefined {
    const append = this.#at(appendId);
    if (append === undefined || append.settled) return undefined;
    append.settled = true;
    this.#trim();
    return append;
  }

  /** Removes and returns the first append, if its id is at most `appendId`. */
  takeUpTo(appendId: number): Append | undefined {
    const first = this.#queue.first();
    if (first === undefined || first.appendId > appendId) return undefined;
    assert(!first.settled, "settled appends leave the front of the queue");
    return this.take(first.appendId);
  }

  /** Reports a timeout to the callbacks of overdue appends. The appends themselves stay in flight. */
  giveUp(nowMs: number): void {
    for (let append = this.#at(this.#firstWaitingId); append !== undefined && append.dueMs <= nowMs;) {
      notify(append, ErrorCode.REQUEST_TIMED_OUT);
      append = this.#at(++this.#firstWaitingId);
    }
  }

  *[Symbol.iterator](): Generator<Append> {
    for (const append of this.#queue) {
      if (!append.settled) yield append;
    }
  }

  clear(): void {
    this.#queue.clear();
  }

  #at(appendId: number): Append | undefined {
    const first = this.#queue.first();
    return first === undefined ? undefined : this.#queue.at(appendId - first.appendId);
  }

  #trim(): void {
    while (this.#queue.first()?.settled) this.#queue.takeFirst();
    const first = this.#queue.first();
    if (first !== undefined) this.#firstWaitingId = Math.max(this.#firstWaitingId, first.appendId);
  }
}

/** Calls each waiter of `append` with `errorCode`, and clears the list so that none is called twice. */
export function notify(append: PendingAppend, errorCode: number): void {
  const { waiters } = append;
  append.waiters = [];
  for (const onSettled of waiters) onSettled(errorCode);
}
