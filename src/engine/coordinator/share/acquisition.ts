/**
 * Acquires the records of one partition for one ShareFetch (KIP-932, KIP-1206). The caller reads the log at
 * {@link Acquisition.nextOffset} and passes each batch to `offer`, until there is no next offset.
 *
 * Acquiring locks a record for the member and increments its delivery count, in memory only. The `Window` holds the
 * partition's unfinished records as runs (offset ranges in one state), and `Admission` adds newly read records to it. A
 * unit is a set of records that were first delivered together. Aborted and compacted offsets are finished without a
 * delivery.
 */

import { partitionPoint } from "../../../common/core/collections/lists.ts";
import type { Moment } from "../shard.ts";
import { Admission, hasUnreadRetries, type OfferedBatch, roomOf } from "./admission.ts";
import { hasWaiting, RecordState, type ShareSettings } from "./types.ts";
import { isReady, isUnread, type Run, type Unit, wasDelivered, type Window } from "./window.ts";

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

export interface AcquiredRange {
  readonly firstOffset: number;
  lastOffset: number;
  readonly deliveryCount: number;
}

/** The first offset at or after `from` that a fetch should read; null if the lock limit allows no more records. */
export function nextOffset(
  window: Window,
  settings: ShareSettings,
  { from, hasRoom } = { from: 0, hasRoom: roomOf(window, settings) > 0 },
): number | null {
  const readsGaps = hasRoom || !hasWaiting(settings);
  const onlyRetries = hasUnreadRetries(window, settings);
  for (let index = window.indexAt(from); index < window.runs.length; index++) {
    const run = window.runs[index]!;
    const isWanted = isUnread(run) ? readsGaps && (wasDelivered(run) || !onlyRetries) : isReady(run);
    if (isWanted) return Math.max(from, run.first);
  }
  return hasRoom && !onlyRetries ? window.endOffset : null;
}

export class Acquisition {
  readonly ranges: AcquiredRange[] = [];
  /** The number of acquired offsets. */
  count = 0;
  /** Whether {@link offer} may ask a batch for its records. */
  readonly needsRecords: boolean;
  readonly #window: Window;
  readonly #settings: ShareSettings;
  readonly #demand: Demand;
  readonly #budget: number;
  readonly #admission: Admission;
  /** The number of reads so far. */
  #reads = 0;
  /** The offset from which this fetch continues to look for records to acquire. */
  #position = 0;
  /**
   * The `Unit` (a set of records that are delivered together) from which this fetch last acquired records.
   * `#acquiredFromUnit` counts the records that this fetch has acquired from that `Unit`.
   */
  #unit: Unit | null = null;
  #acquiredFromUnit = 0;
  /**
   * The maximum number of records that this fetch may acquire from `#unit`. Normally Infinity. Records whose delivery
   * has failed repeatedly get a lower limit.
   */
  #throttle = Infinity;
  #isOver = false;

  constructor(window: Window, settings: ShareSettings, demand: Demand) {
    this.#window = window;
    this.#settings = settings;
    this.#demand = demand;
    this.needsRecords = settings.delays || settings.ordersKeys || window.isRestoring;
    this.#admission = new Admission(window, settings, demand.isStrict ? Infinity : demand.batchSize);
    const room = roomOf(window, settings);
    this.#budget = room > 0 ? Math.min(room, demand.maxRecords) : demand.maxRecords;
  }

  /** Whether this fetch has finished offsets that have nothing to deliver, such as compacted or aborted records. */
  get hasSkipped(): boolean {
    return this.#admission.hasSkipped;
  }

  /** The number of unfinished offsets whose records this fetch did not find in the log, as after a compaction. */
  get missing(): number {
    return this.#admission.missing;
  }

