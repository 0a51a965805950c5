/**
 * Failure detection in the gossip protocol (SWIM). A node that does not respond is first suspected to be dead. Other
 * nodes can confirm the suspicion, and the node itself can refute it.
 */

import { assert } from "../../common/core/assert.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { GossipState } from "./gossip_state.ts";
import { type Member, newsOf } from "./members.ts";
import { MAX_WITNESSES } from "./messages.ts";
import type { News, Standing } from "./types.ts";

function setStanding(state: GossipState, member: Member, standing: Standing): void {
  assert(state.members.get(member.id) === member, "only a current member changes its state");
  const isNew = member.standing !== standing;
  const hasDiedOrReturned = isNew && (standing === "dead" || member.standing === "dead");
  member.standing = standing;
  if (standing === "suspect") {
    if (isNew) member.suspectedMs = state.nowMs;
    state.members.suspects.add(member);
  } else {
    state.members.suspects.delete(member);
    member.suspectedMs = Infinity;
    member.witnesses.clear();
  }
  state.rumours.add(newsOf(member));
  if (isNew) state.effects.push({ type: "standing", id: member.id, standing });
  // Every node follows the quorum leader, and must stop waiting for a dead one.
  if (hasDiedOrReturned && state.isVoter && state.voters.includes(member.id)) state.tellObservers(member);
}

/**
 * Marks a member as suspected to be dead. It has responded neither to this node nor to the other nodes that were asked
 * to probe it.
 */
export function suspect(state: GossipState, member: Member, witnesses: Iterable<NodeId>): void {
  assert(
    state.isVoter && member.hasResponded,
    "only a voter suspects a node, and only one that has responded",
  );
  if (member.standing === "dead") return;
  const isNew = addWitnesses(member, witnesses) || member.standing === "alive";
  if (!isNew) return;
  setStanding(state, member, "suspect");
  state.tellVoters(member.id);
}

function addWitnesses(member: Member, witnesses: Iterable<NodeId>): boolean {
  const before = member.witnesses.size;
  for (const id of witnesses) {
    if (member.witnesses.size < MAX_WITNESSES && id !== member.id) member.witnesses.add(id);
  }
  return member.witnesses.size > before;
}

/**
 * Marks a node as alive if `incarnation` is higher than its last known incarnation number. A suspected node raises this
 * number to show that it is alive (SWIM).
 */
export function heardOf(
  state: GossipState,
  { id, incarnation }: Pick<News, "id" | "incarnation">,
  { isRefutation }: { readonly isRefutation: boolean },
): void {
  const member = state.members.get(id);
  if (member === undefined || incarnation <= member.incarnation) return;
  member.incarnation = incarnation;
  // A first contact, or a stall that nobody has noticed, is no news for the other nodes.
  if (isRefutation || member.standing !== "alive") setStanding(state, member, "alive");
}

/** Applies a membership update from another node (SWIM section 4.2). */
export function learn(state: GossipState, news: News): void {
  if (news.id === state.config.localId) return defend(state, news);
  const member = state.members.get(news.id);
  if (member === undefined || news.incarnation < member.incarnation) return;
  if (news.standing === "alive") return heardOf(state, news, { isRefutation: true });
  if (news.incarnation > member.incarnation) {
    member.incarnation = news.incarnation;
    member.witnesses.clear();
    // The member has refuted the suspicion that this node knew, so this is a new one.
    if (member.standing === "suspect") member.suspectedMs = state.nowMs;
  } else if (member.standing === "dead") return;
  if (news.standing === "dead") return setStanding(state, member, "dead");
  const hasMore = addWitnesses(member, news.witnesses);
  if (hasMore || member.standing !== "suspect") setStanding(state, member, "suspect");
}

/**
 * Handles another node's report that the local node may be dead.
 *
 * The local node refutes the report by announcing a higher incarnation number (SWIM). It also lengthens its own
 * timeouts, because the report suggests that it is running slowly.
 */
function defend(state: GossipState, { standing, incarnation }: News): void {
  if (standing === "alive" || incarnation < state.incarnation) return;
  state.incarnation = incarnation + 1;
  state.onSlow();
  const id = state.config.localId;
  state.rumours.add({ id, incarnation: state.incarnation, standing: "alive", witnesses: [] });
  state.tellVoters(id);
}

/**
 * Returns the time at which a suspected node will be declared dead if it does not respond. Returns Infinity until
 * enough nodes have failed to reach the suspected node, and on a node that is not a voter.
 */
export function deathMs(state: GossipState, member: Member): number {
  if (!state.isVoter) return Infinity;
  if (member.standing !== "suspect" || member.witnesses.size < state.members.witnessesNeeded(member.id)) {
    return Infinity;
  }
  return member.suspectedMs + DETECTION.suspicionMs * state.timeoutFactor;
}

export function declareDead(state: GossipState, member: Member): void {
  assert(
    state.isVoter && member.standing === "suspect",
    "only a voter declares a node dead, and only a suspect",
  );
  assert(
    member.witnesses.size > 0 && !member.witnesses.has(member.id),
    "a death has other nodes as witnesses",
  );
  setStanding(state, member, "dead");
  state.tellVoters(member.id);
}
