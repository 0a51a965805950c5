/**
 * Handles OffsetCommit and TxnOffsetCommit (KIP-98, KIP-345, KIP-447).
 *
 * OffsetCommit:
 * - A member of a classic group must send the current generation, and its commit also counts as a heartbeat. Other
 *   group types check the member epoch.
 * - Admin clients and consumers with manual assignment send no member id. They may commit only if the group has no
 *   members. Their commit creates a missing group.
 * - An importer cannot move back an offset that a client of this cluster has committed. It gets OFFSET_OUT_OF_RANGE.
 * - Only an importer may overwrite a protected offset outside a transaction. Other clients get POLICY_VIOLATION.
 *
 * TxnOffsetCommit:
 * - The offsets take effect when the transaction commits. {@link stepEndTransaction} appends that marker.
 * - Producers from before KIP-447 send no member id.
 * - A producer that sends a member id may commit during a rebalance. That is safe, because the partition's next owner
 *   gets the offset only after the transaction has ended.
 */

import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type {
  OffsetCommitRequest,
  OffsetCommitResponse,
} from "../../../../common/protocol/messages/08_offset_commit.ts";
import type { Commit } from "../group.ts";
import { offsetCommitRecord } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord, RequestOf } from "../types.ts";
import { recordRefusedCommit } from "../activity/refusals.ts";
import type { OffsetCommitValue } from "../../../../common/protocol/records/groups/offsets.ts";
import { recordsInFlight } from "./offset_delete.ts";

/** The first version of each API that supports the error codes of consumer groups (KIP-848, KIP-1319). */
const CONSUMER_ERRORS_FROM = { offsetCommit: 9, txnOffsetCommit: 6 };
/** The `retentionTimeMs` that means "use the broker's default retention". */
const NO_RETENTION_TIME = -1;

export function stepOffsetCommit(shard: GroupShardState, commit: Commit): void {
  const { token, request } = commit;
  const errorCode = validateCommit(shard, commit);
  if (errorCode !== ErrorCode.NONE) {
    recordRefusedCommit(shard, commit, errorCode);
    return shard.reply(token, commitError(request, errorCode));
  }

  const { groupId, memberId } = request;
  if (!shard.groups.has(groupId)) shard.createGroup(groupId);
  const group = shard.groupOf(groupId, "classic") ?? null;
  const member = group?.members.get(memberId);
  if (member !== undefined && commit.type === "offsetCommit") shard.armSession(member);
  const { records, response } = readCommit(shard, commit);
  if (records.length === 0) {
    if (group !== null) shard.dropIfTrivial(group);
    return shard.reply(token, response);
  }
  shard.activity.onCommit(shard.groups.get(groupId)!, commit, shard.now.wallMs);
  shard.append({
    group,
    records,
    transaction: commit.type === "txnOffsetCommit" ? commit.transaction : undefined,
    onSettled: shard.replyWhenSettled(token, response, (failure) => commitError(request, failure)),
  });
}

/** Once the topic is back, an offset that the group has in it is newer, and stays. */
export function stepRestoreOffsets(shard: GroupShardState, event: RequestOf<"restoreOffsets">): void {
  const { token, groupId, topic, topicId } = event;
  if (shard.groupOf(groupId, "share") !== undefined) {
    return shard.reply(token, { errorCode: ErrorCode.GROUP_ID_NOT_FOUND });
  }
  const latest = latestOffsets(shard, groupId);
  const isBack = shard.topics?.byId.has(topicId) === true;
  const records = event.offsets.filter(({ partition }) =>
    !isBack || latest(topic, partition)?.topicId !== topicId
  )
    .map(({ partition, offset, metadata }) =>
      offsetCommitRecord(
        { group: groupId, topic, partition },
        {
          offset,
          leaderEpoch: -1,
          metadata,
          commitTimestamp: shard.now.wallMs,
          expireTimestamp: -1,
          topicId,
          isLocal: false,
        },
      )
    );
  const onSettled = (errorCode: number) => shard.reply(token, { errorCode });
  if (records.length === 0) return onSettled(ErrorCode.NONE);
  if (!shard.groups.has(groupId)) shard.createGroup(groupId);
  shard.append({ group: shard.groupOf(groupId, "classic") ?? null, records, onSettled });
}

