/**
 * Converts a group between the classic protocol and the consumer protocol (KIP-848), so that its members can be
 * upgraded or downgraded one at a time.
 *
 * - A classic group is converted when the first member joins with the consumer protocol. The classic members keep
 *   working.
 * - The group is converted back when the last member with the consumer protocol leaves.
 *
 * `group.consumer.migration.policy` can forbid either direction.
 */

import { ByteReader, ByteWriter } from "../../../../common/core/bytes/bytes.ts";
import { sum } from "../../../../common/core/collections/lists.ts";
import { DecodeError } from "../../../../common/core/errors.ts";
import type { Uuid } from "../../../../common/core/ids.ts";
import type { TopicsImage } from "../../../../common/metadata/image.ts";
import { codecOf } from "../../../../common/protocol/codec.ts";
import { ErrorCode } from "../../../../common/protocol/error_codes.ts";
import {
  type ConsumerProtocolAssignment,
  consumerProtocolAssignment,
  type ConsumerProtocolSubscription,
  consumerProtocolSubscription,
} from "../../../../common/protocol/records/groups/consumer_protocol.ts";
import type { Decoded, Message } from "../../../../common/protocol/schema.ts";
import { type Refusal, refuse } from "../../refusal.ts";
import { MemberState, type Owned } from "../assigned/member.ts";
import { ClassicGroup, CONSUMER_PROTOCOL_TYPE, newMember } from "../classic/classic_group.ts";
import { maxBytesOf, prepareRebalance } from "../classic/rebalance.ts";
import { groupMetadataRecord, groupTombstone } from "../records.ts";
import type { GroupShardState } from "../shard_state.ts";
import type { GroupRecord } from "../types.ts";
import { ConsumerGroup, type ConsumerMember } from "./consumer_group.ts";
import { currentRecord, groupRecord, memberRecord, targetRecord, targetsRecord } from "./records.ts";

export interface FoundGroup {
  readonly group: ConsumerGroup;
  /**
   * The records that convert a group of another type into this consumer group; empty if no conversion is needed. They
   * must be written before any other record of the group.
   */
  readonly begins: readonly GroupRecord[];
}

/**
 * Plans the conversion of a non-empty classic group, for the first member that uses the consumer protocol. Nothing
 * changes until the caller has written the returned records.
 */
export function upgraded(shard: GroupShardState, classic: ClassicGroup): FoundGroup | Refusal {
  const { groupId, members, generationId } = classic;
  const { consumer } = shard.config;
  const cannot = (why: string) =>
    refuse(
      ErrorCode.GROUP_ID_NOT_FOUND,
      `Cannot upgrade classic group ${groupId} to consumer group because ${why}.`,
    );
  if (classic.state === "Dead") {
    return refuse(ErrorCode.COORDINATOR_NOT_AVAILABLE, "The group is being deleted.");
  }
  if (!consumer.migrates.up) return cannot("online upgrade is disabled");
  if (!classic.usesConsumerProtocol) return cannot("the group does not use the consumer embedded protocol");
  if (members.size > consumer.maxSize) {
    return cannot("the group size exceeds the consumer group maximum size");
  }
  if (classic.state !== "Stable" || shard.topics === null) {
    return refuse(
      ErrorCode.COORDINATOR_LOAD_IN_PROGRESS,
      "The members of the group do not have their partitions yet.",
    );
  }
  const group = new ConsumerGroup(groupId);
  group.epoch = group.assignmentEpoch = generationId;
  const reports = new Map<string, NamedPartitions>();
  for (const member of members.values()) {
    const subscription = readSubscription(classic.metadataOf(member));
    const assignment = readAssignment(member.assignment);
    if (subscription === null || assignment === null) {
      return cannot("the embedded consumer protocol is malformed");
    }
    if ((assignment.userData?.length ?? 0) > 0) return cannot("an unsupported custom assignor is in use");
    const assigned = withIds(assignment.assignedPartitions, shard.topics);
    group.setMember({
      ...group.blankMember(member.memberId),
      instanceId: member.groupInstanceId,
      rackId: subscription.rackId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      topicNames: [...new Set(subscription.topics)].sort(),
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      epoch: generationId,
      previousEpoch: generationId,
      assigned: ownedSince(generationId, assigned),
      classic: { sessionTimeoutMs: member.sessionTimeoutMs, protocols: member.protocols },
    });
    group.targets.set(
      member.memberId,
      new Map(assigned.map(({ topicId, partitions }) => [topicId, partitions])),
    );
    reports.set(member.memberId, withIds(subscription.ownedPartitions ?? [], shard.topics));
  }
  for (const [memberId, held] of reports) markPendingRevocation(group, group.members.get(memberId)!, held);
  return { group, begins: [groupTombstone(groupId), ...groupRecords(group)] };
}

