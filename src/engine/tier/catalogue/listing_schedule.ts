/**
 * Decides when a leader lists a partition's objects in tiered storage, and whether it lists all of them or only the
 * newest. A "sweep" is the periodic full listing.
 */

import type { Clock } from "../../../common/platform/platform.ts";
import type { TierTimes } from "../tier_times.ts";

export class ListingSchedule {
  readonly #clock: Clock;
  readonly #times: TierTimes;
  /**
   * The monotonic times of the first listing attempt (`#firstMs`), the last listing (`#lastMs`), and the last periodic
   * full listing (`#sweptMs`).
   */
  #firstMs: number | null = null;
  #lastMs = -Infinity;
  #sweptMs = 0;
  #hasMissed = false;
  #needsFullListing = false;
  #hasListedAgain = false;

  constructor(clock: Clock, times: TierTimes) {
    this.#clock = clock;
    this.#times = times;
  }

  get hasMissed(): boolean {
    return this.#hasMissed;
  }

  /**
   * Whether a second listing was made at least `listingMs` after the first listing. New objects may take `listingMs` to
   * appear in listings, so the first listing may miss the previous leader's last uploads.
   */
  get hasWaited(): boolean {
    return this.#hasListedAgain;
  }

  /** Makes a full listing due at once, because a read has found an object missing. */
  onMissed(): void {
    this.#hasMissed = true;
  }

  /** Schedules a full listing soon, because a request to the object store has failed. */
  onStoreFailure(): void {
    this.#needsFullListing = true;
  }

  /** Makes a full listing due at once, because another cluster may have changed the objects. */
  onInterrupted(): void {
    this.#needsFullListing = true;
    this.#lastMs = -Infinity;
  }

  /**
   * Whether the partition's objects should be listed now. The main reasons for a listing are:
   * - The periodic full listing is due. It finds leftover and vanished objects.
   * - The first listing may have been incomplete, so a second one follows soon.
   * - Records are missing (`hasGaps`). Listings are then frequent, because somebody may restore the records.
   */
  isDue({ hasGaps }: { readonly hasGaps: boolean }): boolean {
    const isWatching = !this.#hasListedAgain || this.#needsFullListing || hasGaps;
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
    const isFull = isSweep || this.#hasMissed || this.#needsFullListing || hasGaps;
    await task({ isFull, isSweep });
    this.#lastMs = beganMs;
    this.#hasListedAgain = beganMs - this.#firstMs >= this.#times.listingMs;
    if (isSweep) this.#sweptMs = this.#clock.monotonicMs();
    if (isFull) this.#hasMissed = this.#needsFullListing = false;
  }
}
