/** The rights of a cluster that is the only one with its store. */

import { History } from "../../src/tier/history/history.ts";
import type { StoreRights } from "../../src/tier/history/store_rights.ts";

export function soleWriter(terms: readonly string[] = []): StoreRights {
  return { history: new History(terms), confirm: () => Promise.resolve(), mayRemove: () => true };
}
