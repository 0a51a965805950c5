/** The steps of aggregates over time windows, sessions and sliding windows. */

import { UsageError } from "../../common/core/errors.ts";
import type { SessionWindows, SlidingWindows, TimeWindows } from "../dsl/groups/windows.ts";
import type { MakeStep, Step } from "../graph/node.ts";
import type { Header } from "../../common/serdes/serde.ts";
import { unshared } from "../../common/serdes/values.ts";
import type { Timed } from "../stores/rows/cell.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { TimeRow, TimeStore } from "../stores/time_store.ts";
import type { OperatorTime } from "../task/operator_time.ts";
import { EMPTY_SLIDING, NULL_KEY, SPLIT_SESSION } from "../task/record_problems.ts";
import type { TaskParts } from "../task/task_parts.ts";
import { adderOf, type Aggregation, checkedAggregate, copiesOf } from "./aggregates.ts";
import { keyTypeIn, withKeyType } from "./key_types.ts";

// Code that all windowed aggregates share. It opens the window store, tracks stream time, and emits the results of
// closed windows.

export interface WindowState {
  readonly store: StoreSpec<TimeStore<unknown, unknown>>;
  readonly sendsPrevious: boolean;
  /**
   * The number of this input stream, if several streams are aggregated into the same windows. Each stream has its own
   * stream time for deciding whether a record is late, except with `emit: "onClose"`: the streams then share one time,
   * so that each window is emitted once.
   */
  readonly member?: number;
}

interface WindowForm {
  /**
   * The time from the timestamp in a window's store key to the last millisecond of the window. For a fixed-size window,
   * this is the size minus 1 ms. A session is stored by its end, which is also the timestamp of its result.
   */
  readonly spanMs: number;
  /** How long after its last millisecond a window's final result is emitted; null if each update is emitted instead. */
  readonly emitsAfterMs: number | null;
}

interface OpenWindows {
  readonly rows: TimeStore<unknown, unknown>;
  readonly observed: OperatorTime;
  /** Reports the current record as late. */
  readonly late: () => void;

  /**
   * Emits the final result of each window that ends before `beforeMs` and has not been emitted yet. It has no headers
   * besides the type of its key, because the record that closes a window may have any key.
   */
  readonly close: (beforeMs: number) => void;
}

/**
 * Opens the window store of a task, and two saved timestamps: the stream time, and the time up to which windows are
 * closed. Both timestamps are committed together with the task's offsets.
 */
function openWindows(
  task: TaskParts,
  { store, member = 0 }: WindowState,
  { spanMs, emitsAfterMs, next }: WindowForm & { readonly next: Step },
): OpenWindows {
  const rows = task.store(store);
  const each = task.attempts.separate(next, { isOfTable: true });
  const suffix = member === 0 || emitsAfterMs !== null ? "" : member;
  const observed = task.time(`${store.name}.time${suffix}`);
  const closed = task.mark(`${store.name}.closed${suffix}`);
  const firstOpen = () => closed.ms < 0 ? 0 : Math.max(0, closed.ms - spanMs);
  const close: OpenWindows["close"] = (beforeMs) => {
    const first = firstOpen();
    const last = beforeMs - 1 - spanMs;
    if (beforeMs <= closed.ms || last < 0) return;
    closed.ms = beforeMs;
    for (const [key, row] of rows.between(first, last)) {
      const timestamp = spanMs === 0 ? row.time : row.timestamp;
      const headers = withKeyType([], row.keyType);
      each({ key, ...rows.windowOf(row) }, { next: row.value, previous: null }, timestamp, headers);
    }
  };
  if (emitsAfterMs !== null) {
    observed.onAdvance = () => close(observed.ms - emitsAfterMs);
    observed.holdsAt = (ms) => rows.hasBetween(firstOpen(), ms - emitsAfterMs - 1 - spanMs);
  }
  return { rows, observed, late: () => task.late(store.name, observed.ms), close };
}

// Computes aggregates over time windows of a fixed size.

