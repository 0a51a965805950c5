// Bun loads this file into the executable. At SIGUSR2 it collects garbage, and writes the size of the heap to a file.

const { renameSync, writeFileSync } = require("node:fs");
const process = require("node:process");

const leaked = [];

process.on("SIGUSR2", async () => {
  // A planted leak shows that the soak would notice a real one.
  leaked.push(new Array(Number(process.env.SOAK_LEAK_BYTES) / 8).fill(0.5));
  // Compiled code is most of the heap, and grows for hours as rare functions become warm. Bun discards it when idle.
  globalThis.Bun.shrink();
  await globalThis.Bun.sleep(50);
  globalThis.Bun.gc(true);
  // Buffers may be reserved without being used, so only the figure for anonymous memory counts them.
  const { heapSize, extraMemorySize } = require("bun:jsc").heapStats();
  const path = `${process.env.SOAK_DIRECTORY}/${process.pid}`;
  writeFileSync(`${path}.new`, String(heapSize - extraMemorySize));
  renameSync(`${path}.new`, path);
});
