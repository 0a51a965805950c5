/** The check of `sluice doctor` for the mistakes of producers. The findings are notes, like those of groups. */

import { listTopics } from "../../../client/admin/topics.ts";
import type { Cluster, TopicMetadata } from "../../../client/cluster.ts";
import { boundsOf } from "../../../client/group/lag.ts";
import { sum } from "../../../common/core/collections/lists.ts";
import { messageOf } from "../../../common/core/errors.ts";
import { isSampled, recordFindings } from "../topics/record_findings.ts";
import type { Finding } from "./finding.ts";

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
