/** Nodes that gossip over a network that loses, delays and cuts, under virtual time: only the pure part runs. */

import { Heap } from "../../src/common/core/collections/heap.ts";
import { DETECTION } from "../../src/common/core/failure_detection.ts";
import { type NodeId, nodeId } from "../../src/common/core/ids.ts";
import { Prng } from "../simulator/prng.ts";
import { Gossip } from "../../src/engine/gossip/gossip.ts";
import { decodeMessage, encodeMessage } from "../../src/engine/gossip/messages.ts";
import type { GossipEvent, Standing } from "../../src/engine/gossip/types.ts";

const FETCH_INTERVAL_MS = 350;

interface Due {
  readonly atMs: number;
  readonly order: number;
  readonly run: () => void;
}

interface GossipNode {
  readonly id: NodeId;
  gossip: Gossip;
  /** Until when its process stands still. What arrives meanwhile waits in its socket. */
  pausedUntilMs: number;
  /** The pauses that the node has noticed, by the lateness of its timer. */
  pausedMs: number;
  /** Its running time at the last step. */
  runningMs: number;
  wakeMs: number;
  /** A wake-up that is out of date does nothing. */
  armed: number;
  sentBytes: number;
  sentCount: number;
}

/** What one node believes of another from some moment on. */
export interface Belief {
  readonly atMs: number;
  readonly by: NodeId;
  readonly of: NodeId;
  readonly standing: Standing;
}

export interface GossipWorldOptions {
  readonly nodes: number;
  readonly seed?: number;
  /** The share of datagrams that is lost. */
  readonly loss?: number;
  readonly delayMs?: readonly [number, number];
  /** How many of the nodes are voters; all, up to three, unless set. */
  readonly voters?: number;
}

