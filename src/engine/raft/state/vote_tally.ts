/** Counts the votes of one election or pre-vote. It uses the voter set from the start of that election. */

import type { NodeId } from "../../../common/core/ids.ts";
import type { ReplicaKey, Voter } from "../types.ts";
import { keyOf, majorityOf } from "./voters.ts";

export class VoteTally {
  readonly #voters: readonly Voter[];
  readonly #votes = new Map<NodeId, boolean>();
  /** Voters whose processes are gone. They can still vote when they come back. */
  readonly #gone = new Set<NodeId>();

  constructor(voters: readonly Voter[]) {
    this.#voters = voters;
  }

  /** Records a vote. Ignores repeated responses and nodes that are not voters. */
  record(id: NodeId, isGranted: boolean): void {
    if (this.#votes.has(id) || !this.#voters.some((voter) => voter.id === id)) return;
    this.#votes.set(id, isGranted);
  }

  /** Records that a voter's process seems to have exited. */
  recordGone(id: NodeId): void {
    this.#gone.add(id);
  }

  get isWon(): boolean {
    return this.#count(true) >= majorityOf(this.#voters.length);
  }

  get isUnanimous(): boolean {
    return this.#count(true) === this.#voters.length;
  }

  /** Whether a majority is no longer possible. */
  get isLost(): boolean {
    return this.#voters.length - this.#count(false) < majorityOf(this.#voters.length);
  }

  /** Whether the election cannot be won, unless voters whose processes have exited come back. */
  get isHopeless(): boolean {
    const possible = this.#voters.filter(({ id }) => this.#votes.get(id) ?? !this.#gone.has(id));
    return possible.length < majorityOf(this.#voters.length);
  }

  get awaited(): readonly Voter[] {
    return this.#voters.filter((voter) => !this.#votes.has(voter.id));
  }

  get granting(): readonly ReplicaKey[] {
    return this.#voters.filter((voter) => this.#votes.get(voter.id) === true).map(keyOf);
  }

  #count(isGranted: boolean): number {
    let count = 0;
    for (const vote of this.#votes.values()) if (vote === isGranted) count++;
    return count;
  }
}
