/** Runs functions of shared memory in other threads. Each function gets its own thread when it is first used. */

import type { Worker } from "node:worker_threads";
import type { ByteFunction } from "../platform.ts";
import { workerThreads } from "./builtins.ts";

const SERVE = `
const { parentPort, workerData } = require("node:worker_threads");
const apply = create(workerData);
parentPort.on("message", ([memory, position, length]) => {
  parentPort.postMessage(apply(new Uint8Array(memory, position, length)));
});
`;

interface ByteThread {
  readonly worker: Worker;
  /** The thread responds in the order of the calls. */
  readonly calls: PromiseWithResolvers<string>[];
}

const threads = new Map<ByteFunction, ByteThread>();

/** See `Platform.applyInThread`. */
export function applyInThread(task: ByteFunction, bytes: Uint8Array<SharedArrayBuffer>): Promise<string> {
  const { worker, calls } = threads.get(task) ?? startThread(task);
  const call = Promise.withResolvers<string>();
  calls.push(call);
  worker.ref();
  worker.postMessage([bytes.buffer, bytes.byteOffset, bytes.length]);
  return call.promise;
}

function startThread(task: ByteFunction): ByteThread {
  const source = `const create = ${task.source};${SERVE}`;
  const worker = new (workerThreads().Worker)(source, { eval: true, workerData: task.data });
  const calls: ByteThread["calls"] = [];
  worker.on("message", (result: string) => {
    calls.shift()!.resolve(result);
    if (calls.length === 0) worker.unref();
  });
  const fail = (error: Error) => {
    if (threads.get(task)?.worker === worker) threads.delete(task);
    for (const { reject } of calls.splice(0)) reject(error);
  };
  worker.on("error", fail).on("exit", () => fail(new Error("the thread has exited")));
  threads.set(task, { worker, calls });
  return { worker, calls };
}
