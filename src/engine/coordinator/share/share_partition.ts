/**
 * Tracks the record locks and delivery counts of one share group in one partition, on the partition's leader (KIP-932).
 *
 * The lifecycle of a record:
 * 1. Ready. A fetch reads it, and admission.ts adds it to the window, which holds the unfinished records as runs
 *    (offset ranges in one state). It may first wait for its due time or for its key.
 * 2. Locked. {@link SharePartition.acquire} gives it to one member, and counts the delivery.
 * 3. Settled. {@link SharePartition.acknowledge} notes its next state; so do a lost session and an expired lock.
 * 4. Stored. {@link SharePartition.onWritten} applies that state. The record is then finished, or ready again after its
 *    back-off, or given up (rejected, or at the delivery limit). If the group has a dead-letter topic, a record that is
 *    given up is finished only after its dead-letter record is written or abandoned.
 *
 * The class uses no promises, timers or clocks. After each call, the caller must:
 * - send the result of {@link SharePartition.takeWrite} to the share coordinator,
 * - write {@link SharePartition.deadLetters} to the dead-letter topic,
 * - set a timer for {@link SharePartition.nextDeadlineMs}.
 *
 * Acquiring, renewing and releasing an unprocessed record (`isUnused`) without a pause change only memory. Any other
 * outcome of a delivery takes effect only after the share coordinator has stored it. Until then, the affected records
 * cannot be delivered or acknowledged again. Only one write is in flight at a time, and the next write contains all
 * changes made meanwhile.
 */

import { assert } from "../../../common/core/assert.ts";
import type { Refusal } from "../refusal.ts";
import type { Moment } from "../shard.ts";
import {
  type Acknowledged,
  type AcknowledgementBatch,
  AcknowledgeType,
  CHANGE_IN_FLIGHT,
  checkHeld,
  checkKnown,
  invalidState,
  rangesOf,
} from "./acknowledgements.ts";
import { Acquisition, type Demand, nextOffset } from "./acquisition.ts";
import { admitDue, MAX_RUNS, type OfferedRecord } from "./admission.ts";
import { Jobs } from "./jobs.ts";
import { StateBatches } from "./state_batches.ts";
import {
  hasWaiting,
  isFinal,
  RecordState,
  type ShareSettings,
  type StateBatch,
  type StateWrite,
  type StoredState,
} from "./types.ts";
import { newRun, NO_CHANGE, type Run, sizeOf, wasDelivered, Window } from "./window.ts";

/** Records that were rejected or have reached the delivery limit. */
export type GivenUp = Readonly<Pick<Run, "first" | "last" | "count" | "isRejected" | "reason">>;

/**
 * A checkpoint is written after this many offset ranges have been added to the share coordinator's state. The
 * checkpoint replaces all stored ranges with a compact form of the whole state.
 */
const CHECKPOINT_RANGES = 8_000;
/** The number of offset ranges that fit into one log record of the share coordinator. */
const MAX_STORED_RANGES = 51_000;
/**
 * The maximum timer delay for a delayed record. The due time is rechecked this often, because the wall clock may jump.
 */
const CLOCK_CHECK_MS = 1_000;
const MAX_REASON_LENGTH = 1_000;
const LOST_SESSION = "the worker stopped or lost its connection";
const EXPIRED_LOCK = "the lock expired";

export class SharePartition {
  /** The group's settings. The caller replaces them when the configs change. */
  settings: ShareSettings;
  readonly #window: Window;
  /**
   * A local copy of the offset ranges that the share coordinator stores. It shows when there are so many ranges that a
   * compact checkpoint should replace them.
   *
   * The copy is maintained only for groups that use delays, back-off, ordering by key or complete dead-letter records,
   * because other groups never have many ranges.
   */
  #stored: StateBatches;
  #checkpointAt = CHECKPOINT_RANGES;
  #mustWrite = false;
  #isWriting = false;
  /** The end of the offsets that were finished without a delivery, such as markers. No state batch stores them. */
  #skippedEnd = 0;
  /** No lock expires and no back-off ends before this time. */
  #nextDueMs = Infinity;

