/** A producer's connection to one broker: when it may be used, and how many requests are in flight on it. */

import { asError } from "../../common/core/errors.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import type { Cluster } from "../cluster.ts";
import type { ClientConnection } from "../connection/connection.ts";
import { unreachableBrokerText } from "../errors.ts";
import { NetworkError } from "../../common/platform/network/network.ts";
import { formatAddress } from "../../common/platform/network/address.ts";

export class LeaderLink {
  readonly brokerId: number;
  /** The back-off after a lost connection. */
  readonly retries: Retries;
  inFlight = 0;
  /** The broker reads no request before this time, on the monotonic clock, because of a quota (KIP-219). */
  throttledUntilMs = 0;
  isOpening = false;
  readonly #cluster: Cluster;
  #connection: ClientConnection | null = null;
  #obstacle: Promise<unknown> | null = null;

  constructor(cluster: Cluster, brokerId: number, retryBackoffMs: number) {
    this.#cluster = cluster;
    this.brokerId = brokerId;
    this.retries = new Retries(cluster.options, { backoffMs: retryBackoffMs });
  }

  /** The open connection, or null. */
  get connection(): ClientConnection | null {
    return this.#connection?.closed === false ? this.#connection : null;
  }

  /**
   * Whether a request would leave at once. If not, `onChange` is called when that may have changed. Records wait in
   * their queue until then, because they can be withdrawn or time out only there.
   */
  isWritable(onChange: () => void): boolean {
    const obstacle = this.connection?.obstacle ?? null;
    if (obstacle !== this.#obstacle) obstacle?.then(onChange, onChange);
    this.#obstacle = obstacle;
    return obstacle === null;
  }

  /** Connects. Resolves with the error, or with null on success. */
  async open(): Promise<Error | null> {
    this.isOpening = true;
    try {
      this.#connection = await this.#cluster.connectionTo(this.brokerId);
      return null;
    } catch (error) {
      this.retries.postpone();
      const address = this.#cluster.brokers.get(this.brokerId);
      if (!(error instanceof NetworkError) || address === undefined) return asError(error);
      const where = formatAddress(address);
      const reason = error.message.includes(where) ? error.message : `${where}: ${error.message}`;
      return new NetworkError(error.code, unreachableBrokerText(this.brokerId, reason));
    } finally {
      this.isOpening = false;
    }
  }
}
