/**
 * The table of broker and controller configs, and a helper for topic and group configs that inherit their defaults from
 * it.
 */

import type { Definition } from "../definition.ts";
import { groupConfigs } from "./coordinators/group.ts";
import { httpConfigs } from "./access/http.ts";
import { logConfigs } from "./storage/log.ts";
import { networkConfigs } from "./access/network.ts";
import { nodeConfigs } from "./node.ts";
import { operationsConfigs } from "./operations.ts";
import { quorumConfigs } from "./quorum.ts";
import { tieredStorageConfigs } from "./storage/tiered_storage.ts";
import { replicationConfigs } from "./storage/replication.ts";
import { saslConfigs } from "./access/sasl.ts";
import { schemaRegistryConfigs } from "./schema_registry.ts";
import { securityConfigs } from "./access/security.ts";
import { shareGroupConfigs } from "./coordinators/share_group.ts";
import { sluiceConfigs } from "./sluice.ts";
import { streamsGroupConfigs } from "./coordinators/streams_group.ts";
import { transactionConfigs } from "./coordinators/transaction.ts";

/** The configs of brokers and controllers, grouped by area. The order is the same as in the documentation. */
export const brokerAreas = {
  "Sluice": sluiceConfigs,
  "HTTP": httpConfigs,
  "Schema registry": schemaRegistryConfigs,
  "Node": nodeConfigs,
  "Listeners and requests": networkConfigs,
  "Log": logConfigs,
  "Consumer groups": groupConfigs,
  "Replication": replicationConfigs,
  "Quorum and metadata": quorumConfigs,
  "Transactions": transactionConfigs,
  "Quotas and metrics": operationsConfigs,
  "Security": securityConfigs,
  "SASL": saslConfigs,
  "Streams groups": streamsGroupConfigs,
  "Share groups": shareGroupConfigs,
  "Tiered storage": tieredStorageConfigs,
} as const;

export const brokerTable = {
  ...sluiceConfigs,
  ...httpConfigs,
  ...schemaRegistryConfigs,
  ...nodeConfigs,
  ...networkConfigs,
  ...logConfigs,
  ...groupConfigs,
  ...replicationConfigs,
  ...quorumConfigs,
  ...transactionConfigs,
  ...operationsConfigs,
  ...securityConfigs,
  ...saslConfigs,
  ...streamsGroupConfigs,
  ...shareGroupConfigs,
  ...tieredStorageConfigs,
} as const;

/** The name of a broker or controller config. */
export type BrokerConfigName = keyof typeof brokerTable;

/**
 * Defines a topic config or group config that takes its default from the broker config `broker`. Copies the definition
 * of that broker config, and overrides it with `differences`.
 */
export function follows<Name extends BrokerConfigName>(
  broker: Name,
  differences: Partial<Pick<Definition, "doc" | "copiedBy">> = {},
): (typeof brokerTable)[Name] {
  const { update: _update, ...row }: Definition = brokerTable[broker];
  return { ...row, broker, ...differences } as (typeof brokerTable)[Name];
}
