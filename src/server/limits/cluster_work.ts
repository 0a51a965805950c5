/**
 * Decides which requests are the cluster's own work, such as replication and the schema registry. No client quota counts
 * or throttles that work. The decision never depends on a user name or a client id, because nodes may authenticate as
 * the same user as a client, and a client chooses its id.
 */

import { fetch, type FetchRequest } from "../../protocol/messages/01_fetch.ts";
import { writeTxnMarkers } from "../../protocol/messages/27_write_txn_markers.ts";
import { impersonate } from "../../protocol/own/impersonate.ts";
import type { Api } from "../../protocol/schema.ts";
import { ClusterPermission } from "../../security/acl/permissions.ts";
import { NODE } from "../../security/principal.ts";
import type { Access } from "../access/access.ts";
import type { ConnectionInfo, RequestContext } from "../handlers.ts";

/** Whether a node has proved that the connection is its own, and does not use it for a user. */
export function isClusterWork(connection: ConnectionInfo): boolean {
  const { principal } = connection;
  return principal === NODE || (principal.via === undefined && connection.hasNodeSecret === true);
}

/**
 * Like {@link isClusterWork}, but also true for a request that only brokers send, if its sender has CLUSTER_ACTION. That
 * is Kafka's rule, and covers the brokers that have no secret: Apache Kafka, and earlier releases.
 */
export function isClusterRequest(
  { api, request, context }: {
    readonly api: Api;
    readonly request: unknown;
    readonly context: RequestContext;
  },
  access: Pick<Access, "has">,
): boolean {
  return isClusterWork(context.connection) ||
    (isForBrokers(api, request) && access.has(context, ClusterPermission.CLUSTER_ACTION));
}

function isForBrokers({ key }: Api, request: unknown): boolean {
  if (key !== fetch.key) return key === writeTxnMarkers.key || key === impersonate.key;
  const { replicaId, replicaState } = request as FetchRequest;
  return replicaId >= 0 || replicaState.replicaId >= 0;
}
