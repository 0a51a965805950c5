/**
 * Adds records to the window of a share partition, and enforces the window's size limits. The window is the leader's
 * in-memory set of unfinished records, kept as runs (offset ranges in one state). Records come from the log during a
 * ShareFetch, or from the heap of delayed records when they are due.
 *
 * A record becomes ready for delivery, delayed until its due time, or blocked behind an unfinished record with the same
 * key. A run without a `unit` (the set of records that are delivered together) has not been read from the log yet.
 *
 * The stored state of a share partition must fit into one log record of 1 MB, and a range takes 20 bytes. Each record
 * of a run may become a range of its own, so the limits count records.
 */

import { assert } from "../../../common/core/assert.ts";
import { partitionPoint } from "../../../common/core/collections/lists.ts";
import { isDueBefore } from "./delayed_records.ts";
import { hasWaiting, RecordState, type ShareSettings } from "./types.ts";
import {
  isReady,
  isUnread,
  newRun,
  type Run,
  sizeOf,
  type Unit,
  wasDelivered,
  type Window,
} from "./window.ts";

export interface OfferedBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Whether the batch belongs to an aborted transaction that the group must not see. */
  readonly isAborted: boolean;
  /** Whether compaction may have removed records from the batch. */
  readonly mayHaveGaps: boolean;
  /**
   * The batch's records, by offset. Called only if it may have gaps, a checkpoint is being restored, or the group uses
   * delays or ordering by key.
   */
  records(): readonly OfferedRecord[];
}

export interface OfferedRecord {
  readonly offset: number;
  /** A hash of the record's key, of 32 bits and never 0; null if the record has no key. */
  readonly key: number | null;
  /** The wall-clock time before which the record must not be delivered; -1 if it has none. */
  readonly dueMs: number;
}

/** The maximum of the records in runs plus the ranges of blocked records. */
const MAX_TRACKED = 45_000;
const MAX_BLOCKED_RANGES = 40_000;
/** The maximum number of delayed and blocked records. That many delayed records use about 250 MB of memory. */
const MAX_WAITING = 20_000_000;
/**
 * In a group whose records can wait, no record is admitted while the window has this many runs, because each request
 * visits all of them.
 */
export const MAX_RUNS = 10_000;
/** Under the lock limit, a read admits at least this many records, so that small batches stay whole. */
const MIN_ADMITTED = 1_000;
/** The maximum number of records that a read admits for a group with Kafka's lock limit. */
const MAX_ADMITTED = 25_000;
/** Due records stay in the heap, where they use less memory, while this many runs are ready for delivery. */
const READY_RUNS = 500;

/** Counts what the limits apply to. */
function usageOf(window: Window) {
  const usage = { runs: 0, records: 0, held: 0, readyRuns: 0 };
  for (const run of window.runs) {
    if (run.unit === null) continue;
    const ready = isReady(run);
    usage.runs++;
    // A range with a time for its retry is larger, and counts twice.
    usage.records += sizeOf(run) + (run.retryAtMs < 0 ? 0 : 1);
    if (ready) usage.readyRuns++;
    if (ready || run.state === RecordState.ACQUIRED) usage.held += sizeOf(run);
  }
  return usage;
}

/** Whether the window can take another record, if its runs have `records`. */
function hasSpace(window: Window, records: number): boolean {
  const { rangeCount } = window.keys;
  return records + rangeCount < MAX_TRACKED && rangeCount < MAX_BLOCKED_RANGES &&
    window.waitingCount < MAX_WAITING;
}

/**
 * Returns how many more records may be locked under the group's lock limit.
 *
 * By default, as in Kafka, every offset from the start offset to the last read offset counts toward the limit, even if
 * it is acknowledged. In a group whose records can wait, a record counts only while it is locked or ready for delivery.
 */
export function roomOf(window: Window, settings: ShareSettings, known?: ReturnType<typeof usageOf>): number {
  if (!hasWaiting(settings)) return settings.maxLocks - (window.endOffset - window.startOffset);
  const { runs, records, held } = known ?? usageOf(window);
  return runs < MAX_RUNS && hasSpace(window, records) ? settings.maxLocks - held : 0;
}

/**
 * Whether a new leader has yet to read records that were delivered before. It reads them first, so that they stay first
 * in the order of their keys. Otherwise an older record that has become due meanwhile would run between two deliveries
 * of such a record.
 */
