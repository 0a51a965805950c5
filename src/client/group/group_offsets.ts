/** Reads and commits the offsets of a group at its coordinator. KIP-98, KIP-211, KIP-447. */

import type { Long } from "../../common/core/bytes/long.ts";
import { ZERO_UUID } from "../../common/core/bytes/uuid.ts";
import { ErrorCode } from "../../common/protocol/error_codes.ts";
import { offsetCommit } from "../../common/protocol/messages/08_offset_commit.ts";
import { offsetFetch } from "../../common/protocol/messages/09_offset_fetch.ts";
import type { ShareProgress } from "../../common/protocol/records/deleted_topic.ts";
import type { Decoded } from "../../common/protocol/schema.ts";
import type { Cluster } from "../cluster.ts";
import { Retries } from "../../common/platform/time/retries.ts";
import { BrokerError, mustSucceed } from "../errors.ts";
import { requestTopics, type TopicPartition } from "../leaders.ts";
import type { CoordinatorClient } from "./coordinator_client.ts";

/** An offset to commit: the offset of the next record to read. */
export interface OffsetToCommit extends TopicPartition {
  readonly offset: Long;
  /** -1 when not known. */
  readonly leaderEpoch?: number;
  /** Any text to store with the offset. */
  readonly metadata?: string | null;
  /**
   * The id of the topic that was read. A coordinator that knows topic ids then refuses the offset if the topic was
   * created again. The same offset in the new topic would skip records.
   */
  readonly topicId?: string;
  /** For a share group on Sluice: the state of the records from `offset` on. */
  readonly progress?: ShareProgress;
}

/** A committed offset. */
export interface CommittedOffset extends TopicPartition {
  readonly offset: Long;
  readonly leaderEpoch: number;
  readonly metadata: string;
  /**
   * For a share group, the number of unfinished records; `offset` is then the group's start offset. Not set for other
   * groups.
   */
  readonly lag?: number;
}

/**
 * Identifies the member that commits offsets. A commit without member id and generation succeeds only while the group
 * has no members.
 */
export interface Committer {
  readonly groupId: string;
  readonly memberId: string;
  readonly generationId: number;
  readonly groupInstanceId: string | null;
}

/** The result for one offset. */
export interface CommitResult extends TopicPartition {
  readonly errorCode: number;
}

/**
 * The last versions of OffsetCommit and OffsetFetch that identify topics by name. Later versions use topic ids
 * (KIP-848).
 */
const COMMIT_VERSION = 9;
const COMMIT_BY_ID_VERSION = 10;
/** The last version of OffsetCommit in which a client chooses how long the offsets are kept. */
const RETENTION_VERSION = 4;
const FETCH_VERSION = 9;

/** Whether a commit of `offsets` can identify its topics by id. */
export function hasTopicIds(offsets: readonly OffsetToCommit[]): boolean {
  return offsets.every(({ topicId = ZERO_UUID }) => topicId !== ZERO_UUID);
}

/** Groups offsets by topic, in the format of OffsetCommit and TxnOffsetCommit requests. */
export function topicsOf(offsets: readonly OffsetToCommit[]) {
  // Some partitions of one name may still be those of a deleted topic.
  return [...Map.groupBy(offsets, ({ topicId = ZERO_UUID }) => topicId)].flatMap(([topicId, ofId]) =>
    requestTopics(ofId, ({ partition, offset, leaderEpoch, metadata }) => ({
      partitionIndex: partition,
      committedOffset: offset,
      committedLeaderEpoch: leaderEpoch ?? -1,
      committedMetadata: metadata ?? "",
    })).map((topic) => ({ ...topic, topicId }))
  );
}

/** Returns the results in the response to a commit of `offsets`. A missing topic has the same code in all versions. */
export function resultsIn(
  { topics }: Pick<Decoded<typeof offsetCommit.response>, "topics">,
  offsets: readonly OffsetToCommit[],
): CommitResult[] {
  const names = new Map(offsets.map(({ topicId, topic }) => [topicId, topic]));
  return topics.flatMap(({ name, topicId, partitions }) =>
    partitions.map(({ partitionIndex, errorCode }) => ({
      topic: name || (names.get(topicId) ?? topicId),
      partition: partitionIndex,
      errorCode: errorCode === ErrorCode.UNKNOWN_TOPIC_ID ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : errorCode,
    }))
  );
}

/**
 * Commits offsets and resolves with the result for each. Membership errors, such as ILLEGAL_GENERATION, are returned as
 * results and not thrown. Throws like {@link CoordinatorClient.ask}.
 */
export async function commitOffsets(
  coordinator: CoordinatorClient,
  committer: Committer,
  offsets: readonly OffsetToCommit[],
  { retentionMs, ...options }: { readonly timeoutMs?: number; readonly retentionMs?: number } = {},
): Promise<CommitResult[]> {
  const { groupId, memberId, generationId, groupInstanceId } = committer;
  const version = hasTopicIds(offsets) ? COMMIT_BY_ID_VERSION : COMMIT_VERSION;
  const response = await coordinator.ask(offsetCommit, {
    groupId,
    memberId,
    groupInstanceId,
    generationIdOrMemberEpoch: generationId,
    retentionTimeMs: retentionMs ?? -1,
    topics: topicsOf(offsets),
  }, {
    ...options,
    channel: "offsets",
    version: retentionMs === undefined ? version : RETENTION_VERSION,
  });
  return resultsIn(response, offsets);
}

