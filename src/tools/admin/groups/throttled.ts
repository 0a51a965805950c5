/** Finds the members of a group that a quota throttles. Only Sluice brokers report this. */

import { clusterPermissions } from "../../../client/admin/access/permissions.ts";
import type { Cluster } from "../../../client/cluster.ts";
import type { GroupMember } from "../../../client/group/group_admin.ts";
import { NetworkError } from "../../../common/platform/network/network.ts";
import { listConnections } from "../../../common/protocol/own/list_connections.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";

/**
 * Returns the members whose client id and host have a connection that fetches and was throttled lately. Producers do
 * not count, since all clients of a library share its default id. Returns none if the user may not describe the
 * cluster.
 */
export async function throttledMembers(
  cluster: Cluster,
  members: readonly GroupMember[],
): Promise<GroupMember[]> {
  if (members.length === 0 || (await clusterPermissions(cluster))(AclOperation.DESCRIBE) !== true) return [];
  const listed = await Promise.all([...cluster.brokers.keys()].map(async (broker) => {
    try {
      return (await cluster.send(broker, listConnections, { onlyThrottled: true })).connections;
    } catch (error) {
      if (error instanceof NetworkError) return [];
      throw error;
    }
  }));
  const throttled = listed.flat().filter(({ isThrottled, lastApi }) =>
    isThrottled && lastApi?.endsWith("Fetch")
  );
  return members.filter(({ clientId, host }) =>
    throttled.some((one) => (one.clientId ?? "") === clientId && one.host === host)
  );
}
