/**
 * The rule for every pool that users share, such as sessions or bytes of memory. One user alone can fill the pool. What
 * a user holds cannot be taken back, so a full pool still admits each user who holds less than an equal share. The users
 * who hold the most are refused until the pool has shrunk to its limit again.
 */

import { assert } from "../assert.ts";

/** However many users there are, the pool never grows beyond this multiple of its limit. */
const MAX_OVERDRAFT = 2;

interface PoolUse {
  readonly limit: number;
  readonly total: number;
  /** What the requesting user holds, and the number of holders including that user. */
  readonly own: number;
  readonly users: number;
}

/**
 * Returns how much more a user may take; 0 or less if the user is refused. Beyond the limit, nobody takes more than half
 * of the remaining overdraft, so that some is left for the next user.
 */
function roomInPool({ limit, total, own, users }: PoolUse): number {
  return Math.max(limit - total, Math.min(limit / users - own, (MAX_OVERDRAFT * limit - total - own) / 2));
}

export class FairSlots {
  readonly #limit: () => number;
  readonly #byUser = new Map<string, number>();
  #taken = 0;

  constructor(limit: () => number) {
    this.#limit = limit;
  }

  get limit(): number {
    return this.#limit();
  }

  get taken(): number {
    return this.#taken;
  }

  heldBy(user: string): number {
    return this.#byUser.get(user) ?? 0;
  }

  /** How much more `user` may take. `uncounted` slots are taken, but do not count toward the limit. */
  roomFor(user: string, uncounted = 0): number {
    const own = this.heldBy(user);
    const users = this.#byUser.size + (own === 0 ? 1 : 0);
    return roomInPool({ limit: this.limit, total: this.#taken - uncounted, own, users });
  }

  admits(user: string, uncounted = 0): boolean {
    return this.#taken - uncounted < this.limit || this.roomFor(user, uncounted) > 0;
  }

  take(user: string, amount = 1): void {
    const own = this.heldBy(user) + amount;
    assert(own >= 0, "only what was taken is released");
    this.#taken += amount;
    if (own === 0) this.#byUser.delete(user);
    else this.#byUser.set(user, own);
  }

  release(user: string, amount = 1): void {
    this.take(user, -amount);
  }
}
