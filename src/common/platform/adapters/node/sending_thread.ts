/** A thread that sends datagrams from a socket of its own, on Node and Deno. */

import { workerThreads } from "../builtins.ts";

export interface SendingThread {
  postMessage(message: unknown): void;
  terminate(): unknown;
}

/**
 * Starts a thread that does not keep the process alive. Its `source` can use three functions:
 * - `onMessage(listener)` receives the messages that are posted to the thread.
 * - `notify()` calls `onNotified` on the main thread.
 * - `openSocket({ family, host })` resolves with a function `send(bytes, port, host)`, which ignores errors.
 */
export type StartSendingThread = (
  source: string,
  events: { readonly onNotified: () => void; readonly onError: () => void },
) => SendingThread;

const FUNCTIONS = `
const { parentPort } = require("node:worker_threads");
const onMessage = (listener) => parentPort.on("message", listener);
const notify = () => parentPort.postMessage(null);
const openSocket = ({ family, host }) => new Promise((resolve) => {
  const socket = require("node:dgram").createSocket("udp" + family).on("error", () => {});
  socket.bind({ address: host, port: 0 }, () => resolve((...datagram) => socket.send(...datagram, () => {})));
});
`;

export const startNodeThread: StartSendingThread = (source, { onNotified, onError }) => {
  const thread = new (workerThreads().Worker)(FUNCTIONS + source, { eval: true });
  thread.on("message", onNotified).on("error", onError).unref();
  return thread;
};
