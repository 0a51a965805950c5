/**
 * Probes other nodes: first with a direct ping, then also through helper nodes. So one bad link between two nodes does
 * not count as a node failure (SWIM section 3.1).
 */

import { assert } from "../../common/core/assert.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import type { NodeId } from "../../common/core/ids.ts";
import type { GossipState } from "./gossip_state.ts";
import type { Member } from "./members.ts";
import type { GossipMessage } from "./messages.ts";
import { suspect } from "./suspicion.ts";

/** A ping without a response yet. */
export interface Probe {
  readonly target: NodeId;
  /** The node that requested this ping, with the sequence number of its request; null for this node's own pings. */
  readonly asker: { readonly id: NodeId; readonly number: number } | null;
  deadlineMs: number;
  /** Whether other nodes have been asked to ping, too. */
  isIndirect: boolean;
  helperCount: number;
  /** The nodes that pinged the target at this node's request, and reported that it did not respond. */
  readonly witnesses: Set<NodeId>;
}

function ping(state: GossipState, target: NodeId, asker: Probe["asker"]): void {
  assert(state.members.get(target) !== undefined, "only members are pinged");
  const number = state.newNumber();
  const deadlineMs = state.nowMs + DETECTION.pingTimeoutMs * (asker === null ? state.timeoutFactor : 1);
  state.probes.set(number, {
    target,
    asker,
    deadlineMs,
    isIndirect: false,
    helperCount: 0,
    witnesses: new Set(),
  });
  state.send("ping", target, target, number);
}

function isPinged(state: GossipState, id: NodeId): boolean {
  for (const { target, asker } of state.probes.values()) if (target === id && asker === null) return true;
  return false;
}

/**
 * Pings new and overdue members at once, without waiting for their round-robin turn.
 *
 * A member can be suspected of failure only after its first response. Without this early ping, a member that freezes
 * soon after its start would never be suspected.
 */
export function pingUrgent(state: GossipState): void {
  for (const member of state.members.urgent) {
    if (state.probes.size >= DETECTION.maxProbes) return;
    // A ping in flight may have arrived before the member knew this node, so another follows if it fails.
    if (isPinged(state, member.id)) continue;
    state.members.urgent.delete(member);
    ping(state, member.id, null);
  }
}

/** Pings the next member when it is time. A voter takes turns among the voters and among the other nodes. */
export function pingNext(state: GossipState): void {
  const { nowMs, members } = state;
  if (nowMs < state.nextPingMs) return;
  const { voters, isVoter } = state;
  const intervalMs = isVoter ? DETECTION.pingIntervalMs : DETECTION.observerPingIntervalMs;
  state.nextPingMs = Math.max(state.nextPingMs + intervalMs, nowMs + intervalMs / 2);
  const votes = ({ id }: Member) => voters.includes(id);
  const targets = isVoter
    ? [members.next("voter", votes), members.next("other", (one) => !votes(one))]
    : [members.next("other", () => true)];
  for (const member of targets) {
    if (member !== undefined && !isPinged(state, member.id)) ping(state, member.id, null);
  }
}

/** Handles the timeouts of pings. */
export function handleProbeTimeouts(state: GossipState): void {
  for (const [number, probe] of state.probes) {
    if (state.nowMs < probe.deadlineMs) continue;
    if (probe.asker !== null) {
      // Another node asked for this ping, so the timeout is reported to that node. This is done even if the target has
      // never responded to this node, because the other node knows that the target was reachable before.
      state.probes.delete(number);
      state.send("silence", probe.asker.id, probe.target, probe.asker.number);
    } else if (probe.isIndirect) {
      state.probes.delete(number);
      if (state.isVoter) onProbeFailed(state, probe);
    } else askHelpers(state, number, probe);
  }
}

function askHelpers(state: GossipState, number: number, probe: Probe): void {
  const { members, nowMs, timeoutFactor } = state;
  probe.isIndirect = true;
  probe.deadlineMs = nowMs + DETECTION.helperTimeoutMs * timeoutFactor;
  // Pings again, because the first datagram may have been lost.
  state.send("ping", probe.target, probe.target, number);
  if (!state.isVoter || members.get(probe.target)?.hasResponded !== true) return;
  const helpers = members.helpers(probe.target, DETECTION.witnesses);
  probe.helperCount = helpers.length;
  for (const { id } of helpers) state.send("ask", id, probe.target, number);
}

/** Marks a node as suspected after neither this node nor its helpers got a response from it. */
function onProbeFailed(state: GossipState, { target, helperCount, witnesses }: Probe): void {
  const member = state.members.get(target);
  if (member === undefined || !member.hasResponded || member.standing === "dead") return;
  // Other nodes were asked to ping the target, and they must respond even if their ping fails. If none has responded,
  // this node's own network may be the problem.
  if (helperCount > 0 && witnesses.size === 0) state.onSlow();
  suspect(state, member, [state.config.localId, ...witnesses]);
}

/** A voter keeps pinging the nodes that are suspected of failure. */
export function pingSuspects(state: GossipState): void {
  if (!state.isVoter) return;
  let pingedCount = 0;
  for (const member of state.members.suspects) {
    if (!member.hasResponded) continue;
    if (++pingedCount > DETECTION.maxPingedSuspects) return;
    if (!isPinged(state, member.id)) ping(state, member.id, null);
  }
}

/** Handles a gossip message: a ping, a request to ping another node for the sender, or a response to either. */
export function handleMessage(state: GossipState, { kind, from, about, number }: GossipMessage): void {
  switch (kind) {
    case "ping":
      return state.send("response", from, state.config.localId, number);
    case "ask":
      if (state.members.get(about) !== undefined) ping(state, about, { id: from, number });
      return;
    case "response":
      return handleResponse(state, from, about, number);
    case "silence": {
      const probe = state.probes.get(number);
      if (probe?.target === about && probe.asker === null) probe.witnesses.add(from);
      return;
    }
    case "news":
      return;
  }
}

function handleResponse(state: GossipState, from: NodeId, about: NodeId, number: number): void {
  // A late response counts too. Otherwise two slow nodes would answer each first ping with another, without end.
  if (from === about) {
    const member = state.members.get(from)!;
    member.hasResponded = true;
    state.members.urgent.delete(member);
  }
  const probe = state.probes.get(number);
  if (probe?.target !== about) return;
  state.probes.delete(number);
  if (probe.asker !== null) return state.send("response", probe.asker.id, about, probe.asker.number);
  state.onPingSucceeded();
  if (!state.isVoter && !probe.isIndirect) checkDoubted(state, about);
}

/**
 * An observer's round is long, and it may have missed that a node has returned. So after each prompt response, it pings
 * one node that it does not know to be alive. In an overload, responses are late, and this adds no traffic.
 */
function checkDoubted({ members }: GossipState, except: NodeId): void {
  const isDoubted = ({ id, hasResponded, standing }: Member) =>
    id !== except && (!hasResponded || standing !== "alive");
  const member = members.next("doubted", isDoubted);
  if (member !== undefined) members.urgent.add(member);
}
