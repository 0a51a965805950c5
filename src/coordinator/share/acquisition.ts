/**
 * Acquires the records of one partition for one ShareFetch (KIP-932, KIP-1206). The caller reads the log at
 * {@link Acquisition.nextOffset} and passes each batch to `offer`, until there is no next offset.
 */

import type { Moment } from "../shard.ts";
import { isDueBefore } from "./delayed_records.ts";
import { hasWaiting, RecordState, type ShareSettings } from "./types.ts";
import { isReady, newRun, type Run, sizeOf, type Unit, type Window } from "./window.ts";

/** The member that sent a ShareFetch request, and the request's limits. */
export interface Demand {
  readonly member: string;
  readonly maxRecords: number;
  /**
   * The preferred number of records in one acquired range. A range is extended to the end of its last record batch, so
   * it may be larger.
   */
  readonly batchSize: number;
  /**
   * True in acquire mode `record_limit`, in which `maxRecords` is an exact limit. In other modes, the limit is rounded
   * up to the end of a batch.
   */
  readonly isStrict: boolean;
}

export interface OfferedBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Whether the batch belongs to an aborted transaction that the group must not see. */
  readonly isAborted: boolean;
  /** Decodes the batch's records. Called only for groups that use delayed delivery or ordering by key. */
  records(): readonly OfferedRecord[];
}

export interface OfferedRecord {
  readonly offset: number;
  /** A hash of the record's key; null if the record has no key. */
  readonly key: number | null;
  /** The wall-clock time before which the record must not be delivered; -1 if it has none. */
  readonly dueMs: number;
}

export interface AcquiredRange {
  readonly firstOffset: number;
  lastOffset: number;
  readonly deliveryCount: number;
}

/**
 * The maximum number of unacknowledged offset ranges per share partition.
 *
 * The whole state of a share partition must fit into one log record. Together with `MAX_BLOCKED`, this limit keeps that
 * record below 800 KB.
 */
export const MAX_RUNS = 10_000;
const MAX_BLOCKED = 40_000;
/** The maximum number of delayed records tracked per share partition. That many use about 250 MB of memory. */
const MAX_DELAYED = 20_000_000;

/**
 * Returns how many more records may be locked under the group's lock limit.
 *
 * By default, as in Kafka, every offset from the start offset to the last read offset counts toward the limit, even if
 * it is acknowledged. If the group uses delays, back-off or ordering by key, a record counts only while it is locked or
 * ready for delivery.
 */
export function roomOf(window: Window, settings: ShareSettings): number {
  if (!hasWaiting(settings)) return settings.maxLocks - (window.endOffset - window.startOffset);
  let [held, runs] = [0, 0];
  for (const run of window.runs) {
    if (run.unit === null) continue;
    runs++;
    if (run.state !== RecordState.AVAILABLE || run.dueMs === 0) held += sizeOf(run);
  }
  return runs < MAX_RUNS && hasMemory(window) ? settings.maxLocks - held : 0;
}

function hasMemory({ keys, delayed }: Window): boolean {
  return keys.offsets.size < MAX_BLOCKED && delayed.offsets.size < MAX_DELAYED;
}

/** The first offset at or after `from` that a fetch should read; null if the lock limit allows no more records. */
export function nextOffset(
  window: Window,
  settings: ShareSettings,
  { from, hasRoom } = { from: 0, hasRoom: roomOf(window, settings) > 0 },
): number | null {
  const readsGaps = hasRoom || !hasWaiting(settings);
  for (let index = window.indexAt(from); index < window.runs.length; index++) {
    const run = window.runs[index]!;
    if (run.unit === null ? readsGaps : isReady(run)) return Math.max(from, run.first);
  }
  return hasRoom ? window.endOffset : null;
}

export class Acquisition {
  readonly ranges: AcquiredRange[] = [];
  /** The number of acquired offsets. */
  count = 0;
  /**
   * Whether this fetch has skipped offsets that have nothing to deliver, such as compacted or aborted records. Skipped
   * offsets are marked as finished.
   */
  hasSkipped = false;
  readonly #window: Window;
  readonly #settings: ShareSettings;
  readonly #demand: Demand;
  readonly #budget: number;
  /**
   * False if this fetch has reached the group's limit on locked records. It stays false even if locks are released
   * later. Otherwise the fetch could skip some records and acquire later ones, which would break the ordering by key.
   */
  #hasRoom = true;
  /** The offset from which this fetch continues to look for records to acquire. */
  #position = 0;
  /**
   * The `Unit` (a set of records that are delivered together) from which this fetch last acquired records. `#ofUnit`
   * counts the records that this fetch has acquired from that `Unit`.
   */
  #unit: Unit | null = null;
  #ofUnit = 0;
  /**
   * The maximum number of records that this fetch may acquire from `#unit`. Normally Infinity. Records whose delivery
   * has failed repeatedly get a lower limit.
   */
  #throttle = Infinity;
  /**
   * The most recently created `Unit` (a group of records that are delivered together). The next batch may extend it.
   */
  #open: { readonly unit: Unit; readonly count: number; last: number } | null = null;
  #isOver = false;

