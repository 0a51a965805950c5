/**
 * Decides which requests are the cluster's own work, such as replication and the schema registry. No client quota counts
 * or throttles that work. The decision never depends on a user name or a client id, because nodes may authenticate as
 * the same user as a client, and a client chooses its id.
 */

import { fetch, type FetchRequest } from "../../../common/protocol/messages/01_fetch.ts";
import { writeTxnMarkers } from "../../../common/protocol/messages/27_write_txn_markers.ts";
import { impersonate } from "../../../common/protocol/own/impersonate.ts";
import type { Api } from "../../../common/protocol/schema.ts";
import { NODE, type Principal } from "../../../common/security/principal.ts";

interface Identified {
  readonly principal: Principal;
  readonly hasNodeSecret?: boolean;
}

/** Whether a node has proved that the connection is its own, and does not use it for a user. */
export function isClusterWork(connection: Identified): boolean {
  const { principal } = connection;
  return principal === NODE || (principal.via === undefined && connection.hasNodeSecret === true);
}

/** Stands for the cluster's own work in shared pools. No user has this name. */
export const CLUSTER = "\0cluster";

/** Returns the user who holds what a connection takes from a shared pool, or {@link CLUSTER}. */
export function holderOf(connection: Identified): string {
  return isClusterWork(connection) ? CLUSTER : connection.principal.name;
}

/**
 * Whether only brokers send such a request. It is the cluster's work too, if its sender has CLUSTER_ACTION. That is
 * Kafka's rule, and covers Kafka brokers, which have no secret.
 */
export function isForBrokers({ key }: Api, request: unknown): boolean {
  if (key !== fetch.key) return key === writeTxnMarkers.key || key === impersonate.key;
  const { replicaId, replicaState } = request as FetchRequest;
  return replicaId >= 0 || replicaState.replicaId >= 0;
}
