/**
 * Collects the calls that a broker makes during one iteration of the event loop, so that all calls to the same broker
 * can share a request. Transaction markers, verifications of transactions and share states are sent this way.
 */

import { addTo } from "../../common/core/collections/lists.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { Timers } from "../../common/platform/platform.ts";

/** How the calls of one protocol become requests. */
export interface Batching<Call> {
  /** Divides the calls to one broker into the calls of each request. */
  split(broker: NodeId, calls: Call[]): Iterable<readonly Call[]>;
  /** Sends one request, and completes or retries each of its calls. Must not reject. */
  send(broker: NodeId, calls: readonly Call[]): Promise<void>;
}

export class Outbox<Call> {
  readonly #timers: Pick<Timers, "yield">;
  readonly #batching: Batching<Call>;
  #calls = new Map<NodeId, Call[]>();

  constructor(timers: Pick<Timers, "yield">, batching: Batching<Call>) {
    this.#timers = timers;
    this.#batching = batching;
  }

  add(broker: NodeId, call: Call): void {
    if (this.#calls.size === 0) void this.#timers.yield().then(this.#flush);
    addTo(this.#calls, broker, call);
  }

  readonly #flush = (): void => {
    const byBroker = this.#calls;
    this.#calls = new Map();
    for (const [broker, calls] of byBroker) {
      for (const request of this.#batching.split(broker, calls)) void this.#batching.send(broker, request);
    }
  };
}