export class GossipWorld {
  nowMs = 0;
  readonly ids: readonly NodeId[];
  readonly beliefs: Belief[] = [];
  /** Whether a datagram can get from one node to another. */
  passes: (from: NodeId, to: NodeId) => boolean = () => true;
  readonly prng: Prng;
  readonly #nodes = new Map<NodeId, GossipNode>();
  readonly #due = new Heap<Due>((one, other) =>
    one.atMs === other.atMs ? one.order < other.order : one.atMs < other.atMs
  );
  readonly #options: Required<GossipWorldOptions>;
  #order = 0;

  constructor(options: GossipWorldOptions) {
    this.#options = { seed: 1, loss: 0, delayMs: [0.1, 1], voters: 3, ...options };
    this.prng = new Prng(this.#options.seed);
    this.ids = Array.from({ length: options.nodes }, (_, index) => nodeId(index + 1));
    for (const id of this.ids) this.start(id, 1000);
    for (const id of this.ids.slice(this.#options.voters)) {
      this.at(this.prng.below(FETCH_INTERVAL_MS), () => this.#fetch(id));
    }
  }

  /** Models the metadata fetches of an observer from the first node, which notices a missing one. */
  #fetch(id: NodeId): void {
    const leader = this.ids[0]!;
    const isConnected = this.passes(id, leader) && this.passes(leader, id);
    if (!isConnected || this.nowMs < this.#nodes.get(id)!.pausedUntilMs) {
      this.at(this.nowMs + DETECTION.roundTripMs, () => this.#step(leader, { type: "overdue", ids: [id] }));
    }
    this.at(this.nowMs + FETCH_INTERVAL_MS, () => this.#fetch(id));
  }

  /** Starts a node, or another process of it, which remembers nothing. */
  start(id: NodeId, incarnation: number): void {
    const random = (bound: number) => this.prng.below(bound);
    const gossip = new Gossip({ localId: id, incarnation, random });
    const before = this.#nodes.get(id);
    this.#nodes.set(id, {
      id,
      gossip,
      pausedUntilMs: 0,
      pausedMs: 0,
      runningMs: 0,
      wakeMs: Infinity,
      armed: (before?.armed ?? 0) + 1,
      sentBytes: 0,
      sentCount: 0,
    });
    const voters = this.ids.slice(0, this.#options.voters);
    this.#step(id, { type: "members", ids: this.ids, voters });
  }

  /** Lets a process stand still, as SIGSTOP or a long collection of garbage does. */
  pause(id: NodeId, durationMs: number): void {
    const node = this.#nodes.get(id)!;
    node.pausedUntilMs = Math.max(node.pausedUntilMs, this.nowMs + durationMs);
  }

  /** Lets only the main thread stand still. A second one sends the signs of life, as late as it ever does. */
  stall(id: NodeId, durationMs: number): void {
    const node = this.#nodes.get(id)!;
    this.pause(id, durationMs);
    for (const to of this.ids.slice(0, this.#options.voters).filter((one) => one !== id)) {
      for (const [round, message] of node.gossip.signsOfLife(to).entries()) {
        const afterMs = (round + 3) * DETECTION.stallRoundMs;
        if (afterMs < durationMs) {
          this.at(this.nowMs + afterMs, () => this.#send(node, encodeMessage(message), to));
        }
      }
    }
    this.#step(id, { type: "stalled" });
  }

  standingOf(by: number, of: number): Standing | null {
    return this.#nodes.get(nodeId(by))!.gossip.standingOf(nodeId(of));
  }

  sentBy(id: number): { readonly bytes: number; readonly datagrams: number } {
    const { sentBytes, sentCount } = this.#nodes.get(nodeId(id))!;
    return { bytes: sentBytes, datagrams: sentCount };
  }

  at(atMs: number, run: () => void): void {
    this.#due.push({ atMs, order: this.#order++, run });
  }

  run(durationMs: number): void {
    const endMs = this.nowMs + durationMs;
    for (let next = this.#due.peek(); next !== undefined && next.atMs <= endMs; next = this.#due.peek()) {
      this.#due.pop();
      this.nowMs = next.atMs;
      next.run();
    }
    this.nowMs = endMs;
  }

  #step(id: NodeId, event: GossipEvent): void {
    const node = this.#nodes.get(id)!;
    if (this.nowMs < node.pausedUntilMs) return this.at(node.pausedUntilMs, () => this.#step(id, event));
    node.pausedMs += Math.max(0, this.nowMs - node.wakeMs - DETECTION.usualDelayMs);
    node.runningMs = Math.max(node.runningMs, this.nowMs - node.pausedMs);
    const { effects, nextDeadlineMs } = node.gossip.step(event, node.runningMs, node.pausedMs);
    for (const effect of effects) {
      if (effect.type === "send") this.#send(node, encodeMessage(effect.message), effect.message.to);
      else this.beliefs.push({ atMs: this.nowMs, by: id, of: effect.id, standing: effect.standing });
    }
    // A microsecond keeps rounding errors from waking the node just before its deadline.
    const wakeMs = nextDeadlineMs + node.pausedMs + 0.001;
    if (wakeMs === node.wakeMs && event.type !== "tick") return;
    node.wakeMs = wakeMs;
    const armed = ++node.armed;
    if (wakeMs === Infinity) return;
    this.at(wakeMs, () => {
      if (this.#nodes.get(id)!.armed === armed) this.#step(id, { type: "tick" });
    });
  }

  #send(from: GossipNode, bytes: Uint8Array, to: NodeId): void {
    from.sentBytes += bytes.length;
    from.sentCount++;
    const { loss, delayMs: [least, most] } = this.#options;
    const isLost = loss > 0 && this.prng.next() < loss;
    if (isLost || !this.passes(from.id, to) || !this.#nodes.has(to)) return;
    const delayMs = least + this.prng.next() * (most - least);
    this.at(this.nowMs + delayMs, () => {
      const message = decodeMessage(bytes);
      if (message !== null) this.#step(to, { type: "message", message });
    });
  }
}