export function hasUnreadRetries({ runs }: Window, { delays, ordersKeys }: ShareSettings): boolean {
  return delays && ordersKeys && runs.some((run) => wasDelivered(run) && isUnread(run));
}

/** Moves the records that are due from the heap into the window, in the order of their due times. */
export function admitDue(window: Window, settings: ShareSettings, wallMs: number): void {
  const { delayed, keys } = window;
  const dueMs = settings.delays ? wallMs : Infinity;
  if (delayed.nextDueMs === Infinity || delayed.nextDueMs > dueMs || window.isRestoring) return;
  const usage = usageOf(window);
  const room = hasWaiting(settings) ? settings.maxLocks - usage.held : Infinity;
  let left = Math.min(READY_RUNS - usage.readyRuns, room, MAX_RUNS - usage.runs);
  // An unread run is a stored range too.
  for (let records = usage.records + window.runs.length - usage.runs; left > 0;) {
    const due = records + keys.rangeCount < MAX_TRACKED ? delayed.takeDue(dueMs) : undefined;
    if (due === undefined) return;
    const key = settings.ordersKeys ? due.key : null;
    if (key !== null && !keys.add(key, { offset: due.offset, count: 0 })) continue;
    window.insert({ ...newRun(due.offset, due.offset), unit: { size: 1 }, key });
    records++;
    left--;
  }
}

/** Admits the records that one fetch reads from the log. */
export class Admission {
  /**
   * False once a limit was reached. It stays false even if locks are released later. Otherwise the fetch could skip some
   * records and admit later ones, which would break the ordering by key.
   */
  hasRoom = true;
  /** Whether offsets without a record were finished, such as those that compaction has removed. */
  hasSkipped = false;
  /** The number of unfinished offsets whose records were missing from the log. */
  missing = 0;
  readonly #window: Window;
  readonly #settings: ShareSettings;
  /** The size from which a unit takes no further batch. */
  readonly #unitSize: number;
  /** Whether this fetch admits only records that were delivered before. */
  readonly #onlyRetries: boolean;
  /** How many more records may become ready until the next {@link check}. */
  #left = 0;
  /** The number of records in the window's runs. */
  #records = 0;
  /** The unit that was created last. The next batch may extend it. */
  #open: { readonly unit: Unit; readonly count: number; last: number } | null = null;

  constructor(window: Window, settings: ShareSettings, unitSize: number) {
    this.#window = window;
    this.#settings = settings;
    this.#unitSize = unitSize;
    this.#onlyRetries = hasUnreadRetries(window, settings);
  }

