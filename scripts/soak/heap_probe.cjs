// Bun loads this file into the executable. At SIGUSR2 it collects garbage, and writes the size of the heap to a file.

const { renameSync, writeFileSync } = require("node:fs");
const process = require("node:process");

const leaked = [];

process.on("SIGUSR2", () => {
  // A planted leak shows that the soak would notice a real one.
  leaked.push(new Array(Number(process.env.SOAK_LEAK_BYTES) / 8).fill(0.5));
  globalThis.Bun.gc(true);
  const path = `${process.env.SOAK_DIRECTORY}/${process.pid}`;
  writeFileSync(`${path}.new`, String(require("bun:jsc").heapStats().heapSize));
  renameSync(`${path}.new`, path);
});
