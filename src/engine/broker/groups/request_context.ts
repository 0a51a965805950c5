/** The information about a request's client that the group coordinator needs. */

import type { GroupRequestContext } from "../../coordinator/group/types.ts";
import type { RequestContext } from "../../server/handlers.ts";

/**
 * Builds the sender information for the group coordinator. The host has Kafka's format, such as "/127.0.0.1", because
 * DescribeGroups shows it.
 */
export function groupRequestContext(
  { apiVersion, clientId, connection }: RequestContext,
): GroupRequestContext {
  return { apiVersion, clientId: clientId ?? "", clientHost: `/${connection.remote.host}` };
}
