/**
 * Ends this process when its code does not come back, when it takes too much memory, or when the process that started it
 * has ended. A thread of its own sees that while the code runs.
 */

import * as fs from "node:fs";
import { setPriority } from "node:os";
import { Worker } from "node:worker_threads";

export interface WatchLimits {
  /** The most memory of the process, in bytes. */
  readonly maxMemoryBytes: number;
  /** How much processor time code may take without giving others a turn, in milliseconds. */
  readonly maxBusyMs: number;
}

/** How often the thread looks, and how often the process shows that it comes back, in milliseconds. */
const INTERVAL_MS = 50;
/** How long an orderly end may take after standard input has ended, in milliseconds. */
const GRACE_MS = 3_000;
/** A lower priority than that of the process that started it. */
const PRIORITY = 5;

/** How long code may wait without giving others a turn, in milliseconds. */
const MAX_SILENCE_MS = 300_000;

/** On a busy machine code takes longer, so its processor time counts. The silence is counted: the machine may sleep. */
const WATCH = `
const fs = require("node:fs");
const { beats, maxMemoryBytes, maxBusyMs, maxSilenceMs, intervalMs, graceMs, mark } =
  require("node:worker_threads").workerData;
const kill = () => process.kill(process.pid, "SIGKILL");
const end = (failure) => {
  try {
    fs.writeSync(2, "\\n" + mark + JSON.stringify({ failure }) + "\\n");
  } finally {
    kill();
  }
};
const processorMs = () => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
};
let last = -1;
let silentMs = 0;
let sinceMs = 0;
setInterval(() => {
  const count = Atomics.load(beats, 0);
  if (count !== last) {
    last = count;
    silentMs = 0;
    sinceMs = processorMs();
  }
  silentMs += intervalMs;
  if (processorMs() - sinceMs > maxBusyMs) end("it ran for " + maxBusyMs + " ms without giving others a turn");
  if (silentMs > maxSilenceMs) end("it waited for " + maxSilenceMs + " ms without giving others a turn");
  const bytes = process.memoryUsage().rss;
  if (bytes > maxMemoryBytes) end("it took " + bytes + " bytes of memory; allowed are " + maxMemoryBytes);
}, intervalMs);
const leave = () => {
  require("node:worker_threads").parentPort.postMessage("stop");
  setTimeout(kill, graceMs);
};
const listen = () => fs.read(0, Buffer.alloc(64), 0, 64, null, (error, length) => {
  if (error !== null && error.code === "EAGAIN") setTimeout(listen, intervalMs);
  else if (error !== null || length === 0) leave();
  else listen();
});
listen();
`;

/**
 * Begins to watch. Before it ends the process it prints a line on standard error: `mark`, then `{"failure": "..."}`.
 * It calls `stop` when standard input has ended; a signal would kill the process on Windows.
 */
export function watchThisProcess(limits: WatchLimits, mark: string, stop: () => void): void {
  const beats = new Int32Array(new SharedArrayBuffer(4));
  setInterval(() => Atomics.add(beats, 0, 1), INTERVAL_MS).unref();
  const times = { intervalMs: INTERVAL_MS, graceMs: GRACE_MS, maxSilenceMs: MAX_SILENCE_MS };
  const workerData = { ...limits, ...times, beats, mark };
  new Worker(WATCH, { eval: true, workerData }).on("message", stop).unref();
  try {
    setPriority(PRIORITY);
    // Where memory runs out, Linux ends this process first.
    fs.writeFileSync("/proc/self/oom_score_adj", "1000");
  } catch {
    // Not every system has both.
  }
}
