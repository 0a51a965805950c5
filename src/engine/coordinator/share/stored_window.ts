/**
 * Converts the state of a share partition between two forms: the in-memory `Window` of unfinished records, and the form
 * that the share coordinator stores.
 */

import { StateBatches } from "./state_batches.ts";
import { isFinal, RecordState, type StateBatch, type StoredState } from "./types.ts";
import { newRun, NO_CHANGE, type Run, Window } from "./window.ts";

/**
 * The delivery count that marks a finished record as one of {@link Window.early}: cancelled or delivered ahead of its
 * due time. Nothing reads its real count.
 */
const EARLY_COUNT = 0x7fff;

/**
 * Rebuilds the in-memory state of a share partition on a new leader. All records start without a lock. Offsets outside
 * the stored ranges count as not yet delivered, unless they are below a checkpoint's end offset. Those are finished or
 * delayed; if the checkpoint has delayed records, they are read again to find out which.
 */
export function restoreWindow({ startOffset, stateBatches, checkpoint }: StoredState): Window {
  const window = new Window(startOffset);
  const addGap = (end: number) => {
    const checkedEnd = Math.min(end, checkpoint?.endOffset ?? 0);
    if (window.endOffset < checkedEnd && checkpoint!.dueMs >= 0) {
      window.runs.push({ ...newRun(window.endOffset, checkedEnd - 1), checkpoint });
    }
    const first = Math.max(window.endOffset, checkedEnd);
    if (first < end) window.runs.push(newRun(first, end - 1));
    window.endOffset = Math.max(window.endOffset, end);
  };
  for (const batch of new StateBatches(stateBatches, startOffset).toArray()) {
    const { firstOffset, lastOffset, deliveryState, deliveryCount, retryAtMs } = batch;
    addGap(firstOffset);
    window.endOffset = lastOffset + 1;
    const isEarly = deliveryCount === EARLY_COUNT || (deliveryCount === 0 && retryAtMs >= 0);
    for (let offset = firstOffset; isEarly && offset <= lastOffset; offset++) {
      window.early.set(offset, Infinity);
    }
    if (isFinal(deliveryState)) continue;
    const run = { ...newRun(firstOffset, lastOffset, deliveryCount), retryAtMs };
    const isArchiving = deliveryState === RecordState.ARCHIVING;
    window.runs.push(isArchiving ? { ...run, state: deliveryState, unit: { size: 1 } } : run);
  }
  addGap(checkpoint?.endOffset ?? 0);
  return window;
}

/**
 * Converts a range of records to its stored form. Locks are not stored, so acquired records are stored as available,
 * without counting the current delivery. A pending state (`next`) is stored in place of the current one.
 */
export function batchOf({ first, last, state, count, next, retryAtMs }: Run, { early }: Window): StateBatch {
  const isLocked = next === NO_CHANGE && state === RecordState.ACQUIRED;
  const deliveryState = isLocked ? RecordState.AVAILABLE : next === NO_CHANGE ? state : next;
  const isEarly = first === last && early.has(first);
  const deliveries = isLocked ? count - 1 : count;
  return {
    firstOffset: first,
    lastOffset: last,
    deliveryState,
    deliveryCount: isEarly && isFinal(deliveryState) ? EARLY_COUNT : deliveries,
    retryAtMs: deliveryState !== RecordState.AVAILABLE ? -1 : isEarly && deliveries === 0 ? 0 : retryAtMs,
  };
}

/**
 * Converts the whole window (the unfinished records of a share partition) to a checkpoint. This compact form omits
 * ordinary finished and delayed records, and keeps only the earliest due time. Must not be called while the window is
 * still being restored from an earlier checkpoint.
 */
export function checkpointOf(window: Window): StoredState {
  const { startOffset, endOffset, runs, delayed, keys, early } = window;
  const blocked = Array.from(keys.blocked(), ({ first, last, count }) => newRun(first, last, count));
  const finished = [...early.keys()].filter((offset) =>
    window.runAt(offset) === undefined && !keys.offsets.has(offset)
  )
    .map((offset) => ({ ...newRun(offset, offset), next: RecordState.ARCHIVED }));
  const listed = runs.concat(blocked, finished).sort((one, other) => one.first - other.first)
    .map((run) => batchOf(run, window));
  const next = delayed.offsets.size === 0
    ? { dueMs: -1, dueOffset: -1 }
    : { dueMs: delayed.nextDueMs, dueOffset: delayed.nextOffset };
  const stateBatches = new StateBatches(listed, startOffset).toArray();
  return { startOffset, stateBatches, checkpoint: { endOffset, ...next } };
}
