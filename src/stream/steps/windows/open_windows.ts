/**
 * Code that all windowed aggregates share. It opens the window store, tracks stream time, and emits the results of
 * closed windows.
 */

import type { Step } from "../../graph/node.ts";
import type { OperatorTime } from "../../task/operator_time.ts";
import type { StoreSpec } from "../../stores/store.ts";
import type { TimeStore } from "../../stores/time_store.ts";
import type { TaskParts } from "../../task/task_parts.ts";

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
   * Emits the final result of each window that ends before `beforeMs` and has not been emitted yet. It has no headers,
   * because the record that closes a window may have any key.
   */
  readonly close: (beforeMs: number) => void;
}

/**
 * Opens the window store of a task, and two saved timestamps: the stream time, and the time up to which windows are
 * closed. Both timestamps are committed together with the task's offsets.
 */
export function openWindows(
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
      each({ key, ...rows.windowOf(row) }, { next: row.value, previous: null }, timestamp, []);
    }
  };
  if (emitsAfterMs !== null) {
    observed.onAdvance = () => close(observed.ms - emitsAfterMs);
    observed.holdsAt = (ms) => rows.hasBetween(firstOpen(), ms - emitsAfterMs - 1 - spanMs);
  }
  return { rows, observed, late: () => task.late(store.name, observed.ms), close };
}
