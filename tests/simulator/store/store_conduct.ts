/** How the object store of a simulation behaves for a while. */

export interface StoreConduct {
  /** The minimum and maximum duration of a request, in microseconds. */
  readonly latencyUs: readonly [number, number];
  /** Why the store rejects all requests; null when it works. */
  readonly refusal: string | null;
  /** Why the store rejects writes; null when it accepts them. */
  readonly writeRefusal: string | null;
  /** How often it is too busy for a request. */
  readonly busyChance: number;
  /** How often the store returns half of the requested data. */
  readonly halfChance: number;
  /**
   * How often the store executes a request but the response is lost; it may execute it after the client has given up.
   */
  readonly lostAnswerChance: number;
  /** The longest time until it lists a new object, in microseconds. */
  readonly lateListingUs: number;
}

/** A store without faults. */
export const soundStore: StoreConduct = {
  latencyUs: [2_000, 40_000],
  refusal: null,
  writeRefusal: null,
  busyChance: 0,
  halfChance: 0,
  lostAnswerChance: 0,
  lateListingUs: 0,
};
