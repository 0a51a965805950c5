/**
 * Flushes a drive's write cache, for Bun on macOS. The disk adapter calls this after each sync. On macOS, fsync and
 * fdatasync only hand the data to the drive, and a power cut loses them. Node and Deno call fcntl(F_FULLFSYNC) instead,
 * and Bun does not. That call takes milliseconds, so it has a thread of its own.
 */

import * as fs from "node:fs";
import process from "node:process";
import type { Worker } from "node:worker_threads";
import { SharedRuns } from "../../../core/work/shared_runs.ts";
import type { FlushDrive } from "../disk/fs_file.ts";

/** Which `fcntl` to call, and with which command. */
export interface FlushCall {
  readonly library: string;
  readonly command: number;
}

export const FULL_FSYNC: FlushCall = { library: "libSystem.B.dylib", command: 51 };

/** The result is not used: a file system without the command, such as SMB, can do no more than the fsync before. */
const THREAD = `
const { parentPort, workerData: { library, command } } = require("node:worker_threads");
const { fcntl } = require("bun:ffi").dlopen(library, { fcntl: { args: ["i32", "i32"], returns: "i32" } }).symbols;
parentPort.on("message", (descriptor) => parentPort.postMessage(fcntl(descriptor, command)));
`;

/** Returns the function that flushes the drive of an open file. Files of one drive that wait together share a call. */
export function driveFlush(call: FlushCall): FlushDrive {
  const thread = new FlushThread(call);
  const drives = new Map<number, { descriptor: number; readonly runs: SharedRuns }>();
  return (descriptor) => {
    const { dev } = fs.fstatSync(descriptor);
    // The latest caller waits for the next run, so its file is still open then.
    const drive = drives.get(dev) ??
      { descriptor, runs: new SharedRuns(() => thread.run(drives.get(dev)!.descriptor)) };
    drive.descriptor = descriptor;
    drives.set(dev, drive);
    return drive.runs.run();
  };
}

class FlushThread {
  readonly #call: FlushCall;
  readonly #waiting: PromiseWithResolvers<void>[] = [];
  #worker: Worker | null = null;

  constructor(call: FlushCall) {
    this.#call = call;
  }

  run(descriptor: number): Promise<void> {
    const done = Promise.withResolvers<void>();
    const worker = this.#worker ??= this.#start();
    this.#waiting.push(done);
    worker.ref();
    worker.postMessage(descriptor);
    return done.promise;
  }

  #start(): Worker {
    const threads = process.getBuiltinModule("node:worker_threads");
    const worker = new threads.Worker(THREAD, { eval: true, workerData: this.#call });
    worker.on("message", () => {
      this.#waiting.shift()!.resolve();
      if (this.#waiting.length === 0) worker.unref();
    });
    worker.on("error", (error) => {
      this.#worker = null;
      for (const { reject } of this.#waiting.splice(0)) reject(error);
    });
    return worker;
  }
}
