/** The operation that checks a cluster for common problems. */

import { type ConfigEntry, describeConfigs, ResourceType } from "../../../client/admin/configs.ts";
import { type ClusterOverview, describeOverview } from "../../../client/admin/overview.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { listGroups } from "../../../client/group/group_admin.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { operation } from "../operation.ts";
import { anyJson, boolean, type Json, list, mapOf, optional, struct, withDefault } from "../schema.ts";
import { findingsOf } from "./checks.ts";
import { finding, notRun } from "./finding.ts";
import { withReachableBrokers } from "./reachability.ts";
import { checkRecords } from "./records.ts";

export const checkCluster = operation({
  name: "checkCluster",
  route: "GET /cluster/findings",
  tag: "Cluster",
  summary: "Checks a cluster for common problems",
  needs: [ClusterPermission.DESCRIBE, TopicPermission.DESCRIBE],
  input: {
    report: withDefault(boolean({ description: "Also collect the facts for a support request." }), false),
    records: withDefault(
      boolean({
        description:
          "Also look for producers' mistakes in the newest records of the topics that the user may read.",
      }),
      false,
    ),
  },
  output: struct({ findings: list(finding), report: optional(mapOf(anyJson())) }),
  run: (client, { report, records }) =>
    withReachableBrokers(client, async (cluster, unreachable) => {
      const overview = await describeOverview(cluster);
      const findings = await findingsOf(cluster, overview, { unreachable });
      // Reads could wait for the unhealthy partitions, and delay the more urgent findings.
      if (records && unreachable.length > 0) findings.push(notRun("records", unreachable));
      else if (records && findings.every(({ status }) => status !== "wrong")) {
        findings.push(...await checkRecords(cluster));
      }
      if (!report) return { findings };
      return { findings, report: await reportOf(cluster, overview) as unknown as Record<string, Json> };
    }),
});

/**
 * Collects the content of the support report. It omits the values of configs that brokers mark as sensitive, so it
 * contains no secrets.
 */
async function reportOf(cluster: Cluster, overview: ClusterOverview) {
  const known = (configs: readonly ConfigEntry[]) =>
    configs.filter(({ source }) => source !== "default").map(({ name, value, source, isSensitive }) => ({
      name,
      value: isSensitive ? null : value,
      source,
    }));
  const alive = overview.brokers.filter(({ state }) => state !== "fenced").map(({ id }) => String(id));
  const configs = await Promise.all(["", ...alive].map(async (name) => {
    try {
      const found = await describeConfigs(cluster, { type: ResourceType.BROKER, name });
      return { broker: name === "" ? "all" : name, configs: known(found) };
    } catch (error) {
      return { broker: name, error: messageOf(error) };
    }
  }));
  return {
    overview,
    configs,
    topics: await listTopics(cluster),
    groups: await listGroups(cluster, { onUnreachable: () => {} }),
  };
}
