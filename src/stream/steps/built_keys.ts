/**
 * Normalizes the join keys that an application computes, so that they equal keys that were decoded with a registry
 * schema. `ReadKeys` encodes and decodes a key with that schema, which for example fills in defaults. Where `keys` is
 * undefined, the other side has no schema, and nothing is changed.
 */

import type { View } from "../dsl/parts.ts";
import type { MakeStep } from "../graph/node.ts";
import type { ReadKeys } from "../../common/serdes/read_keys.ts";
import type { TaskParts } from "../task/task_parts.ts";
import { headersOfNewKey } from "./key_types.ts";

/** Wraps `make`, so that the task loads the schema for `keys` before its first record. */
export const loading = (keys: ReadKeys | undefined, make: MakeStep): MakeStep => (task, ...rest) => {
  if (keys !== undefined) task.preload(() => keys.load());
  return make(task, ...rest);
};

/** Creates a step that normalizes the key of each record. */
export const rereading = (keys: ReadKeys): MakeStep =>
  loading(keys, (_, next) => (key, value, timestamp, headers) => {
    const read = keys.forJoin(key);
    next(read, value, timestamp, headersOfNewKey(headers, key, read));
  });

/**
 * Returns a function that calls `use` with the normalized key and, if that gives no result, with the original key.
 * Returns null without `keys`. A store may have rows of a schema that its topic no longer shows, and subscriptions in
 * any form.
 */
export function inBothForms(task: TaskParts, keys: ReadKeys | undefined) {
  if (keys === undefined) return null;
  task.preload(() => keys.load());
  return <T>(key: unknown, use: (key: unknown) => T | null): T | null => {
    const read = keys.forJoin(key);
    return use(read) ?? (Object.is(read, key) ? null : use(key));
  };
}

/** Returns a view that finds a row by any form of its key. */
export const rereadingView = (view: View, keys: ReadKeys | undefined): View => ({
  stores: view.stores,
  open(task) {
    const look = view.open(task);
    const find = inBothForms(task, keys);
    return find === null ? look : (key, asOfMs) => find(key, (one) => look(one, asOfMs));
  },
});
