/**
 * Expires committed offsets (`offsets.retention.minutes`, KIP-211).
 *
 * The retention period starts at the last use of an offset: its commit, the end of the group's subscription to its
 * topic, or the promotion of a mirrored topic. Kafka uses only the commit or the departure of the last member, so a
 * short stop can cost a consumer of a quiet topic its offsets. Nothing expires in a group with members unless the
 * coordinator knows their subscriptions.
 *
 * An offset is kept while its topic is subscribed, an open transaction has an offset for its partition, or its group
 * is a stream application that has not been reset. An empty group is deleted together with its last offset.
 */

import type { OffsetCommitValue } from "../../../../common/protocol/records/groups/offsets.ts";
import { type Group, isOfType } from "../group.ts";
import { deleteEmptyGroup, recordsInFlight } from "./offset_delete.ts";
import { offsetTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord } from "../types.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";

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
