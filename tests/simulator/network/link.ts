/** The link from one machine to another: its latency, and whether anything arrives at all. */

import type { Prng } from "../prng.ts";

/** How a link behaves for a while. Times are microseconds. */
export interface LinkConduct {
  readonly latencyUs: readonly [number, number];
  /** How often something takes as long as {@link slowUs}. */
  readonly slowChance: number;
  readonly slowUs: number;
  /** The bandwidth that all connections of the link share, in bytes per microsecond. */
  readonly bytesPerUs: number;
  /** How often a write arrives in two pieces. */
  readonly splitChance: number;
  /** How often a datagram is lost; connections retransmit lost data. */
  readonly lossChance: number;
}

/** A local network at its best. */
export const soundLink: LinkConduct = {
  latencyUs: [50, 250],
  slowChance: 0,
  slowUs: 0,
  bytesPerUs: 1000,
  splitChance: 0,
  lossChance: 0.01,
};

/** A write of one packet does not wait behind the bulk data of other connections, as with fair queuing. */
const PACKET_BYTES = 1500;

export class Link {
  conduct: LinkConduct = soundLink;
  /** Nothing arrives while a link is cut; sent data are retransmitted until they arrive. */
  cut = false;
  /** A firewall's rules for the connections that `from` opens to `to`, by port. They also hit those that are open. */
  readonly blockedPorts = new Map<number, "drop" | "reject">();
  blocksDatagrams = false;
  /** What was sent over it: writes and datagrams (`messages`), and packets without data, as for a connect. */
  readonly sent = { messages: 0, signals: 0, bytes: 0 };
  /** The hosts at its two ends. */
  readonly from: string;
  readonly to: string;
  readonly #prng: Prng;
  /** When the bytes that are queued so far will have left. */
  #busyUntilUs = 0;

  constructor(from: string, to: string, prng: Prng) {
    this.from = from;
    this.to = to;
    this.#prng = prng;
  }

  /** Counts a transfer of this number of bytes, and returns its latency. */
  latencyUs(bytes: number): number {
    if (bytes > 0) this.sent.messages++;
    else this.sent.signals++;
    this.sent.bytes += bytes;
    const { latencyUs: [from, to], slowChance, slowUs, bytesPerUs } = this.conduct;
    const us = from + this.#prng.below(to - from + 1) + Math.ceil(bytes / bytesPerUs);
    return slowChance > 0 && this.#prng.chance(slowChance) ? us + this.#prng.below(slowUs + 1) : us;
  }

  /** Queues bytes of a connection behind those of all connections, and returns when they arrive. */
  arrivalUs(bytes: number, nowUs: number): number {
    const turnUs = Math.max(nowUs, this.#busyUntilUs);
    this.#busyUntilUs = turnUs + Math.ceil(bytes / this.conduct.bytesPerUs);
    return (bytes > PACKET_BYTES ? turnUs : nowUs) + this.latencyUs(bytes);
  }

  /** Where a write of `bytes` is split in two; 0 when it is not. */
  splitAt(bytes: number): number {
    const { splitChance } = this.conduct;
    return bytes > 1 && splitChance > 0 && this.#prng.chance(splitChance)
      ? 1 + this.#prng.below(bytes - 1)
      : 0;
  }

  /** Whether a datagram that is sent now never arrives. */
  losesDatagram(): boolean {
    return this.#prng.chance(this.conduct.lossChance);
  }

  /** The delay before the retransmission of data that were lost for the `attempt`th time. */
  resendUs(attempt: number): number {
    return 200_000 * 2 ** Math.min(attempt, 4) + this.#prng.below(50_000);
  }
}

/** How long a sender retries before it considers its peer lost, in microseconds. */
export const GIVE_UP_US = 15_000_000;