export const aggregatingWindows =
  (
    state: WindowState,
    { sizeMs, advanceMs, startMs, graceMs, onClose }: TimeWindows,
    aggregation: Aggregation,
  ): MakeStep =>
  (task, next) => {
    const { rows, observed, close, late } = openWindows(task, state, {
      spanMs: sizeMs - 1,
      emitsAfterMs: onClose ? graceMs : null,
      next,
    });
    const added = adderOf(aggregation);
    return (key, value, recordTimestamp, headers) => {
      if (key === null) return task.warn(NULL_KEY);
      observed.see(recordTimestamp);
      const closedMs = observed.ms - graceMs;
      // Before any write, because that may expire the windows of a partition that was quiet.
      if (onClose) close(closedMs);
      const first = Math.max(0, recordTimestamp - startMs - sizeMs + advanceMs);
      for (let start = startMs + first - first % advanceMs; start <= recordTimestamp; start += advanceMs) {
        if (start + sizeMs <= closedMs) {
          late();
          continue;
        }
        const former = rows.get(key, start);
        const previous = state.sendsPrevious ? unshared(former?.value ?? null) : null;
        const timestamp = former === null ? recordTimestamp : Math.max(recordTimestamp, former.timestamp);
        const isLast = start + advanceMs > recordTimestamp;
        const aggregate = added(former?.value ?? null, isLast ? value : unshared(value), key);
        rows.put(key, { time: start, value: aggregate, timestamp, keyType: keyTypeIn(headers) });
        if (onClose) continue;
        const change = { next: aggregate, previous };
        next({ key, start, end: start + sizeMs }, change, timestamp, headers);
      }
    };
  };

// Aggregates over sessions: a record begins a session, extends one, or merges the sessions around it.
//
// In a stored session, `time` is its end and `second` is its start.

export interface SessionAggregation extends Aggregation {
  /** Merges the aggregates of two sessions. */
  // deno-lint-ignore no-explicit-any -- The type is that of the aggregate.
  readonly merge: (one: any, other: any, key: any) => unknown;
}

export const aggregatingSessions =
  (
    state: WindowState,
    { gapMs, graceMs, onClose }: SessionWindows,
    aggregation: SessionAggregation,
  ): MakeStep =>
  (task, next) => {
    const { rows, observed, close, late } = openWindows(task, state, {
      spanMs: 0,
      emitsAfterMs: onClose ? graceMs + gapMs : null,
      next,
    });
    const first = aggregation.initial && copiesOf(aggregation.initial);
    const added = adderOf(aggregation);
    return (key, value, timestamp, headers) => {
      if (key === null) return task.warn(NULL_KEY);
      observed.see(timestamp);
      const closedMs = observed.ms - graceMs - gapMs;
      if (onClose) close(closedMs);
      let start = timestamp;
      let end = timestamp;
      let aggregate: unknown = first?.() ?? null;
      const merged: TimeRow<unknown>[] = [];
      for (const session of rows.scan(key, timestamp - gapMs, Infinity)) {
        // Stops here: sessions do not overlap, so all remaining sessions begin even later.
        if (session.second > timestamp + gapMs) break;
        merged.push(state.sendsPrevious ? { ...session, value: unshared(session.value) } : session);
        aggregate = aggregate === null
          ? session.value
          : checkedAggregate(aggregation.merge(aggregate, session.value, key));
        start = Math.min(start, session.second);
        end = Math.max(end, session.time);
      }
      if (end >= closedMs) {
        // Warns if the record might have belonged to a closed session. That session may be deleted already, so any record
        // older than the grace period is suspect, unless an open session begins at or before it.
        const maySplit = timestamp + graceMs < observed.ms &&
          !merged.some(({ second }) => second <= timestamp);
        if (maySplit || rows.hasExpired(key, timestamp - gapMs, timestamp + gapMs)) task.warn(SPLIT_SESSION);
        // Removes the old sessions that were merged into the new session. If `start` equals `end`, an old session can
        // only have the same window as the new one. It is overwritten below, so it need not be removed.
        for (const session of start === end ? [] : merged) {
          rows.put(key, { time: session.time, second: session.second, value: null, timestamp });
          if (onClose) continue;
          const change = { next: null, previous: state.sendsPrevious ? session.value : null };
          next({ key, start: session.second, end: session.time }, change, session.time, headers);
        }
        aggregate = added(aggregate, value, key);
        const previous = state.sendsPrevious ? rows.get(key, end, start)?.value ?? null : null;
        rows.put(key, { time: end, second: start, value: aggregate, timestamp, keyType: keyTypeIn(headers) });
        if (!onClose) next({ key, start, end }, { next: aggregate, previous }, end, headers);
      } else late();
    };
  };

// Aggregates over sliding windows. A window's length is the configured time difference, and both its ends are
// inclusive.
//
// A record at time T can create two windows:
// - Its "left" window ends at T.
// - Its "right" window begins at T + 1 ms. It exists only if other records fall into it.
//
// No window begins before time 0. If a left window would begin earlier, the record uses the window that begins at 0.

interface Incoming {
  readonly key: unknown;
  readonly value: unknown;
  readonly timestamp: number;
  readonly headers: readonly Header[];
}

