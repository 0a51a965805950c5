/** The check of `sluice doctor` for clients that keep many connections open. Only Sluice brokers list connections. */

import type { ClusterOverview } from "../../../client/admin/overview.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { isSluiceSoftware } from "../../../common/core/version.ts";
import { MANY_CONNECTIONS_ADVICE, MANY_OPEN_CONNECTIONS } from "../../../common/protocol/own/list_connections.ts";
import { connectionsOf } from "../access/connections.ts";
import { type Finding, shortened } from "./finding.ts";

export async function connectionFindings(cluster: Cluster, { brokers }: ClusterOverview): Promise<Finding[]> {
  try {
    const running = brokers.filter(({ id, state }) => state !== "fenced" && cluster.brokers.has(id));
    const results = await Promise.all(running.map(({ id }) => connectionsOf(cluster, id, false)));
    // The check of the brokers reports those that do not respond.
    const named = results.flatMap((one) => "reason" in one ? [] : one)
      .filter(({ clientId, software }) => clientId !== null && !isSluiceSoftware(software));
    const findings = [
      ...Map.groupBy(named, ({ broker, host, clientId }) => `${broker} ${host} ${clientId}`).values(),
    ]
      .filter((same) => same.length >= MANY_OPEN_CONNECTIONS)
      .sort((a, b) => b.length - a.length)
      .map((same): Finding => {
        const { clientId, host, broker } = same[0]!;
        const detail =
          `${same.length} open connections from ${host} to broker ${broker}; ${MANY_CONNECTIONS_ADVICE}`;
        return { status: "note", check: `client ${clientId}`, detail };
      });
    return shortened(findings, "connections");
  } catch (error) {
    return [{ status: "note", check: "connections", detail: `cannot be checked: ${messageOf(error)}` }];
  }
}
