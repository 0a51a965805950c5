/**
 * Detects which nodes of a cluster are reachable. The only purpose is to notice dead nodes sooner: membership comes
 * from the metadata log, and gossip makes no decisions about records.
 *
 * The protocol is SWIM (Das, Gupta, Motivala 2002):
 * 1. A node pings one other node at a time, round-robin, so the cost per node does not grow with the cluster.
 * 2. If the target does not respond, other nodes are asked to ping it.
 * 3. If that fails too, the target becomes a suspect, and all nodes are notified.
 * 4. Only the suspect itself can refute the suspicion, by sending a higher incarnation number.
 * 5. If it does not, and enough other nodes also fail to reach it, it counts as dead until it comes back.
 *
 * Unlike in SWIM, only the voters of the quorum suspect a node and declare it dead, so the work that an overload causes
 * does not grow with the cluster. The other nodes ("observers") respond, help, and ping rarely to exchange news. They
 * fetch metadata anyway, and the quorum leader pings one as soon as its fetch is overdue.
 *
 * The Lifeguard additions (Dadgar, Phillips, Currey 2017) handle the case that the pinging node is slow itself. If the
 * suspect's event loop is blocked, another thread refutes for it with prepared messages ("signs of life").
 *
 * The class is a state machine without I/O: `step` takes an event and the time, and returns effects, which
 * node/gossip_part.ts carries out.
 */

import { assert } from "../../common/core/assert.ts";
import { DETECTION } from "../../common/core/failure_detection.ts";
import type { NodeId } from "../../common/core/ids.ts";
import { GossipState, type Member, newsOf } from "./gossip_state.ts";
import { type GossipMessage, MAX_WITNESSES } from "./messages.ts";
import type { GossipConfig, GossipEffects, GossipEvent, News, Standing } from "./types.ts";

export class Gossip {
  readonly #state: GossipState;
  #pausedMs = 0;

  constructor(config: GossipConfig) {
    this.#state = new GossipState(config);
  }

  /**
   * Handles one event. `nowMs` is the running time, which leaves out the pauses of this process, and `pausedMs` is their
   * total length.
   */
  step(event: GossipEvent, nowMs: number, pausedMs = 0): GossipEffects {
    const state = this.#state;
    assert(nowMs >= state.nowMs, () => `time never moves back: ${nowMs} after ${state.nowMs}`);
    state.nowMs = nowMs;
    state.effects = [];
    if (pausedMs - this.#pausedMs >= DETECTION.slowingPauseMs) state.onSlow();
    this.#pausedMs = pausedMs;
    if (event.type === "members") this.#setMembers(event.ids, event.voters);
    else if (event.type === "message") this.#receive(event.message);
    else if (event.type === "overdue") this.#pingOutOfTurn(event.ids);
    else if (event.type === "stalled") state.incarnation += DETECTION.signsOfLife + 1;
    handleProbeTimeouts(state);
    for (const member of state.members.suspects) {
      if (nowMs >= deathMs(state, member)) declareDead(state, member);
    }
    pingSuspects(state);
    pingUrgent(state);
    pingNext(state);
    return { effects: state.effects, nextDeadlineMs: this.#nextDeadlineMs() };
  }

  get incarnation(): number {
    return this.#state.incarnation;
  }

  /**
   * Returns the messages that another thread sends one by one while this node is stalled. Each refutes the suspicion
   * that has arisen since the one before. They are valid for the current {@link incarnation}.
   */
  signsOfLife(to: NodeId): GossipMessage[] {
    const { incarnation, config: { localId: from } } = this.#state;
    const message = { kind: "news", from, to, number: 0, about: to, news: [] } as const;
    return Array.from(
      { length: DETECTION.signsOfLife },
      (_, at) => ({ ...message, incarnation: incarnation + at + 1 }),
    );
  }

  /** Whether a message is a sign of life from a node that this node does not doubt. It may then be skipped. */
  isNeedless({ kind, from, news }: GossipMessage): boolean {
    return kind === "news" && news.length === 0 && this.standingOf(from) === "alive";
  }

  /** The state of a node; null if it is not a member, or has never responded and is not reported as failing. */
  standingOf(id: NodeId): Standing | null {
    const member = this.#state.members.get(id);
    return member === undefined || (!member.hasResponded && member.standing === "alive")
      ? null
      : member.standing;
  }

  /** The number of members in each state. `unheard` counts the members for which {@link standingOf} is null. */
  get counts() {
    const counts = { alive: 0, suspect: 0, dead: 0, unheard: 0 };
    for (const { id } of this.#state.members) counts[this.standingOf(id) ?? "unheard"]++;
    return counts;
  }

  #setMembers(ids: readonly NodeId[], voters: readonly NodeId[]): void {
    const { members, rumours, probes, config, nowMs } = this.#state;
    this.#state.voters = voters;
    for (const id of members.replace(ids.filter((one) => one !== config.localId))) {
      rumours.forget(id);
      for (const [number, { target }] of probes) if (target === id) probes.delete(number);
    }
    if (members.size === 0) this.#state.nextPingMs = Infinity;
    else if (this.#state.nextPingMs === Infinity) {
      this.#state.nextPingMs = nowMs + config.random(DETECTION.pingIntervalMs);
    }
  }

  #pingOutOfTurn(ids: readonly NodeId[]): void {
    const { members } = this.#state;
    for (const id of ids) {
      const member = members.get(id);
      if (member?.hasResponded && member.standing !== "dead") members.urgent.add(member);
    }
  }

  /** Ignores messages from unknown nodes, and messages for another node that used this address before. */
  #receive(message: GossipMessage): void {
    const state = this.#state;
    const sender = state.members.get(message.from);
    if (message.to !== state.config.localId || sender === undefined) return;
    const isRefutation = message.news.some(({ id }) => id === sender.id);
    heardOf(state, { id: sender.id, incarnation: message.incarnation }, { isRefutation });
    for (const news of message.news) learn(state, news);
    if (message.kind === "ask" && state.probes.size >= DETECTION.maxPings) return;
    handleMessage(state, message);
    // If the sender has never responded to a ping from this node, schedules a new first ping. The sender is clearly
    // running, so the earlier ping may have been lost.
    if (!sender.hasResponded) state.members.urgent.add(sender);
    // The response has told a sender that counts as dead to refute that. It tells only the voters, so an observer asks.
    if (message.kind === "ping" && sender.standing === "dead" && !state.isVoter) {
      state.members.urgent.add(sender);
    }
  }

