/** Checks that share groups can write to their dead-letter topics. */

import { describeConfigs, groupsWithConfigs, ResourceType } from "../../client/admin/configs.ts";
import type { Cluster } from "../../client/cluster.ts";
import { letterTopicProblem } from "../../client/share/letter_topic.ts";
import { DeadLetterConfig } from "../../core/dead_letters.ts";
import { messageOf } from "../../core/errors.ts";
import type { Finding } from "./finding.ts";

export async function deadLetterFindings(cluster: Cluster): Promise<Finding[]> {
  const findings: Finding[] = [];
  try {
    for (const group of await groupsWithConfigs(cluster) ?? []) {
      const configs = await describeConfigs(cluster, { type: ResourceType.GROUP, name: group });
      const topic = configs.find(({ name }) => name === DeadLetterConfig.topic)?.value ?? "";
      const problem = topic === "" ? null : await letterTopicProblem(cluster, topic);
      if (problem !== null) {
        findings.push({ status: "wrong", check: `dead letters of ${group}`, detail: problem });
      }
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
