/**
 * OffsetFetch: returns a group's committed offsets.
 *
 * - With requireStable, a partition's offset is not returned while an open transaction has an offset for that partition
 *   (KIP-447).
 * - A request for several groups (KIP-709) is handled as one event per group.
 */

import { eachOnce } from "../../../../common/core/collections/lists.ts";
import { ZERO_UUID } from "../../../../common/core/bytes/uuid.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { OffsetCommitValue } from "../../../../common/protocol/records/groups/offsets.ts";
import { type GroupOffsets, NO_OFFSETS } from "./offset_store.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { OffsetFetchGroup, OffsetFetchGroupResult, RequestOf } from "../types.ts";

type RequestedTopic = NonNullable<OffsetFetchGroup["topics"]>[number];
type FetchedPartition = OffsetFetchGroupResult["topics"][number]["partitions"][number];

export function stepOffsetFetch(shard: GroupShardState, event: RequestOf<"offsetFetch">): void {
  const { token, group, requireStable } = event;
  const errorCode = shard.groups.get(group.groupId)?.checkOffsetFetch(group) ?? ErrorCode.NONE;
  if (errorCode !== ErrorCode.NONE) return shard.reply(token, fetchError(group, errorCode));
  const waits = requireStable && shard.mayHaveAppends(group.groupId);
  if (!waits) return shard.reply(token, fetchOffsets(shard, event));
  // With requireStable, the response must include the offset commits that are still being written, so it waits for
  // them.
  //
  // If the wait fails, the error is NOT_COORDINATOR, which all consumers retry. Consumers before Kafka 3.9 would not
  // retry a timeout error.
  shard.afterInFlight((errorCode) => {
    const isKnown = errorCode === ErrorCode.NONE;
    shard.reply(
      token,
      isKnown ? fetchOffsets(shard, event) : fetchError(group, ErrorCode.NOT_COORDINATOR),
    );
  });
}

/** Builds an OffsetFetch result with a group-level error. */
export function fetchError(group: OffsetFetchGroup, errorCode: number): OffsetFetchGroupResult {
  return { groupId: group.groupId, topics: [], errorCode };
}

function fetchOffsets(
  shard: GroupShardState,
  { group, requireStable }: RequestOf<"offsetFetch">,
): OffsetFetchGroupResult {
  const { groupId } = group;
  const groupExists = (shard.groups.get(groupId)?.state ?? "Dead") !== "Dead";
  const offsets = groupExists ? shard.offsets.group(groupId) : NO_OFFSETS;
  const responseFor = (topic: string, index: number, value: OffsetCommitValue | undefined) =>
    requireStable && shard.pendingOffsets.has(groupId, topic, index)
      ? fetchedPartition(index, undefined, ErrorCode.UNSTABLE_OFFSET_COMMIT)
      : fetchedPartition(index, isOfCurrentTopic(shard, topic, value) ? value : undefined);
  const topics = group.topics === null
    ? Array.from(offsets, ([name, partitions]) => ({
      name,
      partitions: [...partitions].filter(([, value]) => isOfCurrentTopic(shard, name, value))
        .map(([index, value]) => responseFor(name, index, value)),
    }))
    : distinct(group.topics, offsets).map((topic) => {
      const partitions = offsets.get(topic.name);
      const indexes = partitions === undefined ? topic.partitionIndexes : eachOnce(topic.partitionIndexes);
      return {
        name: topic.name,
        topicId: topic.topicId,
        partitions: indexes.map((index) => responseFor(topic.name, index, partitions?.get(index))),
      };
    });
  return { groupId, topics, errorCode: ErrorCode.NONE };
}

/**
 * Returns whether a stored offset belongs to the current topic of this name, and not to a deleted topic that had the
 * same name. The offsets of a deleted topic stay in the log if their coordinator was down or loading at the deletion.
 */
function isOfCurrentTopic({ topics }: GroupShardState, name: string, value?: OffsetCommitValue): boolean {
  return !topics || value?.topicId === ZERO_UUID || value?.topicId === topics.byName.get(name)?.id;
}

/**
 * Removes the request's duplicate entries for topics that have committed offsets. Otherwise the response would repeat
 * the offset metadata for each duplicate, and could become much larger than the request.
 */
function distinct(topics: readonly RequestedTopic[], offsets: GroupOffsets): readonly RequestedTopic[] {
  const stored = topics.filter(({ name }) => offsets.has(name));
  const asked = new Set(eachOnce(stored, ({ name, partitionIndexes }) => `${name}/${partitionIndexes}`));
  if (asked.size === stored.length) return topics;
  return topics.filter((topic) => asked.has(topic) || !offsets.has(topic.name));
}

function fetchedPartition(
  partitionIndex: number,
  value: OffsetCommitValue | undefined,
  errorCode: number = ErrorCode.NONE,
): FetchedPartition {
  return {
    partitionIndex,
    committedOffset: value?.offset ?? -1,
    committedLeaderEpoch: value?.leaderEpoch ?? -1,
    metadata: value?.metadata ?? "",
    errorCode,
  };
}