  /** Reads the limits again. Other fetches may have used the room since the last call. */
  check(): void {
    const usage = hasWaiting(this.#settings) ? usageOf(this.#window) : undefined;
    const room = roomOf(this.#window, this.#settings, usage);
    // A fetch that has passed over records to read the retries leaves all others to the next fetch.
    this.hasRoom &&= room > 0 && (!this.#onlyRetries || hasUnreadRetries(this.#window, this.#settings));
    this.#records = usage?.records ?? 0;
    this.#left = usage === undefined
      ? MAX_ADMITTED
      : Math.min(Math.max(room, MIN_ADMITTED), MAX_TRACKED - usage.records - this.#window.keys.rangeCount);
  }

  /** Makes the unread records of a batch ready, delayed or blocked. Those beyond a limit stay unread. */
  admit(batch: OfferedBatch, wallMs: number): void {
    const window = this.#window;
    const { delays, ordersKeys } = this.#settings;
    const waits = hasWaiting(this.#settings);
    const { firstOffset, lastOffset } = batch;
    const admitted = (run: Run, isNew: boolean) => {
      if (!isUnread(run) || (!this.hasRoom && (waits || isNew))) return [run];
      if (this.#onlyRetries && !wasDelivered(run)) return [run];
      return delays || ordersKeys || run.checkpoint !== null
        ? this.#sort(run, batch, { wallMs, isNew })
        : this.#admitUninspected(run);
    };
    const before = window.within(firstOffset, lastOffset);
    const after = before.some(isUnread) ? before.flatMap((run) => admitted(run, false)) : before;
    if (after !== before) window.replace(before, after);
    if (firstOffset > window.endOffset || lastOffset < window.endOffset) return;
    const added = admitted(newRun(window.endOffset, lastOffset), true);
    window.endOffset = added.at(-1)?.unit === null ? added.pop()!.first : lastOffset + 1;
    for (const run of added) window.runs.push(run);
    assert(
      added.length === 0 || this.#records <= MAX_TRACKED,
      "the state of a share partition fits into a record",
    );
  }

  /** Makes the records of `run` ready without looking at them. */
  #admitUninspected(run: Run): Run[] {
    const count = Math.min(sizeOf(run), this.#left);
    const rest = count < sizeOf(run) ? [this.#stopAt(run, run.first + count)] : [];
    if (count === 0) return rest;
    this.#left -= count;
    this.#records += count;
    const taken = { ...run, last: run.first + count - 1 };
    return [{ ...taken, unit: this.#unitFor(taken) }, ...rest];
  }

  /** Returns the unit for newly read records. Consecutive batches share a unit until it is large enough. */
  #unitFor(run: Run): Unit {
    const open = this.#open;
    const extend = open !== null && open.last + 1 === run.first && open.count === run.count &&
      open.unit.size < this.#unitSize && !this.#window.early.has(run.first) &&
      !this.#window.early.has(open.last);
    const next = this.#open = extend ? open : { unit: { size: 0 }, count: run.count, last: 0 };
    next.unit.size += sizeOf(run);
    next.last = run.last;
    return next.unit;
  }

  /** Classifies each record of `run` as delayed, blocked or ready. Returns the runs that replace `run`. */
  #sort(
    run: Run,
    batch: OfferedBatch,
    { wallMs, isNew }: { readonly wallMs: number; readonly isNew: boolean },
  ): Run[] {
    const window = this.#window;
    const { delayed, keys, early } = window;
    const { delays, ordersKeys } = this.#settings;
    const { checkpoint, count } = run;
    const records = batch.records();
    const runs: Run[] = [];
    let next = run.first;
    for (
      let at = partitionPoint(records.length, (at) => records[at]!.offset < run.first);
      at < records.length;
      at++
    ) {
      const { offset, dueMs, key: hash } = records[at]!;
      if (offset > run.last) break;
      this.hasSkipped ||= offset > next && checkpoint === null;
      this.missing += offset - next;
      next = offset + 1;
      if (isFinishedBy(run, records[at]!)) continue;
      const key = ordersKeys ? hash : null;
      // Delayed records must be delivered in order of due time, because the saved state holds only the earliest pending
      // due time. So even a record that is due must wait if a record with an earlier due time is still waiting.
      const isAhead = delays && (dueMs > wallMs || checkpoint !== null ||
        isDueBefore(delayed.nextDueMs, delayed.nextOffset, dueMs, offset));
      const isDelayed = isAhead && !wasDelivered(run) && !early.has(offset);
      // The heap may hold a record of this key that is due, and comes first.
      const mustFollow = isNew && key !== null && !isDelayed && delayed.nextDueMs <= wallMs;
      if (mustFollow || this.#left <= 0 || !hasSpace(window, this.#records)) {
        return [...runs, this.#stopAt(run, offset)];
      }
      if (isDelayed) {
        delayed.add(dueMs, offset, key);
        continue;
      }
      if (isAhead) early.set(offset, dueMs);
      if (key !== null && !keys.add(key, { offset, count })) continue;
      this.#left--;
      this.#records++;
      const before = runs.at(-1);
      if (
        key === null && before?.key === null && before.last + 1 === offset && !isAhead &&
        !early.has(before.last)
      ) {
        before.last++;
        before.unit!.size++;
      } else runs.push({ ...run, first: offset, last: offset, unit: { size: 1 }, key, checkpoint: null });
    }
    this.hasSkipped ||= next <= run.last && checkpoint === null;
    if (batch.mayHaveGaps) this.missing += run.last + 1 - next;
    return runs;
  }

  /** Ends the admission, and returns the part of `run` that stays unread. */
  #stopAt(run: Run, first: number): Run {
    this.hasRoom = false;
    return { ...run, first };
  }
}

/** Whether the checkpoint from which an unread run was restored says that a record of it is finished. */
export function isFinishedBy({ checkpoint }: Run, { offset, dueMs }: OfferedRecord): boolean {
  return checkpoint !== null && isDueBefore(dueMs, offset, checkpoint.dueMs, checkpoint.dueOffset);
}