/**
 * Handles partitions that a member still owns but that the group has assigned to nobody. Marks them as pending
 * revocation.
 *
 * A cooperative member (KIP-429) may still be reading these partitions. Other members can get them only after this
 * member has rejoined and no longer reports them as owned.
 */
function markPendingRevocation(group: ConsumerGroup, member: ConsumerMember, held: NamedPartitions): void {
  const unassigned = held.map(({ topicId, partitions }) => ({
    topicId,
    partitions: partitions.filter((partition) => group.ownerOf(topicId, partition) === undefined),
  })).filter(({ partitions }) => partitions.length > 0);
  if (unassigned.length === 0) return;
  group.setMember({
    ...member,
    state: MemberState.UNREVOKED,
    revoking: ownedSince(member.epoch, unassigned),
  });
}

function ownedSince(epoch: number, named: NamedPartitions): Owned {
  return new Map(named.map(({ topicId, partitions }) => [
    topicId,
    new Map(partitions.map((partition) => [partition, epoch])),
  ]));
}

function groupRecords({ groupId, members, targets, epoch, metadataHash }: ConsumerGroup): GroupRecord[] {
  const all = [...members.values()];
  return [
    ...all.map((member) => memberRecord(groupId, member)),
    groupRecord(groupId, epoch, metadataHash),
    ...all.map(({ memberId }) => targetRecord(groupId, memberId, targets.get(memberId)!)),
    targetsRecord(groupId, epoch, 0),
    ...all.map((member) => currentRecord(groupId, member)),
  ];
}

/**
 * Converts a consumer group back to a classic group, if all remaining members use the classic protocol. The members in
 * `leaving` are not counted. Returns true if the write of the conversion has started. Returns false, without calling
 * `onSettled`, if the group cannot be converted.
 */
export function downgrade(
  shard: GroupShardState,
  group: ConsumerGroup,
  leaving: readonly string[],
  onSettled: (errorCode: number) => void = () => {},
): boolean {
  const { groupId } = group;
  const gone = new Set(leaving);
  const staying = [...group.members.values()].filter(({ memberId }) => !gone.has(memberId));
  const mayChange = shard.config.consumer.migrates.down && shard.topics !== null &&
    staying.length <= shard.config.maxSize;
  if (staying.length === 0 || !mayChange || staying.some(({ classic }) => classic === null)) return false;
  const classic = classicOf(shard, group, staying);
  const assignments = new Map(
    Array.from(classic.members.values(), (member) => [member.memberId, member.assignment]),
  );
  // A classic group stores all its members in one record, so the downgrade is skipped if that record would be too
  // large. (A consumer group has separate records for each member.)
  if (sum(Array.from(classic.members.values(), maxBytesOf)) > shard.config.maxRecordBytes) return false;
  // The converted group must rebalance, because its assignments may omit partitions. The record names no group leader
  // on purpose: a coordinator that loads such a record after a failover starts a rebalance.
  const records = [...group.tombstones(), groupMetadataRecord(classic, assignments, null)];
  shard.write(groupId, records, onSettled, () => {
    // If the consumer group still exists at this point, the append has failed. The group is then not downgraded.
    if (shard.groups.get(groupId) === group) return;
    shard.putGroup(classic);
    for (const member of classic.members.values()) shard.armSession(member);
    prepareRebalance(shard, classic, "the last member of the consumer protocol has left");
  });
  return true;
}

