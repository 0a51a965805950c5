/**
 * Notices brokers that are frozen, or have lost their power or network. Such a broker closes no connection, but the
 * controller fences it, and the metadata then leaves it out. So while a connection waits, a client asks the other brokers,
 * and gives the connection up if its broker is fenced. Brokers do the same by their own metadata (broker/peers.ts).
 */

import type { Address, NetworkError } from "../../common/platform/network/network.ts";
import type { Timer, Timers } from "../../common/platform/platform.ts";
import { metadata, type MetadataResponse } from "../../common/protocol/messages/03_metadata.ts";
import { FencedBrokerError } from "../errors.ts";
import type { ClientConnectionOptions } from "./connection.ts";
import type { Connections } from "./connections.ts";

/** How long a connection waits before the first fencing check, and between the later checks. */
const LATE_MS = 3_000;
const REPEAT_MS = 1_000;

interface WatchParts {
  /** Used for nothing else, so that a check neither waits behind a slow request nor times out with it. */
  readonly connections: Connections;
  /** The addresses that may be asked. */
  addresses(): readonly Address[];
  /** Gets the response that lacks a broker. Returns false if it is from another cluster. */
  onMetadata(response: MetadataResponse): boolean;
}

export class BrokerWatch {
  readonly #parts: WatchParts;
  /** The broker ids by address. A bootstrap address has none, unless a broker advertises it. */
  readonly #ids = new Map<string, number>();
  #turn = 0;
  #isClosed = false;

  constructor(parts: WatchParts) {
    this.#parts = parts;
  }

  add(broker: Address & { readonly nodeId: number }): void {
    this.#ids.set(addressKey(broker), broker.nodeId);
  }

  /**
   * Checks whether the broker at `address` is fenced, with a Metadata request to another broker (round-robin). Resolves
   * with an error if it is fenced. Resolves with null if it is not, or if that is unknown.
   */
  async check(address: Address): Promise<NetworkError | null> {
    const { connections, addresses, onMetadata } = this.#parts;
    const id = this.#ids.get(addressKey(address));
    const others = addresses().filter((one) => addressKey(one) !== addressKey(address));
    if (id === undefined || others.length === 0 || this.#isClosed) return null;
    const other = others[this.#turn++ % others.length]!;
    // A failed check changes nothing: the late request has its own timeout, and reports its own error.
    const response = await connections.to(other, addressKey(other))
      .then((connection) => connection.send(metadata, { topics: [], allowAutoTopicCreation: false }))
      .catch(() => null);
    // A broker that has just started may list nobody.
    if (response === null || response.brokers.length === 0) return null;
    if (response.brokers.some(({ nodeId }) => nodeId === id) || !onMetadata(response)) return null;
    return new FencedBrokerError(id);
  }

  close(): void {
    this.#isClosed = true;
    this.#parts.connections.closeAll();
  }
}

export function addressKey({ host, port }: Address): string {
  return `${host}:${port}`;
}

/**
 * Calls `onTimeout` after `timeoutMs`, which may be infinite. Until then, calls `onLate` whenever a fencing check is
 * due.
 */
export function watchWait(
  timers: Timers,
  timeoutMs: number,
  { onLate, onTimeout = () => {} }: { onLate(): void; onTimeout?(): void },
): Timer {
  let timer: Timer;
  const wait = (leftMs: number, stepMs: number) => {
    timer = leftMs <= stepMs ? timers.after(leftMs, onTimeout) : timers.after(stepMs, () => {
      wait(leftMs - stepMs, REPEAT_MS);
      onLate();
    });
  };
  wait(timeoutMs, LATE_MS);
  return { cancel: () => timer.cancel() };
}

/** Settles like `result`, unless the broker at `address` is found to be fenced first. */
export function unlessFenced<T>(
  result: Promise<T>,
  address: Address,
  { timers, watch }: Pick<ClientConnectionOptions, "timers" | "watch">,
): Promise<T> {
  if (watch === undefined) return result;
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const onLate = () => void watch.check(address).then((error) => error === null || reject(error));
  const timer = watchWait(timers, Infinity, { onLate });
  result.then(resolve, reject);
  return promise.finally(timer.cancel);
}
