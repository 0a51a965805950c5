/**
 * Implements `client.health` from local state, without a request. A client is unhealthy if it is closing or closed, if
 * sends, a consumer or a worker have made no progress for `stalledAfter`, or if a consumer or worker has failed.
 */

import { BoundedMap } from "../../common/core/collections/bounded_map.ts";
import type { Health, HealthOptions } from "./index.d.cts";
import { messageOf } from "../../common/core/errors.ts";
import { checkOptions } from "../../common/core/input/options.ts";
import { ANY } from "../../common/core/input/rules.ts";
import type { Clock } from "../../common/platform/platform.ts";
import { timeoutMsOf } from "./durations.ts";

const STALLED_AFTER_MS = 60_000;
/** An application may start any number of consumers that fail. */
const MAX_FAILURES = 100;

/** A part of a client that may stall. */
export interface Watched {
  stall(): Health["stalled"][number];
}

/**
 * Adds up the time for which calls of `send` have waited since the last success. So an outage shows even if each call
 * times out sooner than `stalledAfter`.
 */
export class SendProgress implements Watched {
  readonly #clock: Clock;
  #calls = 0;
  #waitedMs = 0;
  #sinceMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  onCall(): void {
    if (this.#calls++ === 0) this.#sinceMs = this.#clock.monotonicMs();
  }

  onEnd(hasSucceeded: boolean): void {
    const nowMs = this.#clock.monotonicMs();
    this.#calls--;
    this.#waitedMs = hasSucceeded ? 0 : this.#waitedMs + nowMs - this.#sinceMs;
    this.#sinceMs = nowMs;
  }

  /**
   * Reports 0 while no `send` is pending. Otherwise a service that gets no traffic while unhealthy could never recover.
   */
  stall() {
    const forMs = this.#calls === 0 ? 0 : this.#waitedMs + this.#clock.monotonicMs() - this.#sinceMs;
    return { part: "send", topics: [], forMs } as const;
  }
}

/** The consumers and workers that have ended with an error, until the application starts them again. */
export class Failures implements Iterable<Watched> {
  readonly #clock: Clock;
  readonly #byKey = new BoundedMap<string, Watched>(MAX_FAILURES);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Forgets the failure of a predecessor with these topics and this group. Returns the function to call on a failure. */
  onStart(
    part: "consumer" | "worker",
    topics: readonly string[],
    group: string | undefined,
  ): (error: unknown) => void {
    const key = JSON.stringify([part, topics.toSorted(), group]);
    this.#byKey.delete(key);
    return (thrown) => {
      const error = messageOf(thrown);
      const sinceMs = this.#clock.monotonicMs();
      this.#byKey.set(key, {
        stall: () => ({ part, topics, forMs: this.#clock.monotonicMs() - sinceMs, error }),
      });
    };
  }

  [Symbol.iterator](): Iterator<Watched> {
    return this.#byKey.values();
  }
}

export function healthOf(parts: Iterable<Watched>, options: HealthOptions, isOpen: boolean): Health {
  checkOptions("health", options, { stalledAfter: ANY });
  const limitMs = timeoutMsOf(options.stalledAfter ?? STALLED_AFTER_MS, "health: stalledAfter");
  const stalled = Array.from(parts, (part) => part.stall())
    .filter(({ forMs, error }) => forMs >= limitMs || error !== undefined)
    .map((one) => ({ ...one, forMs: Math.round(one.forMs) }));
  return { ok: isOpen && stalled.length === 0, stalled };
}
