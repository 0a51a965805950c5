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
import { GossipState } from "./gossip_state.ts";
import type { GossipMessage } from "./messages.ts";
import { handleMessage, handleProbeTimeouts, pingNext, pingSuspects, pingUrgent } from "./probing.ts";
import { deathMs, declareDead, heardOf, learn } from "./suspicion.ts";
import type { GossipConfig, GossipEffects, GossipEvent, Standing } from "./types.ts";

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
