/** What a broker without an authorizer or quotas answers to those who ask what a client may do. */

import { BrokerConfig } from "../../src/common/config/broker_config.ts";
import { silentLogger } from "../../src/common/core/logger.ts";
import { Access } from "../../src/engine/server/access/access.ts";
import { ClientQuotas } from "../../src/engine/server/limits/client_quotas.ts";

const config = BrokerConfig.of({});
const clock = { monotonicMs: () => 0 };

export const openAccess = new Access(config, { logger: silentLogger, clock });
export const noQuotas = new ClientQuotas(
  config,
  { clock, timers: { yield: () => Promise.resolve() } },
  silentLogger,
);
