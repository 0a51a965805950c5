/** Holds back the changes of a table, so that only the last change of each key is passed on. */

import { changeStep, type View } from "../dsl/parts.ts";
import type { Windowed } from "../dsl/groups/windows.ts";
import type { MakeStep } from "../graph/node.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { TimeRow, TimeStore } from "../stores/time_store.ts";
import { StateMemoryError } from "../stores/rows/memory.ts";
import { keyTypeIn, withKeyType } from "./key_types.ts";

/** How long changes are held back, and what happens when there are too many of them. */
export interface Suppressed {
  /** Whether a change is held until its window closes, or until a time limit passes. */
  readonly until: "windowCloses" | "timeLimit";
  readonly ms: number;
  readonly maxRecords: number;
  readonly maxBytes: number;
  /** Whether the oldest changes are passed on early when the limit is exceeded. If false, the task fails instead. */
  readonly emitsEarly: boolean;
}

/**
 * The suppressed change of a key, as a list: the new value, the previous value, and the value that was last emitted.
 */
type Held = readonly unknown[];

export interface SuppressState {
  readonly store: StoreSpec<TimeStore<unknown, Held>>;
}

export const suppressing = ({ store }: SuppressState, options: Suppressed): MakeStep => (task, next) => {
  const held = task.store(store);
  const observed = task.time(`${store.name}.time`);
  const each = task.attempts.separate(next, { isOfTable: true });
  const isFinal = options.until === "windowCloses";

  const release = (key: unknown, { time, value, timestamp, keyType }: TimeRow<Held>) => {
    held.put(key, { time, value: null, timestamp });
    // The operators after this one know only what was emitted. Kafka Streams passes the value before the last change,
    // so that an aggregate subtracts a value that it never added.
    const [now, , previous] = value;
    // If only final results are emitted, skips the tombstone of a removed window. No result was ever emitted for that
    // window.
    if (now !== null || !isFinal) each(key, { next: now, previous }, timestamp, withKeyType([], keyType));
  };
  const releaseDue = observed.onAdvance = () => {
    for (const [key, row] of held.between(0, observed.ms - options.ms)) release(key, row);
  };
  observed.holdsAt = (ms) => held.hasBetween(0, ms - options.ms);
  const isFull = () => held.size > options.maxRecords || held.usedBytes > options.maxBytes;

  return changeStep((key, change, timestamp, headers) => {
    observed.see(timestamp);
    const former = held.fetch(key, 0, Infinity)[0];
    const time = former?.time ?? (isFinal ? (key as Windowed<unknown>).end : timestamp);
    const seen = former === undefined ? change.previous : former.value[2]!;
    const value = [change.next, change.previous, seen];
    held.put(key, { time, value, timestamp, keyType: keyTypeIn(headers) });
    releaseDue();
    if (!isFull()) return;
    if (!options.emitsEarly) {
      throw new StateMemoryError(
        `suppress: the buffer "${store.name}" is full with ${held.size} records; raise its maxRecords ` +
          "or maxBytes",
      );
    }
    while (isFull()) {
      const [oldest] = held.between(0, Infinity);
      release(...oldest!);
    }
  });
};

/**
 * Returns a view of the table as downstream operators have seen it, that is, without the changes that are still held
 * back.
 */
export const suppressedView = ({ store }: SuppressState, of: View): View => ({
  stores: [store, ...of.stores],
  open: (task) => {
    const held = task.store(store);
    const look = of.open(task);
    return (key) => {
      const row = held.fetch(key, 0, Infinity)[0];
      if (row === undefined) return look(key);
      const seen = row.value[2]!;
      // The timestamp is -1, because the state store does not keep the time of the last emitted value.
      return seen === null ? null : { value: seen, timestamp: -1 };
    };
  },
});
