/**
 * The ES module entry point of `sluice/stream`. Stream programs use it when they run without the `sluice` command, for
 * example in their tests.
 */

import { load } from "./entry.cjs";

export const {
  Decimal,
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
} = load("stream");
