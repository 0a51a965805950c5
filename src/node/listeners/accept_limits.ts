/** The connection rate limits of a node's listeners, from its current configs. */

import type { BrokerConfig } from "../../common/config/broker_config.ts";
import { listenerSetting } from "../../common/config/listeners/listener_settings.ts";
import { AcceptRate } from "../../engine/server/limits/accept_rate.ts";
import { interBrokerListener } from "../login/peer_login.ts";

const NAME = "max.connection.creation.rate";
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
      broker: isProtected ? Infinity : limitOf(now.get(NAME)),
      listener: limitOf(listenerSetting(now, NAME, { listener })),
    };
  });
}

function limitOf(rate: number): number {
  return rate === NO_LIMIT ? Infinity : rate;
}
