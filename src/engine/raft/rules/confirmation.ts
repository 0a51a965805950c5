/**
 * Confirms that a leader still leads, without a write (Raft paper section 8; ReadIndex in etcd). A leader that was
 * frozen or cut off may have been replaced without knowing it.
 *
 * The leader repeats BeginQuorumEpoch. A voter that accepts it has not voted in a later epoch. So if a majority accepts
 * requests that were sent after some moment, no other leader had been elected at that moment. Concurrent callers share
 * one round of requests.
 */

import type { NodeId } from "../../../common/core/ids.ts";
import { type LeaderState, voterProgress } from "../state/role_state.ts";
import type { Replica } from "../state/replica.ts";
import { majorityOf } from "../state/voters.ts";

export class Confirmation {
  /** The newest round that the controller has requested. */
  wanted = 0;
  #confirmed = 0;
  /** For each voter: the round of the last request to it, and the newest round that it has accepted. */
  readonly #sent = new Map<NodeId, number>();
  readonly #accepted = new Map<NodeId, number>();

  /** Whether a round waits for this voter. */
  awaits(id: NodeId): boolean {
    return Math.max(this.#confirmed, this.#accepted.get(id) ?? 0) < this.wanted;
  }

  onSent(id: NodeId): void {
    this.#sent.set(id, this.wanted);
  }

  /** A peer has at most one request in flight, so its response belongs to the last one. */
  onAccepted(id: NodeId): void {
    this.#accepted.set(id, this.#sent.get(id) ?? 0);
  }

  /** Emits `confirmed` if a majority has accepted a newer round. */
  poll(replica: Replica, leader: LeaderState): void {
    if (this.#confirmed === this.wanted) return;
    const { others, isVoting } = voterProgress(replica, leader);
    const rounds = others.map(({ voter }) => this.#accepted.get(voter.id) ?? 0);
    if (isVoting) rounds.push(this.wanted);
    const round = rounds.sort((left, right) => right - left)[majorityOf(rounds.length) - 1] ?? 0;
    if (round <= this.#confirmed) return;
    this.#confirmed = round;
    replica.emit({ type: "confirmed", round });
  }
}
