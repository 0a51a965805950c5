/**
 * Fences brokers that have vanished without closing their connections, because of a power loss, a network failure or a
 * frozen process.
 *
 * Kafka waits for the session timeout, nine seconds by default. Sluice fences a broker as soon as both of these are
 * true:
 * - Most other nodes report the broker as unreachable.
 * - The broker has stopped sending requests to the active controller. A live broker fetches metadata at least twice a
 *   second, so this is detected quickly.
 *
 * While several brokers are silent although they are reachable, the machines are probably overloaded. An unreachable
 * broker then gets more time.
 */

import type { NodeId } from "../../core/ids.ts";
import { lazily } from "../../core/work/lazily.ts";
import type { BrokerImage } from "../../metadata/image.ts";
import type { Timer } from "../../platform/platform.ts";
import { livingSilenceMs } from "../../quorum/raft_config.ts";
import type { ControllerContext } from "../context.ts";

/** This many silent but reachable brokers are a sign of overload. */
const MIN_LATE_BROKERS = 2;
const OVERLOAD_GRACE_MS = 2_500;
/** How often to check whether the overload has ended. */
const OVERLOAD_CHECK_MS = 250;

export class VanishedBrokers {
  readonly #controller: ControllerContext;
  readonly #silenceMs: number;
  #unreachable: ReadonlySet<NodeId> = new Set();
  /** The time at which this controller became active; Infinity while it is not active. */
  #activeMs = Infinity;
  /** The most recent quorum leader other than this node; null if none is known. */
  #formerLeader: NodeId | null = null;
  #timer: Timer | null = null;

  constructor(controller: ControllerContext) {
    this.#controller = controller;
    this.#silenceMs = livingSilenceMs(controller.config);
  }

  start(formerLeader: NodeId | null): void {
    this.#activeMs = this.#controller.platform.clock.monotonicMs();
    this.#formerLeader = formerLeader;
    this.#check();
  }

  stop(): void {
    this.#activeMs = Infinity;
    this.#timer?.cancel();
  }

  /**
   * Stores the set of unreachable nodes. A node is in this set if a majority of the other nodes currently report it as
   * unreachable.
   */
  setUnreachable(ids: ReadonlySet<NodeId>): void {
    this.#unreachable = ids;
    this.#check();
  }

  /** Fences the unreachable brokers that have been silent for too long, and schedules the next check. */
  #check(): void {
    this.#timer?.cancel();
    if (this.#activeMs === Infinity) return;
    const { quorum, platform: { clock, timers } } = this.#controller;
    const nowMs = clock.monotonicMs();
    const isOverloaded = lazily(() => this.#isOverloaded(nowMs));
    let nextMs = Infinity;
    for (const id of this.#unreachable) {
      const broker = quorum.image.brokers.get(id);
      if (broker === undefined) continue;
      const dueMs = this.#dueMs(broker);
      if (nowMs >= dueMs && !broker.fenced) {
        const waits = nowMs < dueMs + OVERLOAD_GRACE_MS && isOverloaded();
        if (waits) nextMs = Math.min(nextMs, nowMs + OVERLOAD_CHECK_MS);
        else void this.#fence(broker);
      }
      // Keeps checking a broker even after it is fenced, because it may be unfenced and then fail again. Nothing else
      // would trigger a check if the other nodes' reports stay "unreachable" the whole time.
      nextMs = Math.min(nextMs, nowMs >= dueMs ? nowMs + this.#silenceMs : dueMs);
    }
    if (nextMs < Infinity) this.#timer = timers.after(nextMs - nowMs, () => this.#check());
  }

  #isOverloaded(nowMs: number): boolean {
    const { quorum } = this.#controller;
    const { leaderId } = quorum.leadership;
    const late = [...quorum.image.brokers.values()].filter((broker) =>
      !broker.fenced && broker.id !== leaderId && !this.#unreachable.has(broker.id) &&
      nowMs >= this.#dueMs(broker)
    );
    return late.length >= MIN_LATE_BROKERS;
  }

  /** The time at which a broker counts as vanished, based on its last request to this controller. */
  #dueMs(broker: BrokerImage): number {
    const { heartbeats, quorum } = this.#controller;
    const heardMs = Math.max(heartbeats.heardMs(broker), quorum.lastFetchMs(broker.id));
    if (heardMs >= 0) return heardMs + this.#silenceMs;
    // The broker has sent no request to this controller yet.
    // - If the broker is the previous quorum leader, and the other nodes report it as unreachable, it is fenced at
    //   once.
    // - Any other broker gets twice the usual timeout, because it may still be trying to reach the previous leader.
    return broker.id === this.#formerLeader ? -Infinity : this.#activeMs + 2 * this.#silenceMs;
  }

  async #fence({ id, epoch }: BrokerImage): Promise<void> {
    const message = "fencing a broker: neither this controller nor other nodes can reach it";
    await this.#controller.fence(
      id,
      message,
      (broker, nowMs) => broker.epoch === epoch && this.#unreachable.has(id) && nowMs >= this.#dueMs(broker),
    );
  }
}
