/** How a feature registers with the engine. node/features.ts lists the features of a node. */

import type { Metrics } from "../common/metrics/catalog.ts";
import type { BrokerContext } from "../engine/broker/context.ts";
import type { BrokerApi } from "../engine/broker/handlers/declaration.ts";
import type { BrokerView } from "../engine/broker/metrics/catalog.ts";
import type { BrokerPlugin } from "../engine/broker/plugins.ts";
import type { ControllerPlugin } from "../engine/controller/context.ts";
import type { ControllerApi } from "../engine/controller/handlers/declaration.ts";

/** `Services` is what the feature needs from its node, beyond the broker. */
export interface Feature<Services = unknown> {
  readonly brokerPlugin: (broker: BrokerContext, services: Services) => BrokerPlugin;
  readonly brokerApis?: readonly BrokerApi[];
  readonly controllerPlugin?: ControllerPlugin;
  readonly controllerApis?: readonly ControllerApi[];
  readonly metrics?: Metrics<BrokerView>;
}
