/** The steps that change tables, and the views for looking up table rows. */

import { changeStep, type View } from "../dsl/parts.ts";
import type { Change, MakeStep } from "../graph/node.ts";
import { NULL_KEY, OLDER_ROW_KEPT, TRANSFORMED_AGAIN } from "../task/record_problems.ts";
import { settled } from "../../common/serdes/promises.ts";
import type { Header } from "../../common/serdes/serde.ts";
import type { KeyValueStore } from "../stores/key_value_store.ts";
import type { StoreSpec } from "../stores/store.ts";
import type { VersionedStore } from "../stores/versioned_store.ts";
import type { TaskParts } from "../task/task_parts.ts";
import { headersOfNewKey } from "./key_types.ts";
import { UsageError } from "../../common/core/errors.ts";

type Versions = VersionedStore<unknown, unknown>;

export type TableStore = StoreSpec<KeyValueStore<unknown, unknown> | Versions>;

/**
 * The settings of the step that maintains a table. They are mutable, because operators that are added later may need
 * the table to have a store, or to include the previous value in each change.
 */
export interface TableState {
  store: TableStore | null;
  sendsPrevious: boolean;
}

/** Returns a view that looks up table rows in `store`. A record that asks for a row before its history is late. */
export const storeView = (store: TableStore): View => ({
  stores: [store],
  open: (task) => {
    const rows = task.store(store);
    if (!("hasForgotten" in rows)) return (key) => rows.get(key);
    return (key, asOfMs = Infinity) => {
      const row = rows.get(key, asOfMs);
      if (row === null && rows.hasForgotten(asOfMs)) task.late(store.name, task.streamTimeMs, "history");
      return row;
    };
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

/**
 * Converts stream records into changes of a versioned table. The table keeps old versions for a limited time. A record
 * that is older than this limit is reported as late and dropped.
 */
export const keepingVersions = (state: TableState): MakeStep => (task, next) => {
  const rows = task.store(state.store!) as Versions;
  return (key, value, timestamp, headers) => {
    if (key === null) return task.warn(NULL_KEY);
    const previous = state.sendsPrevious ? rows.get(key)?.value ?? null : null;
    const placed = rows.put(key, value, timestamp);
    if (placed === "expired") task.late(state.store!.name, task.streamTimeMs, "history");
    else next(key, changeOf(value, previous, placed === "late"), timestamp, headers);
  };
};

const changeOf = (next: unknown, previous: unknown, isLate: boolean): Change<unknown> =>
  isLate ? { next, previous, isLate } : { next, previous };

/**
 * A function that computes the value of a derived row from the value of the original row. Null means that there is no
 * row.
 */
export type Derive = (value: unknown, key: unknown, timestamp: number, headers: readonly Header[]) => unknown;

export interface Derivation {
  /** Creates the `Derive` function. Called once for each task and each view. */
  readonly open: (task: TaskParts) => Derive;
  /** Whether the derivation is a filter. A filter drops a change if both the old and the new row are filtered out. */
  readonly isFilter: boolean;
  /** Whether the function has stores, so that it may give another result when a row is computed again. */
  readonly isStateful?: boolean;
}

/**
 * Recomputes the previous value of a derived row by calling `make`.
 *
 * Returns null if `make` throws. In that case `make` also threw when it first computed this value, so no row was
 * created. Earlier releases of Sluice have kept such values in the upstream table.
 */
export function madeBefore<T>(make: () => T | null): T | null {
  try {
    return make();
  } catch {
    return null;
  }
}

/** Wraps `derive` so that it is called only for existing rows. A null value stays null. */
export const ofRows =
  (derive: (value: unknown, key: unknown) => unknown): Derivation["open"] =>
  () =>
  (
    value,
    key,
  ) => value === null ? null : settled(derive(value, key), "mapValues");

/** Converts each change of a table into a change of the derived table. */
export const deriving =
  (state: TableState, { open, isFilter, isStateful }: Derivation): MakeStep => (task, next) => {
    const rows = state.store && task.store(state.store);
    const derive = open(task);
    return changeStep((key, change, timestamp, headers) => {
      const valueOf = (value: unknown) => derive(value, key, timestamp, headers) ?? null;
      const value = valueOf(change.next);
      const previous = !state.sendsPrevious
        ? null
        : rows === null
        ? madeBefore(() => valueOf(change.previous))
        : rows.get(key)?.value ?? null;
      if (isStateful && state.sendsPrevious && rows === null) throw new UsageError(TRANSFORMED_AGAIN);
      if (state.sendsPrevious && isFilter && value === null && previous === null) return;
      rows?.put(key, value, timestamp);
      // If this step has a store, it clears the `isLate` flag. The state store is not versioned, so even an
      // out-of-order change becomes the current value.
      const isLate = rows === null && change.isLate === true;
      if (rows !== null && change.isLate) throw new UsageError(OLDER_ROW_KEPT);
      next(key, changeOf(value, previous, isLate), timestamp, headers);
    });
  };

/** Returns a view of a table that has no store. It computes each row on demand from the upstream view `of`. */
export const derivedView = (
  of: View,
  { open, isStateful }: Derivation,
  stores: View["stores"] = [],
): View => ({
  stores: [...of.stores, ...stores],
  open: (task) => {
    const look = of.open(task);
    const derive = open(task);
    return (key, asOfMs) => {
      if (isStateful) throw new UsageError(TRANSFORMED_AGAIN);
      const row = look(key, asOfMs);
      const timestamp = row?.timestamp ?? -1;
      const value = derive(row?.value ?? null, key, timestamp, []) ?? null;
      return value === null ? null : { value, timestamp };
    };
  },
});

/** Creates a step that converts a table to a stream. Each change of a row becomes a record with the row's new value. */
export const streaming = (keyOf: ((value: unknown, key: unknown) => unknown) | null): MakeStep => (_, next) =>
  changeStep((key, change, timestamp, headers) => {
    const made = keyOf === null ? key : keyOf(change.next, key) ?? null;
    next(made, change.next, timestamp, headersOfNewKey(headers, key, made));
  });