/** The operations that update the sliding windows of a key when a record arrives. */
interface Writer {
  readonly rows: TimeStore<unknown, unknown>;
  readonly differenceMs: number;
  /** Stores a window, and passes the change on. */
  store(record: Incoming, start: number, now: Timed<unknown>): void;
  /** Adds the record to a window's aggregate, unless the window is closed. The aggregate of an empty window is null. */
  add(record: Incoming, start: number, former: Timed<unknown>): void;
}

/** Handles a record whose timestamp is below the window length, so that its left window is the one that begins at 0. */
function addEarlyRecord({ rows, add, store }: Writer, record: Incoming): void {
  const { key, timestamp } = record;
  const empty = { value: null, timestamp };
  const known = rows.fetch(key, 0, timestamp + 1);
  const shared = known[0]?.time === 0 ? known[0] : null;
  const around = known.filter(({ time }) => time > 0 && time <= timestamp);
  for (const window of around) add(record, window.time, window);
  const later = around.at(-1) ?? shared;
  if (known.at(-1)?.time !== timestamp + 1 && later !== null && later.timestamp > timestamp) {
    store(record, timestamp + 1, later);
  }
  if (shared !== null && shared.timestamp < timestamp) {
    const start = shared.timestamp + 1;
    if (!known.some(({ time }) => time === start)) add(record, start, empty);
  }
  add(record, 0, shared ?? empty);
}

function addRecord({ rows, differenceMs, add, store }: Writer, record: Incoming): void {
  const { key, timestamp } = record;
  const empty = { value: null, timestamp };
  const known = rows.fetch(key, Math.max(0, timestamp - 2 * differenceMs), timestamp + 1).reverse();
  const left = timestamp - differenceMs;
  const around = known.filter(({ time }) => time >= left && time <= timestamp);
  for (const window of around) add(record, window.time, window);
  const hasLeft = around.at(-1)?.time === left;
  // Another record with the same timestamp has created all the windows that this record needs.
  if (hasLeft && around.at(-1)!.timestamp >= timestamp) return;
  const before = hasLeft ? around.at(-1)! : known.find(({ time }) => time < left) ?? null;
  if (before !== null) {
    const start = before.timestamp + 1;
    if (start + differenceMs >= timestamp && !known.some(({ time }) => time === start)) {
      add(record, start, empty);
    }
  }
  if (!hasLeft) {
    const hasOthers = before !== null && before.timestamp >= left;
    add(record, left, hasOthers ? { value: before.value, timestamp } : empty);
  }
  const later = around.find(({ time }) => time > left);
  if (known[0]?.time !== timestamp + 1 && later !== undefined && later.timestamp > timestamp) {
    store(record, timestamp + 1, later);
  }
}

export const aggregatingSlidingWindows =
  (
    state: WindowState,
    { differenceMs, graceMs, onClose }: SlidingWindows,
    aggregation: Aggregation,
  ): MakeStep =>
  (task, next) => {
    const { rows, observed, close, late } = openWindows(task, state, {
      spanMs: differenceMs,
      emitsAfterMs: onClose ? graceMs : null,
      next,
    });
    const added = adderOf(aggregation);
    const writer: Writer = {
      rows,
      differenceMs,
      store({ key, headers }, start, { value, timestamp }) {
        const previous = state.sendsPrevious ? rows.get(key, start)?.value ?? null : null;
        rows.put(key, { time: start, value, timestamp, keyType: keyTypeIn(headers) });
        if (onClose) return;
        next({ key, start, end: start + differenceMs }, { next: value, previous }, timestamp, headers);
      },
      add(record, start, former) {
        if (start + differenceMs < observed.ms - graceMs) return;
        const value = added(unshared(former.value), unshared(record.value), record.key);
        if (value === null) throw new UsageError(EMPTY_SLIDING);
        const timestamp = former.value === null
          ? record.timestamp
          : Math.max(record.timestamp, former.timestamp);
        writer.store(record, start, { value, timestamp });
      },
    };

    return (key, value, timestamp, headers) => {
      if (key === null) return task.warn(NULL_KEY);
      if (value === null) return;
      observed.see(timestamp);
      const closedMs = observed.ms - graceMs;
      if (timestamp + differenceMs < closedMs) return late();
      // The window that ends with the record has closed. Later windows that are still open get the record.
      if (Math.max(timestamp, differenceMs) < closedMs) late();
      const record = { key, value, timestamp, headers };
      if (timestamp < differenceMs) return addEarlyRecord(writer, record);
      if (onClose) close(closedMs);
      addRecord(writer, record);
    };
  };
