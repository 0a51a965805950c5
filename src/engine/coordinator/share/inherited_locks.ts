/**
 * Transfers the acquisition locks of a share partition at a leader handover, so that records in progress are not
 * redelivered. The share coordinator does not store locks. The old leader lists them from its window (its in-memory
 * ranges of unfinished records), and the new leader applies them to the window that it has restored.
 */

import { RecordState } from "./types.ts";
import { newRun, NO_CHANGE, type Run, sizeOf, type Window } from "./window.ts";

/** Consecutive records that one member holds. `dueMs` is when the lock expires, on the monotonic clock. */
export type HeldLock = Readonly<Pick<Run, "first" | "last" | "count" | "member" | "key" | "dueMs">>;

export function heldLocks({ runs }: Window): HeldLock[] {
  return runs.filter(({ state, next }) => state === RecordState.ACQUIRED && next === NO_CHANGE)
    .map(({ first, last, count, member, key, dueMs }) => ({ first, last, count, member, key, dueMs }));
}

/**
 * Locks records in a window that was just restored. Skips a record if the stored state already has the outcome of that
 * delivery, or if another unfinished record has its key.
 */
export function inheritLock(window: Window, { first, last, count, member, key, dueMs }: HeldLock): void {
  if (last >= window.endOffset) {
    window.runs.push(newRun(window.endOffset, last));
    window.endOffset = last + 1;
  }
  for (const run of window.within(first, last)) {
    if (run.state !== RecordState.AVAILABLE || run.count >= count) continue;
    if (key !== null && !window.keys.isFree(key)) continue;
    if (key !== null) window.keys.add(key, { offset: run.first, count });
    const unit = { size: sizeOf(run) };
    Object.assign(run, { state: RecordState.ACQUIRED, count, member, key, dueMs, unit });
    Object.assign(run, { retryAtMs: -1, checkpoint: null });
  }
}
