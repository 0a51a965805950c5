/** The production client on a simulated machine. */

import { Cluster, type ClusterOptions } from "../../../../src/client/cluster.ts";
import { BrokerError, isConnectionError, UnreachableError } from "../../../../src/client/errors.ts";
import { loginOf } from "../../cluster/cluster_logins.ts";
import type { Boot } from "../../machine.ts";
import { SimLogger } from "../../sim_logger.ts";
import type { ClientContext } from "../client_context.ts";

export const REQUEST_TIMEOUT_MS = 4000;
const CONNECT_TIMEOUT_MS = 5000;

export function clientCluster(context: ClientContext, clientId: string, boot: Boot): Cluster {
  return new Cluster(clusterOptions(context, clientId, boot));
}

export function clusterOptions(
  context: ClientContext,
  clientId: string,
  { life, platform }: Boot,
): ClusterOptions {
  return {
    ...platform,
    logger: new SimLogger(context.world, life, () => false),
    bootstrap: context.addresses,
    clientId,
    softwareVersion: "1",
    login: context.cluster.plan.hasLogins ? loginOf("client") : null,
    requestTimeoutMs: REQUEST_TIMEOUT_MS,
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
  };
}

/** Whether an error of the client may be due to faults, so that the caller should retry. */
export function isTransient(error: unknown): boolean {
  return error instanceof UnreachableError || isConnectionError(error) ||
    (error instanceof BrokerError && error.retriable);
}
