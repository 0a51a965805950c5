/**
 * Counts the JavaScript objects that a Bun process allocates. It is loaded with `--preload`, and does nothing until the
 * process gets SIGUSR2. It then writes `{ objects, seconds }` to the file PID in the directory ALLOCATION_REPORTS.
 *
 * Bun has no allocation counter. But between two garbage collections, the number of cells on the heap grows by exactly
 * the number of allocations. So the probe measures short windows, and discards those in which a collection has run.
 */

import { heapStats } from "bun:jsc";
import { renameSync, writeFileSync } from "node:fs";
import process from "node:process";

const { Bun } = globalThis;
const WINDOWS = 30;
const WINDOW_MS = 100;
/** The requests that have queued up during the probe's own collection are served first. */
const SETTLE_MS = 30;

function cells() {
  return Object.values(heapStats().objectTypeCounts).reduce((sum, count) => sum + count, 0);
}

/** Returns null if a collection has run. */
async function measureWindow() {
  Bun.gc(true);
  await Bun.sleep(SETTLE_MS);
  const garbage = new WeakRef({});
  // The requests that arrive during the counts are served in the window, so their time belongs to it.
  const startMs = performance.now();
  const first = cells();
  const before = cells();
  await Bun.sleep(WINDOW_MS);
  const seconds = (performance.now() - startMs) / 1000;
  const objects = cells() - before - (before - first);
  return garbage.deref() === undefined ? null : { objects, seconds };
}

process.on("SIGUSR2", async () => {
  const total = { objects: 0, seconds: 0 };
  for (let count = 0; count < WINDOWS; count++) {
    const window = await measureWindow();
    total.objects += window?.objects ?? 0;
    total.seconds += window?.seconds ?? 0;
  }
  const path = `${process.env.ALLOCATION_REPORTS}/${process.pid}`;
  writeFileSync(`${path}.part`, JSON.stringify(total));
  renameSync(`${path}.part`, path);
});