function classicOf(
  shard: GroupShardState,
  group: ConsumerGroup,
  staying: readonly ConsumerMember[],
): ClassicGroup {
  const classic = new ClassicGroup(group.groupId, shard.now.wallMs);
  classic.persisted = true;
  classic.generationId = group.epoch;
  for (const member of staying) {
    const { memberId, clientId, clientHost, rebalanceTimeoutMs, assigned } = member;
    const { sessionTimeoutMs, protocols } = member.classic!;
    const remaining = newMember(classic, {
      memberId,
      clientId,
      clientHost,
      sessionTimeoutMs,
      rebalanceTimeoutMs,
      protocols,
      groupInstanceId: member.instanceId,
      assignment: writeAssignment(assigned, shard.topics!, protocols[0]!.metadata),
    });
    classic.addMember(remaining, CONSUMER_PROTOCOL_TYPE);
  }
  classic.state = "Stable";
  classic.protocolName = classic.selectProtocol();
  classic.updateSubscribedTopics();
  return classic;
}

// Reads and writes the subscriptions and assignments of the classic protocol. In a classic group, the group leader does
// this. For classic members of a consumer group (KIP-848), the coordinator does it.

/** Partitions grouped by topic id, in the format of a heartbeat request. */
export type NamedPartitions = readonly { readonly topicId: Uuid; readonly partitions: readonly number[] }[];

/**
 * Decodes a message; null if the bytes are invalid. An unknown newer version is read as the newest known version,
 * because it begins with the same fields.
 */
function decode<M extends Message>(message: M, bytes: Uint8Array): Decoded<M> | null {
  try {
    const reader = new ByteReader(bytes);
    const version = reader.readInt16();
    return version < 0 ? null : codecOf(message, Math.min(version, message.versions.max)).decode(reader);
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

export function readSubscription(metadata: Uint8Array): ConsumerProtocolSubscription | null {
  return decode(consumerProtocolSubscription, metadata);
}

/**
 * Decodes the assignment that a classic leader wrote for a member. Returns an empty assignment for no bytes, and null
 * for invalid bytes.
 */
export function readAssignment(bytes: Uint8Array): ConsumerProtocolAssignment | null {
  return bytes.length === 0
    ? { assignedPartitions: [], userData: null }
    : decode(consumerProtocolAssignment, bytes);
}

/** Encodes an assignment in the version of the member's subscription. */
export function writeAssignment(owned: Owned, topics: TopicsImage, metadata: Uint8Array): Uint8Array {
  const version = Math.min(new ByteReader(metadata).readInt16(), consumerProtocolAssignment.versions.max);
  const assignedPartitions = Array.from(owned, ([topicId, partitions]) => ({
    topic: topics.byId.get(topicId)?.name ?? "",
    partitions: [...partitions.keys()].sort((one, other) => one - other),
  })).filter(({ topic }) => topic !== "");
  const writer = new ByteWriter(256);
  writer.writeInt16(version);
  codecOf(consumerProtocolAssignment, version).encode(writer, { assignedPartitions });
  return writer.toBytes();
}

/**
 * Converts a list of partitions so that it uses topic ids instead of topic names. Each topic appears once, and deleted
 * topics are left out.
 */
export function withIds(
  named: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  topics: TopicsImage,
): NamedPartitions {
  return [...Map.groupBy(named, ({ topic }) => topic)].flatMap(([topic, entries]) => {
    const found = topics.byName.get(topic);
    const partitions = entries.flatMap(({ partitions }) => partitions);
    return found === undefined ? [] : [{ topicId: found.id, partitions }];
  });
}
