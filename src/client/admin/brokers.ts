/**
 * Admin requests about single nodes: cordon a broker, verify its id, remove a node from the cluster, and readmit it.
 */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeConfigs as describeConfigsApi } from "../../common/protocol/messages/32_describe_configs.ts";
import { unregisterBroker as unregisterApi } from "../../common/protocol/messages/64_unregister_broker.ts";
import type { Cluster } from "../cluster.ts";
import { isConnectionError } from "../errors.ts";
import { callController, type Outcome } from "./call.ts";
import { type BrokerDescription } from "./cluster.ts";
import { alterConfigs, brokerConfigValue } from "./configs.ts";

/** The config with the log directories of a broker that take no new replicas; "*" stands for all. */
export const CORDON = "cordoned.log.dirs";
/** The config with which the cluster marks a removed node. */
const REMOVED = "cluster.removed";

/**
 * Cordons or uncordons a broker (KIP-1066). A cordoned broker gets no new replicas, but keeps its existing replicas.
 */
export function cordonBroker(cluster: Cluster, brokerId: number, isCordoned: boolean): Promise<Outcome> {
  const broker = { type: ConfigResourceType.BROKER, name: String(brokerId) };
  return alterConfigs(cluster, broker, [{ name: CORDON, value: isCordoned ? "*" : null }]);
}

/**
 * Checks whether the process at the address of `brokerId` really has that broker id. Sends DescribeConfigs for
 * `brokerId`, which any other broker would reject.
 *
 * Returns null if the result is unknown, for example because the client may not read configs.
 */
export async function isItself(cluster: Pick<Cluster, "send">, brokerId: number): Promise<boolean | null> {
  const resource = { resourceType: ConfigResourceType.BROKER, resourceName: String(brokerId) };
  const { results } = await cluster.send(brokerId, describeConfigsApi, {
    resources: [{ ...resource, configurationKeys: ["node.id"] }],
  });
  const errorCode = results[0]?.errorCode;
  if (errorCode === ErrorCode.NONE) return true;
  return errorCode === ErrorCode.INVALID_REQUEST ? false : null;
}

/** The ids of the cordoned brokers, among the brokers that respond. */
export async function cordonedBrokers(
  cluster: Cluster,
  brokers: readonly BrokerDescription[],
): Promise<ReadonlySet<number>> {
  const alive = brokers.filter(({ isFenced }) => !isFenced).map(({ id }) => id);
  const cordons = await Promise.all(
    alive.map((id) =>
      brokerConfigValue(cluster, id, CORDON).catch((error) => {
        if (isConnectionError(error)) return null;
        throw error;
      })
    ),
  );
  return new Set(alive.filter((_, index) => (cordons[index] ?? "") !== ""));
}

/**
 * Removes a broker or controller from the cluster (KIP-631). A removed Sluice node does not register again by itself. A
 * removed Kafka node registers again when it starts.
 */
export async function removeNode(cluster: Cluster, brokerId: number): Promise<Outcome> {
  const outcome = await callController(cluster, unregisterApi, { brokerId, staysOut: true });
  return { name: String(brokerId), ...outcome };
}

/** Allows a removed node to register with the cluster again. */
export function readmitNode(cluster: Cluster, id: number): Promise<Outcome> {
  const resource = { type: ConfigResourceType.BROKER, name: String(id) };
  return alterConfigs(cluster, resource, [{ name: REMOVED, value: null }], { byController: true });
}
