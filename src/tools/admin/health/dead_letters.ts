/**
 * The check of `sluice doctor` that share groups can write to their dead-letter topics. It reads configs and job
 * states, and produces nothing. A healthy group gets no finding.
 */

import { describeConfigs, groupsWithConfigs, ResourceType } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { letterTopicProblem } from "../../../client/share/letter_topic.ts";
import { DeadLetterConfig, holdsUnfinishedJobs } from "../../../common/core/dead_letters.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { listJobs } from "../groups/jobs.ts";
import type { Finding } from "./finding.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../../common/core/work/concurrently.ts";
import { heldRecordFindings, type SizeOf } from "./held_records.ts";

/** How long the write of a dead letter may take before it is reported. */
const WRITE_MS = 1_000;

export async function deadLetterFindings(cluster: Cluster, sizeOf: SizeOf): Promise<Finding[]> {
  const findings: Finding[] = [];
  try {
    await mapConcurrently(await groupsWithConfigs(cluster) ?? [], async (group) => {
      const configs = await describeConfigs(cluster, { type: ResourceType.GROUP, name: group });
      const valueOf = (wanted: string) => configs.find(({ name }) => name === wanted)?.value ?? "";
      const topic = valueOf(DeadLetterConfig.topic);
      const check = `dead letters of ${group}`;
      try {
        if (holdsUnfinishedJobs(valueOf)) findings.push(...await heldRecordFindings(cluster, group, sizeOf));
        if (topic === "") return;
        const detail = await letterTopicProblem(cluster, topic) ??
          (valueOf(DeadLetterConfig.whole).toLowerCase() === "true"
            ? await refusedLetters(cluster, group, topic)
            : null);
        if (detail !== null) findings.push({ status: "wrong", check, detail });
      } catch (error) {
        findings.push({ status: "note", check, detail: `cannot be checked: ${messageOf(error)}` });
      }
    }, OWN_CONNECTIONS);
  } catch (error) {
    findings.push({
      status: "note",
      check: "dead letters",
      detail: `cannot be checked: ${messageOf(error)}`,
    });
  }
  return findings.sort((a, b) => a.check < b.check ? -1 : 1);
}

/**
 * Reports jobs that are `failed` (waiting for their dead-letter record to be written) in two lists `WRITE_MS` apart;
 * null if there are none.
 */
async function refusedLetters(cluster: Cluster, group: string, topic: string): Promise<string | null> {
  const before = await failedJobs(cluster, group);
  if (before.length === 0) return null;
  await cluster.options.timers.sleep(WRITE_MS);
  const [first, ...others] = (await failedJobs(cluster, group)).filter((job) => before.includes(job));
  if (first === undefined) return null;
  return `job ${first} waits for its dead letter${others.length > 0 ? ", and so do others" : ""}; ` +
    `the broker's log says why topic "${topic}" rejects it, such as its max.message.bytes or cleanup.policy`;
}

async function failedJobs(cluster: Cluster, group: string): Promise<string[]> {
  try {
    const { jobs } = await listJobs.run(cluster, { group, state: ["failed"] });
    return jobs.map((job) => `${keyOf(job)}@${job.offset}`);
  } catch (error) {
    // A group may have configs before its first worker has started.
    if (error instanceof BrokerError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return [];
    throw error;
  }
}
