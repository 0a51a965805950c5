/** The lag of a group: how far it is behind the ends of its partitions. */

import { ConfigResourceType } from "../../common/protocol/config_resources.ts";
import { lagAt } from "../../common/core/lag.ts";
import type { Long } from "../../common/core/bytes/long.ts";
import { runSteps } from "../../common/core/work/runner.ts";
import { mapSteps } from "../../common/core/work/steps.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeConfigs } from "../admin/configs.ts";
import type { Cluster } from "../cluster.ts";
import { BrokerError, isConnectionError, UnreachableError } from "../errors.ts";
import { comparePlaces, type TopicPartition } from "../leaders.ts";
import { EARLIEST, LATEST, reachableOffsets } from "../offsets.ts";
import { OFFSET_RESET } from "../share/group_settings.ts";
import { type CommittedOffset, fetchOffsetsOfGroups } from "./group_offsets.ts";
import { GroupAdmin, type GroupDescription, type GroupListing } from "./group_admin.ts";
import { SHARE_PROTOCOL } from "./start_offsets.ts";
import { flatten, keyOf } from "./topic_partitions.ts";

/** The lag of a group in one partition. The partition either has a committed offset or is assigned to a member. */
export interface PartitionLag extends TopicPartition {
  /** The group's committed offset; null if there is none. */
  readonly committedOffset: Long | null;
  /** The end of the partition; null when the partition is deleted or no leader responds. */
  readonly endOffset: number | null;
  /**
   * The number of offsets between the committed offset and the end. Offsets that a share group has finished do not
   * count. Without a commit, it is counted from the start of the partition. Null if no leader responds.
   */
  readonly lag: number | null;
  readonly metadata: string;
  /**
   * The member that currently reads the partition, or null. Always null in a share group, where many members may read
   * one partition.
   */
  readonly memberId: string | null;
}

/** A partition of a group, before its end is known. `lag` is set if the coordinator has counted it. */
type GroupPartition = Omit<PartitionLag, "endOffset">;

/** The lag of every partition that has a committed offset or is assigned to a member, sorted. */
export async function lagOf(
  cluster: Cluster,
  group: GroupDescription,
  committed: readonly CommittedOffset[],
): Promise<PartitionLag[]> {
  if (group.protocolType === SHARE_PROTOCOL) committed = await withUnseen(cluster, group.groupId, committed);
  const positions = positionsOf(committed, group);
  const boundsAt = await boundsOf(cluster, positions);
  return await runSteps(mapSteps(positions, (one) => withLag(one, boundsAt(one))), {
    loop: cluster.options,
    what: "lag of a group",
  });
}

/**
 * Returns what {@link lagOf} does for many groups, in the order of `groups`. It sends only a few requests per broker,
 * plus one request per share group. The result for a group is null if its offsets could not be fetched.
 */
export async function lagsOf(
  cluster: Cluster,
  groups: readonly GroupListing[],
  described: ReadonlyMap<string, GroupDescription>,
): Promise<(PartitionLag[] | null)[]> {
  const offsets = new Map<string, CommittedOffset[]>();
  await Promise.all(
    [...Map.groupBy(groups, ({ coordinator }) => coordinator)].map(async ([broker, listed]) => {
      const found = await fetchOffsetsOfGroups(cluster, broker, listed.map(({ groupId }) => groupId)).catch(
        (error) => {
          if (isConnectionError(error)) return null;
          throw error;
        },
      );
      if (found === null) return;
      await Promise.all(listed.map(async (group) => {
        const known = group.protocolType === SHARE_PROTOCOL ? undefined : found.get(group.groupId);
        const committed = known ?? await committedIfAvailable(cluster, group);
        if (committed !== null) offsets.set(group.groupId, committed);
      }));
    }),
  );
  const work = { loop: cluster.options, what: "lag of groups" };
  const places = new Map<string, TopicPartition>();
  const positions = await runSteps(
    mapSteps(groups, ({ groupId }) => {
      const committed = offsets.get(groupId);
      const ofGroup = committed && positionsOf(committed, described.get(groupId));
      for (const one of ofGroup ?? []) places.set(keyOf(one), one);
      return ofGroup;
    }),
    work,
  );
  // The end offsets are fetched after the committed offsets, so that a committed offset never exceeds its end offset.
  const boundsAt = await boundsOf(cluster, [...places.values()]);
  return await runSteps(
    mapSteps(positions, (ofGroup) => ofGroup?.map((one) => withLag(one, boundsAt(one))) ?? null),
    work,
  );
}

