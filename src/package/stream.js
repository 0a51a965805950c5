/** What programs import as `sluice/stream` outside of the command, as in their tests. */

import { load } from "./load.js";

export const {
  globalTable,
  hopping,
  schema,
  session,
  sessionWindowed,
  sliding,
  start,
  store,
  stream,
  table,
  testStream,
  timeWindowed,
  tumbling,
  unlimited,
  untilTimeLimit,
  untilWindowCloses,
  windowStore,
} = await load("src/stream/index.ts");
