/**
 * Fences brokers that have sent no heartbeat for `broker.session.timeout.ms` (KIP-631). The check runs periodically on
 * the active controller. It also starts a connection probe for a broker whose heartbeat is late, and logs a warning
 * about a fenced broker that has not returned.
 */

import type { NodeId } from "../../core/ids.ts";
import type { Timer } from "../../platform/platform.ts";
import { every } from "../../platform/time/repeater.ts";
import type { ControllerContext } from "../context.ts";

const CHECKS_PER_SESSION = 6;
/** In an overload all brokers are late, and a connection to each would delay their heartbeats further. */
const MAX_PROBES_PER_CHECK = 4;
/** A fenced broker that returns within this time, in milliseconds, causes no warning. */
const RETURN_MS = 10_000;

export class SessionWatch {
  readonly #controller: ControllerContext;
  readonly #sessionTimeoutMs: number;
  /** How long a broker may be silent before the controller probes it. */
  readonly #probeAfterMs: number;
  #timer: Timer | null = null;
  /** The total length of this process's pauses at the last check. */
  #pausedMs = 0;

  constructor(controller: ControllerContext) {
    this.#controller = controller;
    this.#sessionTimeoutMs = controller.config.get("broker.session.timeout.ms");
    this.#probeAfterMs = controller.config.get("broker.heartbeat.interval.ms") * 1.5;
  }

  start(): void {
    this.stop();
    this.#pausedMs = this.#controller.quorum.pausedMs();
    const intervalMs = this.#sessionTimeoutMs / CHECKS_PER_SESSION;
    this.#timer = every(this.#controller.platform, intervalMs, () => this.#check());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#controller.missedBrokers.clear();
  }

  #check(): Promise<void> | null {
    const { heartbeats, platform: { clock } } = this.#controller;
    const nowMs = clock.monotonicMs();
    // Does not count the time during which this process was paused, for example while a laptop was asleep. No heartbeat
    // could arrive during that time.
    const pausedMs = this.#controller.quorum.pausedMs();
    heartbeats.forgive(pausedMs - this.#pausedMs, nowMs);
    this.#pausedMs = pausedMs;
    // A late heartbeat may mean that the broker's process has exited. Probing the broker detects that before its
    // session times out.
    const late = heartbeats.silentSince(nowMs - this.#probeAfterMs);
    for (const id of late.slice(0, MAX_PROBES_PER_CHECK)) this.#controller.probes.probe(id);
    this.#warnOfMissed(nowMs);
    const expired = heartbeats.expired(nowMs);
    return expired.length === 0 ? null : this.#fence(expired);
  }

  async #fence(ids: readonly NodeId[]): Promise<void> {
    const { heartbeats } = this.#controller;
    for (const id of ids) {
      const message = "fencing a broker whose heartbeats have stopped";
      await this.#controller.fence(id, message, (_, atMs) => heartbeats.expired(atMs).includes(id));
    }
  }

  #warnOfMissed(nowMs: number): void {
    const { missedBrokers, quorum, logger } = this.#controller;
    for (const [id, { epoch, sinceMs }] of missedBrokers) {
      if (nowMs - sinceMs < RETURN_MS) continue;
      missedBrokers.delete(id);
      const broker = quorum.image.brokers.get(id);
      if (broker?.epoch !== epoch || !broker.fenced) continue;
      logger.warn("a broker is gone: it was fenced, and has not returned", { broker: id });
    }
  }
}