  /** Advances to the next offset to read and returns it; null when nothing more can be acquired. */
  nextOffset(): number | null {
    if (this.#isOver) return null;
    this.checkRoom();
    const { hasRoom } = this.#admission;
    const offset = nextOffset(this.#window, this.#settings, { from: this.#position, hasRoom });
    if (offset === null || (this.count >= this.#budget && !this.#continuesUnit(offset))) return null;
    this.#reads++;
    return this.#position = offset;
  }

  /** About how many records the next read should return. */
  get wanted(): number {
    const run = this.#window.runs[this.#window.indexAt(this.#position)];
    if (run !== undefined && run.unit !== null) return run.last - this.#position + 1;
    // Delayed and blocked records use up a read without being acquired, so each further read is larger.
    return Math.max(this.#budget - this.count, 4 ** Math.min(this.#reads - 1, 8));
  }

  /**
   * Rechecks the lock limit. Must be called after each log read, because other fetches may have acquired records
   * meanwhile.
   */
  checkRoom(): void {
    this.#admission.check();
  }

  /** Returns whether this fetch could still acquire records from a batch that begins at `offset`. */
  wants(offset: number): boolean {
    if (this.#isOver || (!this.#admission.hasRoom && offset >= this.#window.endOffset)) return false;
    return this.count < this.#budget || this.#continuesUnit(offset);
  }

  /** Processes the next batch of the log. Returns whether any of its records were acquired. */
  offer(batch: OfferedBatch, now: Moment): boolean {
    const { firstOffset, lastOffset } = batch;
    const before = this.count;
    // Marks offsets as finished if they have nothing to deliver: any gap that compaction left before this batch, and
    // the batch itself if it was aborted.
    this.#admission.missing += this.#skip(this.#position, firstOffset - 1);
    if (batch.isAborted) this.#skip(Math.max(this.#position, firstOffset), lastOffset);
    this.#position = lastOffset + 1;
    if (batch.isAborted) return false;
    const isOpen = this.count < this.#budget;
    if (isOpen) this.#admission.admit(batch, now.wallMs);
    const window = this.#window;
    for (let offset = firstOffset; offset <= lastOffset && !this.#isOver;) {
      const run = window.runs[window.indexAt(offset)];
      if (run === undefined || run.first > lastOffset) break;
      const first = Math.max(offset, run.first);
      const last = Math.min(lastOffset, run.last);
      offset = last + 1;
      if (!isReady(run) || !(isOpen || run.unit === this.#unit)) continue;
      const count = this.#acquire(run, first, last, now);
      // The member acknowledges an acquired offset without a record as a gap.
      if (batch.mayHaveGaps) this.#admission.missing += count - recordCountOf(batch, first, first + count);
    }
    return this.count > before;
  }

  #continuesUnit(offset: number): boolean {
    const run = this.#window.runs[this.#window.indexAt(offset)];
    return !this.#demand.isStrict && this.#unit !== null && run?.unit === this.#unit;
  }

  /** Finishes offsets that have nothing to deliver. Returns how many of them were unfinished. */
  #skip(first: number, last: number): number {
    if (first > last) return 0;
    const window = this.#window;
    window.cut(first);
    window.cut(last + 1);
    const isSkipped = (run: Run) =>
      run.first >= first && run.last <= last && run.state === RecordState.AVAILABLE;
    const known = window.count(isSkipped);
    window.finish(isSkipped);
    const unread = first <= window.endOffset ? Math.max(0, last + 1 - window.endOffset) : 0;
    window.endOffset += unread;
    this.#admission.hasSkipped = true;
    return known + unread;
  }

  /** Locks the offsets from `first` on, as far as the limits allow. Returns their number. */
  #acquire(ready: Run, first: number, last: number, now: Moment): number {
    const most = Math.min(last - first + 1, this.#allowance(ready));
    if (most <= 0) {
      this.#isOver = true;
      return 0;
    }
    const run = this.#window.within(first, first + most - 1)[0]!;
    run.state = RecordState.ACQUIRED;
    run.member = this.#demand.member;
    run.dueMs = now.monotonicMs + this.#settings.lockMs;
    run.retryAtMs = -1;
    const deliveryCount = ++run.count;
    const before = this.ranges.at(-1);
    const isSameUnit = run.unit === this.#unit;
    if (isSameUnit && before?.lastOffset === first - 1 && before.deliveryCount === deliveryCount) {
      before.lastOffset = run.last;
    } else this.ranges.push({ firstOffset: first, lastOffset: run.last, deliveryCount });
    this.count += most;
    this.#acquiredFromUnit = (isSameUnit ? this.#acquiredFromUnit : 0) + most;
    this.#unit = run.unit;
    this.#isOver = this.#acquiredFromUnit >= this.#throttle ||
      (this.#demand.isStrict && this.count >= this.#budget);
    this.#window.join(run);
    return most;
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
    return Math.min(left, this.#throttle - (isSameUnit ? this.#acquiredFromUnit : 0));
  }
}

/** The number of records that a batch has from offset `first` up to, but not including, `end`. */
function recordCountOf(batch: OfferedBatch, first: number, end: number): number {
  const records = batch.records();
  const indexOf = (offset: number) => partitionPoint(records.length, (at) => records[at]!.offset < offset);
  return indexOf(end) - indexOf(first);
}
