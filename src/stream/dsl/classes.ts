/**
 * A registry of the stream and table classes, filled at run time. The classes create instances of each other. They find
 * each other through this registry, which avoids circular imports.
 */

import type { GroupedStream } from "./groups/grouped_stream.ts";
import type { GroupedTable } from "./groups/grouped_table.ts";
import type { KStream } from "./kstream.ts";
import type { KTable } from "./ktable.ts";
import type { StreamParts, TableParts } from "./parts.ts";

interface Classes {
  KStream: new <K, V>(made: StreamParts) => KStream<K, V>;
  KTable: new <K, V>(made: TableParts) => KTable<K, V>;
  GroupedStream: typeof GroupedStream;
  GroupedTable: typeof GroupedTable;
}

/** The stream and table classes. This object is fully populated only after `index.ts` has been loaded. */
export const classes = {} as Classes;
