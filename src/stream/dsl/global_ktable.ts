/** A table of which every instance has a full copy, so that records of any partition can look up its rows. */

import { parts, type TableParts } from "./parts.ts";

export class GlobalKTable<K, V> {
  readonly [parts]: Pick<TableParts, "view" | "topics">;
  /** Only carries the types for the compiler: no object has this field. */
  declare readonly types?: readonly [K, V];

  constructor(made: Pick<TableParts, "view" | "topics">) {
    this[parts] = made;
  }
}
