/**
 * Tracks the record locks and delivery counts of one share group in one partition, on the partition's leader (KIP-932).
 * It uses no promises, timers or clocks. After each call, the caller must:
 * - send the result of {@link SharePartition.takeWrite} to the share coordinator,
 * - write {@link SharePartition.deadLetters} to the dead-letter topic,
 * - set a timer for {@link SharePartition.nextDeadlineMs}.
 *
 * Locks are kept only in memory. Every other change takes effect only after the share coordinator has stored it. Until
 * then, the affected records cannot be delivered or acknowledged again. Only one write is in flight at a time, and the
 * next write contains all changes made meanwhile.
 */

import type { Refusal } from "../group/consumer/refusals.ts";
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
import { Acquisition, type Demand, MAX_RUNS, nextOffset, roomOf } from "./acquisition.ts";
import { StateBatches } from "./state_batches.ts";
import { batchOf, checkpointOf, restoreWindow } from "./stored_window.ts";
import {
  hasWaiting,
  isFinal,
  RecordState,
  type ShareSettings,
  type StateWrite,
  type StoredState,
} from "./types.ts";
import { isReady, newRun, NO_CHANGE, type Run, type Window } from "./window.ts";

/** Records that go to the dead-letter topic. */
export type DeadLetters = Readonly<Pick<Run, "first" | "last" | "count" | "isRejected" | "reason">>;

/**
 * A checkpoint is written after this many offset ranges have been added to the share coordinator's state. The
 * checkpoint replaces all stored ranges with a compact form of the whole state.
 */
const CHECKPOINT_RANGES = 8_000;
/**
 * The maximum number of offset ranges that are ready for delivery. Once this limit is reached, delayed records that
 * become due stay in the heap of delayed records, where they use less memory.
 */
const READY_RUNS = 500;
/**
 * The maximum timer delay for a delayed record. The due time is rechecked this often, because the wall clock may jump.
 */
const CLOCK_CHECK_MS = 1_000;
const MAX_REASON_LENGTH = 1_000;

export class SharePartition {
  /** The group's settings. The caller replaces them when the configs change. */
  settings: ShareSettings;
  readonly #window: Window;
  /**
   * A local copy of the offset ranges that the share coordinator stores. It shows when there are so many ranges that a
   * compact checkpoint should replace them.
   *
   * The copy is maintained only for groups that use delays, back-off or ordering by key, because other groups never
   * have many ranges.
   */
  #stored: StateBatches;
  #checkpointAt = CHECKPOINT_RANGES;
  #mustWrite = false;
  #isWriting = false;
  /** No lock expires and no back-off ends before this time. */
  #nextDueMs = Infinity;

