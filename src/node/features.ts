/** The features of a node, and what they add to the engine. */

import type { BrokerOptions } from "../engine/broker/broker.ts";
import { BROKER_APIS } from "../engine/broker/handlers/index.ts";
import { brokerMetrics } from "../engine/broker/metrics/catalog.ts";
import { CONTROLLER_APIS } from "../engine/controller/handlers/index.ts";
import { ApiCatalog } from "../engine/server/declaration.ts";
import { backups } from "../features/backup/feature.ts";
import type { Feature } from "../features/feature.ts";
import { mirrors, type MirrorServices } from "../features/mirror/feature.ts";
import { redrives } from "../features/redrive/feature.ts";
import { streamApplications } from "../features/stream_applications/feature.ts";
import { testControls } from "../features/test_controls/feature.ts";

/** Mirrors come before backups, so that no restore writes into a mirrored topic. */
const FEATURES: readonly Feature<MirrorServices>[] = [
  streamApplications,
  mirrors,
  backups,
  redrives,
  testControls,
];

const brokerApis = FEATURES.flatMap((one) => one.brokerApis ?? []);

/** Returns the options of a broker that register the features. */
export function brokerFeatures(services: MirrorServices): Pick<BrokerOptions, "plugins" | "pluginApis"> {
  return {
    plugins: (broker) => FEATURES.map((one) => one.brokerPlugin(broker, services)),
    pluginApis: brokerApis,
  };
}

/** The options of a controller that register the features. */
export const CONTROLLER_FEATURES = {
  plugins: FEATURES.flatMap((one) => one.controllerPlugin ?? []),
  pluginApis: FEATURES.flatMap((one) => one.controllerApis ?? []),
};

/** What a node knows about the APIs of both roles, whichever it has. */
export const APIS: ApiCatalog = new ApiCatalog([
  ...BROKER_APIS,
  ...brokerApis,
  ...CONTROLLER_APIS,
  ...CONTROLLER_FEATURES.pluginApis,
]);

export const BROKER_METRICS = [...brokerMetrics, ...FEATURES.flatMap((one) => one.metrics ?? [])];