function positionsOf(
  committed: readonly CommittedOffset[],
  group: GroupDescription | undefined,
): GroupPartition[] {
  const isShared = group?.protocolType === SHARE_PROTOCOL;
  const positions = new Map<string, GroupPartition>();
  for (
    const { memberId, assigned } of [{ memberId: null, assigned: group?.inputs }, ...group?.members ?? []]
  ) {
    for (const place of flatten(assigned ?? new Map())) {
      // A share group's partition without a start offset is one in which the group will begin at the end.
      const reader = isShared ? { memberId: null, lag: 0 } : { memberId, lag: null };
      positions.set(keyOf(place), { ...place, committedOffset: null, metadata: "", ...reader });
    }
  }
  for (const { topic, partition, offset: committedOffset, metadata, lag = null } of committed) {
    const key = keyOf({ topic, partition });
    const memberId = positions.get(key)?.memberId ?? null;
    positions.set(key, { topic, partition, committedOffset, metadata, lag, memberId });
  }
  return [...positions.values()].sort(comparePlaces);
}

function withLag(position: GroupPartition, bounds: Bounds | undefined): PartitionLag {
  const { topic, partition, committedOffset, metadata, memberId } = position;
  const offset = committedOffset === null ? null : Number(committedOffset);
  const lag = position.lag ?? (bounds === undefined ? null : lagAt(offset, bounds.start, bounds.end));
  const endOffset = bounds === undefined || bounds === DELETED ? null : bounds.end;
  return { topic, partition, committedOffset, endOffset, lag, metadata, memberId };
}

/**
 * Fetches a group's committed offsets. Returns no offsets if the group was deleted or the user may not see them, and
 * null if the coordinator is unavailable.
 */
async function committedIfAvailable(
  cluster: Cluster,
  { groupId, protocolType }: GroupListing,
): Promise<CommittedOffset[] | null> {
  try {
    const committed = await new GroupAdmin(cluster, groupId).committed(protocolType);
    return protocolType === SHARE_PROTOCOL ? await withUnseen(cluster, groupId, committed) : committed;
  } catch (error) {
    if (error instanceof BrokerError) return error.retriable ? null : [];
    if (error instanceof UnreachableError) return null;
    throw error;
  }
}

/**
 * Adds the partitions of a share group's topics that no worker has seen. Their records wait too, unless the group is
 * known to begin at the end.
 */
async function withUnseen(
  cluster: Cluster,
  groupId: string,
  committed: readonly CommittedOffset[],
): Promise<CommittedOffset[]> {
  if (committed.length === 0) return [];
  const seen = new Set(committed.map(keyOf));
  const { topics } = await cluster.refresh([...new Set(committed.map(({ topic }) => topic))]);
  const unseen = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionIndex }) => ({ topic: name!, partition: partitionIndex }))
  ).filter((place) => !seen.has(keyOf(place)));
  if (unseen.length === 0) return [...committed];
  const configs = await describeConfigs(cluster, { type: ConfigResourceType.GROUP, name: groupId }).catch(
    (error) => {
      if (error instanceof BrokerError && error.code === ErrorCode.GROUP_AUTHORIZATION_FAILED) return [];
      throw error;
    },
  );
  if (configs.some(({ name, value }) => name === OFFSET_RESET && value === "latest")) return [...committed];
  return [...committed, ...unseen.map((place) => ({ ...place, offset: 0, leaderEpoch: -1, metadata: "" }))];
}

export interface Bounds {
  readonly start: number;
  readonly end: number;
}

/** Returns the bounds of a partition; undefined if they are unknown. */
export type BoundsAt = (place: TopicPartition) => Bounds | undefined;

/** Members may keep the partitions of a deleted topic until their next rebalance. They have nothing to read there. */
const DELETED: Bounds = { start: 0, end: 0 };

/** Fetches the start and end offsets of partitions. A partition has no result if its leader does not respond. */
export async function boundsOf(
  cluster: Cluster,
  places: readonly TopicPartition[],
): Promise<BoundsAt> {
  const topics = [...new Set(places.map(({ topic }) => topic))];
  const found = topics.length > 0 ? (await cluster.refresh(topics)).topics : [];
  const deleted = new Set(
    found.filter(({ errorCode }) => errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION).map(({ name }) =>
      name
    ),
  );
  const [starts, ends] = await Promise.all([
    reachableOffsets(cluster, places, EARLIEST),
    reachableOffsets(cluster, places, LATEST),
  ]);
  return (place) => {
    if (deleted.has(place.topic)) return DELETED;
    const start = starts.get(keyOf(place));
    const end = ends.get(keyOf(place));
    return start === undefined || end === undefined ? undefined : { start, end };
  };
}
