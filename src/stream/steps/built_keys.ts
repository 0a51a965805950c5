/** Lets keys that the program builds meet keys that were read with a schema. Other keys pass without any work. */

import type { View } from "../dsl/parts.ts";
import type { MakeStep } from "../graph/node.ts";
import type { ReadKeys } from "../serdes/read_keys.ts";
import type { TaskParts } from "../task/task_parts.ts";

/** Has a step begin with the schema that `keys` needs. */
export const loading = (keys: ReadKeys | undefined, make: MakeStep): MakeStep => (task, ...rest) => {
  if (keys !== undefined) task.preload(() => keys.load());
  return make(task, ...rest);
};

/** Gives each record the key that would be read. */
export const rereading = (keys: ReadKeys): MakeStep =>
  loading(
    keys,
    (_, next) => (key, value, timestamp, headers) => next(keys.forJoin(key), value, timestamp, headers),
  );

/**
 * Returns a function that calls `use` with a key as it would be read, and then as it is, unless the first call has a
 * result. A store may have rows of a schema that its topic no longer shows, and subscriptions in any form.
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
