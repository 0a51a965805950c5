/** The operators of the reference model that follow stream time record by record. */

import { type Any, type Event, type Fn, timeAt } from "./events.ts";

/** Runs a processor that has one plain store with texts as keys, and at most one timer, of stream time. */
export function processed(events: readonly Event[], processor: Fn, { stores }: Any): Event[] {
  const rows = new Map<string, unknown>();
  const store = {
    get: (key: string) => rows.get(key) ?? null,
    put: (key: string, row: unknown) => row === null ? rows.delete(key) : rows.set(key, row),
    delete: (key: string) => rows.delete(key),
    all: () => [...rows].sort(([one], [other]) => one < other ? -1 : 1),
  };
  const results: Event[] = [];
  let [current, nowMs] = [events[0]!, -1];
  let timer: { readonly everyMs: number; readonly act: Fn } | undefined;
  const process = processor({
    stores: { [Object.keys(stores)[0]!]: store },
    forward: (record: Any) => results.push({ ...current, ...record }),
    schedule: (everyMs: number, _: string, act: Fn) => timer = { everyMs, act },
  });
  for (const event of events) {
    process(current = event);
    const formerMs = nowMs;
    nowMs = Math.max(nowMs, event.time);
    if (timer && Math.floor(nowMs / timer.everyMs) > Math.floor(formerMs / timer.everyMs)) timer.act(nowMs);
  }
  return results;
}

/** The last change of each key, `limitMs` after the first one that was held back. */
export function throttled(changes: readonly Event[], limitMs: number): Event[] {
  const held = new Map<string, { readonly sinceMs: number; readonly change: Event }>();
  return changes.flatMap((change, index) => {
    held.set(change.key, { sinceMs: held.get(change.key)?.sinceMs ?? change.time, change });
    const nowMs = timeAt(changes.slice(0, index + 1), Infinity);
    const due = [...held.values()].filter(({ sinceMs }) => sinceMs + limitMs <= nowMs);
    for (const one of due) held.delete(one.change.key);
    return due.sort((one, other) =>
      one.sinceMs - other.sinceMs || (one.change.key < other.change.key ? -1 : 1)
    )
      .map((one) => ({ ...one.change, at: change.at }));
  });
}
