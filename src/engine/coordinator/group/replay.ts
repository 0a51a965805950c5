/** Applies records of `__consumer_offsets` to a shard: while it loads, and when its own appends are committed. */

import type { Long } from "../../../common/core/bytes/long.ts";
import type {
  ConsumerGroupRecord,
  ShareGroupRecord,
  StreamsGroupRecord,
} from "../../../common/protocol/records/group_record_types.ts";
import type { GroupMetadataValue } from "../../../common/protocol/records/groups/offsets.ts";
import type { ShardMarker } from "../shard.ts";
import { ClassicGroup, newMember } from "./classic/classic_group.ts";
import { ConsumerGroup } from "./consumer/consumer_group.ts";
import { applyToGroup } from "./consumer/records.ts";
import { watchMember } from "./assigned/timers.ts";
import { prepareRebalance } from "./classic/rebalance.ts";
import { watchShareMember } from "./share/heartbeat.ts";
import { isShareRecord, ShareGroup } from "./share/share_group.ts";
import type { GroupShardState } from "./shard_state.ts";
import { isStreamsRecord, StreamsGroup } from "./streams/streams_group.ts";
import type { GroupRecord } from "./types.ts";
import { TopicUse } from "./offsets/topic_use.ts";

/** The fields of a record's batch. */
interface RecordOrigin {
  /** -1 outside transactions. */
  readonly producerId: Long;
  readonly timestampMs: number;
}

/**
 * Applies a committed record to the in-memory state.
 *
 * The metadata record of a classic group is a special case: it is applied only while the shard loads. After loading, a
 * classic group is changed in memory before its record is written. Offset commits and group deletions are always
 * applied here.
 */
export function applyRecord(
  shard: GroupShardState,
  record: GroupRecord,
  { producerId, timestampMs }: RecordOrigin,
): void {
  if (record.type === "offsetCommit") return applyOffset(shard, record, producerId);
  if (isStreamsRecord(record)) return applyToStreamsGroup(shard, record, timestampMs);
  if (isShareRecord(record)) return applyToShareGroup(shard, record);
  if (record.type !== "groupMetadata") return applyToConsumerGroup(shard, record, timestampMs);
  const groupId = record.key.group;
  const group = shard.groupOf(groupId, "classic");
  if (record.value === null) {
    if (group !== undefined) shard.dropGroup(group);
  } else if (shard.phase === "loading") {
    shard.putGroup(groupOf(groupId, record.value));
  }
}

/**
 * Applies a record of a consumer group. Any record other than a tombstone creates the group if it is missing. A
 * tombstone for the group's epoch record deletes the group.
 */
function applyToConsumerGroup(
  shard: GroupShardState,
  record: ConsumerGroupRecord,
  timestampMs: number,
): void {
  const { groupId } = record.key;
  let group = shard.groupOf(groupId, "consumer");
  if (record.type === "consumerGroup" && record.value === null) {
    return group && dropAssignedGroup(shard, groupId);
  }
  if (group === undefined) {
    if (record.value === null) return;
    shard.putGroup(group = new ConsumerGroup(groupId));
  }
  applyToGroup(group, record);
  if (record.type === "consumerGroup") group.topicUse = new TopicUse(timestampMs, record.value?.unusedTopics);
  if (shard.phase !== "serving") return;
  if (record.type === "member" || record.type === "current") {
    watchMember(shard, group, record.key.memberId, record.type === "current");
  }
}

/** Applies a record of a streams group, in the same way as one of a consumer group. */
function applyToStreamsGroup(shard: GroupShardState, record: StreamsGroupRecord, timestampMs: number): void {
  const { groupId } = record.key;
  let group = shard.groupOf(groupId, "streams");
  if (record.type === "streamsGroup" && record.value === null) {
    return group && dropAssignedGroup(shard, groupId);
  }
  if (group === undefined) {
    if (record.value === null) return;
    shard.putGroup(group = new StreamsGroup(groupId));
  }
  group.apply(record);
  if (record.type === "streamsGroup") group.topicUse = new TopicUse(timestampMs, record.value?.unusedTopics);
  if (shard.phase !== "serving") return;
  if (record.type === "streamsMember" || record.type === "streamsCurrent") {
    watchMember(shard, group, record.key.memberId, record.type === "streamsCurrent");
  }
}

/** Deletes a consumer or streams group. Its offsets, if any remain, then belong to an empty classic group. */
function dropAssignedGroup(shard: GroupShardState, groupId: string): void {
  shard.groups.delete(groupId);
  if (shard.phase === "serving" && shard.offsets.hasGroup(groupId)) shard.createGroup(groupId);
}

