/**
 * Fetches offsets, groups, disk usage and the quorum for `Sampler`, and converts them to the compact form that the dashboard's live
 * updates use.
 */

import { describeLogDirs } from "../../../admin/cluster/disks.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import { keyOf } from "../../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../../client/leaders.ts";
import { reachableOffsets } from "../../../../client/offsets.ts";
import { isOutage } from "../../../../client/outlast.ts";
import { describeQuorum } from "../../../admin/cluster/quorum.ts";
import { BrokerError, NotServedError } from "../../../../client/errors.ts";
import { sum } from "../../../../common/core/collections/lists.ts";
import { within } from "../../../../common/platform/time/within.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { GroupSnapshot, Layout, QuorumSnapshot, StorageSnapshot } from "../snapshot.ts";
import { findGroup, listGroups, withLags } from "../../../admin/groups/describe.ts";

/** Lists all partitions of a layout. First refreshes the client's metadata for topics whose leaders have changed. */
export async function placesOf(
  cluster: Cluster,
  { topics }: Pick<Layout, "topics">,
): Promise<TopicPartition[]> {
  const outdated = topics.filter(({ name, partitions }) => {
    const known = cluster.known(name)?.partitions;
    return partitions.some(({ leader }, index) => known?.[index]?.leaderId !== leader);
  });
  if (outdated.length > 0) await cluster.refresh(outdated.map(({ name }) => name));
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((_, partition) => ({ topic: name, partition }))
  );
}

/**
 * Fetches the offset at `timestamp` for each partition, grouped by topic in the layout's order. The offset is -1 if the
 * leader does not respond.
 */
export async function offsetsOf(
  cluster: Cluster,
  layout: Pick<Layout, "topics">,
  timestamp: number,
): Promise<number[][]> {
  const found = await reachableOffsets(cluster, await placesOf(cluster, layout), timestamp);
  return layout.topics.map(({ name: topic, partitions }) =>
    partitions.map((_, partition) => found.get(keyOf({ topic, partition })) ?? -1)
  );
}

const isKnown = ({ lags, hasUnknownOffsets }: GroupSnapshot) => !hasUnknownOffsets && !lags.includes(null);

/**
 * Describes the groups with their lag. A group is taken from `before` if `isUnchanged` says so, and with an unknown lag
 * if its coordinator does not respond.
 */
export async function groupsOf(
  cluster: Cluster,
  before: readonly GroupSnapshot[],
  isUnchanged: (group: GroupSnapshot) => boolean = () => false,
): Promise<{ readonly groups: GroupSnapshot[]; readonly isComplete: boolean; readonly queried: number }> {
  const { groups: listed, ...rest } = await listGroups.run(cluster, {});
  const unreachable = new Set(rest.unreachable);
  const known = new Map(before.map((one) => [one.groupId, one]));
  const changed = listed.filter(({ groupId }) => {
    const last = known.get(groupId);
    return last === undefined || !isKnown(last) || !isUnchanged(last);
  });
  const read = (await withLags(cluster, changed, { members: true })).map((group) => {
    const last = known.get(group.groupId);
    return group.partitions === null && last !== undefined ? withUnknownLag(last) : snapshotOf(group);
  });
  for (const group of read) known.set(group.groupId, group);
  // A group that was not listed may still exist if its coordinator is unreachable. It may also exist if its coordinator
  // has left the cluster, because the new coordinator could be one of the unreachable brokers.
  const mayExist = ({ coordinator }: GroupSnapshot) =>
    unreachable.has(coordinator) || unreachable.size > 0 && !cluster.brokers.has(coordinator);
  const listedIds = new Set(listed.map(({ groupId }) => groupId));
  const unlisted = before.filter(({ groupId }) => !listedIds.has(groupId));
  const stays = await Promise.all(unlisted.map(async (one) => mayExist(one) || !await isGone(cluster, one)));
  const missing = unlisted.filter((_, index) => stays[index]);
  const groups = [...listed.map(({ groupId }) => known.get(groupId)!), ...missing.map(withUnknownLag)];
  return {
    groups: groups.sort((a, b) => a.groupId < b.groupId ? -1 : 1),
    isComplete: unreachable.size === 0 && groups.every(isKnown),
    queried: sum(read.map(({ committed, members }) => 1 + committed.length + members.length)),
  };
}

function snapshotOf(group: Awaited<ReturnType<typeof withLags>>[number]): GroupSnapshot {
  const { groupId, state, type, coordinator, description } = group;
  const partitions = group.partitions ?? [];
  return {
    groupId,
    state: description?.state || state,
    type,
    coordinator,
    members: description?.members.map(({ assigned }) => ({ assigned: assigned ?? [] })) ?? [],
    committed: partitions.map(({ topic, partition, committedOffset }) => ({
      topic,
      partition,
      offset: Number(committedOffset ?? -1),
    })),
    lags: partitions.map(({ lag }) => lag),
    ...group.lacksOffsets && { lacksOffsets: true },
    ...group.partitions === null && { hasUnknownOffsets: true },
  };
}

/** No broker lists a group that is moving to another coordinator, so only the coordinator can tell that it is gone. */
async function isGone(cluster: Cluster, { groupId }: GroupSnapshot): Promise<boolean> {
  try {
    return await findGroup(cluster, groupId) === null;
  } catch (error) {
    // After any other error, such as a missing permission, the list is right to leave the group out.
    return !isOutage(error);
  }
}

export function withUnknownLag(group: GroupSnapshot): GroupSnapshot {
  return { ...group, lags: group.committed.map(() => null) };
}

export async function storageOf(cluster: Cluster): Promise<StorageSnapshot> {
  const { directories } = await describeLogDirs.run(cluster, { storage: true });
  return {
    disks: directories.map(({ brokerId, path, totalBytes, usableBytes }) => ({
      broker: brokerId,
      path,
      totalBytes,
      usableBytes,
    })),
    replicas: directories.flatMap(({ replicas }) => replicas)
      .map(({ brokerId, topic, partition, sizeBytes, remote }) => ({
        broker: brokerId,
        topic,
        partition,
        sizeBytes,
        ...remote && { remote: { ...remote, failure: remote.failure ?? "" } },
      })),
  };
}

/**
 * Describes the metadata quorum. Returns "hidden" if the user may not see it or the cluster does not support the
 * request. Throws if no controller responds in time.
 */
export async function quorumOf(cluster: Cluster): Promise<QuorumSnapshot | "hidden"> {
  const { timers, requestTimeoutMs } = cluster.options;
  try {
    const quorum = await within(timers, requestTimeoutMs, describeQuorum.run(cluster, {}));
    if (quorum === null) throw new BrokerError("cannot describe the quorum", ErrorCode.REQUEST_TIMED_OUT);
    return quorum;
  } catch (error) {
    const isRefused = error instanceof BrokerError && error.code === ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    if (isRefused || error instanceof NotServedError) return "hidden";
    throw error;
  }
}
