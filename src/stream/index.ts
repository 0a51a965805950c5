/** The exports of `sluice/stream`. Loading this file also fills the class registry and installs the argument checks. */

import { refuseUnusedArguments } from "./dsl/arguments.ts";
import { classes } from "./dsl/classes.ts";
import { GroupedStream } from "./dsl/groups/grouped_stream.ts";
import { GroupedTable } from "./dsl/groups/grouped_table.ts";
import { KStream } from "./dsl/kstream.ts";
import { KTable } from "./dsl/ktable.ts";

Object.assign(classes, { KStream, KTable, GroupedStream, GroupedTable });
refuseUnusedArguments();

export { globalTable, stream, table } from "./dsl/sources.ts";
export { type ProcessorContext, store, windowStore } from "./dsl/processor.ts";
export { untilTimeLimit, untilWindowCloses } from "./dsl/ktable.ts";
export { sessionWindowed, timeWindowed } from "./dsl/groups/windowed_serde.ts";
export { hopping, session, sliding, tumbling, unlimited, type Windowed } from "./dsl/groups/windows.ts";
export { Decimal } from "../common/schemas/decimal.ts";
export { schema, type Serde } from "../common/serdes/serde.ts";
export {
  type QueriedStore,
  type RunningStream,
  start,
  type StartOptions,
  type StreamState,
} from "./service.ts";
export { testStream } from "./test_stream.ts";
export type { GroupedStream, GroupedTable, KStream, KTable };
