/** How the object store of a simulation behaves for a while. */

export interface StoreConduct {
  /** The least and the most that a request takes, in microseconds. */
  readonly latencyUs: readonly [number, number];
  /** Why it does nothing at all; null when it works. */
  readonly refusal: string | null;
  /** Why it stores nothing; null when it does. */
  readonly writeRefusal: string | null;
  /** How often it is too busy for a request. */
  readonly busyChance: number;
  /** How often it returns half of what was asked for. */
  readonly halfChance: number;
  /** How often it does something and the answer is lost; perhaps it does it after the client has given up. */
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
