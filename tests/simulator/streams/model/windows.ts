/** The windows of the reference model. Each function returns the changes of a table whose keys are windows. */

import type {
  SessionWindows,
  SlidingWindows,
  TimeWindows,
} from "../../../../src/stream/dsl/groups/windows.ts";
import { type Any, type Event, type Fn, idOf, timeAt, withKey } from "./events.ts";

export interface Fold {
  /** Adds a record to an aggregate, which is null at first. */
  readonly add: (all: Any, event: Event) => Any;
  readonly initial: () => Any;
  readonly merge: Fn;
}

export function timeWindows(events: readonly Event[], windows: TimeWindows, { add }: Fold): Event[] {
  const { sizeMs, advanceMs, startMs, graceMs } = windows;
  const rows = new Map<string, unknown>();
  return events.flatMap((event) => {
    const changes: Event[] = [];
    const last = event.time - (event.time - startMs) % advanceMs;
    for (let start = last; start >= startMs && start <= event.time; start -= advanceMs) {
      const key = { key: event.key, start, end: start + sizeMs };
      if (key.end <= event.time || key.end + graceMs <= timeAt(events, event.at)) break;
      rows.set(idOf(key), add(rows.get(idOf(key)) ?? null, event));
      changes.unshift({ ...event, key, value: rows.get(idOf(key)) });
    }
    return changes;
  });
}

export function sessions(events: readonly Event[], { gapMs, graceMs }: SessionWindows, fold: Fold): Event[] {
  let open: Event[] = [];
  return events.flatMap((event) => {
    const closedMs = timeAt(events, event.at) - gapMs - graceMs;
    const keptMs = timeAt(events, event.at - 1) - gapMs - graceMs;
    const near = open.filter(({ key: { key, start, end } }) =>
      key === event.key && end >= keptMs && end >= event.time - gapMs && start <= event.time + gapMs
    ).sort((one, other) => one.key.start - other.key.start);
    const start = Math.min(event.time, ...near.map(({ key }) => key.start));
    const end = Math.max(event.time, ...near.map(({ key }) => key.end));
    if (end < closedMs) return [];
    const merged = near.reduce(
      (all, { value }) => all === null ? value : fold.merge(all, value),
      fold.initial(),
    );
    const session = {
      ...event,
      key: { key: event.key, start, end },
      value: fold.add(merged, event),
      time: end,
    };
    open = [...open, session].filter((one) => !near.includes(one) && one.value !== null);
    return [...near.map((one) => ({ ...one, value: null, at: event.at })), session];
  });
}

/** One window ends at each record, and one begins just after it. Right only for records in the order of time. */
export function slidingWindows(
  events: readonly Event[],
  { differenceMs }: SlidingWindows,
  { add }: Fold,
): Event[] {
  return events.flatMap((event, index) => {
    const seen = withKey(events.slice(0, index + 1), event.key);
    const starts = new Set(seen.flatMap(({ time }) => [Math.max(0, time - differenceMs), time + 1]));
    return [...starts].filter((start) => start <= event.time && event.time <= start + differenceMs)
      .map((start) => ({
        ...event,
        key: { key: event.key, start, end: start + differenceMs },
        value: seen.filter(({ time }) => time >= start).reduce((all, one) => add(all, one), null),
      }));
  });
}
