/**
 * Finds the groups whose committed offsets are the same on both sides of a mirror, with a few requests for all of them.
 * Any other group is then read on its own, with retries and with a notice for each error.
 */

import type { Cluster } from "../../../client/cluster.ts";
import { BrokerError, isConnectionError } from "../../../client/errors.ts";
import { type GroupListing, listGroups } from "../../../client/group/group_admin.ts";
import { type CommittedOffset, fetchOffsetsOfGroups } from "../../../client/group/group_offsets.ts";
import { SHARE_PROTOCOL } from "../../../client/group/start_offsets.ts";
import { keyOf } from "../../../client/group/topic_partitions.ts";
import type { Range } from "../../../common/metadata/mirrors.ts";

interface Sides {
  readonly source: Cluster;
  readonly local: Cluster;
  /** The local start and end offset of each partition whose commits are copied; null if its leader did not respond. */
  readonly ranges: ReadonlyMap<string, Range | null>;
}

/** Returns the offsets in copied partitions of those `groups` of the source that need no commit, by group id. */
export async function unchangedGroups(
  groups: readonly GroupListing[],
  { source, local, ranges }: Sides,
): Promise<Map<string, CommittedOffset[]>> {
  const unchanged = new Map<string, CommittedOffset[]>();
  if (groups.length <= 1) return unchanged;
  try {
    const atSource = await offsetsOf(source, groups);
    const here = await offsetsOf(
      local,
      (await listGroups(local)).filter(({ groupId }) => atSource.has(groupId)),
    );
    for (const [groupId, all] of atSource) {
      const offsets = all.filter((one) => ranges.has(keyOf(one)));
      const copies = new Map(here.get(groupId)?.map((one) => [keyOf(one), one]));
      const isCopied = ({ topic, partition, offset, metadata }: CommittedOffset) => {
        const key = keyOf({ topic, partition });
        const [copy, range] = [copies.get(key), ranges.get(key)];
        return copy?.offset === offset && copy.metadata === metadata && range && offset >= range.from &&
          offset <= range.to;
      };
      if (offsets.every(isCopied)) unchanged.set(groupId, offsets);
    }
  } catch (error) {
    // The groups of the other coordinators must still be copied.
    if (!isConnectionError(error) && !(error instanceof BrokerError)) throw error;
  }
  return unchanged;
}

async function offsetsOf(
  cluster: Cluster,
  groups: readonly GroupListing[],
): Promise<Map<string, CommittedOffset[]>> {
  const listed = groups.filter(({ protocolType }) => protocolType !== SHARE_PROTOCOL);
  const found = await Promise.all(
    Array.from(
      Map.groupBy(listed, ({ coordinator }) => coordinator),
      ([coordinator, ofBroker]) =>
        fetchOffsetsOfGroups(cluster, coordinator, ofBroker.map(({ groupId }) => groupId)),
    ),
  );
  return new Map(found.flatMap((offsets) => [...offsets]));
}
