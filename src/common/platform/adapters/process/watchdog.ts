/**
 * Kills this process if its code hangs or uses too much memory. It guards child processes, not brokers: deployed stream
 * applications ({@link watchThisProcess}), which also stop when their parent exits, and schema helpers
 * ({@link watchJobs}). The checks run in a separate thread, so they work while the main thread is busy.
 */

import * as fs from "node:fs";
import { setPriority } from "node:os";
import process from "node:process";
import { Worker } from "node:worker_threads";
import { killGroup } from "./child_signals.ts";

export interface WatchLimits {
  /** The memory limit of the process, in bytes. */
  readonly maxMemoryBytes: number;
  /** How much CPU time code may use without yielding, in milliseconds. */
  readonly maxBusyMs: number;
}

/** The interval of the thread's checks and of the process's heartbeats, in milliseconds. */
const INTERVAL_MS = 50;
/**
 * The check interval for a process that runs jobs. It is short, because a job can allocate tens of megabytes between
 * two checks.
 */
const JOB_INTERVAL_MS = 20;
/** The approximate memory use of the watchdog thread. */
const THREAD_BYTES = 16 * 1024 * 1024;
/** How long a clean shutdown may take after standard input has closed, in milliseconds. */
const GRACE_MS = 3_000;
/** The nice value of the watched process, so that the process has a lower scheduling priority than its parent. */
const PRIORITY = 5;

/**
 * The watchdog kills the process if the event loop is blocked for this many milliseconds, even without using CPU time.
 */
const MAX_SILENCE_MS = 300_000;

/**
 * The source code of the watchdog thread. Its two time limits do not use the wall clock:
 * - `maxBusyMs` counts CPU time, so that the process is not killed merely because the machine is overloaded.
 * - `maxSilenceMs` counts the watchdog's own checks, so that time in which the machine was suspended is ignored.
 *
 * During a long job it writes an empty line to standard error twice a second. So the parent process can tell a job on a
 * busy machine from a frozen process.
 */
const WATCH = `
const fs = require("node:fs");
const { beats, maxMemoryBytes, maxBusyMs, maxSilenceMs, intervalMs, graceMs, mark, place, listens } =
  require("node:worker_threads").workerData;
const kill = () => {
  try {
    process.kill(listens ? -process.pid : process.pid, "SIGKILL");
  } catch {
    process.kill(process.pid, "SIGKILL");
  }
};
const end = (failure, limit) => {
  try {
    fs.writeSync(2, "\\n" + mark + JSON.stringify({ failure, limit, place: place?.[0] }) + "\\n");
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
  if (place !== undefined && silentMs % 500 === 0) {
    try {
      fs.writeSync(2, "\\n");
    } catch {
      // The parent process has ended. The limits still apply.
    }
  }
  if (processorMs() - sinceMs > maxBusyMs) end("it ran for " + maxBusyMs + " ms without yielding to the event loop");
  if (silentMs > maxSilenceMs) end("it waited for " + maxSilenceMs + " ms without yielding to the event loop");
  const bytes = process.memoryUsage.rss();
  if (bytes > maxMemoryBytes) end("it took " + bytes + " bytes of memory; allowed are " + maxMemoryBytes, "memory");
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
if (listens) listen();
else require("node:worker_threads").parentPort.postMessage("watching");
`;

/**
 * Starts the watchdog. Before the watchdog kills the process, it prints a line on standard error: `mark`, followed by
 * `{"failure": "..."}`.
 *
 * The parent process requests a clean stop by closing standard input, and `stop` is then called. The parent cannot use
 * a signal for this, because on Windows every signal kills the process.
 */
export function watchThisProcess(limits: WatchLimits, mark: string, stop: () => void): void {
  watch({ ...limits, mark, listens: true }, INTERVAL_MS).on("message", () => {
    // Kills this process's children when it exits. Normally the broker kills them, but the broker may have died.
    process.on("exit", () => killGroup(process.pid));
    stop();
  }).unref();
}

/** The state of a process that runs jobs and is watched by {@link watchJobs}. */
export interface WatchedJobs {
  /**
   * The job's progress: a number in shared memory, set by the caller. If the job exceeds a limit, the watchdog's
   * failure report includes this number as `place`. A report for the memory limit also has `limit: "memory"`.
   */
  readonly place: Int32Array;
  /** The memory of the process before its first job. */
  readonly baseBytes: number;
  residentBytes(): number;
}

/**
 * Starts a watchdog like {@link watchThisProcess}, but does not read standard input, so the process can use it. The
 * process's memory may grow by `allowedBytes`. Resolves once the watchdog runs.
 */
export async function watchJobs(
  { maxBusyMs, allowedBytes }: { readonly maxBusyMs: number; readonly allowedBytes: number },
  mark: string,
): Promise<WatchedJobs> {
  const place = new Int32Array(new SharedArrayBuffer(4));
  const residentBytes = () => process.memoryUsage.rss();
  const baseBytes = residentBytes() + THREAD_BYTES;
  const thread = watch({ maxBusyMs, maxMemoryBytes: baseBytes + allowedBytes, mark, place }, JOB_INTERVAL_MS);
  thread.ref();
  await new Promise((resolve, reject) => thread.once("message", resolve).once("error", reject));
  thread.unref();
  return { place, baseBytes, residentBytes };
}

function watch(settings: WatchLimits & Record<string, unknown>, intervalMs: number): Worker {
  const beats = new Int32Array(new SharedArrayBuffer(4));
  setInterval(() => Atomics.add(beats, 0, 1), intervalMs).unref();
  const workerData = { ...settings, intervalMs, graceMs: GRACE_MS, maxSilenceMs: MAX_SILENCE_MS, beats };
  const thread = new Worker(WATCH, { eval: true, workerData });
  thread.unref();
  try {
    setPriority(PRIORITY);
    // Makes Linux kill this process first if memory runs out.
    fs.writeFileSync("/proc/self/oom_score_adj", "1000");
  } catch {
    // Ignores the error, because not every system supports the priority and the OOM score.
  }
  return thread;
}
