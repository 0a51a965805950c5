/** Measures a group's lag as a time: the age of the oldest record that it has not read. */

import type { Cluster } from "../../../client/cluster.ts";
import { boundsOf, type PartitionLag } from "../../../client/group/lag.ts";
import { timeLagMs } from "../../../common/core/lag.ts";
import { LimitedRuns } from "../../../common/core/work/limited_runs.ts";
import { nextTimestamp } from "./next_timestamp.ts";
import { topicsAllowing } from "../../../client/admin/access/permissions.ts";
import { AclOperation } from "../../../common/security/acl/names.ts";

/** Each partition with a lag costs a fetch. */
const FETCHES_AT_ONCE = 100;

/** Returns the lag of each partition in milliseconds; null where it is unknown or the user may not read the topic. */
export async function lagTimes(
  cluster: Cluster,
  partitions: readonly PartitionLag[],
): Promise<(number | null)[]> {
  // Asks for the permission first, because a broker logs each denial.
  const readable = await topicsAllowing(cluster, partitions.map(({ topic }) => topic), AclOperation.READ);
  const measured = partitions.filter((one) => one.lag && readable.has(one.topic));
  const boundsAt = await boundsOf(cluster, measured);
  const times = new Map<PartitionLag, number>();
  const measure = async (one: PartitionLag) => {
    const bounds = boundsAt(one);
    if (bounds === undefined) return;
    const offset = Math.max(bounds.start, Number(one.committedOffset ?? 0));
    const { timestamp } = await nextTimestamp(cluster, one, { offset, endOffset: bounds.end });
    const lagMs = timeLagMs(timestamp, cluster.options.clock.wallMs());
    if (lagMs !== null) times.set(one, Math.round(lagMs));
  };
  const runs = new LimitedRuns(FETCHES_AT_ONCE);
  await Promise.all(measured.map((one) => runs.run(() => measure(one))));
  return partitions.map((one) => one.lag === 0 ? 0 : times.get(one) ?? null);
}
