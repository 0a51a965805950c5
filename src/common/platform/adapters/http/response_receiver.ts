/**
 * Receives large HTTP responses in a separate thread. Every runtime allocates new memory for each response, and freeing
 * that memory blocks the thread that received it.
 *
 * The table shows the p99 delay of other tasks on the main thread, and the total work time of the main thread. It was
 * measured on two CPUs, with 2 GB in responses of 2 MiB.
 *
 *              in the main thread       in a separate thread
 *     Bun        1.1 ms, 0.38 s           0.1 ms, 0.10 s
 *     Deno       3.5 ms, 1.9 s            0.1 ms, 0.05 s
 *
 * On Linux the receiving thread has a lower priority, so that it does not take the CPU from the main thread.
 */

import { Worker } from "node:worker_threads";
import { DecodeError } from "../../../core/errors.ts";
import type { FetchOptions, ReceivedResponse } from "../../http.ts";
import { fetchError } from "../network/network_errors.ts";

/** The nice value of the receiving thread and of Bun's network thread; 0 is normal, and 19 is the lowest priority. */
const PRIORITY = 10;
/** The minimum time between two progress reports, so that a fast download does not wake the main thread. */
const PROGRESS_INTERVAL_MS = 100;

/**
 * The source code of the thread that receives responses.
 *
 * - The thread reads a response in parts, and reports its progress.
 * - If a response does not fit into its buffer, the reported length is the buffer size plus 1.
 * - The buffer of a cancelled request may be reused at once. The thread handles the cancellation before the next
 *   request, so it has stopped writing by then.
 */
const RECEIVE = `
const fs = require("node:fs");
const { setPriority } = require("node:os");
const { parentPort } = require("node:worker_threads");
const running = new Map();
const lowerPriority = () => {
  if (process.platform !== "linux") return;
  setPriority(0, ${PRIORITY});
  for (const thread of fs.readdirSync("/proc/self/task")) {
    const name = fs.readFileSync("/proc/self/task/" + thread + "/comm", "utf8").trim();
    if (name === "HTTP Client") setPriority(Number(thread), ${PRIORITY});
  }
};
let isFirst = true;
const receive = async ({ url, method, headers, memory, position, room }, signal, id) => {
  let reportedMs = performance.now();
  const reportProgress = () => {
    if (performance.now() - reportedMs < ${PROGRESS_INTERVAL_MS}) return;
    reportedMs = performance.now();
    parentPort.postMessage({ id, isProgress: true });
  };
  const response = await fetch(url, { method, headers, signal, redirect: "manual" });
  reportProgress();
  if (isFirst) {
    isFirst = false;
    try {
      lowerPriority();
    } catch {
      // Not every system allows changing the priority.
    }
  }
  const target = new Uint8Array(memory, position, room);
  let byteLength = 0;
  for await (const part of response.body ?? []) {
    reportProgress();
    signal.throwIfAborted();
    if (byteLength + part.length > room) {
      byteLength = room + 1;
      break;
    }
    target.set(part, byteLength);
    byteLength += part.length;
  }
  return { status: response.status, headers: [...response.headers], byteLength };
};
parentPort.on("message", async ({ id, request }) => {
  if (request === undefined) return running.get(id)?.abort();
  const controller = new AbortController();
  running.set(id, controller);
  try {
    parentPort.postMessage({ id, answer: await receive(request, controller.signal, id) });
  } catch (error) {
    const { code, message } = error?.cause ?? error;
    parentPort.postMessage({ id, failure: { code, message: String(message) } });
  }
  running.delete(id);
});
`;

/** The result that the thread reports for a request. */
interface Outcome {
  readonly id: number;
  /** Set if the request is still running. */
  readonly isProgress?: true;
  readonly answer?: {
    readonly status: number;
    readonly headers: [string, string][];
    readonly byteLength: number;
  };
  readonly failure?: { readonly code?: string; readonly message: string };
}

class ResponseReceiver {
  /** The receiving thread. The first request starts it; null while it is not running. */
  #thread: Worker | null = null;
  #lastId = 0;
  readonly #waiting = new Map<number, PromiseWithResolvers<Outcome> & { onProgress(): void }>();

  async receive(
    request: Request,
    target: Uint8Array<SharedArrayBuffer>,
    { onProgress = () => {} }: Pick<FetchOptions, "onProgress"> = {},
  ): Promise<ReceivedResponse> {
    const { url, method, signal } = request;
    signal.throwIfAborted();
    const thread = this.#thread ??= this.#begin();
    const id = ++this.#lastId;
    const waiting = Promise.withResolvers<Outcome>();
    this.#waiting.set(id, { ...waiting, onProgress });
    thread.ref();
    const { buffer: memory, byteOffset: position, length: room } = target;
    const headers = [...request.headers];
    // Sends the whole buffer with a position and a length, instead of a view. In Deno, sending a view to another thread
    // is slow, but sending the buffer costs nothing.
    thread.postMessage({ id, request: { url, method, headers, memory, position, room } });
    const onAbort = () => {
      thread.postMessage({ id });
      waiting.reject(signal.reason);
    };
    signal.addEventListener("abort", onAbort);
    try {
      const { answer, failure } = await waiting.promise;
      if (answer === undefined) throw fetchError(Object.assign(new Error(failure!.message), failure));
      if (answer.byteLength > room) throw new DecodeError(`the response exceeds ${room} bytes`);
      return { ...answer, headers: new Headers(answer.headers) };
    } finally {
      this.#waiting.delete(id);
      // The process may exit once no response is pending.
      if (this.#waiting.size === 0) thread.unref();
      signal.removeEventListener("abort", onAbort);
    }
  }

  #begin(): Worker {
    const thread = new Worker(RECEIVE, { eval: true });
    thread.on("message", (outcome: Outcome) => {
      const waiting = this.#waiting.get(outcome.id);
      if (outcome.isProgress) waiting?.onProgress();
      else waiting?.resolve(outcome);
    });
    let reason = new Error("the thread that receives responses has exited");
    thread.on("error", (error: Error) => reason = error);
    // Rejects the pending requests only after the thread has exited. Until then, the thread can still write to the
    // memory of these requests, so that memory must not be reused.
    thread.on("exit", () => {
      this.#thread = null;
      for (const { reject } of this.#waiting.values()) reject(reason);
    });
    return thread;
  }
}

export const responseReceiver = new ResponseReceiver();
