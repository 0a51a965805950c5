/**
 * Reads and writes the subscriptions and assignments of the classic protocol. In a classic group, the group leader does
 * this. For classic members of a consumer group (KIP-848), the coordinator does it.
 */

import { ByteReader, ByteWriter } from "../../../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../../../common/core/errors.ts";
import type { TopicsImage } from "../../../../../common/metadata/image.ts";
import { codecOf } from "../../../../../common/protocol/codec.ts";
import {
  type ConsumerProtocolAssignment,
  consumerProtocolAssignment,
  type ConsumerProtocolSubscription,
  consumerProtocolSubscription,
} from "../../../../../common/protocol/records/groups/consumer_protocol.ts";
import type { Decoded, Message } from "../../../../../common/protocol/schema.ts";
import type { Uuid } from "../../../../../common/core/ids.ts";
import type { Owned } from "../../assigned/member.ts";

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
