/** Preloaded into a Bun process. At SIGUSR2, it prints how many objects of each type are on the heap. */

import { heapStats } from "bun:jsc";
import process from "node:process";

process.on(
  "SIGUSR2",
  () => process.stderr.write(`heap cells: ${JSON.stringify(heapStats().objectTypeCounts)}\n`),
);
