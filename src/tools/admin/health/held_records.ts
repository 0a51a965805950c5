/** The check of `sluice doctor` for share groups whose unfinished jobs keep retention or compaction from a topic. */

import { describeConfigs, ResourceType } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { startingPoints } from "../../../client/consumer/positions.ts";
import { BrokerError } from "../../../client/errors.ts";
import { CoordinatorClient } from "../../../client/group/coordinator_client.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { fetchStartOffsets } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../client/leaders.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";
import type { Finding } from "./finding.ts";

/** Returns the size of a partition's largest replica, in bytes. */
export type SizeOf = (place: TopicPartition) => number;

/** Returns a finding for each topic in which the group's unfinished jobs are beyond a limit of the topic. */
export async function heldRecordFindings(
  cluster: Cluster,
  group: string,
  sizeOf: SizeOf,
): Promise<Finding[]> {
  const coordinator = new CoordinatorClient(cluster, group, { shared: true });
  const offsets = await fetchStartOffsets(coordinator, group).catch((error) => {
    if (error instanceof BrokerError && error.code === ErrorCode.GROUP_ID_NOT_FOUND) return [];
    throw error;
  });
  const findings: Finding[] = [];
  for (const [topic, places] of Map.groupBy(offsets.filter(({ lag }) => lag !== 0), ({ topic }) => topic)) {
    const held = await heldLimit(cluster, places, sizeOf);
    if (held === null) continue;
    findings.push({
      status: "note",
      check: `jobs of ${group}`,
      detail:
        `unfinished jobs keep the records of ${keyOf(held.place)} from offset ${held.place.offset} on, ` +
        `beyond the ${held.limit} of topic "${topic}"; run or cancel the jobs, or delete the group`,
    });
  }
  return findings;
}

async function heldLimit(
  cluster: Cluster,
  places: readonly CommittedOffset[],
  sizeOf: SizeOf,
): Promise<{ readonly place: CommittedOffset; readonly limit: string } | null> {
  const configs = await describeConfigs(cluster, { type: ResourceType.TOPIC, name: places[0]!.topic });
  const valueOf = (wanted: string) => configs.find(({ name }) => name === wanted)?.value ?? "";
  const policy = valueOf("cleanup.policy");
  // Compaction reaches a record once its segment is closed.
  const ageLimits = [
    ...policy.includes("delete") ? ["retention.ms"] : [],
    ...policy.includes("compact") ? ["segment.ms"] : [],
  ];
  for (const name of ageLimits.filter((name) => Number(valueOf(name)) >= 0)) {
    const points = await startingPoints(cluster, places, { at: "ago", ms: Number(valueOf(name)) });
    const place = places.find(({ offset }, index) => offset < points[index]!.offset);
    if (place !== undefined) return { place, limit: `${name}=${valueOf(name)}` };
  }
  const maxBytes = policy.includes("delete") ? Number(valueOf("retention.bytes")) : -1;
  if (maxBytes < 0) return null;
  // Retention deletes whole segments, so a partition may exceed the limit by one segment.
  const place = places.find((one) => sizeOf(one) > maxBytes + Number(valueOf("segment.bytes")));
  return place === undefined ? null : { place, limit: `retention.bytes=${maxBytes}` };
}
