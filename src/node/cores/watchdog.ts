/**
 * Notices a broker process that runs but does not respond. It counts its own checks instead of reading a clock, so a
 * pause of the whole machine is not blamed on the broker.
 */

import type { Platform, Timer } from "../../common/platform/platform.ts";
import { every } from "../../common/platform/time/repeater.ts";

const INTERVAL_MS = 2_000;
/** Together these checks take about as long as the session of a broker, after which the controller fences it. */
const MAX_MISSES = 5;

interface Watched {
  ping(): void;
  onChange(isHung: boolean): void;
}

export class Watchdog {
  readonly #watched: Watched;
  readonly #timer: Timer;
  /** The number of checks since the last response. Only the first of them sends a ping. */
  #checks = 0;

  constructor(platform: Pick<Platform, "clock" | "timers">, watched: Watched) {
    this.#watched = watched;
    this.#timer = every(platform, INTERVAL_MS, () => {
      const misses = this.#checks++;
      if (misses === 0) watched.ping();
      if (misses === MAX_MISSES) watched.onChange(true);
    });
  }

  onResponse(): void {
    if (this.#checks > MAX_MISSES) this.#watched.onChange(false);
    this.#checks = 0;
  }

  stop(): void {
    this.#timer.cancel();
  }
}
