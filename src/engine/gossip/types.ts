/** The types of gossip: the state of nodes, the configuration, events and effects. */

import type { NodeId } from "../../common/core/ids.ts";
import type { GossipMessage } from "./messages.ts";

/**
 * The presumed state of a node. "suspect" means that it has not responded, but can still prove that it is alive. "dead"
 * means that it is considered failed until it comes back.
 */
export type Standing = "alive" | "suspect" | "dead";

/** A membership update: the reported state of one node. */
export interface News {
  readonly id: NodeId;
  /**
   * The node's incarnation number. A node that is suspected of failure increases its own number to prove that it is
   * alive. No other node may change the number.
   */
  readonly incarnation: number;
  readonly standing: Standing;
  /** The nodes that pinged the suspected node and got no response. Empty if the node is not suspected. */
  readonly witnesses: readonly NodeId[];
}

/** The gossip settings of one node. */
export interface GossipConfig {
  readonly localId: NodeId;
  /** The initial incarnation number. It must be higher than every number that this node used before its restart. */
  readonly incarnation: number;
  /** The only source of randomness: an integer in [0, bound). */
  readonly random: (bound: number) => number;
}

export type GossipEvent =
  /**
   * Sets the membership. `ids` are the other nodes of the cluster. `voters` are the voters of the quorum, which
   * act when a node fails. They are notified of failures at once.
   */
  | { readonly type: "members"; readonly ids: readonly NodeId[]; readonly voters: readonly NodeId[] }
  | { readonly type: "message"; readonly message: GossipMessage }
  /** These nodes should have sent a request to this node by now. They are pinged out of turn. */
  | { readonly type: "overdue"; readonly ids: readonly NodeId[] }
  /** This node's event loop was blocked, and another thread has sent refutations with higher incarnation numbers. */
  | { readonly type: "stalled" }
  /** A timer event. It is harmless if it comes too early. */
  | { readonly type: "tick" };

export type GossipEffect =
  | { readonly type: "send"; readonly message: GossipMessage }
  | { readonly type: "standing"; readonly id: NodeId; readonly standing: Standing };

export interface GossipEffects {
  readonly effects: readonly GossipEffect[];
  /** The time at which the caller must send a "tick", unless another event comes first; Infinity if none is needed. */
  readonly nextDeadlineMs: number;
}
