/** Steps that change tables, and the views that look their rows up. */

import type { View } from "../dsl/parts.ts";
import { changeStep } from "../dsl/parts.ts";
import type { Change, MakeStep } from "../graph/node.ts";
import { NULL_KEY } from "../task/record_problems.ts";
import { settled } from "../promises.ts";
import type { Header } from "../records.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { VersionedStore } from "../stores/versioned_store.ts";
import type { TaskParts } from "../task/task_parts.ts";

type Versions = VersionedStore<unknown, unknown>;

export type TableStore = StoreSpec<KeyValueStore<unknown, unknown> | Versions>;

/** A value that may be set later, while the rest of the program is declared. */
export interface TableState {
  store: TableStore | null;
  sendsPrevious: boolean;
}

/** The rows of a store. */
export const storeView = (store: TableStore): View => ({
  stores: [store],
  open: (task) => {
    const rows = task.store(store);
    return (key, asOfMs) => rows.get(key, asOfMs);
  },
});

/** Turns the records of a stream into changes of a table: the last record of each key is the row. */
export const keeping = (state: TableState): MakeStep => (task, next) => {
  const rows = state.store && task.store(state.store);
  return (key, value, timestamp, headers) => {
    if (key === null) return task.warn(NULL_KEY);
    const previous = state.sendsPrevious ? rows?.get(key)?.value ?? null : null;
    rows?.put(key, value, timestamp);
    next(key, { next: value, previous }, timestamp, headers);
  };
};

/** Also keeps the history of the table. Changes that are too late for the history are ignored. */
export const keepingVersions = (state: TableState): MakeStep => (task, next) => {
  const rows = task.store(state.store!) as Versions;
  return (key, value, timestamp, headers) => {
    if (key === null) return task.warn(NULL_KEY);
    const previous = state.sendsPrevious ? rows.get(key)?.value ?? null : null;
    const placed = rows.put(key, value, timestamp);
    if (placed === "expired") task.late(state.store!.name, task.streamTimeMs);
    else next(key, changeOf(value, previous, placed === "late"), timestamp, headers);
  };
};

const changeOf = (next: unknown, previous: unknown, isLate: boolean): Change<unknown> =>
  isLate ? { next, previous, isLate } : { next, previous };

/** Derives a new value from a value, or returns null. */
export type Derive = (value: unknown, key: unknown, timestamp: number, headers: readonly Header[]) => unknown;

export interface Derivation {
  /** Called once for each task and view. */
  readonly open: (task: TaskParts) => Derive;
  /** Whether to drop changes of rows that neither were nor are in the table. */
  readonly isFilter: boolean;
}

/**
 * Passes on the row that the program derives. If the program throws, the row is removed, so that later steps do not
 * keep the old row. The error then counts as a failure of the record.
 */
export function passMade<T>(make: () => T | null, pass: (made: T | null) => void): void {
  let made: T | null = null;
  try {
    made = make();
  } finally {
    pass(made);
  }
}

/** Derives the previous row again. Returns null if the program throws, because it then also threw the first time. */
export function madeBefore<T>(make: () => T | null): T | null {
  try {
    return make();
  } catch {
    return null;
  }
}

/** A derivation by a function that is called for rows that exist. */
export const ofRows = (derive: (value: unknown, key: unknown) => unknown): Derivation["open"] =>
() =>
(
  value,
  key,
) => value === null ? null : settled(derive(value, key), "mapValues");

/** Derives the changes of another table from each change. */
export const deriving = (state: TableState, { open, isFilter }: Derivation): MakeStep => (task, next) => {
  const rows = state.store && task.store(state.store);
  const derive = open(task);
  return changeStep((key, change, timestamp, headers) => {
    const valueOf = (value: unknown) => derive(value, key, timestamp, headers) ?? null;
    passMade(() => valueOf(change.next), (value) => {
      const previous = !state.sendsPrevious
        ? null
        : rows === null
        ? madeBefore(() => valueOf(change.previous))
        : rows.get(key)?.value ?? null;
      if (state.sendsPrevious && isFilter && value === null && previous === null) return;
      rows?.put(key, value, timestamp);
      // A store at this step has no history, so the last change wins, even if it is late.
      const isLate = rows === null && change.isLate === true;
      next(key, changeOf(value, previous, isLate), timestamp, headers);
    });
  });
};

/** The rows of a table without a store, derived from the table before it. */
export const derivedView = (of: View, { open }: Derivation, stores: View["stores"] = []): View => ({
  stores: [...of.stores, ...stores],
  open: (task) => {
    const look = of.open(task);
    const derive = open(task);
    return (key, asOfMs) => {
      const row = look(key, asOfMs);
      const timestamp = row?.timestamp ?? -1;
      const value = derive(row?.value ?? null, key, timestamp, []) ?? null;
      return value === null ? null : { value, timestamp };
    };
  },
});

/** The changes of a table as the records of a stream. */
export const streaming = (keyOf: ((value: unknown, key: unknown) => unknown) | null): MakeStep => (_, next) =>
  changeStep((key, change, timestamp, headers) =>
    next(keyOf === null ? key : keyOf(change.next, key) ?? null, change.next, timestamp, headers)
  );
