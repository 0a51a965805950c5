/** Removes the members of a consumer group (KIP-848) that leave, time out, or do not give up revoked partitions. */

import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord } from "../types.ts";
import { downgrade } from "./changeover/changeover.ts";
import type { ConsumerGroup } from "./consumer_group.ts";
import { Draft } from "./draft.ts";
import { groupRecord, targetsRecord } from "./records/records.ts";
import { memberTombstones } from "./records/tombstones.ts";

/**
 * Removes members. Their partitions are reassigned at the next heartbeat of a remaining member. If only classic members
 * remain, the group is converted to a classic group where possible.
 */
export function removeMembers(
  shard: GroupShardState,
  group: ConsumerGroup,
  memberIds: readonly string[],
  onSettled: (errorCode: number) => void = () => {},
): void {
  if (downgrade(shard, group, memberIds, onSettled)) return;
  shard.write(group.groupId, removalRecords(shard, group, memberIds), onSettled);
}

function removalRecords(
  shard: GroupShardState,
  group: ConsumerGroup,
  memberIds: readonly string[],
): GroupRecord[] {
  const { groupId, members } = group;
  const records: GroupRecord[] = memberIds.flatMap((memberId) => memberTombstones(groupId, memberId));
  // Without topic metadata, the metadata hash cannot be recomputed, so only the group epoch is bumped.
  if (shard.topics === null) records.push(groupRecord(groupId, group.epoch + 1, group.metadataHash));
  else {
    const draft = new Draft(shard, group, shard.topics, records);
    for (const memberId of memberIds) draft.members.delete(memberId);
    draft.match(new Map());
    draft.advance(true);
  }
  if (members.size === memberIds.length) records.push(targetsRecord(groupId, group.epoch + 1, 0));
  return records;
}
