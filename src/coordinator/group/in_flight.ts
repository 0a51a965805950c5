/**
 * Appends that are not yet committed or rejected, in log order, with the responses that wait for them. A response that
 * waits too long gets an error (`offsets.commit.timeout.ms`). Its records may still be committed later, and then take
 * effect as usual.
 */

import { assert } from "../../core/assert.ts";
import { Deque } from "../../core/collections/deque.ts";
import { ErrorCode } from "../../protocol/error_codes.ts";
import type { ShardMarker, ShardTransaction } from "../shard.ts";
import type { ClassicGroup } from "./classic/classic_group.ts";
import type { GroupRecord } from "./types.ts";

/** Called once with NONE, with the error of the log, with REQUEST_TIMED_OUT, or with NOT_COORDINATOR on unload. */
export type OnSettled = (errorCode: number) => void;

/** An append of any coordinator. */
export interface PendingAppend {
  readonly appendId: number;
  readonly dueMs: number;
  /** Called when this append has ended. */
  waiters: OnSettled[];
  settled: boolean;
}

export interface InFlightAppend extends PendingAppend {
  /** The group that these records belong to; null when the group has no state except its offsets. */
  readonly group: ClassicGroup | null;
  readonly records: readonly GroupRecord[];
  /**
   * Reverts the changes that assumed that the append would succeed. Called when the append fails, even after a timeout.
   */
  readonly undo?: (() => void) | undefined;
  /** Called last, once it is known whether the records are in the log, even after a timeout. */
  readonly onFate?: (() => void) | undefined;
  /** The transaction that the records belong to. */
  readonly transaction?: ShardTransaction | undefined;
  /** Instead of records. */
  readonly marker?: ShardMarker | undefined;
}

export class InFlightAppends<Append extends PendingAppend = InFlightAppend> {
  /** Ids are consecutive, so the position of an append in the queue can be computed from its id. */
  readonly #queue = new Deque<Append>();
  /** The first append whose waiters have not timed out. */
  #firstWaitingId = 1;
  #nextId = 1;

  get size(): number {
    return this.#queue.size;
  }

  /** When {@link giveUp} has something to do, in milliseconds; Infinity when nothing is in flight. */
  get nextDueMs(): number {
    return this.#at(this.#firstWaitingId)?.dueMs ?? Infinity;
  }

  /** The append that the log will settle last, or undefined when nothing is in flight. */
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

  /** Times out the waiters of overdue appends. The appends themselves stay in flight. */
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

/** Reports the result of `append` to all that wait for it, once. */
export function notify(append: PendingAppend, errorCode: number): void {
  const { waiters } = append;
  append.waiters = [];
  for (const onSettled of waiters) onSettled(errorCode);
}
