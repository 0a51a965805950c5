/** The checks of `sluice doctor` for consumer groups and share groups. */

import { describeConfigs, groupsWithConfigs } from "../../../client/admin/configs.ts";
import type { ClusterOverview } from "../../../client/admin/overview.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import { activitiesOf } from "../../../client/group/activity.ts";
import { describeGroups } from "../../../client/group/group_admin.ts";
import { lagsOf } from "../../../client/group/lag.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { letterTopicProblem } from "../../../client/share/letter_topic.ts";
import { ConfigResourceType } from "../../../common/protocol/config_resources.ts";
import { DeadLetterConfig } from "../../../common/core/dead_letters.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { mapConcurrently, OWN_CONNECTIONS } from "../../../common/core/work/concurrently.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import { diagnose } from "../groups/diagnosis/diagnose.ts";
import { RECENT_MS } from "../groups/diagnosis/facts.ts";
import { departuresWithoutCommit } from "../groups/diagnosis/members.ts";
import { deadJobsText, listJobs } from "../groups/jobs.ts";
import { deletionExtents, type Extent, holderText } from "../topics/deletion_preview.ts";
import { type Finding, shortened } from "./finding.ts";
import { listUserGroups } from "../groups/redrive_position.ts";

// The check of `sluice doctor` for groups whose consumers may receive no records. The findings are notes, because the
// cause lies in an application and not in the cluster. A healthy group gets no finding.

const note = (check: string, detail: string): Finding => ({ status: "note", check, detail });

export async function groupFindings(cluster: Cluster, { totals }: ClusterOverview): Promise<Finding[]> {
  // Requests would wait for the offline partitions.
  if (totals.offline > 0) return [note("groups", "not checked while partitions are offline")];
  try {
    return shortened(await checkGroups(cluster), "groups");
  } catch (error) {
    return [note("groups", `cannot be checked: ${messageOf(error)}`)];
  }
}

async function checkGroups(cluster: Cluster): Promise<Finding[]> {
  const all = await listUserGroups(cluster);
  const active = all.filter(({ state }) => state !== "Empty");
  const listed = [...active, ...all.filter(({ state }) => state === "Empty")];
  const activities = await activitiesOf(cluster, listed, { maxAgeMs: RECENT_MS });
  // A group whose only consumer keeps dropping out is empty much of the time.
  const inUse = listed.filter(({ groupId, state }) =>
    state !== "Empty" || activities.get(groupId)?.events.length
  );
  const described = await describeGroups(cluster, inUse);
  // The offsets of share groups would cost a request for each group.
  const reading = inUse.filter(({ groupId, state, protocolType }) =>
    protocolType !== SHARE_PROTOCOL &&
    (state !== "Empty" || departuresWithoutCommit(activities.get(groupId)!).length > 0)
  );
  const lags = new Map(
    (await lagsOf(cluster, reading, described)).map((one, index) => [reading[index]!.groupId, one]),
  );
  const groups = Array.from(described, ([groupId, description]) => ({
    description,
    partitions: lags.get(groupId) ?? [],
    activity: activities.get(groupId),
  }));
  return (await diagnose(cluster, groups)).flatMap((found, index) =>
    found.filter(({ mayBeNormal }) => !mayBeNormal).map(({ text }) =>
      note(`group ${groups[index]!.description.groupId}`, text)
    )
  );
}

// The check of `sluice doctor` that share groups can write to their dead-letter topics, and have no dead jobs. It
// produces nothing. A healthy group gets no finding.

/** How long the write of a dead letter may take before it is reported. */
const WRITE_MS = 1_000;

export async function deadLetterFindings(cluster: Cluster): Promise<Finding[]> {
  const findings: Finding[] = [];
  try {
    await mapConcurrently(await groupsWithConfigs(cluster) ?? [], async (group) => {
      const configs = await describeConfigs(cluster, { type: ConfigResourceType.GROUP, name: group });
      const valueOf = (wanted: string) => configs.find(({ name }) => name === wanted)?.value ?? "";
      const topic = valueOf(DeadLetterConfig.topic);
      const check = `dead letters of ${group}`;
      try {
        if (topic === "") return;
        const detail = await letterTopicProblem(cluster, topic) ??
          (valueOf(DeadLetterConfig.whole).toLowerCase() === "true"
            ? await refusedLetters(cluster, group, topic)
            : null);
        if (detail !== null) findings.push({ status: "wrong", check, detail });
        const dead = detail === null ? await deadJobsText(cluster, group) : null;
        if (dead !== null) findings.push(note(`group ${group}`, dead));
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

/** The check of `sluice doctor` for jobs that keep retention or compaction from a topic: one finding per group and topic. */
export async function heldRecordFindings(cluster: Cluster): Promise<Finding[]> {
  try {
    return holdFindings([...(await deletionExtents(cluster, { limits: [] })).values()].flat());
  } catch (error) {
    return [note("held jobs", `cannot be checked: ${messageOf(error)}`)];
  }
}

function holdFindings(replicas: readonly Extent[]): Finding[] {
  const extents = replicas
    .flatMap(({ held, ...place }) => held === null ? [] : [{ ...place, ...held }])
    .sort((a, b) => a.topic.localeCompare(b.topic) || a.partition - b.partition);
  return Array.from(
    Map.groupBy(extents, ({ groupId, topic }) => `${groupId} ${topic}`).values(),
    ([first]) => {
      const { groupId, topic, offset, limit, isUnknown } = first!;
      const check = groupId ? `jobs of ${groupId}` : `jobs in ${topic}`;
      const kept = `keep the records of ${
        keyOf(first!)
      } from offset ${offset} on, beyond the ${limit} of topic "${topic}"`;
      if (isUnknown) return note(check, `jobs whose state is unavailable ${kept}`);
      return groupId === null
        ? note(check, `${holderText(first!)} ${kept}; start a worker, or trim the topic`)
        : note(check, `unfinished jobs ${kept}; run or cancel the jobs, or delete the group`);
    },
  );
}