  /**
   * Restores a share partition from `stored`, which must have a start offset. A back-off whose end is not
   * stored, as in a state from Apache Kafka, starts again.
   */
  constructor(stored: StoredState, settings: ShareSettings, now: Moment) {
    this.settings = settings;
    this.#window = restoreWindow(stored);
    this.#stored = new StateBatches(stored.stateBatches);
    for (const run of this.#window.runs) {
      if (run.state === RecordState.ARCHIVING) run.isRejected = run.count < settings.deliveryLimit;
      else this.#backOff(run, now);
    }
  }

  get locks(): HeldLock[] {
    return heldLocks(this.#window);
  }

  /** Continues the locks of the previous leader epoch. Call it before the first fetch. */
  inherit(locks: readonly HeldLock[], now: Moment): void {
    for (const lock of locks) {
      if (lock.dueMs <= now.monotonicMs) continue;
      inheritLock(this.#window, lock);
      this.#nextDueMs = Math.min(this.#nextDueMs, lock.dueMs);
    }
  }

  get startOffset(): number {
    return this.#window.startOffset;
  }

  /** The offset at which the next fetch should read; null while the limit of locked records is reached. */
  get nextOffset(): number | null {
    return nextOffset(this.#window, this.settings);
  }

  /** The number of locked records, and the number of records that wait for a due time, a back-off or their key. */
  get counts(): { readonly acquired: number; readonly waiting: number } {
    const window = this.#window;
    return {
      acquired: window.count(({ state }) => state === RecordState.ACQUIRED),
      waiting: window.waitingCount +
        window.count((run) => run.state === RecordState.AVAILABLE && run.dueMs > 0),
    };
  }

  /**
   * Starts acquiring records for one fetch. The caller passes it the batches of each log read, and then calls
   * {@link onAcquired}.
   */
  acquire(demand: Demand): Acquisition {
    return new Acquisition(this.#window, this.settings, demand);
  }

  onAcquired({ count, hasSkipped }: Acquisition, now: Moment): void {
    if (count > 0) this.#nextDueMs = Math.min(this.#nextDueMs, now.monotonicMs + this.settings.lockMs);
    // The state must also be written if the fetch acquired nothing but skipped offsets, such as aborted records.
    // Otherwise the group's reported lag would include the skipped offsets.
    this.#mustWrite ||= hasSkipped && count === 0;
    if (hasSkipped) this.#skippedEnd = this.#window.endOffset;
    this.#takeDue(now);
  }

  /** A view of the unfinished records, for operators. */
  jobs(now: Moment): Pick<Jobs, "nextOffset" | "describe" | "limitRefusal"> {
    return new Jobs(this.#window, this.settings, now);
  }

  /** Cancels a record or ends its wait. Without an error, the response must wait for the next write. */
  changeJob(action: "cancel" | "runNow", record: OfferedRecord, now: Moment): Refusal | null {
    const refusal = new Jobs(this.#window, this.settings, now)[action](record);
    this.#mustWrite ||= refusal === null;
    return refusal;
  }

  /**
   * Applies a member's acknowledgements. Returns true if the response must wait until the share coordinator has stored
   * the new state.
   *
   * Returns an error if an offset range is invalid. In that case no record is acknowledged. However, lock renewals that
   * come before the invalid range in the request stay in effect.
   */
  acknowledge(member: string, batches: readonly AcknowledgementBatch[], now: Moment): Refusal | boolean {
    const window = this.#window;
    const { startOffset } = window;
    const changes: Acknowledged[] = [];
    for (const batch of batches) {
      const unknown = checkKnown(window, batch);
      if (unknown !== null) return unknown;
      for (const range of rangesOf(batch, startOffset)) {
        const refusal = range.first === changes.at(-1)?.last
          ? CHANGE_IN_FLIGHT
          : checkHeld(window, member, range);
        if (refusal !== null) return refusal;
        if (range.type !== AcknowledgeType.RENEW) changes.push(range);
        else if (this.settings.mayRenew) this.#renew(range, now);
        else return invalidState("Renewing acquisition locks is not enabled for the group.");
      }
    }
    let isChanged = false;
    for (const { first, last, type, batch } of changes) {
      const { retryAfterMs = -1 } = batch;
      for (const run of window.within(first, last)) {
        if (type === AcknowledgeType.RELEASE && batch.isUnused) {
          // The stored state never knew of this delivery, so only a postponement has to be stored.
          Object.assign(run, { state: RecordState.AVAILABLE, count: run.count - 1, member: "", dueMs: 0 });
          if (retryAfterMs <= 0) continue;
          run.next = RecordState.AVAILABLE;
          this.#mustWrite = true;
        } else this.#change(run, type, batch.reason?.slice(0, MAX_REASON_LENGTH) ?? null);
        run.retryAtMs = retryAfterMs < 0 ? -1 : Math.ceil(now.wallMs + retryAfterMs);
        isChanged = true;
      }
    }
    return isChanged;
  }

  /** Releases all records of a member, because its session has ended. */
  release(member: string): void {
    for (const run of this.#window.runs) {
      if (run.member === member && run.next === NO_CHANGE) {
        this.#change(run, AcknowledgeType.RELEASE, LOST_SESSION);
      }
    }
  }

  /** Returns the time at which {@link tick} must be called next, on the monotonic clock. */
  nextDeadlineMs(now: Moment): number {
    const waitMs = this.#window.delayed.nextDueMs - now.wallMs;
    // If a record's delay has already ended (`waitMs <= 0`), the record is waiting because too many other records are
    // ready for delivery. An immediate tick would not change that, so the timer uses the normal check interval. Usually
    // the next fetch or acknowledgement makes room sooner.
    const delayedMs = waitMs === Infinity
      ? Infinity
      : waitMs <= 0
      ? CLOCK_CHECK_MS
      : Math.min(waitMs, CLOCK_CHECK_MS);
    return Math.min(this.#nextDueMs, now.monotonicMs + delayedMs);
  }

  /**
   * Releases expired locks. Records become deliverable here when their back-off or delay has ended. Returns the number
   * of records whose locks expired.
   */
  tick(now: Moment): number {
    let expired = 0;
    if (now.monotonicMs >= this.#nextDueMs) {
      this.#nextDueMs = Infinity;
      for (const run of this.#window.runs) {
        if (run.dueMs === 0 || run.next !== NO_CHANGE) continue;
        if (run.dueMs > now.monotonicMs) this.#setDue(run, run.dueMs);
        else if (run.state !== RecordState.ACQUIRED) run.dueMs = 0;
        else {
          this.#change(run, AcknowledgeType.RELEASE, EXPIRED_LOCK);
          expired += run.last - run.first + 1;
        }
      }
    }
    this.#takeDue(now);
    return expired;
  }

  /**
   * Drops all state below the new log start offset `offset`. Returns the number of unfinished records that were lost.
   */
  onLogStart(offset: number): number {
    const window = this.#window;
    if (offset <= window.startOffset) return 0;
    const unfinished = () => window.count(() => true) + window.waitingCount;
    const before = unfinished() + Math.max(0, offset - window.endOffset);
    window.endOffset = Math.max(window.endOffset, offset);
    window.delayed.deleteBelow(offset);
    window.keys.offsets.deleteBelow(offset);
    window.cut(offset);
    window.finish(({ last }) => last < offset);
    this.#mustWrite = true;
    return before - unfinished();
  }

  /** Whether {@link takeWrite} has a write. */
  get hasWrite(): boolean {
    return this.#mustWrite && !this.#isWriting;
  }

  /**
   * Returns the changes to store, or null if there are none. Also returns null until {@link onWritten} is called for
   * the previous write.
   */
  takeWrite(now: Moment): StateWrite | null {
    if (!this.hasWrite) return null;
    this.#isWriting = true;
    this.#mustWrite = false;
    const window = this.#window;
    const { startOffset, endOffset, runs } = window;
    const changed = runs.filter(({ next }) => next !== NO_CHANGE);
    for (const run of changed) {
      run.isSent = true;
      // A time makes a range larger, and the stored state must fit into one record however the runs are divided.
      if (run.next !== RecordState.AVAILABLE || run.retryAtMs >= 0 || runs.length > MAX_RUNS) continue;
      const pauseMs = this.#backoffMsOf(run);
      // The wall clock counts whole milliseconds, so the next one keeps the pause from ending early.
      if (pauseMs > 0 && run.count > 0) run.retryAtMs = Math.floor(now.wallMs + pauseMs) + 1;
    }
    const unfinished = window.count(({ next }) => !isFinal(next)) + window.waitingCount;
    const deliveryCompleteCount = Math.min(endOffset - startOffset - unfinished, 0x7fffffff);
    const write = {
      startOffset,
      deliveryCompleteCount,
      stateBatches: changed.map((run) => batchOf(run, window)),
      checkpoint: null,
    };
    if (!hasWaiting(this.settings) && window.waitingCount === 0) return write;
    this.#stored.merge(write.stateBatches, startOffset);
    const larger = runs.filter(({ retryAtMs }) => retryAtMs >= 0).length;
    const isFull = this.#stored.size >= Math.min(this.#checkpointAt, MAX_STORED_RANGES - larger);
    if (!isFull || window.isRestoring) return write;
    return { ...write, ...checkpointOf(window) };
  }

  /**
   * Called when a state write to the share coordinator has succeeded or failed. After a failure, the affected records
   * keep their previous state, and their locks may expire. Returns the records that are given up with this write.
   */
  onWritten(write: StateWrite, isStored: boolean, now: Moment): GivenUp[] {
    assert(this.#isWriting, "only a write that has begun can end");
    this.#isWriting = false;
    if (isStored && write.checkpoint !== null) {
      this.#stored = new StateBatches(write.stateBatches);
      this.#checkpointAt = this.#stored.size + CHECKPOINT_RANGES;
    }
    const givenUp: GivenUp[] = [];
    for (const run of this.#window.runs) {
      if (!run.isSent) continue;
      if (isStored && isGivenUp(run)) givenUp.push({ ...run });
      if (isStored && isFinal(run.next)) continue;
      run.isSent = false;
      if (isStored) this.#apply(run, now);
      // Retries the write, because no member can repeat this change: the records were dead-lettered or postponed, or an
      // operator has changed them.
      else if (run.state !== RecordState.ACQUIRED) this.#mustWrite = true;
      else {
        run.next = NO_CHANGE;
        this.#setDue(run, run.dueMs);
      }
    }
    this.#window.finish(({ isSent }) => isSent);
    // Only a later start offset shows that skipped offsets are finished. They would otherwise count as lost jobs when
    // retention deletes them.
    this.#mustWrite ||= isStored && write.startOffset < this.#skippedEnd &&
      this.#skippedEnd <= this.startOffset;
    this.#window.forgetEarly(now.wallMs);
    this.#takeDue(now);
    return givenUp;
  }

  /** The ranges of records that still have to be written to the dead-letter topic. */
  get deadLetters(): GivenUp[] {
    return this.#window.runs.filter(({ state, next }) =>
      state === RecordState.ARCHIVING && next === NO_CHANGE
    )
      .map((run) => ({ ...run }));
  }

  /**
   * Archives the records from `first` to `last`. Called after their dead letters were written, or after that write was
   * abandoned.
   */
  onDeadLetters(first: number, last: number): void {
    for (const run of this.#window.within(first, last)) {
      if (run.state === RecordState.ARCHIVING && run.next === NO_CHANGE) run.next = RecordState.ARCHIVED;
    }
    this.#mustWrite = true;
  }

  #renew({ first, last }: Acknowledged, now: Moment): void {
    for (const run of this.#window.within(first, last)) {
      this.#setDue(run, now.monotonicMs + this.settings.lockMs);
    }
  }

  #change(run: Run, type: number, reason: string | null): void {
    assert(
      run.state === RecordState.ACQUIRED && run.next === NO_CHANGE,
      "a record is settled once for each lock",
    );
    const { deliveryLimit, hasDeadLetters } = this.settings;
    run.reason = reason;
    run.retryAtMs = -1;
    run.hasFailed = type === AcknowledgeType.RELEASE || type === AcknowledgeType.REJECT;
    run.isRejected = type === AcknowledgeType.REJECT;
    if (type === AcknowledgeType.ACCEPT) run.next = RecordState.ACKNOWLEDGED;
    else if (type === AcknowledgeType.RELEASE && run.count < deliveryLimit) run.next = RecordState.AVAILABLE;
    else {
      run.next = hasDeadLetters && type !== AcknowledgeType.GAP
        ? RecordState.ARCHIVING
        : RecordState.ARCHIVED;
    }
    this.#mustWrite = true;
  }

  #apply(run: Run, now: Moment): void {
    run.state = run.next;
    run.next = NO_CHANGE;
    run.member = "";
    run.dueMs = 0;
    if (run.state === RecordState.AVAILABLE) this.#backOff(run, now);
  }

  #backOff(run: Run, now: Moment): void {
    const pauseMs = run.retryAtMs >= 0 ? run.retryAtMs - now.wallMs : this.#backoffMsOf(run);
    if (pauseMs > 0 && wasDelivered(run)) this.#setDue(run, now.monotonicMs + pauseMs);
  }

  #backoffMsOf({ count }: Run): number {
    const { backoffMs, maxBackoffMs } = this.settings;
    return Math.min(backoffMs * 2 ** (count - 1), Math.max(backoffMs, maxBackoffMs));
  }

  #setDue(run: Run, dueMs: number): void {
    run.dueMs = dueMs;
    this.#nextDueMs = Math.min(this.#nextDueMs, dueMs);
  }

  #takeDue(now: Moment): void {
    admitDue(this.#window, this.settings, now.wallMs);
  }
}

/** Whether the pending change of a run ends its deliveries after a failure. */
function isGivenUp({ state, next, hasFailed }: Run): boolean {
  return state === RecordState.ACQUIRED && hasFailed && next !== RecordState.AVAILABLE;
}

// Converts the state of a share partition between two forms: the in-memory `Window` of unfinished records, and the form
// that the share coordinator stores.

/**
 * The delivery count that marks a finished record as one of {@link Window.early}: cancelled or delivered ahead of its
 * due time. Nothing reads its real count.
 */
const EARLY_COUNT = 0x7fff;

/**
 * Rebuilds the in-memory state of a share partition on a new leader. All records start without a lock. Offsets outside
 * the stored ranges count as not yet delivered, unless they are below a checkpoint's end offset. Those are finished or
 * delayed; if the checkpoint has delayed records, they are read again to find out which.
 */
function restoreWindow({ startOffset, stateBatches, checkpoint }: StoredState): Window {
  const window = new Window(startOffset);
  const addGap = (end: number) => {
    const checkedEnd = Math.min(end, checkpoint?.endOffset ?? 0);
    if (window.endOffset < checkedEnd && checkpoint!.dueMs >= 0) {
      window.runs.push({ ...newRun(window.endOffset, checkedEnd - 1), checkpoint });
    }
    const first = Math.max(window.endOffset, checkedEnd);
    if (first < end) window.runs.push(newRun(first, end - 1));
    window.endOffset = Math.max(window.endOffset, end);
  };
  for (const batch of new StateBatches(stateBatches, startOffset).toArray()) {
    const { firstOffset, lastOffset, deliveryState, deliveryCount, retryAtMs, reason } = batch;
    addGap(firstOffset);
    window.endOffset = lastOffset + 1;
    const isEarly = deliveryCount === EARLY_COUNT || (deliveryCount === 0 && retryAtMs === 0);
    for (let offset = firstOffset; isEarly && offset <= lastOffset; offset++) {
      window.early.set(offset, Infinity);
    }
    if (isFinal(deliveryState)) continue;
    const run = { ...newRun(firstOffset, lastOffset, deliveryCount), retryAtMs, reason };
    const isArchiving = deliveryState === RecordState.ARCHIVING;
    window.runs.push(isArchiving ? { ...run, state: deliveryState, unit: { size: 1 } } : run);
  }
  addGap(checkpoint?.endOffset ?? 0);
  return window;
}

/**
 * Converts a range of records to its stored form. Locks are not stored, so acquired records are stored as available,
 * without counting the current delivery. A pending state (`next`) is stored in place of the current one.
 */
function batchOf({ first, last, state, count, next, retryAtMs, reason }: Run, { early }: Window): StateBatch {
  const isLocked = next === NO_CHANGE && state === RecordState.ACQUIRED;
  const deliveryState = isLocked ? RecordState.AVAILABLE : next === NO_CHANGE ? state : next;
  const isEarly = first === last && early.has(first);
  const deliveries = isLocked ? count - 1 : count;
  return {
    firstOffset: first,
    lastOffset: last,
    deliveryState,
    deliveryCount: isEarly && isFinal(deliveryState) ? EARLY_COUNT : deliveries,
    retryAtMs: deliveryState !== RecordState.AVAILABLE
      ? -1
      : isEarly && deliveries === 0
      ? Math.max(0, retryAtMs)
      : retryAtMs,
    reason: isFinal(deliveryState) ? null : reason,
  };
}

/**
 * Converts the whole window (the unfinished records of a share partition) to a checkpoint. This compact form omits
 * ordinary finished and delayed records, and keeps only the earliest due time. Must not be called while the window is
 * still being restored from an earlier checkpoint.
 */
function checkpointOf(window: Window): StoredState {
  const { startOffset, endOffset, runs, delayed, keys, early } = window;
  const blocked = Array.from(keys.blocked(), ({ first, last, count }) => newRun(first, last, count));
  const finished = [...early.keys()].filter((offset) =>
    window.runAt(offset) === undefined && !keys.offsets.has(offset)
  )
    .map((offset) => ({ ...newRun(offset, offset), next: RecordState.ARCHIVED }));
  const listed = runs.concat(blocked, finished).sort((one, other) => one.first - other.first)
    .map((run) => batchOf(run, window));
  const next = delayed.offsets.size === 0
    ? { dueMs: -1, dueOffset: -1 }
    : { dueMs: delayed.nextDueMs, dueOffset: delayed.nextOffset };
  const stateBatches = new StateBatches(listed, startOffset).toArray();
  return { startOffset, stateBatches, checkpoint: { endOffset, ...next } };
}

// Transfers the acquisition locks of a share partition at a leader handover, so that records in progress are not
// redelivered. The share coordinator does not store locks. The old leader lists them from its window (its in-memory
// ranges of unfinished records), and the new leader applies them to the window that it has restored.

/** Consecutive records that one member holds. `dueMs` is when the lock expires, on the monotonic clock. */
export type HeldLock = Readonly<Pick<Run, "first" | "last" | "count" | "member" | "key" | "dueMs">>;

function heldLocks({ runs }: Window): HeldLock[] {
  return runs.filter(({ state, next }) => state === RecordState.ACQUIRED && next === NO_CHANGE)
    .map(({ first, last, count, member, key, dueMs }) => ({ first, last, count, member, key, dueMs }));
}

/**
 * Locks records in a window that was just restored. Skips a record if the stored state already has the outcome of that
 * delivery, or if another unfinished record has its key.
 */
function inheritLock(window: Window, { first, last, count, member, key, dueMs }: HeldLock): void {
  if (last >= window.endOffset) {
    window.runs.push(newRun(window.endOffset, last));
    window.endOffset = last + 1;
  }
  for (const run of window.within(first, last)) {
    if (run.state !== RecordState.AVAILABLE || run.count >= count) continue;
    if (key !== null && !window.keys.isFree(key)) continue;
    if (key !== null) window.keys.add(key, { offset: run.first, count });
    const unit = { size: sizeOf(run) };
    Object.assign(run, { state: RecordState.ACQUIRED, count, member, key, dueMs, unit });
    Object.assign(run, { retryAtMs: -1, checkpoint: null });
  }
}