/** Builds an OffsetCommit response with `errorCode` for every requested partition. */
export function commitError(
  request: Pick<OffsetCommitRequest, "topics">,
  errorCode: number,
): OffsetCommitResponse {
  return {
    topics: request.topics.map(({ name, topicId, partitions }) => ({
      name,
      topicId,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  };
}

export function validateCommit(shard: GroupShardState, commit: Commit): number {
  const { type, request, context } = commit;
  const knowsErrors = context.apiVersion >= CONSUMER_ERRORS_FROM[type];
  const group = shard.groups.get(request.groupId);
  if (group === undefined) {
    if (request.generationIdOrMemberEpoch < 0) return ErrorCode.NONE;
    return knowsErrors ? shard.errorForMemberOf(request.groupId) : ErrorCode.ILLEGAL_GENERATION;
  }
  const errorCode = group.checkCommit(commit);
  return errorCode === ErrorCode.STALE_MEMBER_EPOCH && !knowsErrors
    ? ErrorCode.ILLEGAL_GENERATION
    : errorCode;
}

/**
 * Converts an offset commit request to log records. Also returns the response to send once these records are
 * replicated.
 */
function readCommit(
  shard: GroupShardState,
  { type, request, context }: Commit,
): { records: GroupRecord[]; response: OffsetCommitResponse } {
  const commitTimestamp = shard.now.wallMs;
  const retentionTimeMs = "retentionTimeMs" in request ? request.retentionTimeMs : NO_RETENTION_TIME;
  const expireTimestamp = retentionTimeMs === NO_RETENTION_TIME ? -1 : commitTimestamp + retentionTimeMs;
  const records: GroupRecord[] = [];
  let latest: ReturnType<typeof latestOffsets> | undefined;
  const topics = request.topics.map(({ name, topicId, partitions }) => ({
    name,
    topicId,
    partitions: partitions.map((partition) => {
      const { partitionIndex } = partition;
      const metadata = partition.committedMetadata ?? "";
      if (metadata.length > shard.config.offsetMetadataMaxBytes) {
        return { partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE };
      }
      const origin = shard.config.commitOriginOf(context.clientId, name);
      const current = origin === "importer"
        ? (latest ??= latestOffsets(shard, request.groupId))(name, partitionIndex)
        : undefined;
      if (current?.isLocal && partition.committedOffset < current.offset) {
        return { partitionIndex, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE };
      }
      if (
        type === "offsetCommit" && origin !== "importer" &&
        shard.config.isProtected(request.groupId, name) &&
        overwritesOffset(shard, request.groupId, { topic: name, ...partition })
      ) {
        return { partitionIndex, errorCode: ErrorCode.POLICY_VIOLATION };
      }
      // An importer also commits an unchanged offset again, so that it does not expire.
      const isLocal = origin === "local" ||
        (current?.isLocal === true && partition.committedOffset === current.offset);
      records.push(
        offsetCommitRecord(
          { group: request.groupId, topic: name, partition: partitionIndex },
          {
            offset: partition.committedOffset,
            leaderEpoch: partition.committedLeaderEpoch,
            metadata,
            commitTimestamp,
            expireTimestamp,
            topicId,
            isLocal,
          },
        ),
      );
      return { partitionIndex, errorCode: ErrorCode.NONE };
    }),
  }));
  return { records, response: { topics } };
}

/** Whether a commit changes a stored offset. A group that has had members is a user's own, and is not protected. */
function overwritesOffset(
  shard: GroupShardState,
  groupId: string,
  commit: OffsetCommitRequest["topics"][number]["partitions"][number] & { readonly topic: string },
): boolean {
  const stored = shard.offsets.get(groupId, commit.topic, commit.partitionIndex);
  return stored !== undefined && !shard.groups.get(groupId)?.protocolType &&
    (stored.offset !== commit.committedOffset || stored.metadata !== (commit.committedMetadata ?? ""));
}

/** Returns a lookup of a group's offsets, including those that are written but not yet replicated. */
function latestOffsets(shard: GroupShardState, groupId: string) {
  const inFlight = new Map<string, OffsetCommitValue | null>();
  for (const record of shard.mayHaveAppends(groupId) ? recordsInFlight(shard).get(groupId) ?? [] : []) {
    if (record.type === "offsetCommit") {
      inFlight.set(`${record.key.topic} ${record.key.partition}`, record.value);
    }
  }
  return (topic: string, partition: number) => {
    const written = inFlight.get(`${topic} ${partition}`);
    return written === undefined ? shard.offsets.get(groupId, topic, partition) : written;
  };
}

/** Appends a transaction's commit or abort marker, after all offsets that were committed in that transaction. */
export function stepEndTransaction(
  shard: GroupShardState,
  { token, marker }: RequestOf<"endTransaction">,
): void {
  shard.append({
    group: null,
    records: [],
    marker,
    onSettled: (errorCode) => shard.reply(token, { errorCode }),
  });
}
