/** The permissions of a cluster that is the only one with its store. */

import { History } from "../../src/engine/tier/history/history.ts";
import type { StorePermissions } from "../../src/engine/tier/history/store_permissions.ts";

export function soleWriter(terms: readonly string[] = []): StorePermissions {
  return { history: new History(terms), confirm: () => Promise.resolve(), mayRemove: () => true };
}
