/**
 * Reads and writes that may never end, because they wait for another process: on a named pipe, or on a terminal that
 * nobody reads. They run in a thread, so that signals are still handled.
 */

import process from "node:process";

const INTERRUPTED = 130;

let running = 0;

/** Runs a call of `node:fs` that reports a number of bytes. */
export function endlessCall(
  call: (done: (error: Error | null, bytes: number) => void) => void,
): Promise<number> {
  running++;
  return new Promise<number>((resolve, reject) =>
    call((error, bytes) => error ? reject(error) : resolve(bytes))
  )
    .finally(() => running--);
}

/** A runtime waits for its threads when it exits. An interrupted process therefore ends by the signal itself. */
export function exitProcess(code: number): never {
  if (code === INTERRUPTED && running > 0) {
    process.on("exit", () => process.removeAllListeners("SIGINT").kill(process.pid, "SIGINT"));
  }
  return process.exit(code);
}
