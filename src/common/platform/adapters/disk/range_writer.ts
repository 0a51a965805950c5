/**
 * Writes ranges of files to their disk with Linux's sync_file_range(2), which needs no commit of the file system's
 * journal. The call blocks, and Bun has no asynchronous FFI, so it runs in worker threads. It limits the dirty pages in
 * the page cache, and does not make the data durable.
 */

import process from "node:process";
import type { Worker } from "node:worker_threads";
import { workerThreads } from "../builtins.ts";
import { C_LIBRARIES, loadLibc } from "../libc.ts";

/** A descriptor, a position and a length. */
type Range = readonly [number, number, number];

/** What a thread reports of its ranges. */
interface Report {
  readonly tookMs: number;
  /** For each range, whether its write failed. The kernel reports that only once, so no later sync will. */
  readonly failed: readonly boolean[];
}

/**
 * The source code of a thread. It starts the writes of all ranges (flag 2), and then waits for each (flag 4). A call
 * that fails even without flags is not supported for that file.
 */
const WRITE_RANGES = `
const { parentPort, workerData: libraries } = require("node:worker_threads");
const types = ["i32", "i64", "i64", "u32"];
const open = (library) => globalThis.Bun !== undefined
  ? require("bun:ffi").dlopen(library, { sync_file_range: { args: types, returns: "i32" } })
  : Deno.dlopen(library, { sync_file_range: { parameters: types, result: "i32" } });
let libc;
for (const library of libraries) {
  try {
    libc ??= open(library);
  } catch {
    // The next name is tried.
  }
}
const fails = ([file, from, length], flags) => libc.symbols.sync_file_range(file, BigInt(from), BigInt(length), flags) < 0;
parentPort.on("message", (ranges) => {
  const beganMs = performance.now();
  for (const range of ranges) fails(range, 2);
  const failed = ranges.map((range) => fails(range, 4) && !fails(range, 0));
  parentPort.postMessage({ tookMs: performance.now() - beganMs, failed });
});
`;

export class RangeWriter {
  /** The threads without work. Each batch has its own thread, so that a slow disk holds up no other. */
  readonly #idle: Worker[] = [];
  /** The ranges requested before the next microtask, which share one message. */
  #batch: { readonly ranges: Range[]; readonly report: Promise<Report | null> } | null = null;
  #isAvailable: boolean | undefined;

  /** False on other systems, without FFI, and once a thread has failed to run. */
  get isAvailable(): boolean {
    return this.#isAvailable ??= process.platform === "linux" &&
      loadLibc({ sync_file_range: { args: ["i32", "i64", "i64", "u32"], returns: "i32" } }) !== null;
  }

  /** Returns null if no thread could write the range. */
  async write(range: Range): Promise<{ readonly tookMs: number; readonly hasFailed: boolean } | null> {
    const batch = this.#batch ??= { ranges: [], report: Promise.resolve().then(() => this.#send()) };
    const index = batch.ranges.push(range) - 1;
    const report = await batch.report;
    return report && { tookMs: report.tookMs, hasFailed: report.failed[index]! };
  }

  async #send(): Promise<Report | null> {
    const { ranges } = this.#batch!;
    this.#batch = null;
    try {
      const thread = this.#idle.pop() ??
        new (workerThreads().Worker)(WRITE_RANGES, { eval: true, workerData: C_LIBRARIES["linux"] });
      thread.ref();
      const report = await new Promise<Report>((resolve, reject) => {
        thread.once("message", resolve).once("error", reject).postMessage(ranges);
      });
      thread.removeAllListeners("error").unref();
      this.#idle.push(thread);
      return report;
    } catch {
      // The caller syncs its files instead.
      this.#isAvailable = false;
      return null;
    }
  }
}
