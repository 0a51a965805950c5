/** The state of one node's gossip. The rules that change it are in probing.ts and suspicion.ts. */

import { assert } from "../../common/core/assert.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { type Member, Members, newsOf } from "./members.ts";
import type { GossipMessage, MessageKind } from "./messages.ts";
import type { Probe } from "./probing.ts";
import { Rumours } from "./rumours.ts";
import type { GossipConfig, GossipEffect } from "./types.ts";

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
