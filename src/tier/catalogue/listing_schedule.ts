/** Decides when a leader lists a partition's objects, and when it does a full listing. */

import type { Clock } from "../../platform/platform.ts";
import type { TierTimes } from "../tier_times.ts";

export class ListingSchedule {
  readonly #clock: Clock;
  readonly #times: TierTimes;
  /** The times of the first attempt, the last listing and the last sweep, by the monotonic clock. */
  #firstMs: number | null = null;
  #lastMs = -Infinity;
  #sweptMs = 0;
  #hasMissed = false;
  #hasDoubt = false;
  #hasListedAgain = false;

  constructor(clock: Clock, times: TierTimes) {
    this.#clock = clock;
    this.#times = times;
  }

  get hasMissed(): boolean {
    return this.#hasMissed;
  }

  /** Whether the store has had enough time to list all objects that former leaders have stored. */
  get hasWaited(): boolean {
    return this.#hasListedAgain;
  }

  /** A read has found an object missing, so the next listing is a full one. */
  onMissed(): void {
    this.#hasMissed = true;
  }

  /** A request has failed. A full listing follows soon. */
  onDoubt(): void {
    this.#hasDoubt = true;
  }

  /** Another cluster may have changed the objects. */
  onInterrupted(): void {
    this.#hasDoubt = true;
    this.#lastMs = -Infinity;
  }

  /**
   * A sweep finds objects that other processes left behind, and objects that have disappeared. The second listing
   * follows soon after the first, which may be incomplete. Listings are also repeated sooner while records are missing,
   * because somebody may restore them.
   */
  isDue({ hasGaps }: { readonly hasGaps: boolean }): boolean {
    const isWatching = !this.#hasListedAgain || this.#hasDoubt || hasGaps;
    return this.#hasMissed || this.#isSweepDue ||
      isWatching && this.#clock.monotonicMs() - this.#lastMs >= this.#times.listingMs;
  }

  get #isSweepDue(): boolean {
    return this.#clock.monotonicMs() - this.#sweptMs >= this.#times.sweepMs;
  }

  /** Runs a listing, which must cover all objects if `isFull`. */
  async list(
    { hasGaps }: { readonly hasGaps: boolean },
    task: (kind: { readonly isFull: boolean; readonly isSweep: boolean }) => Promise<void>,
  ): Promise<void> {
    const beganMs = this.#clock.monotonicMs();
    if (this.#firstMs === null) this.#firstMs = this.#sweptMs = beganMs;
    const isSweep = this.#isSweepDue;
    const isFull = isSweep || this.#hasMissed || this.#hasDoubt || hasGaps;
    await task({ isFull, isSweep });
    this.#lastMs = beganMs;
    this.#hasListedAgain = beganMs - this.#firstMs >= this.#times.listingMs;
    if (isSweep) this.#sweptMs = this.#clock.monotonicMs();
    if (isFull) this.#hasMissed = this.#hasDoubt = false;
  }
}
