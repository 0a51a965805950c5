/**
 * The messages that the members of a group exchange (protocol type "consumer"; KIP-429, KIP-792, KIP-881). The
 * coordinator passes them on as bytes: an int16 version, then the message. Decoding is lenient, because members may be
 * clients in different languages. If a message has a newer version, only the known fields are read. Trailing fields may
 * also be missing.
 */

import { ByteReader, ByteWriter } from "../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../common/core/errors.ts";
import { compareTexts } from "../../common/core/collections/lists.ts";
import { codecOf } from "../../common/protocol/codec.ts";
import {
  consumerProtocolAssignment,
  type ConsumerProtocolSubscription,
  consumerProtocolSubscription,
} from "../../common/protocol/records/groups/consumer_protocol.ts";

/** The JoinGroup protocol type that consumers of all languages use. */
export const CONSUMER_PROTOCOL = "consumer";
/** The generation id of a member that has not joined the group yet. */
export const NO_GENERATION = -1;

/** Partitions of some topics, by the topic's name. */
export type TopicPartitions = ReadonlyMap<string, readonly number[]>;

/** The topics that a member wants and the partitions that it owns. */
export interface Subscription {
  readonly topics: ReadonlySet<string>;
  /** Opaque data that the member's partition assignor has attached. */
  readonly userData: Uint8Array | null;
  readonly owned: TopicPartitions;
  /** The generation in which the member got its `owned` partitions; -1 for none. */
  readonly generationId: number;
  readonly rackId: string | null;
}

const MAX_VERSION = consumerProtocolSubscription.versions.max;

export function encodeSubscription(subscription: Subscription): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  writer.writeInt16(MAX_VERSION);
  codecOf(consumerProtocolSubscription, MAX_VERSION).encode(writer, {
    topics: [...subscription.topics],
    userData: subscription.userData,
    ownedPartitions: listed(subscription.owned),
    generationId: subscription.generationId,
    rackId: subscription.rackId,
  });
  return writer.toBytes();
}

/**
 * Decodes the subscription in a member's metadata. Throws {@link DecodeError} for invalid bytes. Some clients declare a
 * later version but send only the fields of version 0; the other fields then have their defaults.
 */
export function decodeSubscription(bytes: Uint8Array): Subscription {
  const claimed = readVersion(bytes);
  for (let version = claimed; version > 0; version--) {
    const read = tryDecode(() => decodeAt(bytes, version));
    if (read !== null) return subscriptionOf(read);
  }
  return subscriptionOf(decodeAt(bytes, 0));
}

/** Members may send any bytes, so an unknown format gives null. */
export function tryDecode<T>(decode: () => T): T | null {
  try {
    return decode();
  } catch (error) {
    if (error instanceof DecodeError) return null;
    throw error;
  }
}

function decodeAt(bytes: Uint8Array, version: number): ConsumerProtocolSubscription {
  const reader = new ByteReader(bytes, 2);
  return codecOf(consumerProtocolSubscription, version).decode(reader);
}

function subscriptionOf(read: ConsumerProtocolSubscription): Subscription {
  const { topics, userData, generationId, rackId } = read;
  return {
    topics: new Set(topics),
    userData,
    generationId,
    rackId,
    owned: grouped(read.ownedPartitions ?? []),
  };
}

/** Encodes the assignment of one member, with data of the leader's assignor. */
export function encodeAssignment(
  assigned: TopicPartitions,
  userData: Uint8Array | null = null,
): Uint8Array<ArrayBuffer> {
  const writer = new ByteWriter();
  writer.writeInt16(consumerProtocolAssignment.versions.max);
  codecOf(consumerProtocolAssignment, consumerProtocolAssignment.versions.max).encode(writer, {
    assignedPartitions: listed(assigned),
    userData,
  });
  return writer.toBytes();
}

/**
 * Decodes the partitions that are assigned to a member. Empty bytes mean no partitions. Throws {@link DecodeError} for
 * invalid bytes.
 */
export function decodeAssignment(bytes: Uint8Array): TopicPartitions {
  return bytes.length === 0 ? new Map() : grouped(readAssignment(bytes).assignedPartitions);
}

/**
 * Returns the user data that the leader's assignor put into an assignment. Throws {@link DecodeError} for invalid
 * bytes.
 */
export function userDataOf(assignment: Uint8Array): Uint8Array | null {
  return assignment.length === 0 ? null : readAssignment(assignment).userData;
}

function readAssignment(bytes: Uint8Array) {
  const version = Math.min(readVersion(bytes), consumerProtocolAssignment.versions.max);
  return codecOf(consumerProtocolAssignment, version).decode(new ByteReader(bytes, 2));
}

function readVersion(bytes: Uint8Array): number {
  const version = new ByteReader(bytes).readInt16();
  if (version < 0) throw new DecodeError(`cannot read consumer protocol: invalid version ${version}`);
  return Math.min(version, MAX_VERSION);
}

interface Listed {
  readonly topic: string;
  readonly partitions: readonly number[];
}

function listed(partitions: TopicPartitions): Listed[] {
  const topics = [...partitions].filter(([, indexes]) => indexes.length > 0);
  topics.sort(([a], [b]) => compareTexts(a, b));
  return topics.map(([topic, indexes]) => ({ topic, partitions: [...indexes].sort((a, b) => a - b) }));
}

/** Converts a list of topics to a map. Entries for the same topic are merged, because a list may name a topic twice. */
function grouped(topics: readonly Listed[]): TopicPartitions {
  const found = new Map<string, readonly number[]>();
  for (const { topic, partitions } of topics) {
    found.set(topic, [...found.get(topic) ?? [], ...partitions]);
  }
  return found;
}
