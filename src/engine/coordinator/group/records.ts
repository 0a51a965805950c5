/**
 * Builds the `__consumer_offsets` records of classic groups and committed offsets, in the versions that Kafka 4.4
 * writes.
 */

import type { ClassicGroup } from "./classic/classic_group.ts";
import type { GroupRecord } from "./types.ts";
import type { OffsetCommitKey, OffsetCommitValue } from "../../../common/protocol/records/groups/offsets.ts";

const GROUP_METADATA_VERSION = 3;
const OFFSET_COMMIT_VERSION = 4;
/** The only version of the offset commit value that has an expiry timestamp. */
const OFFSET_COMMIT_EXPIRING_VERSION = 1;

/** Builds the log record of a group's state. A member that is missing from `assignments` gets an empty assignment. */
export function groupMetadataRecord(
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Uint8Array>,
  leader = group.leaderId,
): GroupRecord {
  const members = [];
  for (const member of group.members.values()) {
    members.push({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      rebalanceTimeout: member.rebalanceTimeoutMs,
      sessionTimeout: member.sessionTimeoutMs,
      subscription: group.metadataOf(member),
      assignment: assignments.get(member.memberId) ?? new Uint8Array(0),
    });
  }
  return {
    type: "groupMetadata",
    key: { group: group.groupId },
    value: {
      protocolType: group.protocolType ?? "",
      generation: group.generationId,
      protocol: group.protocolName,
      leader,
      currentStateTimestamp: group.topicUse.changedMs,
      members,
      unusedTopics: [],
    },
    valueVersion: GROUP_METADATA_VERSION,
  };
}

export function groupTombstone(groupId: string): GroupRecord {
  return {
    type: "groupMetadata",
    key: { group: groupId },
    value: null,
    valueVersion: GROUP_METADATA_VERSION,
  };
}

export function offsetCommitRecord(key: OffsetCommitKey, value: OffsetCommitValue): GroupRecord {
  const expires = value.expireTimestamp !== -1;
  return {
    type: "offsetCommit",
    key,
    value,
    valueVersion: expires ? OFFSET_COMMIT_EXPIRING_VERSION : OFFSET_COMMIT_VERSION,
  };
}

export function offsetTombstone(group: string, topic: string, partition: number): GroupRecord {
  return {
    type: "offsetCommit",
    key: { group, topic, partition },
    value: null,
    valueVersion: OFFSET_COMMIT_VERSION,
  };
}
