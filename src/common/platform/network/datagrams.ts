/** Datagrams between machines: each may be lost, delayed or duplicated. */

import type { Address } from "./network.ts";

/** The datagrams for one recipient, one for each round of a stall. */
export interface StallSeries {
  readonly to: Address;
  readonly datagrams: readonly Uint8Array[];
}

export interface DatagramSocket {
  /** The real address, with the assigned port instead of 0. */
  readonly address: Address;
  /**
   * Sends `bytes` as one datagram. The buffer may be reused at once. A datagram that cannot be sent is dropped without
   * an error.
   */
  send(bytes: Uint8Array, to: Address): void;
  /**
   * Sets the datagrams that another thread sends if this one stalls for three rounds. `onSent` is called after
   * such a stall. Absent where nothing can stall.
   */
  sendInStalls?(series: readonly StallSeries[], onSent: () => void): void;
  /** Stops receiving. */
  close(): void;
}

export interface Datagrams {
  /**
   * Opens a socket; `onMessage` gets each datagram in a buffer of its own. Rejects with `NetworkError` when the
   * address is unavailable.
   */
  open(address: Address, onMessage: (bytes: Uint8Array) => void): Promise<DatagramSocket>;
}
