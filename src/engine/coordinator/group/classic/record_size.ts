/**
 * Keeps a classic group within the size limit of the single record that stores it. The size of the assignments is known
 * only when the leader sends them, so a group can admit more members than it can store.
 */

import { sum } from "../../../../common/core/collections/lists.ts";
import { GROUP_IS_FULL } from "../activity/departures.ts";
import type { GroupShardState } from "../shard_state.ts";
import { type ClassicGroup, type Member, NO_BYTES } from "./classic_group.ts";
import { dropMember } from "./rebalance.ts";

/** Returns the maximum number of bytes that a member can take in the group's metadata record. */
export function maxBytesOf(member: Member): number {
  const { memberId, clientId, clientHost, groupInstanceId, protocols, assignment } = member;
  const texts = `${memberId}${clientId}${clientHost}${groupInstanceId ?? ""}`;
  const metadataBytes = Math.max(...protocols.map(({ metadata }) => metadata.length));
  return assignment.length + metadataBytes + MAX_UTF8_BYTES * texts.length + OTHER_BYTES;
}

/** The maximum number of UTF-8 bytes per UTF-16 code unit. */
const MAX_UTF8_BYTES = 3;
/** An upper bound for the numeric fields and length prefixes of one member in the group's record. */
const OTHER_BYTES = 64;
/** The same for the group's own fields, and the headers of its record and batch. */
const HEADER_BYTES = 128;

/**
 * Removes the newest members until the others fit into the record with their `assignments`, which could not be stored.
 * Returns false if that would not help.
 */
export function dropSurplusMembers(
  shard: GroupShardState,
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Uint8Array>,
): boolean {
  const { maxRecordBytes } = shard.config;
  const members = [...group.members.values()];
  const sizes = members.map((member) =>
    maxBytesOf({
      ...member,
      protocols: member.protocols.filter(({ name }) => name === group.protocolName),
      assignment: assignments.get(member.memberId) ?? NO_BYTES,
    })
  );
  const texts = `${group.groupId}${group.protocolType}${group.protocolName}${group.leaderId}`;
  let bytes = HEADER_BYTES + MAX_UTF8_BYTES * texts.length + sum(sizes);
  let kept = members.length;
  while (kept > 0 && bytes > maxRecordBytes) bytes -= sizes[--kept]!;
  if (kept === 0 || kept === members.length) return false;
  for (const member of members.slice(kept).reverse()) {
    group.overflow = { metadataBytes: group.leastMetadataBytes, maxRecordBytes };
    dropMember(shard, group, member, GROUP_IS_FULL);
  }
  return true;
}

/** Whether a new member with `bytes` of metadata would bring the group back to a size that could not be stored. */
export function overflowsAgain(shard: GroupShardState, group: ClassicGroup, bytes: number): boolean {
  if (group.members.size === 0 || group.overflow?.maxRecordBytes !== shard.config.maxRecordBytes) {
    group.overflow = null;
  }
  return group.overflow !== null && group.leastMetadataBytes + bytes >= group.overflow.metadataBytes;
}