/**
 * Applies a record of a share group. Any record other than a tombstone creates the group if it is missing. A tombstone
 * for the group's epoch record deletes the group.
 */
function applyToShareGroup(shard: GroupShardState, record: ShareGroupRecord): void {
  const { groupId } = record.key;
  let group = shard.groupOf(groupId, "share");
  if (group === undefined) {
    if (record.value === null) return;
    shard.putGroup(group = new ShareGroup(groupId));
  }
  if (record.type === "shareGroup" && record.value === null) return void shard.groups.delete(groupId);
  group.apply(record);
  if (shard.phase === "serving" && record.type === "shareMember") {
    watchShareMember(shard, group, record.key.memberId);
  }
}

function applyOffset(
  shard: GroupShardState,
  { key, value }: Extract<GroupRecord, { type: "offsetCommit" }>,
  producerId: Long,
): void {
  const { offsets, pendingOffsets } = shard;
  // Recreates the group if it was deleted while this offset commit was in flight.
  if (value !== null && shard.phase === "serving" && !shard.groups.has(key.group)) {
    shard.createGroup(key.group);
  }
  if (producerId >= 0 && value !== null) return pendingOffsets.add(producerId, key, value);
  if (value === null) pendingOffsets.remove(key);
  else pendingOffsets.supersede(key);
  offsets.apply(key, value);
}

/** A transaction has ended: its offsets take effect or are discarded. */
export function applyMarker(
  shard: GroupShardState,
  { producerId, committed }: Pick<ShardMarker, "producerId" | "committed">,
): void {
  for (const { key, value } of shard.pendingOffsets.end(producerId, committed)) {
    if (committed && value !== null) shard.offsets.apply(key, value);
    if (shard.phase === "loading") continue;
    const group = shard.groupOf(key.group, "classic");
    if (group !== undefined) shard.dropIfTrivial(group);
    else if (shard.offsets.hasGroup(key.group) && !shard.groups.has(key.group)) shard.createGroup(key.group);
  }
}

/**
 * Called after the whole log has been replayed. Creates a group for each group id that has only offsets, and starts the
 * session timers of all members and the offset retention timer. A classic group that is too large or has no leader
 * rebalances.
 */
export function finishLoading(shard: GroupShardState): void {
  for (const groupId of [...shard.offsets.groupIds(), ...shard.pendingOffsets.groupIds()]) {
    if (!shard.groups.has(groupId)) shard.createGroup(groupId);
  }
  for (const group of [...shard.groupsOf("consumer"), ...shard.groupsOf("streams")]) {
    for (const memberId of group.members.keys()) watchMember(shard, group, memberId);
  }
  for (const group of shard.groupsOf("share")) {
    for (const memberId of group.members.keys()) watchShareMember(shard, group, memberId);
  }
  for (const group of shard.groupsOf("classic")) {
    for (const member of group.members.values()) shard.armSession(member);
    const isAssigned = group.members.size === 0 || group.leaderId !== null;
    group.leaderId ??= group.members.keys().next().value ?? null;
    if (group.members.size > shard.config.maxSize) {
      prepareRebalance(shard, group, "the group was loaded with more members than group.max.size");
    } else if (!isAssigned) {
      prepareRebalance(shard, group, "the loaded group has no assignment from a leader");
    }
  }
  shard.armIn(shard.retention, shard.config.offsetsRetentionCheckIntervalMs);
}

function groupOf(groupId: string, value: GroupMetadataValue): ClassicGroup {
  const group = new ClassicGroup(groupId, value.currentStateTimestamp);
  group.topicUse = new TopicUse(value.currentStateTimestamp, value.unusedTopics);
  group.persisted = true;
  group.generationId = value.generation;
  group.protocolType = value.protocolType === "" ? null : value.protocolType;
  group.protocolName = value.protocol;
  group.state = value.members.length === 0 ? "Empty" : "Stable";
  for (const member of value.members) {
    const { memberId, groupInstanceId } = member;
    // The log should never contain the same member twice, but if it does the broker must still start.
    if (group.members.has(memberId) || group.staticMembers.has(groupInstanceId ?? "")) continue;
    const restored = newMember(group, {
      memberId,
      groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      sessionTimeoutMs: member.sessionTimeout,
      rebalanceTimeoutMs: member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
      protocols: [{ name: value.protocol ?? "", metadata: member.subscription }],
      assignment: member.assignment,
    });
    group.addMember(restored, value.protocolType);
  }
  if (value.leader === null || group.members.has(value.leader)) group.leaderId = value.leader;
  group.updateSubscribedTopics();
  return group;
}
