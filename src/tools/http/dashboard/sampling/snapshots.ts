/**
 * Fetches offsets, groups and disk usage for `Sampler`, and converts them to the compact form that the dashboard's live
 * updates use.
 */

import { describeLogDirs } from "../../../admin/cluster/disks.ts";
import type { Cluster } from "../../../../client/cluster.ts";
import { keyOf } from "../../../../client/group/topic_partitions.ts";
import type { TopicPartition } from "../../../../client/leaders.ts";
import { reachableOffsets } from "../../../../client/offsets.ts";
import { isOutage } from "../../../../client/outlast.ts";
import { groupOffsetsOf } from "../group_offsets.ts";
import type { GroupSnapshot, Layout, StorageSnapshot } from "../snapshot.ts";
import { findGroup, listGroupLags } from "../../../admin/groups/describe.ts";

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

/**
 * Describes the groups with their lag. If the coordinator of a group does not respond, the group is copied from
 * `before`, with an unknown lag.
 */
export async function groupsOf(cluster: Cluster, before: readonly GroupSnapshot[]): Promise<GroupSnapshot[]> {
  const { groups: listed, ...rest } = await listGroupLags.run(cluster, { members: true });
  const unreachable = new Set(rest.unreachable.map(({ broker }) => broker));
  const old = new Map(before.map((one) => [one.groupId, one]));
  const found = listed.map(
    ({ groupId, state, type, coordinator, partitions, lacksOffsets, description }): GroupSnapshot => {
      const last = old.get(groupId);
      if (partitions === null && last !== undefined) return withUnknownLag(last);
      return {
        ...groupOffsetsOf({ groupId, partitions, lacksOffsets }),
        state: description?.state || state,
        type,
        assignor: description?.protocol ?? "",
        coordinator,
        members: description?.members.map(({ memberId, clientId, host, assigned, tasks }) => ({
          memberId,
          clientId,
          host,
          assigned: assigned ?? [],
          ...tasks && { tasks },
        })) ?? [],
      };
    },
  );
  // A group that was not listed may still exist if its coordinator is unreachable. It may also exist if its coordinator
  // has left the cluster, because the new coordinator could be one of the unreachable brokers.
  const mayExist = ({ coordinator }: GroupSnapshot) =>
    unreachable.has(coordinator) || unreachable.size > 0 && !cluster.brokers.has(coordinator);
  const listedIds = new Set(listed.map(({ groupId }) => groupId));
  const unlisted = before.filter(({ groupId }) => !listedIds.has(groupId));
  const stays = await Promise.all(unlisted.map(async (one) => mayExist(one) || !await isGone(cluster, one)));
  const missing = unlisted.filter((_, index) => stays[index]);
  if (missing.length === 0) return found;
  return [...found, ...missing.map(withUnknownLag)].sort((a, b) => a.groupId < b.groupId ? -1 : 1);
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

function withUnknownLag(group: GroupSnapshot): GroupSnapshot {
  const unknown = group.committed.map(() => null);
  return { ...group, ends: unknown, lags: unknown };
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
