/** Checks that share groups can write to their dead-letter topics. */

import {
  brokerConfigValue,
  describeConfigs,
  groupsWithConfigs,
  ResourceType,
  topicConfigValues,
} from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { messageOf } from "../../core/errors.ts";
import type { Finding } from "./finding.ts";

const TOPIC = "errors.deadletterqueue.topic.name";
const PREFIX = "errors.deadletterqueue.topic.name.prefix";
const CREATES = "errors.deadletterqueue.auto.create.topics.enable";
const ENABLED = "errors.deadletterqueue.group.enable";

export async function deadLetterFindings(cluster: Cluster): Promise<Finding[]> {
  const findings: Finding[] = [];
  try {
    for (const group of await groupsWithConfigs(cluster) ?? []) {
      const configs = await describeConfigs(cluster, { type: ResourceType.GROUP, name: group });
      const topic = configs.find(({ name }) => name === TOPIC)?.value ?? "";
      const problem = topic === "" ? null : await problemOf(cluster, topic);
      if (problem === null) continue;
      findings.push({
        status: "wrong",
        check: `dead letters of ${group}`,
        detail: `topic "${topic}" ${problem}`,
      });
    }
  } catch (error) {
    findings.push({
      status: "note",
      check: "dead letters",
      detail: `cannot be checked: ${messageOf(error)}`,
    });
  }
  return findings;
}

/** Why brokers refuse to write dead letters to `topic`; null when they accept it. */
async function problemOf(cluster: Cluster, topic: string): Promise<string | null> {
  const [brokerId = -1] = cluster.brokers.keys();
  const prefix = await brokerConfigValue(cluster, brokerId, PREFIX) ?? "";
  if (!topic.startsWith(prefix)) return `does not begin with "${prefix}" (${PREFIX})`;
  const enabled = (await topicConfigValues(cluster, [topic], ENABLED)).get(topic);
  if (enabled !== undefined) return enabled.toLowerCase() === "true" ? null : `does not have ${ENABLED}=true`;
  const isCreated = await brokerConfigValue(cluster, brokerId, CREATES) === "true";
  return isCreated ? null : `does not exist; create it with ${ENABLED}=true`;
}
