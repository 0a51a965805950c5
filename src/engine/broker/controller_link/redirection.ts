/**
 * Sends the clients of a cut-off broker on to other brokers. A broker that has lost both the quorum and a replica may
 * have been replaced, but its clients would keep using it and its outdated metadata.
 *
 * The broker cannot tell that case from being the last survivor, which must keep serving. So it does not refuse any
 * work. It closes its clients' connections from time to time, and for a moment serves no lookups. A client then asks
 * another broker, and learns of a higher leader epoch if there is one. Otherwise it returns.
 */

import type { BrokerConfig } from "../../../common/config/broker_config.ts";
import { DETECTION, patienceMsOf } from "../../../common/core/failure_detection.ts";
import type { Logger } from "../../../common/core/logger.ts";
import type { Platform, Timer } from "../../../common/platform/platform.ts";
import { every } from "../../../common/platform/time/repeater.ts";
import { metadata } from "../../../common/protocol/messages/03_metadata.ts";
import { findCoordinator } from "../../../common/protocol/messages/10_find_coordinator.ts";
import { type ConnectionInfo, type Handler, NO_RESPONSE } from "../../server/handlers.ts";

export interface RedirectionParts extends Pick<Platform, "clock" | "timers"> {
  readonly config: BrokerConfig;
  readonly logger: Logger;
  /** When this node last heard from the quorum; Infinity if it is the quorum itself. */
  readonly lastContactMs: () => number;
  /** Whether an in-sync follower has stopped fetching, or a leader is unreachable. */
  readonly hasLostReplica: () => boolean;
  readonly connections: () => readonly ConnectionInfo[];
}

/** Tools that inspect this broker keep their connections. */
const INSPECTION = /^(ApiVersions|Describe|List)/;

export class Redirection {
  readonly #parts: RedirectionParts;
  readonly #timer: Timer;
  #contactMs = -Infinity;
  /** How many consecutive checks found no contact with the quorum. Unlike a duration, this excludes process pauses. */
  #silentChecks = 0;
  #hadLostReplica = false;
  /**
   * A broker that is cut off from its cluster closes its client connections in repeated rounds. These are the start
   * times of the first and the latest round, in monotonic milliseconds; null while the broker is in contact.
   */
  #rounds: { readonly firstMs: number; readonly lastMs: number } | null = null;

  constructor(parts: RedirectionParts) {
    this.#parts = parts;
    this.#timer = every(parts, DETECTION.cutOffCheckMs, () => this.#check());
  }

  stop(): void {
    this.#timer.cancel();
  }

  /** During a round of disconnections, closes the connection instead of serving Metadata or FindCoordinator. */
  guard(handler: Handler): Handler {
    if (handler.api !== metadata && handler.api !== findCoordinator) return handler;
    const handle: Handler["handle"] = (request, context) => {
      if (!this.#isInRound || context.connection.isInternal) return handler.handle(request, context);
      context.connection.close();
      return NO_RESPONSE;
    };
    return { ...handler, handle };
  }

  get #isInRound(): boolean {
    const { clock, config } = this.#parts;
    return this.#rounds !== null && clock.monotonicMs() < this.#rounds.lastMs + patienceMsOf(config) / 2;
  }

  #check(): void {
    const { clock, config, logger, connections } = this.#parts;
    if (!this.#isCutOff()) return void (this.#rounds = null);
    const nowMs = clock.monotonicMs();
    const { firstMs = nowMs, lastMs = -Infinity } = this.#rounds ?? {};
    // The first rounds are frequent, because the other brokers may not have elected the new leaders yet.
    const pauseMs = Math.max(patienceMsOf(config), (lastMs - firstMs) / 2);
    if (nowMs < lastMs + Math.min(pauseMs, DETECTION.maxRedirectPauseMs)) return;
    if (this.#rounds === null) {
      logger.info(
        "this broker has lost the controllers and other replicas; it disconnects its clients from time to time, " +
          "so that they look for new leaders",
      );
    }
    this.#rounds = { firstMs, lastMs: nowMs };
    for (const connection of connections()) {
      const lastApi = connection.activity?.lastApi;
      if (!connection.isInternal && lastApi && !INSPECTION.test(lastApi)) connection.close();
    }
  }

  #isCutOff(): boolean {
    const { config, lastContactMs, hasLostReplica } = this.#parts;
    const contactMs = lastContactMs();
    this.#silentChecks = contactMs === Infinity || contactMs > this.#contactMs ? 0 : this.#silentChecks + 1;
    this.#contactMs = contactMs;
    // An election takes less time, even without gossip.
    const hasLostQuorum = this.#silentChecks * DETECTION.cutOffCheckMs >= 2 * patienceMsOf(config);
    // Two checks must agree, because an idle follower is both silent and behind just after an append.
    const hadLostReplica = this.#hadLostReplica;
    this.#hadLostReplica = hasLostQuorum && hasLostReplica();
    return hadLostReplica && this.#hadLostReplica;
  }
}