  /**
   * Restores a share partition from `stored`, which must have a start offset. Back-offs are not stored, so they start
   * again.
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
    this.#takeDue(now);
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
    for (const { first, last, type, reason } of changes) {
      for (const run of window.within(first, last)) {
        this.#change(run, type);
        run.reason = reason?.slice(0, MAX_REASON_LENGTH) ?? null;
      }
    }
    return changes.length > 0;
  }

  /** Releases all records of a member, because its session has ended. */
  release(member: string): void {
    for (const run of this.#window.runs) {
      if (run.member === member && run.next === NO_CHANGE) this.#change(run, AcknowledgeType.RELEASE);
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
          this.#change(run, AcknowledgeType.RELEASE);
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

  /**
   * Returns the changes to store, or null if there are none. Also returns null until {@link onWritten} is called for
   * the previous write.
   */
  takeWrite(): StateWrite | null {
    if (this.#isWriting || !this.#mustWrite) return null;
    [this.#isWriting, this.#mustWrite] = [true, false];
    const window = this.#window;
    const { startOffset, endOffset, runs } = window;
    const changed = runs.filter(({ next }) => next !== NO_CHANGE);
    for (const run of changed) run.isSent = true;
    const unfinished = window.count(({ next }) => !isFinal(next)) + window.waitingCount;
    const deliveryCompleteCount = Math.min(endOffset - startOffset - unfinished, 0x7fffffff);
    const write = {
      startOffset,
      deliveryCompleteCount,
      stateBatches: changed.map(batchOf),
      checkpoint: null,
    };
    if (!hasWaiting(this.settings) && window.waitingCount === 0) return write;
    this.#stored.merge(write.stateBatches, startOffset);
    if (this.#stored.size < this.#checkpointAt || this.#isRestoring) return write;
    return { ...write, ...checkpointOf(window) };
  }

  /**
   * Called when a state write to the share coordinator has succeeded or failed. After a failure, the affected records
   * keep their previous state, and their locks may expire.
   */
  onWritten(write: StateWrite, isStored: boolean, now: Moment): void {
    this.#isWriting = false;
    if (isStored && write.checkpoint !== null) {
      this.#stored = new StateBatches(write.stateBatches);
      this.#checkpointAt = this.#stored.size + CHECKPOINT_RANGES;
    }
    for (const run of this.#window.runs) {
      if (!run.isSent || (isStored && isFinal(run.next))) continue;
      run.isSent = false;
      if (isStored) this.#apply(run, now);
      // These records are already in the dead-letter topic, so the failed state write is retried. If their state were
      // reverted instead, they would be sent to the dead-letter topic a second time.
      else if (run.state === RecordState.ARCHIVING) this.#mustWrite = true;
      else {
        run.next = NO_CHANGE;
        this.#setDue(run, run.dueMs);
      }
    }
    this.#window.finish(({ isSent }) => isSent);
    this.#takeDue(now);
  }

  /** The ranges of records that still have to be written to the dead-letter topic. */
  get deadLetters(): DeadLetters[] {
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
      if (run.state === RecordState.ARCHIVING) run.next = RecordState.ARCHIVED;
    }
    this.#mustWrite = true;
  }

  /**
   * True while the delayed records are being restored after a leader change. The stored checkpoint does not list them,
   * so they must be found by reading the log.
   */
  get #isRestoring(): boolean {
    return this.#window.runs.some(({ checkpoint }) => checkpoint !== null);
  }

  #renew({ first, last }: Acknowledged, now: Moment): void {
    for (const run of this.#window.within(first, last)) {
      this.#setDue(run, now.monotonicMs + this.settings.lockMs);
    }
  }

  #change(run: Run, type: number): void {
    const { deliveryLimit, hasDeadLetters } = this.settings;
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
    const { backoffMs, maxBackoffMs } = this.settings;
    if (backoffMs === 0 || run.count === 0) return;
    const pauseMs = Math.min(backoffMs * 2 ** (run.count - 1), Math.max(backoffMs, maxBackoffMs));
    this.#setDue(run, now.monotonicMs + pauseMs);
  }

  #setDue(run: Run, dueMs: number): void {
    run.dueMs = dueMs;
    this.#nextDueMs = Math.min(this.#nextDueMs, dueMs);
  }

  /**
   * Makes delayed records deliverable once they are due. If the group orders records by key, the records must first be
   * read from the log again, because their keys are not kept in memory.
   */
  #takeDue(now: Moment): void {
    const window = this.#window;
    const { delays, ordersKeys } = this.settings;
    const wallMs = delays ? now.wallMs : Infinity;
    if (window.delayed.offsets.size === 0 || window.delayed.nextDueMs > wallMs || this.#isRestoring) return;
    const ready = window.runs.filter((run) => run.unit === null || isReady(run)).length;
    const room = hasWaiting(this.settings)
      ? Math.max(roomOf(window, this.settings), ready === 0 ? 1 : 0)
      : Infinity;
    for (let left = Math.min(READY_RUNS - ready, room, MAX_RUNS - window.runs.length); left > 0; left--) {
      const offset = window.delayed.takeDue(wallMs);
      if (offset === undefined) return;
      window.insert({ ...newRun(offset, offset), unit: ordersKeys ? null : { size: 1 } });
    }
  }
}
