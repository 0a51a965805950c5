/**
 * Tracks the unfinished records of a share partition, in the memory of its leader. A record is finished when it is
 * acknowledged or archived. Each unfinished offset below `endOffset` is kept in one of three places:
 * - a `Run`, which is a range of records in the same state
 * - the set of delayed records
 * - the set of records that wait for an earlier record with the same key
 *
 * All other offsets below `endOffset` are finished and use no memory.
 */

import { partitionPoint, replaceRange } from "../../../common/core/collections/lists.ts";
import { DelayedRecords } from "./delayed_records.ts";
import { KeyOrder } from "./key_order.ts";
import { type Checkpoint, RecordState } from "./types.ts";
import { assert } from "../../../common/core/assert.ts";

/**
 * A group of records that were acquired together for their first delivery. They are also redelivered together, until
 * their delivery has failed too often.
 */
export interface Unit {
  size: number;
}

export const NO_CHANGE = -1;

/** Consecutive records in the same state. */
export interface Run {
  first: number;
  last: number;
  /** The delivery state (`RecordState`) that all records in this range share: AVAILABLE, ACQUIRED or ARCHIVING. */
  state: number;
  /** How many times each record in this range has been delivered. */
  count: number;
  /** The id of the group member that holds the acquisition lock on these records; empty if they are not locked. */
  member: string;
  /**
   * The time at which the lock expires or the back-off ends, on the monotonic clock. It is 0 if there is no lock and no
   * back-off.
   */
  dueMs: number;
  /**
   * The group that these records belong to: all records that were acquired together for their first delivery. Null
   * until the records have been read from the log.
   */
  unit: Unit | null;
  /**
   * With ordering by key, the hash of the key of this run's single record. Later records with the same key wait until
   * this record is finished. Null if the run blocks no key.
   */
  key: number | null;
  /**
   * The pending `RecordState` of these records, or {@link NO_CHANGE}. It takes effect once the share coordinator has
   * stored it.
   */
  next: number;
  /** Whether the pending change (`next`) is part of the write that is in flight to the share coordinator. */
  isSent: boolean;
  /** Whether the last delivery was released or rejected. */
  hasFailed: boolean;
  /**
   * Whether a worker rejected the record; `reason` says why. Both fields are used if the record goes to the dead-letter
   * topic.
   */
  isRejected: boolean;
  reason: string | null;
  /** The wall-clock time of the next delivery, after a back-off or as a worker or an operator chose; -1 for none. */
  retryAtMs: number;
  /**
   * The `Checkpoint` (a compact form of stored state) from which this range was restored, if any. Each record in such a
   * range is either finished or delayed. The broker must read the record's due time from the log to find out which.
   */
  checkpoint: Checkpoint | null;
}

/** Creates a range of available records that have not been read from the log yet. */
export function newRun(first: number, last: number, count = 0): Run {
  return {
    first,
    last,
    state: RecordState.AVAILABLE,
    count,
    member: "",
    dueMs: 0,
    unit: null,
    key: null,
    next: NO_CHANGE,
    isSent: false,
    hasFailed: false,
    isRejected: false,
    reason: null,
    retryAtMs: -1,
    checkpoint: null,
  };
}

export function sizeOf({ first, last }: Run): number {
  return last - first + 1;
}

/** Returns true if a share fetch may acquire this range of records now. */
export function isReady({ state, dueMs, unit, next }: Run): boolean {
  return state === RecordState.AVAILABLE && dueMs === 0 && unit !== null && next === NO_CHANGE;
}

/** Returns true if a fetch must read this range from the log to learn what its records wait for. */
export function isUnread({ unit, next }: Run): boolean {
  return unit === null && next === NO_CHANGE;
}

/** Whether a worker has had these records. One that was postponed at its first delivery has no delivery count. */
export function wasDelivered({ count, retryAtMs }: Run): boolean {
  return count > 0 || retryAtMs > 0;
}

export class Window {
  /** The ranges of unfinished records, sorted by offset. */
  runs: Run[] = [];
  readonly delayed = new DelayedRecords();
  readonly keys = new KeyOrder();
  /**
   * The records that were cancelled or delivered ahead of the normal order: offset to due time, or to Infinity if that
   * is unknown or the record was blocked. A checkpoint must list them, because it would otherwise count them among the
   * waiting records. Each is alone in its run.
   */
  readonly early = new Map<number, number>();
  /** The end of the tracked offsets. All records from here on are unread; runs below it may be unread too. */
  endOffset: number;

