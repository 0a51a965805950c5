/**
 * Tracks the log appends that are not yet committed or rejected, and the responses that wait for them.
 *
 * The shards of all coordinators use this queue. After the append's timeout, a waiting response
 * gets an error. Its append is not cancelled: the records may still be committed later, and then take effect as usual.
 */

import { assert } from "../../common/core/assert.ts";
import { Deque } from "../../common/core/collections/deque.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";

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

export class InFlightAppends<Append extends PendingAppend = PendingAppend> {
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

/** Maps the error of a failed log append to the error code that the coordinator returns to the client. */
export function appendErrorToResponse(errorCode: number): number {
  switch (errorCode) {
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.NOT_ENOUGH_REPLICAS:
    case ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode.REQUEST_TIMED_OUT:
      return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    case ErrorCode.NOT_LEADER_OR_FOLLOWER:
    case ErrorCode.KAFKA_STORAGE_ERROR:
      return ErrorCode.NOT_COORDINATOR;
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
    case ErrorCode.INVALID_FETCH_SIZE:
      return ErrorCode.UNKNOWN_SERVER_ERROR;
    default:
      return errorCode;
  }
}
