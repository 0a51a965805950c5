/**
 * Builds the warnings of an offset export or a group clone about what is not copied: the delivery state of a share
 * group's records ("jobs"), and the group's configs.
 */

import { describeConfigs, ResourceType } from "../../../client/admin/configs.ts";
import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError } from "../../../client/errors.ts";
import type { CommittedOffset } from "../../../client/group/group_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import { LATEST, reachableOffsets } from "../../../client/offsets.ts";
import { ErrorCode } from "../../../common/protocol/error_codes.ts";

const MAX_NAMED = 5;

/**
 * Warns that a copy has only the start offsets: it redelivers later acknowledged records, and loses delivery counts.
 */
export async function uncopiedJobs(
  cluster: Cluster,
  group: string,
  committed: readonly CommittedOffset[],
): Promise<string[]> {
  await cluster.refresh([...new Set(committed.map(({ topic }) => topic))]);
  const ends = await reachableOffsets(cluster, committed, LATEST);
  // A lag that is shorter than the rest of the log shows that some jobs there are finished.
  // An unknown lag may hide some.
  const repeating = committed.filter((one) =>
    Number(one.offset) + (one.lag ?? 0) < (ends.get(keyOf(one)) ?? Infinity)
  );
  const names = repeating.slice(0, MAX_NAMED).map(keyOf).join(", ") +
    (repeating.length > MAX_NAMED ? ` and ${repeating.length - MAX_NAMED} more partitions` : "");
  return [
    ...repeating.length > 0
      ? [
        `any finished or cancelled jobs of ${names} after the start offset will run again in a copy of group "${group}"`,
      ]
      : [],
    ...committed.some(({ lag }) => lag !== 0)
      ? [`the delivery counts and backoffs of the unfinished jobs of group "${group}" are not copied`]
      : [],
  ];
}

/** Warns of the configs of a group, which its clone lacks. */
export async function uncopiedConfigs(cluster: Cluster, group: string): Promise<string[]> {
  try {
    const configs = await describeConfigs(cluster, { type: ResourceType.GROUP, name: group });
    const own = configs.filter(({ source }) => source === "group").map(({ name, value }) =>
      `${name}=${value}`
    );
    return own.length === 0 ? [] : [
      `the configs of group "${group}" are not copied: ${
        own.join(", ")
      }; set them with "sluice config set --group"`,
    ];
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error;
    // Kafka before 4.0 has no configs of groups.
    if (error.code === ErrorCode.INVALID_REQUEST) return [];
    return [`any configs of group "${group}" are not copied; ${error.message}`];
  }
}
