/** Records of `__consumer_offsets`: committed offsets, and groups of all kinds. */

import { DecodeError } from "../../../common/core/errors.ts";
import { groupRecordTypes } from "../../../common/protocol/records/group_record_types.ts";
import type { ConsumerGroupMemberMetadataValue } from "../../../common/protocol/records/groups/consumer_group.ts";
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from "../../../common/protocol/records/groups/consumer_protocol.ts";
import * as classic from "../../../common/protocol/records/groups/offsets.ts";
import type { Message } from "../../../common/protocol/schema.ts";
import {
  decodeCoordinatorRecord,
  type Decoded,
  decodeVersioned,
  type KeyAndValue,
} from "./coordinator_record.ts";

/** The key and value schemas for each record type, which is the first int16 of the key (KIP-848, KIP-932, KIP-1071). */
const kinds: Readonly<Record<number, KeyAndValue>> = {
  0: [classic.legacyOffsetCommitKey, classic.legacyOffsetCommitValue],
  1: [classic.offsetCommitKey, classic.offsetCommitValue],
  2: [classic.groupMetadataKey, classic.groupMetadataValue],
  ...Object.fromEntries(
    Object.values(groupRecordTypes).map(({ prefix, key, value }) => [prefix, [key, value]]),
  ),
};

/** Reads a record of `__consumer_offsets`. Throws {@link DecodeError}. */
export function decodeOffsetsRecord(key: Uint8Array | null, value: Uint8Array | null): Decoded {
  const decoded = decodeCoordinatorRecord(kinds, key, value);
  if (decoded.value === null) return decoded;
  if (decoded.type === "GroupMetadata") return { ...decoded, value: withProtocol(decoded.value as Group) };
  if (decoded.type === "ConsumerGroupMemberMetadata") {
    return { ...decoded, value: withClassicProtocols(decoded.value as ModernMember) };
  }
  return decoded;
}

type Group = classic.GroupMetadataValue;
type ModernMember = ConsumerGroupMemberMetadataValue;

/**
 * Decodes the subscriptions and assignments of a consumer group's members. They are opaque bytes to the broker, but the
 * consumer protocol defines their format.
 */
function withProtocol(group: Group): unknown {
  if (group.protocolType !== "consumer") return group;
  const members = group.members.map((member) => ({
    ...member,
    subscription: orBytes(consumerProtocolSubscription, member.subscription),
    assignment: orBytes(consumerProtocolAssignment, member.assignment),
  }));
  return { ...group, members };
}

function withClassicProtocols(member: ModernMember): unknown {
  const { classicMemberMetadata: metadata } = member;
  if (metadata === null) return member;
  const supportedProtocols = metadata.supportedProtocols.map(({ name, metadata }) => ({
    name,
    metadata: orBytes(consumerProtocolSubscription, metadata),
  }));
  return { ...member, classicMemberMetadata: { ...metadata, supportedProtocols } };
}

function orBytes(message: Message, bytes: Uint8Array): unknown {
  if (bytes.length === 0) return bytes;
  try {
    return decodeVersioned(message, bytes).data;
  } catch (error) {
    if (error instanceof DecodeError) return bytes;
    throw error;
  }
}
