/**
 * Charges work that a node does for a client outside its Kafka handlers, such as an HTTP search, to the client's
 * `request_percentage`. Such work has no connection to mute, so it pauses instead.
 */

import type { WorkMeter } from "../../../common/core/work/meter.ts";
import type { Clock, Timers } from "../../../common/platform/platform.ts";
import type { MeasuredClient } from "../../../common/security/quota/meters.ts";
import type { ClientQuotas } from "./client_quotas.ts";

/** A shorter throttle time is left to grow, because waking up so often would cost more than the work itself. */
const MIN_PAUSE_MS = 100;

export interface MeterParts {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "sleep">;
  quotas(): ClientQuotas;
  onPaused(user: string, delayMs: number): void;
}

export class RequestTimeMeter implements WorkMeter {
  readonly #client: MeasuredClient;
  readonly #parts: MeterParts;
  #isMeasuring = false;

  constructor(client: MeasuredClient, parts: MeterParts) {
    this.#client = client;
    this.#parts = parts;
  }

  get isActive(): boolean {
    return this.#parts.quotas().requestTime.isActive;
  }

  measure<T>(task: () => T): T {
    if (this.#isMeasuring || !this.isActive) return task();
    const { clock } = this.#parts;
    const startMs = clock.monotonicMs();
    this.#isMeasuring = true;
    try {
      return task();
    } finally {
      this.#isMeasuring = false;
      this.#parts.quotas().recordTime(this.#client, clock.monotonicMs() - startMs);
    }
  }

  pause(): Promise<void> | null {
    if (!this.isActive) return null;
    const quotas = this.#parts.quotas();
    const delayMs = quotas.timeThrottleMs(this.#client);
    if (delayMs < MIN_PAUSE_MS) return null;
    const { user, clientId } = this.#client;
    quotas.onThrottled(quotas.requestTime, this.#client, { clientId, user: `User:${user}`, delayMs });
    this.#parts.onPaused(user, delayMs);
    return this.#parts.timers.sleep(delayMs);
  }
}
