/** One node's view of the other nodes, and the order in which it pings them. */

import { assert } from "../../common/core/assert.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { MAX_WITNESSES } from "./messages.ts";
import type { News, Standing } from "./types.ts";

export interface Member {
  readonly id: NodeId;
  /** The member's highest known incarnation number (SWIM); -1 before its first message. */
  incarnation: number;
  standing: Standing;
  /**
   * Whether the member has ever responded to this node. If it has not, a firewall may be blocking it, so missing
   * responses do not count as a failure.
   */
  hasResponded: boolean;
  /** The time at which the suspicion began; Infinity unless the member is suspected. */
  suspectedMs: number;
  /** The nodes that have failed to reach this member since it became suspected. */
  readonly witnesses: Set<NodeId>;
}

export class Members {
  /** The members in the state "suspect". With this set and the next, a step need not walk all members. */
  readonly suspects = new Set<Member>();
  /** The members that get a ping without waiting for their turn in the round-robin order. */
  readonly urgent = new Set<Member>();
  readonly #members = new Map<NodeId, Member>();
  readonly #random: (bound: number) => number;
  /** All members, in the order in which this node pings them. */
  #order: Member[] = [];
  /** The position in that order, which is separate for each kind of member. */
  readonly #next = { voter: 0, doubted: 0, other: 0 };

  constructor(random: (bound: number) => number) {
    this.#random = random;
  }

  get size(): number {
    return this.#members.size;
  }

  [Symbol.iterator](): Iterator<Member> {
    return this.#members.values();
  }

  get(id: NodeId): Member | undefined {
    return this.#members.get(id);
  }

  /** Sets the list of members; returns the ids that are no longer in it. */
  replace(ids: readonly NodeId[]): NodeId[] {
    const wanted = new Set(ids);
    const gone = [...this.#members.keys()].filter((id) => !wanted.has(id));
    for (const id of gone) {
      this.suspects.delete(this.#members.get(id)!);
      this.urgent.delete(this.#members.get(id)!);
      this.#members.delete(id);
    }
    this.#order = this.#order.filter(({ id }) => wanted.has(id));
    for (const id of wanted) {
      if (this.#members.has(id)) continue;
      const member: Member = {
        id,
        incarnation: -1,
        standing: "alive",
        hasResponded: false,
        suspectedMs: Infinity,
        witnesses: new Set(),
      };
      this.#members.set(id, member);
      this.urgent.add(member);
      // Inserts at a random position. Otherwise nodes that start together would all ping the same member at the same
      // time.
      this.#order.splice(this.#random(this.#order.length + 1), 0, member);
    }
    assert(this.#order.length === this.#members.size, "each member has one turn in a round of pings");
    return gone;
  }

  /**
   * The next member of a kind to ping. The order is round-robin, so that every member is pinged once per round (SWIM
   * section 4.3).
   */
  next(kind: "voter" | "doubted" | "other", isOfKind: (member: Member) => boolean): Member | undefined {
    for (let tried = 0; tried < this.#order.length; tried++) {
      if (this.#next[kind] >= this.#order.length) this.#next[kind] = 0;
      const member = this.#order[this.#next[kind]++]!;
      if (isOfKind(member)) return member;
    }
    return undefined;
  }

  /** Picks up to `count` random live members to ping `target` on behalf of this node. */
  helpers(target: NodeId, count: number): Member[] {
    const candidates = this.#order.filter((one) =>
      one.id !== target && one.hasResponded && one.standing === "alive"
    );
    const chosen: Member[] = [];
    while (chosen.length < count && candidates.length > 0) {
      chosen.push(...candidates.splice(this.#random(candidates.length), 1));
    }
    return chosen;
  }

  /**
   * Returns how many nodes must fail to reach `target` before `target` is declared dead. The number is a majority of
   * this node and the other members that have ever responded and are not dead, but at most three.
   *
   * Suspected nodes count toward the total. Otherwise an isolated node, which suspects all others, would form a
   * majority alone.
   */
  witnessesNeeded(target: NodeId): number {
    let others = 1;
    for (const { id, hasResponded, standing } of this.#members.values()) {
      if (id !== target && hasResponded && standing !== "dead") others++;
      // More members would not raise the result, and this runs for every suspect at every step.
      if (others === 2 * (DETECTION.witnesses - 1)) break;
    }
    return Math.floor(others / 2) + 1;
  }
}

export function newsOf({ id, incarnation, standing, witnesses }: Member): News {
  const told = standing === "suspect" ? [...witnesses].slice(0, MAX_WITNESSES) : [];
  return { id, incarnation: Math.max(0, incarnation), standing, witnesses: told };
}
