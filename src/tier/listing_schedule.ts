/** Decides when a leader lists a partition's objects, and when it lists all of them. */

import type { Clock } from "../platform/platform.ts";
import type { TierTimes } from "./tier_times.ts";

export class ListingSchedule {
  readonly #clock: Clock;
  readonly #times: TierTimes;
  /** The times of the first attempt, the last listing and the last sweep, by the monotonic clock. */
  #firstMs: number | null = null;
  #lastMs = -Infinity;
  #sweptMs = 0;
  #hasMissed = false;

  constructor(clock: Clock, times: TierTimes) {
    this.#clock = clock;
    this.#times = times;
  }

  get hasMissed(): boolean {
    return this.#hasMissed;
  }

  /** Whether the store has had the time to list all that former leaders have stored. */
  get hasWaited(): boolean {
    return this.#firstMs !== null && this.#lastMs - this.#firstMs >= this.#times.listingMs;
  }

  /** A read has missed an object, so all are listed next. */
  onMissed(): void {
    this.#hasMissed = true;
  }

  /** Another cluster may have changed the objects. */
  onInterrupted(): void {
    this.#lastMs = -Infinity;
  }

  /**
   * A sweep finds the objects that other processes left behind, and those that are gone. The second listing follows
   * soon, because the first may be incomplete. While records are missing, somebody may bring them back.
   */
  isDue({ hasGaps }: { readonly hasGaps: boolean }): boolean {
    const isWatching = !this.hasWaited || hasGaps;
    return this.#hasMissed || this.#isSweepDue ||
      isWatching && this.#clock.monotonicMs() - this.#lastMs >= this.#times.listingMs;
  }

  get #isSweepDue(): boolean {
    return this.#clock.monotonicMs() - this.#sweptMs >= this.#times.sweepMs;
  }

  /** Runs a listing, which must cover all objects if `isFull`. */
  async list(
    { hasGaps }: { readonly hasGaps: boolean },
    task: (isFull: boolean) => Promise<void>,
  ): Promise<void> {
    const beganMs = this.#clock.monotonicMs();
    if (this.#firstMs === null) this.#firstMs = this.#sweptMs = beganMs;
    const isFull = this.#hasMissed || this.#isSweepDue || hasGaps;
    await task(isFull);
    this.#lastMs = beganMs;
    if (!isFull) return;
    this.#sweptMs = this.#clock.monotonicMs();
    this.#hasMissed = false;
  }
}
