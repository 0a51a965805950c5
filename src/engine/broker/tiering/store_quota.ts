/**
 * Limits the bytes per second that are written to or read from remote storage (KIP-956). As in Kafka, a running
 * transfer finishes, and the next transfer waits until the rate is below the limit again.
 */

import type { Clock, Timers } from "../../../common/platform/platform.ts";
import { type QuotaWindows, SampledRate } from "../../../common/security/quota/sampled_rate.ts";

/** The longest single sleep. The rate limit is checked again after each sleep, so a new limit takes effect soon. */
const LONGEST_WAIT_MS = 1_000;

export class StoreQuota {
  readonly #platform: { readonly clock: Clock; readonly timers: Timers };
  readonly #limit: () => number;
  readonly #rate: SampledRate;

  constructor(
    platform: { readonly clock: Clock; readonly timers: Timers },
    windows: QuotaWindows,
    limit: () => number,
  ) {
    this.#platform = platform;
    this.#limit = limit;
    this.#rate = new SampledRate(windows, 1);
  }

  /** How long the next transfer has to wait, in milliseconds. */
  get waitMs(): number {
    return this.#rate.waitMs(this.#limit(), this.#platform.clock.monotonicMs());
  }

  record(bytes: number): void {
    this.#rate.record(bytes, this.#platform.clock.monotonicMs());
  }

  /**
   * Waits until the rate is within the limit, then counts `bytes` in advance. Their size delays only later transfers.
   */
  async take(bytes: number): Promise<void> {
    for (let { waitMs } = this; waitMs > 0; { waitMs } = this) {
      await this.#platform.timers.sleep(Math.min(waitMs, LONGEST_WAIT_MS));
    }
    this.record(bytes);
  }
}