  constructor(window: Window, settings: ShareSettings, demand: Demand) {
    this.#window = window;
    this.#settings = settings;
    this.#demand = demand;
    const room = roomOf(window, settings);
    this.#budget = room > 0 ? Math.min(room, demand.maxRecords) : demand.maxRecords;
  }

  /** Where to read next; null when nothing more can be acquired. */
  nextOffset(): number | null {
    if (this.#isOver) return null;
    this.checkRoom();
    const offset = nextOffset(this.#window, this.#settings, { from: this.#position, hasRoom: this.#hasRoom });
    if (offset === null || (this.count >= this.#budget && !this.#continuesUnit(offset))) return null;
    return this.#position = offset;
  }

  /** About how many records the next read should return. */
  get wanted(): number {
    const run = this.#window.runs[this.#window.indexAt(this.#position)];
    if (run !== undefined && run.unit !== null) return run.last - this.#position + 1;
    const opens = this.#settings.delays || this.#settings.ordersKeys;
    return Math.max(this.#budget - this.count, opens ? this.#settings.maxLocks : 1);
  }

  /**
   * Rechecks the lock limit. Must be called after each log read, because other fetches may have acquired records
   * meanwhile.
   */
  checkRoom(): void {
    this.#hasRoom &&= roomOf(this.#window, this.#settings) > 0;
  }

  /** Returns whether this fetch could still acquire records from a batch that begins at `offset`. */
  wants(offset: number): boolean {
    if (this.#isOver || (!this.#hasRoom && offset >= this.#window.endOffset)) return false;
    return this.count < this.#budget || this.#continuesUnit(offset);
  }

  /** Processes the next batch of the log. Returns whether any of its records were acquired. */
  offer(batch: OfferedBatch, now: Moment): boolean {
    const { firstOffset, lastOffset } = batch;
    const before = this.count;
    // Marks offsets as finished if they have nothing to deliver: any gap that compaction left before this batch, and
    // the batch itself if it was aborted.
    this.#skip(this.#position, batch.isAborted ? lastOffset : firstOffset - 1);
    this.#position = lastOffset + 1;
    if (batch.isAborted) return false;
    const isOpen = this.count < this.#budget;
    if (isOpen) this.#admit(batch, now);
    const window = this.#window;
    for (let offset = firstOffset; offset <= lastOffset && !this.#isOver;) {
      const run = window.runs[window.indexAt(offset)];
      if (run === undefined || run.first > lastOffset) break;
      const first = Math.max(offset, run.first);
      const last = Math.min(lastOffset, run.last);
      offset = last + 1;
      if (isReady(run) && (isOpen || run.unit === this.#unit)) this.#acquire(run, first, last, now);
    }
    return this.count > before;
  }

  #continuesUnit(offset: number): boolean {
    const run = this.#window.runs[this.#window.indexAt(offset)];
    return !this.#demand.isStrict && this.#unit !== null && run?.unit === this.#unit;
  }

  #skip(first: number, last: number): void {
    if (first > last) return;
    const window = this.#window;
    window.cut(first);
    window.cut(last + 1);
    window.finish((run) => run.first >= first && run.last <= last && run.state === RecordState.AVAILABLE);
    if (first <= window.endOffset) window.endOffset = Math.max(window.endOffset, last + 1);
    this.hasSkipped = true;
  }

  /**
   * Makes the newly read records of a batch available for delivery, unless they are delayed or blocked by their key.
   */
  #admit(batch: OfferedBatch, now: Moment): void {
    const window = this.#window;
    const { delays, ordersKeys } = this.#settings;
    const hasRoom = this.#hasRoom &&= hasMemory(window);
    if (!hasRoom && hasWaiting(this.#settings)) return;
    if (hasRoom && batch.lastOffset >= window.endOffset && batch.firstOffset <= window.endOffset) {
      window.runs.push(newRun(window.endOffset, batch.lastOffset));
      window.endOffset = batch.lastOffset + 1;
    }
    let records: readonly OfferedRecord[] | undefined;
    for (const run of window.within(batch.firstOffset, batch.lastOffset)) {
      if (run.unit !== null) continue;
      if (!delays && !ordersKeys && run.checkpoint === null) run.unit = this.#unitFor(run);
      else window.replace(run, this.#sort(run, records ??= batch.records(), now));
    }
  }

  /**
   * Returns the `Unit` for newly read records. A `Unit` is a set of records that are delivered together. Consecutive
   * batches share one `Unit` until it has `batchSize` records.
   */
  #unitFor(run: Run): Unit {
    const { isStrict, batchSize } = this.#demand;
    const open = this.#open;
    const extend = open !== null && open.last + 1 === run.first && open.count === run.count &&
      (isStrict || open.unit.size < batchSize);
    const next = this.#open = extend ? open : { unit: { size: 0 }, count: run.count, last: 0 };
    next.unit.size += sizeOf(run);
    next.last = run.last;
    return next.unit;
  }

  /**
   * Classifies each record in the offset range `run`: delayed, blocked by an earlier record with the same key, or
   * available. Returns the offset ranges of the available records.
   */
  #sort(run: Run, records: readonly OfferedRecord[], { wallMs }: Moment): Run[] {
    const { delayed, keys } = this.#window;
    const { delays, ordersKeys } = this.#settings;
    const { checkpoint, count } = run;
    const available: Run[] = [];
    let kept = 0;
    for (const { offset, dueMs, key: hash } of records) {
      if (offset < run.first || offset > run.last) continue;
      if (checkpoint !== null && isDueBefore(dueMs, offset, checkpoint.dueMs, checkpoint.dueOffset)) continue;
      kept++;
      // Delayed records must be delivered in order of due time, because the saved state holds only the earliest pending
      // due time. So even a record that is due must wait if a record with an earlier due time is still waiting.
      const waits = dueMs > wallMs || checkpoint !== null ||
        isDueBefore(delayed.nextDueMs, delayed.nextOffset, dueMs, offset);
      if (delays && count === 0 && waits) {
        delayed.add(dueMs, offset);
        continue;
      }
      const key = ordersKeys ? hash : null;
      if (key !== null && !keys.add(key, { offset, count })) continue;
      const before = available.at(-1);
      if (key === null && before?.key === null && before.last + 1 === offset) {
        before.last++;
        before.unit!.size++;
      } else {
        available.push({
          ...run,
          first: offset,
          last: offset,
          unit: { size: 1 },
          key,
          checkpoint: null,
        });
      }
    }
    this.hasSkipped ||= kept < sizeOf(run) && checkpoint === null;
    return available;
  }

  #acquire(ready: Run, first: number, last: number, now: Moment): void {
    const most = Math.min(last - first + 1, this.#allowance(ready));
    if (most <= 0) return void (this.#isOver = true);
    const run = this.#window.within(first, first + most - 1)[0]!;
    run.state = RecordState.ACQUIRED;
    run.member = this.#demand.member;
    run.dueMs = now.monotonicMs + this.#settings.lockMs;
    run.reason = null;
    const deliveryCount = ++run.count;
    const before = this.ranges.at(-1);
    const isSameUnit = run.unit === this.#unit;
    if (isSameUnit && before?.lastOffset === first - 1 && before.deliveryCount === deliveryCount) {
      before.lastOffset = run.last;
    } else this.ranges.push({ firstOffset: first, lastOffset: run.last, deliveryCount });
    this.count += most;
    this.#ofUnit = (isSameUnit ? this.#ofUnit : 0) + most;
    this.#unit = run.unit;
    this.#isOver = this.#ofUnit >= this.#throttle || (this.#demand.isStrict && this.count >= this.#budget);
    this.#window.join(run);
  }

  /**
   * Returns how many records of a range may be acquired.
   *
   * One record that crashes its consumer makes all records of the same fetch fail. To isolate such a record, each
   * further attempt delivers fewer records together. The last attempt delivers each record alone.
   */
  #allowance({ unit, count }: Run): number {
    const { deliveryLimit } = this.#settings;
    const isSameUnit = unit === this.#unit;
    const throttledFrom = Math.max(2, Math.ceil(deliveryLimit / 2));
    const isThrottled = count >= throttledFrom;
    if (!isSameUnit && this.count > 0 && (isThrottled || this.#throttle < Infinity)) return 0;
    if (deliveryLimit > 2 && count >= deliveryLimit - 1) this.#throttle = 1;
    else if (isThrottled && this.#throttle === Infinity) {
      this.#throttle = Math.max(1, unit!.size >> (count - throttledFrom + 1));
    }
    const left = this.#demand.isStrict ? this.#budget - this.count : Infinity;
    return Math.min(left, this.#throttle - (isSameUnit ? this.#ofUnit : 0));
  }
}
