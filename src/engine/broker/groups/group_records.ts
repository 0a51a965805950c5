/**
 * Encodes and decodes the records of `__consumer_offsets`. A key starts with the record type as an int16 (Kafka's
 * CoordinatorRecordType). A value starts with its version as an int16.
 */

import { ByteReader, ByteWriter } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import type { GroupRecord } from "../../coordinator/group/types.ts";
import { codecOf } from "../../../common/protocol/codec.ts";
import { groupRecordTypes, type RecordType } from "../../../common/protocol/records/group_record_types.ts";
import {
  groupMetadataKey,
  groupMetadataValue,
  legacyOffsetCommitKey,
  legacyOffsetCommitValue,
  offsetCommitKey,
  offsetCommitValue,
} from "../../../common/protocol/records/groups/offsets.ts";
import type { Decoded, Encodable, Message } from "../../../common/protocol/schema.ts";
import { inRange } from "../../../common/protocol/versions.ts";
import type { KeyValue } from "../coordination/shard_writer.ts";

const LEGACY_OFFSET_COMMIT = 0;
const OFFSET_COMMIT = 1;
const GROUP_METADATA = 2;

const keys = new ByteWriter(1024);
const values = new ByteWriter(1024);

/** Encodes an int16 prefix followed by a message. The returned bytes are valid only until `writer` is used again. */
function encode<M extends Message>(
  writer: ByteWriter,
  prefix: number,
  message: M,
  version: number,
  body: Encodable<M>,
): Uint8Array {
  writer.reset();
  writer.writeInt16(prefix);
  codecOf(message, version).encode(writer, body);
  return writer.written;
}

const typesByPrefix = new Map<number, RecordType & { readonly type: string }>(
  Object.entries(groupRecordTypes).map(([type, messages]) => [messages.prefix, { ...messages, type }]),
);

/**
 * Encodes the key and value of a record of `type`; the caller must ensure that they match that type. The bytes are
 * valid until the next record is encoded.
 */
export function encodeRecord(type: RecordType, { key, value }: { key: unknown; value: unknown }): KeyValue {
  return {
    key: encode(keys, type.prefix, type.key, 0, key as never),
    value: value === null ? null : encode(values, 0, type.value, 0, value as never),
  };
}

function decodeRecord(prefix: number, key: ByteReader, value: Uint8Array | null): GroupRecord | null {
  const record = typesByPrefix.get(prefix);
  if (record === undefined) return null;
  return {
    type: record.type,
    key: codecOf(record.key, 0).decode(key),
    value: value === null ? null : decodeValue(record.value, value).value,
  } as unknown as GroupRecord;
}

/**
 * Encodes a record of `__consumer_offsets` in the versions that Kafka 4.4 writes. The bytes are valid until the next
 * record is encoded.
 */
export function encodeGroupRecord(record: GroupRecord): KeyValue {
  if (record.type === "offsetCommit") {
    const { key, value, valueVersion } = record;
    return {
      key: encode(keys, OFFSET_COMMIT, offsetCommitKey, offsetCommitKey.versions.max, key),
      value: value === null ? null : encode(values, valueVersion, offsetCommitValue, valueVersion, value),
    };
  }
  if (record.type !== "groupMetadata") return encodeRecord(groupRecordTypes[record.type], record);
  const { key, value, valueVersion } = record;
  return {
    key: encode(keys, GROUP_METADATA, groupMetadataKey, 0, key),
    value: value === null ? null : encode(values, valueVersion, groupMetadataValue, valueVersion, value),
  };
}

/** Decodes a value that is prefixed with its version. */
export function decodeValue<M extends Message>(
  message: M,
  value: Uint8Array,
): { value: Decoded<M>; version: number } {
  const reader = new ByteReader(value);
  const version = reader.readInt16();
  if (!inRange(version, message.versions)) {
    throw new DecodeError(`cannot read ${message.name}: unknown version ${version}`);
  }
  return { value: codecOf(message, version).decode(reader), version };
}

/** Decodes a record of the log; null for a record type newer than Kafka 4.4, which a shard skips. */
export function decodeGroupRecord(key: Uint8Array, value: Uint8Array | null): GroupRecord | null {
  const reader = new ByteReader(key);
  const prefix = reader.readInt16();
  switch (prefix) {
    case LEGACY_OFFSET_COMMIT: {
      const legacyKey = codecOf(legacyOffsetCommitKey, 0).decode(reader);
      if (value === null) return { type: "offsetCommit", key: legacyKey, value: null, valueVersion: 0 };
      const { value: legacy } = decodeValue(legacyOffsetCommitValue, value);
      return {
        type: "offsetCommit",
        key: legacyKey,
        value: { ...emptyCommit, ...legacy },
        valueVersion: offsetCommitValue.versions.min,
      };
    }
    case OFFSET_COMMIT: {
      const commitKey = codecOf(offsetCommitKey, offsetCommitKey.versions.max).decode(reader);
      if (value === null) return { type: "offsetCommit", key: commitKey, value: null, valueVersion: 0 };
      const { value: commit, version } = decodeValue(offsetCommitValue, value);
      return { type: "offsetCommit", key: commitKey, value: commit, valueVersion: version };
    }
    case GROUP_METADATA: {
      const groupKey = codecOf(groupMetadataKey, 0).decode(reader);
      if (value === null) return { type: "groupMetadata", key: groupKey, value: null, valueVersion: 0 };
      const { value: group, version } = decodeValue(groupMetadataValue, value);
      return { type: "groupMetadata", key: groupKey, value: group, valueVersion: version };
    }
    default:
      return decodeRecord(prefix, reader, value);
  }
}

const emptyCommit: Decoded<typeof offsetCommitValue> = {
  isLocal: false,
  offset: -1,
  leaderEpoch: -1,
  metadata: "",
  commitTimestamp: -1,
  expireTimestamp: -1,
  topicId: "AAAAAAAAAAAAAAAAAAAAAA" as Decoded<typeof offsetCommitValue>["topicId"],
};
