/**
 * Limits how many connections the broker and each of its listeners accept per second (KIP-612). As in Kafka,
 * connections above the limit are queued, not refused.
 */

import { type QuotaWindows, SampledRate } from "../../../common/security/quota/sampled_rate.ts";

/** The current values of `max.connection.creation.rate`. `Infinity` means no limit. */
export interface AcceptLimits {
  /**
   * The broker-wide limit, shared by all listeners. It is `Infinity` for the inter-broker listener, so that clients
   * cannot delay connections between brokers.
   */
  readonly broker: number;
  readonly listener: number;
}

export class AcceptRate {
  readonly #windows: QuotaWindows;
  readonly #limits: (listener: string) => AcceptLimits;
  /** The measured connection rate of each listener. The key null holds the rate of the whole broker. */
  readonly #rates = new Map<string | null, SampledRate>();

  constructor(windows: QuotaWindows, limits: (listener: string) => AcceptLimits) {
    this.#windows = windows;
    this.#limits = limits;
  }

  /** Counts a new connection. Returns how long to delay it, in milliseconds. The delay is at most one quota window. */
  take(listener: string, nowMs: number): number {
    const limits = this.#limits(listener);
    return Math.max(this.#record(null, limits.broker, nowMs), this.#record(listener, limits.listener, nowMs));
  }

  /** Reverts {@link take} for a connection that is not served after all. */
  giveBack(listener: string, nowMs: number): void {
    const limits = this.#limits(listener);
    if (limits.broker !== Infinity) this.#rates.get(null)?.record(-1, nowMs);
    if (limits.listener !== Infinity) this.#rates.get(listener)?.record(-1, nowMs);
  }

  #record(key: string | null, limit: number, nowMs: number): number {
    if (limit === Infinity) return 0;
    let rate = this.#rates.get(key);
    if (rate === undefined) this.#rates.set(key, rate = new SampledRate(this.#windows));
    rate.record(1, nowMs);
    return Math.min(rate.waitMs(limit, nowMs), this.#windows.sizeMs);
  }
}
