/**
 * Removes committed offsets in three cases:
 * - on request (OffsetDelete, KIP-496), except for topics that the group subscribes to
 * - together with their empty group, when it is deleted (DeleteGroups, KIP-229) or expires
 * - when their topic is deleted
 *
 * Offsets whose commit is still in flight are removed too.
 */

import { ZERO_UUID } from "../../../../common/core/bytes/uuid.ts";
import { addTo } from "../../../../common/core/collections/lists.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import type { OffsetDeleteResponse } from "../../../../common/protocol/messages/47_offset_delete.ts";
import type { OffsetCommitValue } from "../../../../common/protocol/records/groups/offsets.ts";
import { appendErrorToResponse } from "../../in_flight.ts";
import type { ClassicGroup } from "../classic/classic_group.ts";
import { type Group, isOfType } from "../group.ts";
import { offsetTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { DeletedGroup, DeletedTopic, GroupRecord, RequestOf } from "../types.ts";

export function stepOffsetDelete(
  shard: GroupShardState,
  { token, request }: RequestOf<"offsetDelete">,
): void {
  if (request.groupId === "") return shard.reply(token, deleteError(ErrorCode.INVALID_GROUP_ID));
  const group = shard.groups.get(request.groupId);
  const errorCode = group?.checkOffsetDelete() ?? ErrorCode.GROUP_ID_NOT_FOUND;
  if (errorCode !== ErrorCode.NONE || group === undefined) return shard.reply(token, deleteError(errorCode));
  const mayBeInFlight = shard.mayHaveAppends(group.groupId);

  const records: GroupRecord[] = [];
  const isSubscribed = group.subscription();
  const topics = request.topics.map(({ name, partitions }) => {
    const subscribed = isSubscribed(name);
    return {
      name,
      partitions: partitions.map(({ partitionIndex }) => {
        if (subscribed) return { partitionIndex, errorCode: ErrorCode.GROUP_SUBSCRIBED_TO_TOPIC };
        const known = shard.offsets.get(group.groupId, name, partitionIndex) !== undefined ||
          shard.pendingOffsets.has(group.groupId, name, partitionIndex);
        // If an offset commit may be in flight, writes a tombstone even for an unknown offset. Otherwise that commit
        // would survive the deletion. An unnecessary tombstone is harmless.
        if (known || mayBeInFlight) {
          records.push(offsetTombstone(group.groupId, name, partitionIndex));
        }
        return { partitionIndex, errorCode: ErrorCode.NONE };
      }),
    };
  });
  const response: OffsetDeleteResponse = { errorCode: ErrorCode.NONE, throttleTimeMs: 0, topics };
  if (records.length === 0) return shard.reply(token, response);
  shard.append({
    group: isOfType(group, "classic") ? group : null,
    records,
    onSettled: shard.replyWhenSettled(token, response, deleteError),
  });
}

export function deleteError(errorCode: number): OffsetDeleteResponse {
  return { errorCode, throttleTimeMs: 0, topics: [] };
}

type OnDeleted = (errorCode: number, errorMessage?: string | null) => void;

export function stepDeleteGroups(
  shard: GroupShardState,
  { token, groupIds }: RequestOf<"deleteGroups">,
): void {
  const results: DeletedGroup[] = new Array(groupIds.length);
  let open = groupIds.length;
  if (open === 0) return shard.reply(token, { results });
  groupIds.forEach((groupId, index) =>
    deleteGroup(shard, groupId, (errorCode, errorMessage = null) => {
      results[index] = { groupId, errorCode: appendErrorToResponse(errorCode), errorMessage };
      if (--open === 0) shard.reply(token, { results });
    })
  );
}

function deleteGroup(shard: GroupShardState, groupId: string, onDone: OnDeleted): void {
  if (shard.isWriting(groupId)) return onDone(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  const group = shard.groups.get(groupId);
  if (group === undefined || group.state === "Dead") return onDone(ErrorCode.GROUP_ID_NOT_FOUND);
  if (group.state !== "Empty") return onDone(ErrorCode.NON_EMPTY_GROUP);
  // The caller has just deleted the state of this share group's partitions. If state exists again, a member has joined
  // and left in the meantime. The retriable error makes the client repeat the whole deletion.
  if (isOfType(group, "share") && group.stateTopics(shard.topics).length > 0) {
    return onDone(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  }
  deleteEmptyGroup(shard, group, { reason: "deleted", onSettled: onDone });
}

interface DeletionOptions {
  readonly reason: string;
  readonly onSettled?: (errorCode: number) => void;
}

/** Removes an empty group and all its offsets. */
function deleteEmptyGroup(shard: GroupShardState, group: Group, options: DeletionOptions): void {
  const records = offsetTombstones(shard, group.groupId).concat(group.tombstones());
  const { groupId } = group;
  const onSettled = (errorCode: number) => {
    if (errorCode === ErrorCode.NONE) {
      shard.activity.record({ kind: "deleted", groupId, reason: options.reason });
    }
    options.onSettled?.(errorCode);
  };
  if (isOfType(group, "classic")) deleteClassicGroup(shard, group, { ...options, records, onSettled });
  else shard.write(groupId, records, onSettled);
}

/**
 * Deletes a classic group. Until the tombstones are committed, the group is Dead and its requests get a retriable
 * error. If the append fails, the group is restored.
 */
function deleteClassicGroup(
  shard: GroupShardState,
  group: ClassicGroup,
  { records, ...options }: DeletionOptions & { readonly records: readonly GroupRecord[] },
): void {
  const { state, topicUse } = group;
  shard.transition(group, "Dead", options.reason);
  shard.disarmGroup(group);
  group.pendingJoin.clear();
  shard.append({
    group,
    records,
    onSettled: options.onSettled,
    undo: () => {
      if (group.state !== "Dead") return;
      shard.transition(group, state, "could not be deleted");
      group.topicUse = topicUse;
    },
  });
}

/** Removes the committed offsets of deleted topics. */
export function stepTopicsDeleted(
  shard: GroupShardState,
  event: { readonly topics: readonly DeletedTopic[] },
): void {
  const topicIds = new Map(event.topics.map(({ name, topicId }) => [name, topicId]));
  const isGone = (topic: string, value: OffsetCommitValue) => {
    const goneId = topicIds.get(topic);
    if (goneId === undefined) return false;
    // Compares topic ids, because a new topic may have the deleted topic's name. If either id is missing, as in offsets
    // of an older format, the name alone decides.
    return value.topicId === ZERO_UUID || goneId === ZERO_UUID || value.topicId === goneId;
  };
  const inFlight = recordsInFlight(shard);
  const groupIds = new Set([
    ...shard.offsets.groupIds(),
    ...shard.pendingOffsets.groupIds(),
    ...inFlight.keys(),
  ]);
  for (const groupId of groupIds) {
    const records = offsetTombstones(shard, groupId, { selects: isGone, topics: topicIds.keys(), inFlight });
    if (records.length > 0) shard.append({ group: shard.groupOf(groupId, "classic") ?? null, records });
  }
}

/** Returns the records whose appends to the log are not committed yet, keyed by group id. */
export function recordsInFlight(shard: GroupShardState): Map<string, GroupRecord[]> {
  const byGroup = new Map<string, GroupRecord[]>();
  for (const { records } of shard.inFlight) {
    for (const record of records) {
      addTo(byGroup, "group" in record.key ? record.key.group : record.key.groupId, record);
    }
  }
  return byGroup;
}

/** Selects the offsets to remove. By default, all offsets of the group are removed. */
interface Removal {
  readonly selects?: (topic: string, value: OffsetCommitValue) => boolean;
  /** Limits the scan of committed offsets to these topics. */
  readonly topics?: Iterable<string>;
  /** The result of {@link recordsInFlight}, computed once for many groups. */
  readonly inFlight?: ReadonlyMap<string, readonly GroupRecord[]>;
}

/** Builds one tombstone per partition for a group's offsets, whether they are committed, pending or in flight. */
function offsetTombstones(
  shard: GroupShardState,
  groupId: string,
  { selects = () => true, topics, inFlight }: Removal = {},
): GroupRecord[] {
  const found = new Map<string, Set<number>>();
  const add = (topic: string, partition: number, value: OffsetCommitValue) => {
    if (!selects(topic, value)) return;
    const partitions = found.get(topic);
    if (partitions === undefined) found.set(topic, new Set([partition]));
    else partitions.add(partition);
  };
  const offsets = shard.offsets.group(groupId);
  for (const topic of topics ?? offsets.keys()) {
    for (const [partition, value] of offsets.get(topic) ?? []) add(topic, partition, value);
  }
  for (const { key, value } of shard.pendingOffsets.group(groupId)) add(key.topic, key.partition, value);
  const byGroup = shard.mayHaveAppends(groupId) ? inFlight ?? recordsInFlight(shard) : undefined;
  for (const record of byGroup?.get(groupId) ?? []) {
    if (record.type !== "offsetCommit" || record.value === null) continue;
    add(record.key.topic, record.key.partition, record.value);
  }
  const tombstones: GroupRecord[] = [];
  for (const [topic, partitions] of found) {
    for (const partition of partitions) tombstones.push(offsetTombstone(groupId, topic, partition));
  }
  return tombstones;
}

// Expires committed offsets (`offsets.retention.minutes`, KIP-211).
//
// The retention period starts at the last use of an offset: its commit, the end of the group's subscription to its
// topic, or the end of a hold (`offsetsHeldUntilMs`). Kafka uses only the commit or the departure of the last member,
// so a short stop can cost a consumer of a quiet topic its offsets. Nothing expires in a group with members unless the
// coordinator knows their subscriptions.
//
// An offset is kept while its topic is subscribed, an open transaction has an offset for its partition, or it
// is held. An empty group is deleted together with its last offset.

/** The retention sweep checks about this many offsets and groups, then pauses for a millisecond. */
const SLICE = 10_000;
const NEXT_SLICE_MS = 1;

/**
 * Checks the next few groups for expired offsets, and sets the timer to continue. A sweep is one pass over all groups.
 * When a sweep is complete, the next one starts after the retention check interval.
 */
export function onRetentionDeadline(shard: GroupShardState): void {
  shard.sweep ??= shard.groups.values();
  const inFlight = recordsInFlight(shard);
  let budget = SLICE;
  while (budget > 0) {
    const next = shard.sweep.next();
    if (next.done) {
      shard.sweep = null;
      shard.armIn(shard.retention, shard.config.offsetsRetentionCheckIntervalMs);
      return;
    }
    budget--;
    // A tombstone would also delete a commit that is still in flight.
    if (!inFlight.has(next.value.groupId)) budget -= expireOffsets(shard, next.value);
  }
  shard.armIn(shard.retention, NEXT_SLICE_MS);
}

/** Removes the expired offsets of a group, or the whole group; returns the number of offsets checked. */
function expireOffsets(shard: GroupShardState, group: Group): number {
  // Skips a group that has a write in flight. The next sweep checks the group again.
  const startMs = shard.isWriting(group.groupId) ? null : group.retentionStart();
  if (startMs === null) return 0;
  const tombstones: GroupRecord[] = [];
  let seen = 0;
  let kept = 0;
  const isSubscribed = group.subscription();
  for (const [topic, partitions] of shard.offsets.group(group.groupId)) {
    const subscribed = isSubscribed(topic);
    const usedMs = Math.max(startMs(topic), shard.config.offsetsHeldUntilMs(group.groupId, topic));
    for (const [partition, value] of partitions) {
      seen++;
      const isOpen = shard.pendingOffsets.has(group.groupId, topic, partition);
      if (subscribed || isOpen || !isExpired(shard, value, usedMs)) kept++;
      else tombstones.push(offsetTombstone(group.groupId, topic, partition));
    }
  }
  const isPending = shard.pendingOffsets.hasGroup(group.groupId);
  const classic = isOfType(group, "classic") ? group : null;
  const isJoining = classic !== null && classic.pendingJoin.size > 0;
  const gone = kept === 0 && !isPending && !isJoining && group.state === "Empty";
  const onSettled = (errorCode: number) => {
    if (errorCode !== ErrorCode.NONE || tombstones.length === 0) return;
    shard.activity.record({
      kind: "offsets-expired",
      groupId: group.groupId,
      reason: `they were unused for offsets.retention.minutes=${shard.config.offsetsRetentionMs / 60_000}, ` +
        "or for the retention time of their commit",
      details: { partitions: tombstones.length },
    });
  };
  if (gone) deleteEmptyGroup(shard, group, { reason: "expired", onSettled });
  else if (tombstones.length > 0) shard.append({ group: classic, records: tombstones, onSettled });
  return seen;
}

function isExpired(shard: GroupShardState, value: OffsetCommitValue, usedMs: number): boolean {
  const { wallMs } = shard.now;
  // Commits of versions 2 to 4 may bring an expiry time of their own.
  if (value.expireTimestamp !== -1) return wallMs >= value.expireTimestamp;
  return wallMs - Math.max(value.commitTimestamp, usedMs) >= shard.config.offsetsRetentionMs;
}
