/** Logs the clients that keep many connections open, as an application does that never closes its producers. */

import { EventLog } from "../../../common/core/event_log.ts";
import type { WarningLimiterParts } from "../../../common/core/warning_limiter.ts";
import type { Timer, Timers } from "../../../common/platform/platform.ts";
import { MANY_CONNECTIONS_ADVICE, MANY_OPEN_CONNECTIONS } from "../../../common/protocol/own/list_connections.ts";
import type { ServerConnection } from "../connection/connection.ts";
import { clientFieldsOf, clientKeyOf, isSluiceClient } from "../connection/connection_activity.ts";

/** A client id is known only after the first request. The delay also limits how often the connections are counted. */
const COUNT_DELAY_MS = 3_000;

export interface OpenConnectionsLogParts extends WarningLimiterParts {
  readonly timers: Pick<Timers, "after">;
  readonly openConnections: () => Iterable<Pick<ServerConnection, "activity" | "remote">>;
}

export class OpenConnectionsLog {
  readonly #parts: OpenConnectionsLogParts;
  readonly #events: EventLog;
  /** The count in the last line about each client. The next line follows when the count has doubled. */
  #logged = new Map<string, number>();
  #timer: Timer | null = null;

  constructor(parts: OpenConnectionsLogParts) {
    this.#parts = parts;
    this.#events = new EventLog(parts);
  }

  /** `fromHost` is the number of open connections from the host of the new one. */
  onOpened(fromHost: number): void {
    if (fromHost < MANY_OPEN_CONNECTIONS) return;
    this.#timer ??= this.#parts.timers.after(COUNT_DELAY_MS, () => this.#count());
  }

  close(): void {
    this.#timer?.cancel();
  }

  #count(): void {
    this.#timer = null;
    const named = [...this.#parts.openConnections()].filter((one) =>
      one.activity.clientId !== null && !isSluiceClient(one)
    );
    const before = this.#logged;
    this.#logged = new Map();
    for (const [key, same] of Map.groupBy(named, clientKeyOf)) {
      if (same.length < MANY_OPEN_CONNECTIONS) continue;
      const logged = before.get(key) ?? 0;
      const hasDoubled = same.length >= 2 * logged;
      this.#logged.set(key, hasDoubled ? same.length : logged);
      if (!hasDoubled) continue;
      this.#events.info("a client has many open connections", {
        ...clientFieldsOf(same[0]!),
        connections: same.length,
        reason: MANY_CONNECTIONS_ADVICE,
      }, { subject: key });
    }
  }
}
