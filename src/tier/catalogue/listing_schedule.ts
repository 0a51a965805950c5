/** Decides when a leader lists a partition's objects, and when it does a full listing. */

import type { Clock } from "../../platform/platform.ts";
import type { TierTimes } from "../tier_times.ts";

export class ListingSchedule {
  readonly #clock: Clock;
  readonly #times: TierTimes;
  /**
   * The time of the first listing attempt, on the monotonic clock. The next two fields hold the times of the last
   * listing and of the last periodic full listing.
   */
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

  /**
   * Whether a listing has run at least `listingMs` after the first one. A store may list new objects with that much
   * delay. So only this later listing certainly shows all objects that former leaders stored.
   */
  get hasWaited(): boolean {
    return this.#hasListedAgain;
  }

  /** Makes a full listing due at once, because a read has found an object missing. */
  onMissed(): void {
    this.#hasMissed = true;
  }

  /** Schedules a full listing soon, because a request to the store has failed. */
  onDoubt(): void {
    this.#hasDoubt = true;
  }

  /** Makes a full listing due at once, because another cluster may have changed the objects. */
  onInterrupted(): void {
    this.#hasDoubt = true;
    this.#lastMs = -Infinity;
  }

  /**
   * Whether the partition's objects should be listed now. A periodic full listing finds leftover and vanished objects.
   * The first listing may be incomplete, so a second one follows soon. While records are missing (`hasGaps`), listings
   * are more frequent, because somebody may restore the records.
   */
  isDue({ hasGaps }: { readonly hasGaps: boolean }): boolean {
    const isWatching = !this.#hasListedAgain || this.#hasDoubt || hasGaps;
    return this.#hasMissed || this.#isSweepDue ||
      isWatching && this.#clock.monotonicMs() - this.#lastMs >= this.#times.listingMs;
  }

  get #isSweepDue(): boolean {
    return this.#clock.monotonicMs() - this.#sweptMs >= this.#times.sweepMs;
  }

  /**
   * Runs `task` to list the objects, and updates the schedule. If its argument `isFull` is true, `task` must list all
   * objects.
   */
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
