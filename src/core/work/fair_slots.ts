/**
 * Counts the slots of a pool that users share, and decides who may take another. One user alone can fill the pool. A
 * slot cannot be taken back, so a full pool still admits each user who holds less than an equal share. The users who hold
 * the most are refused until the pool has shrunk to its limit again.
 */

import { assert } from "../assert.ts";

/** However many users there are, the pool never grows beyond this multiple of its limit. */
const MAX_OVERDRAFT = 2;

export class FairSlots {
  readonly limit: number;
  readonly #byUser = new Map<string, number>();
  #taken = 0;

  constructor(limit: number) {
    this.limit = limit;
  }

  /** Whether `user` may take a slot. `uncounted` slots are taken, but do not count toward the limit. */
  admits(user: string, uncounted = 0): boolean {
    const counted = this.#taken - uncounted;
    if (counted < this.limit) return true;
    const own = this.#byUser.get(user) ?? 0;
    return own < this.limit / this.#byUser.size && counted < MAX_OVERDRAFT * this.limit;
  }

  take(user: string): void {
    this.#taken++;
    this.#byUser.set(user, (this.#byUser.get(user) ?? 0) + 1);
  }

  release(user: string): void {
    const own = this.#byUser.get(user);
    assert(own !== undefined, "only a slot that was taken is released");
    this.#taken--;
    if (own === 1) this.#byUser.delete(user);
    else this.#byUser.set(user, own - 1);
  }
}
