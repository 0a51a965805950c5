/**
 * Sends prepared gossip datagrams ("I am alive") from a worker thread while the main thread is stalled by disk I/O,
 * garbage collection or CPU contention, so that other nodes do not declare this node dead. The main thread increments a
 * shared heartbeat counter with each datagram that it sends. From the second round without a heartbeat, the worker
 * sends each recipient one datagram per round until they run out. A process that is suspended or has exited sends
 * nothing.
 */

import { clearInterval, setInterval } from "node:timers";
import { Worker } from "node:worker_threads";
import { STALL_ROUND_MS } from "../../network/datagrams.ts";
import type { Address } from "../../network/network.ts";

/** The datagrams for one IP address, one for each round of a stall. */
export interface ResolvedSeries extends Address {
  readonly datagrams: readonly Uint8Array[];
}

export interface StallSenderParts {
  readonly family: 4 | 6;
  readonly host: string;
  /** Returns the same array as long as nothing has changed. */
  readonly series: () => readonly ResolvedSeries[];
  readonly onSent: () => void;
}

/** The thread starts after this time, so that it does not delay the node's startup. */
const START_DELAY_MS = 3_000;
/** A timer beats after this time without a datagram. Gossip sends more often, so the timer rarely wakes the process. */
const MAX_BEAT_PAUSE_MS = 210;

/**
 * The source code of the thread. It counts its own rounds instead of reading a clock, so that a pause of the whole
 * process is no stall. One round without a beat may be chance.
 */
const SEND_IN_STALLS = `
const { parentPort, workerData: { family, host, memory } } = require("node:worker_threads");
const socket = require("node:dgram").createSocket("udp" + family);
socket.on("error", () => {});
socket.bind({ address: host, port: 0 });
const beats = new Int32Array(memory);
let [series, lastBeat, missed] = [[], 0, 0];
parentPort.on("message", (next) => series = next);
setInterval(() => {
  const beat = Atomics.load(beats, 0);
  missed = beat === lastBeat ? missed + 1 : 0;
  lastBeat = beat;
  if (missed === 2) parentPort.postMessage(null);
  for (const { host, port, datagrams } of series) {
    const bytes = datagrams[missed - 2];
    if (bytes !== undefined) socket.send(bytes, port, host, () => {});
  }
}, ${STALL_ROUND_MS});
`;

export class StallSender {
  readonly #parts: StallSenderParts;
  readonly #beats = new Int32Array(new SharedArrayBuffer(4));
  readonly #timer = setInterval(() => this.beat(), MAX_BEAT_PAUSE_MS);
  readonly #startTimer = setTimeout(() => this.#start(), START_DELAY_MS);
  #thread: Worker | null = null;
  #posted: readonly ResolvedSeries[] = [];

  constructor(parts: StallSenderParts) {
    this.#parts = parts;
  }

  /** Gives the thread the current datagrams. */
  update(): void {
    const series = this.#parts.series();
    if (this.#thread !== null && series !== this.#posted) this.#thread.postMessage(this.#posted = series);
  }

  close(): void {
    clearInterval(this.#timer);
    clearTimeout(this.#startTimer);
    void this.#thread?.terminate();
  }

  /** Shows that the main thread is running. */
  beat(): void {
    Atomics.add(this.#beats, 0, 1);
    this.#timer.refresh();
  }

  #start(): void {
    const { family, host, onSent } = this.#parts;
    const workerData = { family, host, memory: this.#beats.buffer };
    this.#thread = new Worker(SEND_IN_STALLS, { eval: true, workerData });
    // Without the thread the node works as before, and a long stall counts as a failure.
    this.#thread.on("message", onSent).on("error", () => this.close()).unref();
    this.update();
  }
}
