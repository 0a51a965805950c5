/**
 * Fences brokers that have sent no heartbeat for `broker.session.timeout.ms` (KIP-631). The check runs periodically on
 * the active controller. It also starts a connection probe for a broker whose heartbeat is late, and logs a warning
 * about a fenced broker that has not returned.
 */

import type { NodeId } from "../../core/ids.ts";
import type { Timer } from "../../platform/platform.ts";
import { every } from "../../platform/time/repeater.ts";
import type { ControllerContext } from "../context.ts";

/**
 * The number of checks per session timeout. Frequent checks let the controller notice when its own process was paused.
 */
const CHECKS_PER_SESSION = 6;
/**
 * While `MANY_LATE_BROKERS` are late, each interval has this many checks. They reveal the many short pauses of a
 * controller that lacks CPU time, and that is therefore slow to accept connections and heartbeats.
 */
const CLOSE_CHECKS = 15;
const MANY_LATE_BROKERS = 5;
/** A fenced broker that returns within this time, in milliseconds, causes no warning. */
const RETURN_MS = 10_000;

export class SessionWatch {
  readonly #controller: ControllerContext;
  readonly #sessionTimeoutMs: number;
  /** How long a broker may be silent before the controller probes it. */
  readonly #probeAfterMs: number;
  #timer: Timer | null = null;
  /** The checks in a row that have found many late brokers. */
  #lateChecks = 0;

  constructor(controller: ControllerContext) {
    this.#controller = controller;
    this.#sessionTimeoutMs = controller.config.get("broker.session.timeout.ms");
    this.#probeAfterMs = controller.config.get("broker.heartbeat.interval.ms") * 1.5;
  }

  start(): void {
    this.stop();
    this.#lateChecks = 0;
    const interval = { intervalMs: () => this.#intervalMs };
    this.#timer = every(this.#controller.platform, interval, (lateMs) => this.#check(lateMs));
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#controller.missedBrokers.clear();
  }

  get #intervalMs(): number {
    return this.#sessionTimeoutMs / CHECKS_PER_SESSION / (this.#lateChecks > 0 ? CLOSE_CHECKS : 1);
  }

  #check(lateMs: number): Promise<void> | null {
    const { heartbeats, platform: { clock } } = this.#controller;
    const nowMs = clock.monotonicMs();
    // Does not count the time during which this process was paused, for example while a laptop was asleep. No heartbeat
    // could arrive during that time.
    if (lateMs > this.#intervalMs) heartbeats.forgive(lateMs, nowMs);
    // A late heartbeat may mean that the broker's process has exited. Probing the broker detects that before its
    // session times out.
    const late = heartbeats.silentSince(nowMs - this.#probeAfterMs);
    if (this.#lateChecks % CLOSE_CHECKS === 0) {
      for (const id of late) this.#controller.probes.probe(id);
    }
    this.#lateChecks = late.length >= MANY_LATE_BROKERS ? this.#lateChecks + 1 : 0;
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