  #nextDeadlineMs(): number {
    const state = this.#state;
    let deadlineMs = state.nextPingMs;
    for (const probe of state.probes.values()) deadlineMs = Math.min(deadlineMs, probe.deadlineMs);
    for (const member of state.members.suspects) deadlineMs = Math.min(deadlineMs, deathMs(state, member));
    // A deadline can be in the past after a node has died. With fewer live nodes, fewer confirmations are needed to
    // declare the next suspect dead, so its deadline becomes earlier.
    return Math.max(state.nowMs, deadlineMs);
  }
}

// Probes other nodes: first with a direct ping, then also through helper nodes. So one bad link between two nodes does
// not count as a node failure (SWIM section 3.1).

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
function pingUrgent(state: GossipState): void {
  for (const member of state.members.urgent) {
    if (state.probes.size >= DETECTION.maxProbes) return;
    // A ping in flight may have arrived before the member knew this node, so another follows if it fails.
    if (isPinged(state, member.id)) continue;
    state.members.urgent.delete(member);
    ping(state, member.id, null);
  }
}

/** Pings the next member when it is time. A voter takes turns among the voters and among the other nodes. */
function pingNext(state: GossipState): void {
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

function handleProbeTimeouts(state: GossipState): void {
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
function pingSuspects(state: GossipState): void {
  if (!state.isVoter) return;
  let pingedCount = 0;
  for (const member of state.members.suspects) {
    if (!member.hasResponded) continue;
    if (++pingedCount > DETECTION.maxPingedSuspects) return;
    if (!isPinged(state, member.id)) ping(state, member.id, null);
  }
}

/** Handles a gossip message: a ping, a request to ping another node for the sender, or a response to either. */
function handleMessage(state: GossipState, { kind, from, about, number }: GossipMessage): void {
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

// Failure detection in the gossip protocol (SWIM). A node that does not respond is first suspected to be dead. Other
// nodes can confirm the suspicion, and the node itself can refute it.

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
function suspect(state: GossipState, member: Member, witnesses: Iterable<NodeId>): void {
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
function heardOf(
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
function learn(state: GossipState, news: News): void {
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
function deathMs(state: GossipState, member: Member): number {
  if (!state.isVoter) return Infinity;
  if (member.standing !== "suspect" || member.witnesses.size < state.members.witnessesNeeded(member.id)) {
    return Infinity;
  }
  return member.suspectedMs + DETECTION.suspicionMs * state.timeoutFactor;
}

function declareDead(state: GossipState, member: Member): void {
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