  constructor(endOffset: number) {
    this.endOffset = endOffset;
  }

  /** The lowest offset that the share group has not finished processing. */
  get startOffset(): number {
    const firstRun = this.runs[0]?.first ?? this.endOffset;
    return Math.min(firstRun, this.delayed.offsets.first, this.keys.offsets.first);
  }

  /** The number of records that wait, either for a delay to end or for an earlier record with the same key. */
  get waitingCount(): number {
    return this.delayed.offsets.size + this.keys.offsets.size;
  }

  /**
   * True while the delayed records are being restored after a leader change. The stored checkpoint does not list them,
   * so they must be found by reading the log.
   */
  get isRestoring(): boolean {
    return this.runs.some(({ checkpoint }) => checkpoint !== null);
  }

  /**
   * Forgets the early records that are below the start offset, or whose due time has passed and precedes that of every
   * delayed record.
   */
  forgetEarly(wallMs: number): void {
    if (this.early.size === 0) return;
    const { startOffset, early } = this;
    const passedMs = this.isRestoring ? -Infinity : Math.min(wallMs, this.delayed.nextDueMs);
    for (const [offset, dueMs] of early) if (offset < startOffset || dueMs < passedMs) early.delete(offset);
  }

  /** Counts the records in all ranges for which `test` returns true. */
  count(test: (run: Run) => boolean): number {
    let count = 0;
    for (const run of this.runs) if (test(run)) count += sizeOf(run);
    return count;
  }

  /** Returns the index in `runs` of the first record range that ends at or after `offset`. */
  indexAt(offset: number): number {
    const { runs } = this;
    return partitionPoint(runs.length, (index) => runs[index]!.last < offset);
  }

  runAt(offset: number): Run | undefined {
    const run = this.runs[this.indexAt(offset)];
    return run !== undefined && run.first <= offset ? run : undefined;
  }

  /**
   * Splits the run that contains `offset`, so that a run begins at `offset`. Returns the index of the first run at or
   * after `offset`.
   */
  cut(offset: number): number {
    const index = this.indexAt(offset);
    const run = this.runs[index];
    if (run === undefined || run.first >= offset) return index;
    this.runs.splice(index + 1, 0, { ...run, first: offset });
    run.last = offset - 1;
    return index + 1;
  }

  /** Returns the runs that cover the offsets `first` to `last`, splitting any run that crosses either end. */
  within(first: number, last: number): Run[] {
    const from = this.cut(first);
    return this.runs.slice(from, this.cut(last + 1));
  }

  /** Replaces the consecutive runs `before`, which must not be empty. */
  replace(before: readonly Run[], after: readonly Run[]): void {
    const index = this.indexAt(before[0]!.first);
    assert(this.runs[index] === before[0], "only runs of the window are replaced");
    this.runs = replaceRange(this.runs, [index, index + before.length], after);
  }

  insert(run: Run): void {
    const index = this.indexAt(run.first);
    assert(
      run.last < (this.runs[index]?.first ?? Infinity),
      "each record of a share partition has one state",
    );
    this.runs.splice(index, 0, run);
  }

  /** Joins a run with the one before it, if they differ only in their offsets. */
  join(run: Run): void {
    const index = this.indexAt(run.first);
    const before = this.runs[index - 1];
    if (before === undefined || !canMerge(before, run)) return;
    before.last = run.last;
    this.runs.splice(index, 1);
  }

  /** Removes the runs that pass `test`. For each key of a removed run, unblocks the next record with that key. */
  finish(test: (run: Run) => boolean): void {
    const kept: Run[] = [];
    const keys: number[] = [];
    for (const run of this.runs) {
      const before = kept.at(-1);
      if (test(run)) {
        if (run.key !== null) keys.push(run.key);
      } else if (before !== undefined && canMerge(before, run)) before.last = run.last;
      else kept.push(run);
    }
    this.runs = kept;
    for (const key of keys) {
      const next = this.keys.finish(key);
      if (next !== undefined) {
        this.insert({ ...newRun(next.offset, next.offset, next.count), unit: { size: 1 }, key });
      }
    }
  }
}

function canMerge(one: Run, next: Run): boolean {
  return one.last + 1 === next.first && one.unit === next.unit && one.unit !== null &&
    one.state === next.state &&
    one.count === next.count && one.member === next.member && one.dueMs === next.dueMs &&
    one.reason === next.reason && one.retryAtMs === next.retryAtMs &&
    one.next === NO_CHANGE && next.next === NO_CHANGE && one.state !== RecordState.ARCHIVING;
}
