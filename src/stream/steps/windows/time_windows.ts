/** Computes aggregates over time windows of a fixed size. */

import type { TimeWindows } from "../../dsl/groups/windows.ts";
import type { MakeStep } from "../../graph/node.ts";
import { NULL_KEY } from "../../task/record_problems.ts";
import { adderOf, type Aggregation } from "../aggregates.ts";
import { openWindows, type WindowState } from "./open_windows.ts";
import { unshared } from "../../serdes/values.ts";

export const aggregatingWindows = (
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
      rows.put(key, { time: start, value: aggregate, timestamp });
      if (onClose) continue;
      const change = { next: aggregate, previous };
      next({ key, start, end: start + sizeMs }, change, timestamp, headers);
    }
  };
};
