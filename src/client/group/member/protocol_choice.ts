/** Chooses the protocol with which a member joins its group. */

import { describeGroups } from "../../../common/protocol/messages/15_describe_groups.ts";
import { featureLevel } from "../../features.ts";
import type { Cluster } from "../../cluster.ts";
import { CoordinatorClient } from "../coordinator_client.ts";

/**
 * Returns "consumer" (KIP-848) if the cluster has that protocol, unless the group runs with the classic one. Joining
 * with the newer protocol would convert the group, which some clients and some clusters do not support.
 */
export async function protocolFor(cluster: Cluster, groupId: string): Promise<"consumer" | "classic"> {
  if (await featureLevel(cluster, "group.version") < 1) return "classic";
  const coordinator = new CoordinatorClient(cluster, groupId, { shared: true });
  // DescribeGroups lists only the members of classic groups. The join reports a refusal, if there is one.
  const { groups } = await coordinator.ask(describeGroups, {
    groups: [groupId],
    includeAuthorizedOperations: false,
  });
  return groups.some(({ members }) => members.length > 0) ? "classic" : "consumer";
}
