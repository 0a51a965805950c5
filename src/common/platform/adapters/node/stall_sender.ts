/**
 * Sends prepared gossip datagrams ("I am alive") from a worker thread while the main thread is stalled by disk I/O,
 * garbage collection or CPU contention, so that other nodes do not declare this node dead. The main thread increments a
 * shared heartbeat counter. After three rounds without a heartbeat, the worker sends each recipient one datagram per
 * round until they run out. A process that is suspended or has exited sends nothing.
 */

import { DETECTION } from "../../../core/failure_detection.ts";
import type { Address } from "../../network/network.ts";
import { every } from "../../time/repeater.ts";
import { systemClock, systemTimers } from "../system_time.ts";
import type { SendingThread, StartSendingThread } from "./sending_thread.ts";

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
  readonly startThread: StartSendingThread;
}

/** The thread starts after this time, so that it does not delay the node's startup. */
const START_DELAY_MS = 500;
const BEAT_INTERVAL_MS = 250;
/** The positions of the shared counters: the heartbeats, and the messages that were posted to the thread. */
const [BEATS, POSTED] = [0, 1];
/** The time that the thread gives its event loop to send datagrams or to receive a message. */
const EVENT_LOOP_MS = 10;

/**
 * The source code of the thread. It waits outside its event loop, because that makes waking up much cheaper. The first
 * message is its setup, and each later one replaces its datagrams.
 */
const SEND_IN_STALLS = `
let [counters, send, series, received, lastBeat, round] = [null, null, [], 0, 0, 0];
onMessage(async (message) => {
  if (counters !== null) {
    series = message;
    received++;
    return;
  }
  counters = new Int32Array(message.memory);
  send = await openSocket(message);
  setTimeout(watch, ${EVENT_LOOP_MS});
});
function sendRound() {
  if (round === 0) notify();
  for (const { host, port, datagrams } of series) {
    if (round < datagrams.length) send(datagrams[round], port, host);
  }
  round++;
}
function watch() {
  while (received === Atomics.load(counters, ${POSTED})) {
    const waitMs = round === 0 ? ${3 * DETECTION.stallRoundMs} : ${DETECTION.stallRoundMs - EVENT_LOOP_MS};
    if (Atomics.wait(counters, ${BEATS}, lastBeat, waitMs) === "timed-out") {
      sendRound();
      break;
    }
    lastBeat = Atomics.load(counters, ${BEATS});
    round = 0;
  }
  setTimeout(watch, ${EVENT_LOOP_MS});
}
`;

export class StallSender {
  readonly #parts: StallSenderParts;
  readonly #counters = new Int32Array(new SharedArrayBuffer(8));
  readonly #timer = every({ clock: systemClock, timers: systemTimers }, BEAT_INTERVAL_MS, () => this.#beat());
  readonly #startTimer = setTimeout(() => this.#start(), START_DELAY_MS);
  #thread: SendingThread | null = null;
  #posted: readonly ResolvedSeries[] = [];

  constructor(parts: StallSenderParts) {
    this.#parts = parts;
  }

  /** Gives the thread the current datagrams. */
  update(): void {
    const series = this.#parts.series();
    if (this.#thread === null || series === this.#posted) return;
    this.#thread.postMessage(this.#posted = series);
    this.#interruptWait();
  }

  close(): void {
    this.#timer.cancel();
    clearTimeout(this.#startTimer);
    this.#interruptWait();
    void this.#thread?.terminate();
  }

  /** Makes the thread run its event loop until it has received one more message. */
  #interruptWait(): void {
    Atomics.add(this.#counters, POSTED, 1);
    this.#beat();
  }

  /** Shows that the main thread is running. */
  #beat(): void {
    Atomics.add(this.#counters, BEATS, 1);
    Atomics.notify(this.#counters, BEATS);
  }

  #start(): void {
    const { family, host, onSent, startThread } = this.#parts;
    // Without the thread the node works as before, and a long stall counts as a failure.
    this.#thread = startThread(SEND_IN_STALLS, { onNotified: onSent, onError: () => this.close() });
    this.#thread.postMessage({ family, host, memory: this.#counters.buffer });
    this.update();
  }
}
