/** The operation that checks a cluster for common problems. */

import { type ConfigEntry, describeConfigs } from "../../../client/admin/configs.ts";
import { type ClusterOverview, describeOverview } from "../../../client/admin/overview.ts";
import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster, TopicMetadata } from "../../../client/cluster.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { listUserGroups } from "../groups/redrive_position.ts";
import { boundsOf } from "../../../client/group/lag.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { ClusterPermission, TopicPermission } from "../../../common/security/acl/permissions.ts";
import { operation } from "../operation.ts";
import { anyJson, boolean, type Json, list, mapOf, optional, struct, withDefault } from "../schema.ts";
import { isSampled, recordFindings } from "../topics/record_findings.ts";
import { findingsOf } from "./checks.ts";
import { type Finding, finding, notRun } from "./finding.ts";
import { withReachableBrokers } from "./reachability.ts";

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
      const found = await describeConfigs(cluster, { type: ConfigResourceType.BROKER, name });
      return { broker: name === "" ? "all" : name, configs: known(found) };
    } catch (error) {
      return { broker: name, error: messageOf(error) };
    }
  }));
  return {
    overview,
    configs,
    topics: await listTopics(cluster),
    groups: await listUserGroups(cluster, { onUnreachable: () => {} }),
  };
}

// The check of `sluice doctor` for the mistakes of producers. The findings are notes, like those of groups.

const MAX_TOPICS = 50;

export async function checkRecords(cluster: Cluster): Promise<Finding[]> {
  const check = "records";
  try {
    const names = await largestFirst(
      cluster,
      (await listTopics(cluster)).filter(({ name }) => isSampled(name)),
    );
    const findings = (await recordFindings(cluster, names.slice(0, MAX_TOPICS)))
      .map(({ topic, text }): Finding => ({ status: "note", check: `topic ${topic}`, detail: text }));
    if (names.length <= MAX_TOPICS) return findings;
    return [
      {
        status: "ok",
        check,
        detail: `only the ${MAX_TOPICS} largest of ${names.length} topics were sampled`,
      },
      ...findings,
    ];
  } catch (error) {
    return [{ status: "note", check, detail: `cannot be checked: ${messageOf(error)}` }];
  }
}

/** If not all topics can be sampled, sorts them by their number of records, and leaves out the empty ones. */
async function largestFirst(cluster: Cluster, topics: readonly TopicMetadata[]): Promise<string[]> {
  if (topics.length <= MAX_TOPICS) return topics.map(({ name }) => name);
  const placesOf = ({ name, partitions }: TopicMetadata) =>
    partitions.map(({ index }) => ({ topic: name, partition: index }));
  const boundsAt = await boundsOf(cluster, topics.flatMap(placesOf));
  // A partition that does not respond may have records.
  const sizeOf = (topic: TopicMetadata) =>
    sum(placesOf(topic).map(boundsAt).map((one) => one ? one.end - one.start : 1));
  return topics.map((topic) => ({ name: topic.name, size: sizeOf(topic) })).filter(({ size }) => size > 0)
    .sort((a, b) => b.size - a.size).map(({ name }) => name);
}
