/** The faults and latencies of a disk. */

import type { Prng } from "../prng.ts";

/** The behaviour of a disk for a while. Times are microseconds. */
export interface DiskConduct {
  /** The minimum and maximum duration of a sync. */
  readonly syncUs: readonly [number, number];
  readonly readUs: readonly [number, number];
  /** How often an operation takes as long as {@link stallUs}. */
  readonly stallChance: number;
  readonly stallUs: number;
  readonly readErrorChance: number;
  readonly writeErrorChance: number;
  readonly syncErrorChance: number;
  /** How often the system drops data after a failed sync, so that a later sync by another process succeeds. */
  readonly forgetChance: number;
}

/** A solid-state disk without faults. */
export const soundDisk: DiskConduct = {
  syncUs: [300, 3000],
  readUs: [40, 200],
  stallChance: 0,
  stallUs: 0,
  readErrorChance: 0,
  writeErrorChance: 0,
  syncErrorChance: 0,
  forgetChance: 0,
};

/** The minimum and maximum duration of a read that has to wait for a spinning disk. */
const COLD_READ_US = [2_000, 40_000] as const;

/** What an operation does to the disk. */
export type DiskAction = "read" | "write" | "sync" | "names";

/** Decides the result of each operation of a machine's disk. */
export class DiskFaults {
  conduct: DiskConduct = soundDisk;
  /** Called before each operation; the machine may crash there. */
  onOperation: (action: DiskAction, path: string) => void = () => {};
  /** The probability that data have been evicted from the page cache. */
  evictedChance = 0;
  /** How many operations have failed since this was last set to 0. */
  errors = 0;
  /**
   * Until this time, reads miss the page cache, because the machine has just started. Logs are small here, so otherwise
   * all of them would be checked before their node serves.
   */
  coldUntilUs = 0;
  /** When the slowest operation so far will finish. */
  busyUntilUs = 0;
  /** How fast the disk takes write-backs. Without a rate, the logs make none. */
  bytesPerSecond: number | undefined;
  readonly #prng: Prng;

  constructor(prng: Prng) {
    this.#prng = prng;
  }

  /** Whether operations may fail for now. */
  get mayFail(): boolean {
    const { readErrorChance, writeErrorChance, syncErrorChance } = this.conduct;
    return readErrorChance + writeErrorChance + syncErrorChance > 0;
  }

  /** Whether this operation fails with an I/O error. */
  fails(action: DiskAction): boolean {
    const { readErrorChance, writeErrorChance, syncErrorChance } = this.conduct;
    const chance = action === "read"
      ? readErrorChance
      : action === "sync"
      ? syncErrorChance
      : writeErrorChance;
    const fails = chance > 0 && this.#prng.chance(chance);
    if (fails) this.errors++;
    return fails;
  }

  /** The duration of an asynchronous operation that begins now. */
  latencyUs(action: "read" | "sync", nowUs: number): number {
    const { syncUs, readUs, stallChance, stallUs } = this.conduct;
    const [from, to] = action === "sync" ? syncUs : nowUs < this.coldUntilUs ? COLD_READ_US : readUs;
    const us = from + this.#prng.below(to - from + 1);
    return stallChance > 0 && this.#prng.chance(stallChance) ? us + stallUs : us;
  }

  /** Whether the operating system drops the data that it has just failed to sync. */
  forgets(): boolean {
    return this.conduct.forgetChance > 0 && this.#prng.chance(this.conduct.forgetChance);
  }

  /** Whether something that was read or written before is still in the system's cache. */
  caches(): boolean {
    return this.evictedChance === 0 || !this.#prng.chance(this.evictedChance);
  }

  /** How much of a write a process has done when it is killed in the middle. */
  partOf(length: number): number {
    return this.#prng.below(length + 1);
  }
}
