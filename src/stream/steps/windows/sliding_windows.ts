/**
 * Aggregates over sliding windows. A window's length is the configured time difference, and both its ends are
 * inclusive.
 *
 * A record at time T can create two windows:
 * - Its "left" window ends at T.
 * - Its "right" window begins at T + 1 ms. It exists only if other records fall into it.
 *
 * No window begins before time 0. If a left window would begin earlier, the record uses the window that begins at 0.
 */

import type { SlidingWindows } from "../../dsl/groups/windows.ts";
import type { MakeStep } from "../../graph/node.ts";
import { EMPTY_SLIDING, NULL_KEY } from "../../task/record_problems.ts";
import type { Header } from "../../records.ts";
import type { Timed } from "../../stores/rows/cell.ts";
import type { TimeStore } from "../../stores/time_store.ts";
import { adderOf, type Aggregation } from "../aggregates.ts";
import { openWindows, type WindowState } from "./open_windows.ts";
import { unshared } from "../../serdes/values.ts";
import { UsageError } from "../../../common/core/errors.ts";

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

export const aggregatingSlidingWindows = (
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
      rows.put(key, { time: start, value, timestamp });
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