/**
 * Fetches a group's committed offsets for the partitions in `places`, or for all partitions if `places` is null.
 * Partitions without a committed offset are omitted.
 *
 * If an open transaction has committed offsets for the group, the call waits up to `timeoutMs` until it ends (KIP-447).
 * A consumer must wait for that before it resumes reading. `requireStable: false` disables the wait.
 *
 * Throws {@link BrokerError} if the coordinator rejects the request. Also throws the errors of {@link
 * CoordinatorClient.ask}.
 */
export async function fetchOffsets(
  cluster: Cluster,
  coordinator: CoordinatorClient,
  groupId: string,
  places: readonly TopicPartition[] | null,
  options: { readonly timeoutMs?: number; readonly requireStable?: boolean } = {},
): Promise<CommittedOffset[]> {
  const { timeoutMs = cluster.options.requestTimeoutMs, requireStable = true } = options;
  const retries = new Retries(cluster.options, { timeoutMs });
  while (true) {
    const found = await fetchOffsetsOnce(coordinator, groupId, places, { timeoutMs, requireStable });
    const refused = found.find(({ errorCode }) => errorCode !== ErrorCode.NONE);
    if (refused === undefined) {
      return found.filter(({ offset }) => offset >= 0).map(({ errorCode: _, ...committed }) => committed);
    }
    const { topic, partition, errorCode } = refused;
    if (errorCode === ErrorCode.UNSTABLE_OFFSET_COMMIT && await retries.next()) continue;
    throw new BrokerError(`cannot fetch the committed offset of ${topic}-${partition}`, errorCode);
  }
}

/**
 * Like {@link fetchOffsets}, but each partition has its own error code, and -1 for no offset. It does not wait for open
 * transactions.
 */
export async function fetchOffsetsOnce(
  coordinator: CoordinatorClient,
  groupId: string,
  places: readonly TopicPartition[] | null,
  { timeoutMs, requireStable }: { readonly timeoutMs: number; readonly requireStable: boolean },
): Promise<(CommittedOffset & CommitResult)[]> {
  const topics = places && requestTopics(places, ({ partition }) => partition)
    .map(({ name, partitions }) => ({ name, partitionIndexes: partitions }));
  const response = await coordinator.ask(offsetFetch, {
    groupId,
    topics,
    groups: [{ groupId, topics }],
    requireStable,
  }, {
    channel: "offsets",
    errorOf: ({ groups, errorCode }) => groups?.[0]?.errorCode ?? errorCode,
    version: FETCH_VERSION,
    timeoutMs,
  });
  // Up to version 7, an OffsetFetch response has a single group instead of a list.
  const group = response.groups?.[0] ?? { ...response, topics: response.topics ?? [] };
  // Kafka returns no offsets for a group that does not exist, but kfake returns this error.
  if (group.errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return [];
  mustSucceed(`cannot fetch the committed offsets of group "${groupId}"`, group);
  return offsetsIn(group.topics);
}

/** Keeps each response small enough to be built and decoded without delaying other work. */
const GROUPS_PER_REQUEST = 100;

/**
 * Fetches the committed offsets of several groups with the same coordinator, in few requests (KIP-709).
 *
 * The result omits a group with an error. It omits all groups if the broker is too old for this request. Call
 * {@link fetchOffsets} for each omitted group.
 */
export async function fetchOffsetsOfGroups(
  cluster: Cluster,
  coordinator: number,
  groupIds: readonly string[],
): Promise<Map<string, CommittedOffset[]>> {
  const found = new Map<string, CommittedOffset[]>();
  for (let at = 0; at < groupIds.length; at += GROUPS_PER_REQUEST) {
    const asked = groupIds.slice(at, at + GROUPS_PER_REQUEST).map((groupId) => ({ groupId, topics: null }));
    const request = { groupId: "", topics: null, groups: asked };
    const { groups = [] } = await cluster.send(coordinator, offsetFetch, request, { version: FETCH_VERSION });
    for (const group of groups) {
      const offsets = offsetsIn(group.topics);
      if ([group, ...offsets].some(({ errorCode }) => errorCode !== ErrorCode.NONE)) continue;
      found.set(group.groupId, offsets.filter(({ offset }) => offset >= 0));
    }
  }
  return found;
}

function offsetsIn(
  topics:
    | Decoded<typeof offsetFetch.response>["groups"][number]["topics"]
    | Decoded<typeof offsetFetch.response>["topics"],
): (CommittedOffset & CommitResult)[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.map((one) => ({
      topic: name,
      partition: one.partitionIndex,
      offset: one.committedOffset,
      leaderEpoch: one.committedLeaderEpoch,
      metadata: one.metadata ?? "",
      errorCode: one.errorCode,
    }))
  );
}
