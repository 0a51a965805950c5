/** Registers the controls of a test broker with the engine: fault rules, and the reset of a cluster. */

import type { Feature } from "../feature.ts";
import { alterFaultsApi, countFaultHitApi } from "./handlers/1030_alter_faults.ts";
import { resetBrokerApi } from "./handlers/1032_reset_broker.ts";
import { TestControls } from "./plugin.ts";

export const testControls: Feature = {
  brokerPlugin: (broker) => new TestControls(broker),
  brokerApis: [alterFaultsApi, countFaultHitApi, resetBrokerApi],
};
