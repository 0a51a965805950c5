/**
 * Reads and sets the start offsets of share groups (KIP-932, KIP-1226). A share group has start offsets where a
 * consumer group has committed offsets.
 */

import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { describeShareGroupOffsets } from "../../common/protocol/messages/90_describe_share_group_offsets.ts";
import { alterShareGroupOffsets } from "../../common/protocol/messages/91_alter_share_group_offsets.ts";
import { mustSucceed } from "../errors.ts";
import { partitionsByTopic, requestTopics, type TopicPartition } from "../leaders.ts";
import type { CoordinatorClient } from "./coordinator_client.ts";
import type { CommitResult, CommittedOffset, OffsetToCommit } from "./group_offsets.ts";

/** The string that is both the group type and the protocol type of a share group. */
export const SHARE_PROTOCOL = "share";

/** The errors for a partition that was deleted. */
const GONE: ReadonlySet<number> = new Set([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, ErrorCode.UNKNOWN_TOPIC_ID]);

/**
 * Fetches a share group's start offsets and lags. Omits partitions without a start offset.
 *
 * If `places` is given, fetches only those partitions, and throws if any of them has an error. Otherwise a partition's
 * error is ignored if the partition was deleted, or if its start offset is known. An unknown lag is omitted.
 */
export async function fetchStartOffsets(
  coordinator: CoordinatorClient,
  groupId: string,
  places?: readonly TopicPartition[],
): Promise<CommittedOffset[]> {
  const topics = places &&
    partitionsByTopic(places).map(({ topic, partitions }) => ({ topicName: topic, partitions }));
  const { groups } = await coordinator.ask(describeShareGroupOffsets, {
    groups: [{ groupId, topics: topics ?? null }],
  });
  const checked = groups[0]!.topics.flatMap(({ partitions }) => partitions).filter((one) =>
    places !== undefined || (one.startOffset < 0 && !GONE.has(one.errorCode))
  );
  for (const one of [groups[0]!, ...checked]) {
    mustSucceed(`cannot fetch the offsets of group "${groupId}"`, one);
  }
  return groups[0]!.topics.flatMap(({ topicName: topic, partitions }) =>
    partitions.filter(({ startOffset }) => startOffset >= 0).map((one) => ({
      topic,
      partition: one.partitionIndex,
      offset: one.startOffset,
      leaderEpoch: one.leaderEpoch,
      metadata: "",
      ...one.lag >= 0 && { lag: Number(one.lag) },
    }))
  );
}

/**
 * Sets start offsets, and creates the group if it does not exist. A group-level error is returned as the result of
 * every offset.
 */
export async function alterStartOffsets(
  coordinator: CoordinatorClient,
  groupId: string,
  offsets: readonly OffsetToCommit[],
): Promise<CommitResult[]> {
  const topics = requestTopics(offsets, ({ partition, offset, progress = null }) => ({
    partitionIndex: partition,
    startOffset: Number(offset),
    progress,
  }));
  const { errorCode, responses } = await coordinator.ask(alterShareGroupOffsets, {
    groupId,
    topics: topics.map(({ name, partitions }) => ({ topicName: name, partitions })),
  });
  if (errorCode !== ErrorCode.NONE) {
    return offsets.map(({ topic, partition }) => ({ topic, partition, errorCode }));
  }
  return responses.flatMap(({ topicName: topic, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({ topic, partition: partitionIndex, errorCode }))
  );
}
