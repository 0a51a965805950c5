/** The state of one node's gossip. The rules that change it are in gossip.ts. */

import { assert } from "../../common/core/assert.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { Probe } from "./gossip.ts";
import { type GossipMessage, MAX_NEWS, MAX_WITNESSES, type MessageKind } from "./messages.ts";
import type { GossipConfig, GossipEffect, News, Standing } from "./types.ts";

export class GossipState {
  readonly config: GossipConfig;
  readonly members: Members;
  readonly rumours = new Rumours();
  /** The pings that still await a response, by sequence number. */
  readonly probes = new Map<number, Probe>();
  /**
   * The nodes that act when another node fails: the voters of the controller quorum. They are notified of state changes
   * immediately.
   */
  voters: readonly NodeId[] = [];
  incarnation: number;
  nowMs = 0;
  nextPingMs = Infinity;
  effects: GossipEffect[] = [];
  #lastNumber = 0;
  /**
   * How slow this node itself seems to be (the "local health score" of the Lifeguard paper). The higher the score, the
   * longer this node waits before it suspects other nodes.
   *
   * The score rises when no helper responds to a request for an indirect ping, when this process was paused, or when
   * other nodes suspect this node. It falls with each successful ping.
   */
  #slowness = 0;

  constructor(config: GossipConfig) {
    this.config = config;
    this.members = new Members(config.random);
    this.incarnation = config.incarnation;
  }

  get isVoter(): boolean {
    return this.voters.includes(this.config.localId);
  }

  /** The multiplier for this node's timeouts. It grows when this node itself seems slow. */
  get timeoutFactor(): number {
    return 1 + this.#slowness / 2;
  }

  onSlow(): void {
    this.#slowness = Math.min(DETECTION.maxSlowness, this.#slowness + 1);
  }

  onPingSucceeded(): void {
    this.#slowness = Math.max(0, this.#slowness - 1);
  }

  newNumber(): number {
    this.#lastNumber = (this.#lastNumber + 1) % 2 ** 32;
    return this.#lastNumber;
  }

  send(kind: MessageKind, to: NodeId, about: NodeId, number: number): void {
    const { members, rumours } = this;
    const member = members.get(to);
    // If this node considers the recipient suspect or dead, that state is the first update in the message. The
    // recipient can then announce that it is alive.
    const accusation = member === undefined || member.standing === "alive" ? null : newsOf(member);
    this.#emit({ kind, to, number, about, news: rumours.take(members.size, accusation) });
  }

  /** Sends the state of a member to all nodes that are not voters. They ping too rarely to hear of it soon. */
  tellObservers(member: Member): void {
    const news = [newsOf(member)];
    for (const { id } of this.members) {
      if (!this.voters.includes(id)) this.#emit({ kind: "news", to: id, number: 0, about: id, news });
    }
  }

  #emit(content: Omit<GossipMessage, "from" | "incarnation">): void {
    assert(content.to !== this.config.localId, "a node sends no gossip to itself");
    const message = { ...content, from: this.config.localId, incarnation: this.incarnation };
    this.effects.push({ type: "send", message });
  }

  /**
   * Sends the pending membership updates to the quorum voters at once, without waiting for the next ping.
   */
  tellVoters(except: NodeId): void {
    for (const id of this.voters) {
      if (id !== except && id !== this.config.localId) this.send("news", id, id, 0);
    }
  }
}

// One node's view of the other nodes, and the order in which it pings them.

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

class Members {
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

// The membership updates that a node spreads. They are attached to messages that are sent anyway. The updates that were
// sent least often go first (SWIM section 4.1).

/** Each membership update is sent about `REPEATS_FACTOR * log2(cluster size)` times. */
const REPEATS_FACTOR = 3;

interface Rumour {
  readonly news: News;
  sendCount: number;
}

class Rumours {
  readonly #rumours = new Map<NodeId, Rumour>();

  /** Adds a membership update about a node. It replaces any older update about that node. */
  add(news: News): void {
    this.#rumours.set(news.id, { news, sendCount: 0 });
  }

  forget(id: NodeId): void {
    this.#rumours.delete(id);
  }

  /**
   * Returns the updates to attach to the next message, starting with `first` if it is given. Counts them as sent, and
   * drops those that have been sent often enough.
   */
  take(memberCount: number, first: News | null): News[] {
    if (this.#rumours.size === 0) return first === null ? [] : [first];
    const maxSends = REPEATS_FACTOR * Math.ceil(Math.log2(memberCount + 2));
    const selected = [...this.#rumours.values()]
      .filter(({ news }) => news.id !== first?.id)
      .sort((one, other) => one.sendCount - other.sendCount)
      .slice(0, MAX_NEWS - 1);
    for (const rumour of selected) {
      if (++rumour.sendCount >= maxSends) this.#rumours.delete(rumour.news.id);
    }
    return [...(first === null ? [] : [first]), ...selected.map(({ news }) => news)];
  }
}
