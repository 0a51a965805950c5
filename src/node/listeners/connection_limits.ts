/** The limits on the connections that a node's listeners accept. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { listenerSetting } from "../../common/config/listeners/listener_settings.ts";
import { parseList } from "../../common/config/values.ts";
import type { Logger } from "../../common/core/logger.ts";
import { HostAddresses, type HostSource } from "../../common/security/quota/host_addresses.ts";
import { AcceptRate } from "../../engine/server/limits/accept_rate.ts";
import { interBrokerListener } from "../login/peer_login.ts";

// The connection rate limits of a node's listeners, from its current configs.

const RATE_CONFIG = "max.connection.creation.rate";
/** The default of `max.connection.creation.rate`, which means no limit. */
const NO_LIMIT = 0x7fffffff;

/** `config` returns the node's current configs, which can change at run time. */
export function acceptRate(config: () => BrokerConfig): AcceptRate {
  const windows = {
    count: config().get("quota.window.num"),
    sizeMs: config().get("quota.window.size.seconds") * 1000,
  };
  return new AcceptRate(windows, (listener) => {
    const now = config();
    // If `listeners` has several entries, the inter-broker listener is exempt from the broker-wide connection rate
    // limit. Otherwise clients could use up the limit and lock out other brokers.
    const isProtected = now.get("listeners").length > 1 &&
      listener.toUpperCase() === interBrokerListener(now).toUpperCase();
    return {
      broker: isProtected ? Infinity : rateLimitOf(now.get(RATE_CONFIG)),
      listener: rateLimitOf(listenerSetting(now, RATE_CONFIG, { listener })),
    };
  });
}

function rateLimitOf(rate: number): number {
  return rate === NO_LIMIT ? Infinity : rate;
}

// The connection limits of individual hosts (`max.connections.per.ip.overrides`).

export class IpLimits {
  readonly #hosts: HostAddresses;
  readonly #logger: Logger;
  #text = "";
  #limits: readonly (readonly [host: string, count: number])[] = [];

  constructor(platform: HostSource, logger: Logger) {
    this.#hosts = new HostAddresses(platform);
    this.#logger = logger;
  }

  /**
   * Parses `HOST:COUNT` entries, and returns the limits keyed by address (see `canonicalHost`). As in Kafka, host names
   * are resolved when the config changes. Names that are not resolved yet are omitted.
   */
  in(text: string): ReadonlyMap<string, number> {
    if (text !== this.#text) {
      this.#text = text;
      this.#limits = text.trim() === "" ? [] : parseList(text).map(limitOf);
      void this.#lookUp();
    }
    const known = new Map<string, number>();
    for (const [host, count] of this.#limits) {
      const address = this.#hosts.of(host);
      if (address !== undefined) known.set(address, count);
    }
    return known;
  }

  async #lookUp(): Promise<void> {
    const unknown = await this.#hosts.find(this.#limits.map(([host]) => host));
    if (unknown.length === 0) return;
    this.#logger.warn(
      "cannot resolve hosts in max.connections.per.ip.overrides; their overrides are ignored",
      {
        hosts: unknown.join(", "),
      },
    );
  }
}

function limitOf(entry: string): readonly [string, number] {
  const colon = entry.lastIndexOf(":");
  return [entry.slice(0, colon).trim(), Number(entry.slice(colon + 1))];
}
