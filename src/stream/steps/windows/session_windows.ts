/**
 * Aggregates over sessions: a record begins a session, extends one, or merges the sessions around it.
 *
 * In a stored session, `time` is its end and `second` is its start.
 */

import type { SessionWindows } from "../../dsl/groups/windows.ts";
import type { MakeStep } from "../../graph/node.ts";
import { NULL_KEY, SPLIT_SESSION } from "../../task/record_problems.ts";
import type { TimeRow } from "../../stores/time_store.ts";
import { adderOf, type Aggregation, checkedAggregate, copiesOf } from "../aggregates.ts";
import { openWindows, type WindowState } from "./open_windows.ts";
import { unshared } from "../../serdes/values.ts";

export interface SessionAggregation extends Aggregation {
  /** Merges the aggregates of two sessions. */
  // deno-lint-ignore no-explicit-any -- The type is that of the aggregate.
  readonly merge: (one: any, other: any, key: any) => unknown;
}

export const aggregatingSessions = (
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
      const maySplit = timestamp + graceMs < observed.ms && !merged.some(({ second }) => second <= timestamp);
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
      rows.put(key, { time: end, second: start, value: aggregate, timestamp });
      if (!onClose) next({ key, start, end }, { next: aggregate, previous }, end, headers);
    } else late();
  };
};
