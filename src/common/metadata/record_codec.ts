/**
 * Encodes and decodes the records of the metadata log (KIP-631). The cluster's `metadata.version` limits the version in
 * which each record type is written.
 */

import { assert } from "../core/assert.ts";
import { ByteReader } from "../core/bytes/bytes.ts";
import { DecodeError } from "../core/errors.ts";
import { codecOf } from "../protocol/codec.ts";
import { encodeFramed, readFrame } from "../protocol/framed_record.ts";
import type { Decoded, Encodable, Message } from "../protocol/schema.ts";
import { inRange } from "../protocol/versions.ts";
import { MetadataVersion } from "./features.ts";
import * as records from "./records.ts";

/** All types of metadata records. `apiKey` is the type number that precedes a record's body in the log (KIP-631). */
const recordTypes = {
  RegisterBrokerRecord: { apiKey: 0, message: records.registerBrokerRecord },
  UnregisterBrokerRecord: { apiKey: 1, message: records.unregisterBrokerRecord },
  TopicRecord: { apiKey: 2, message: records.topicRecord },
  PartitionRecord: { apiKey: 3, message: records.partitionRecord },
  ConfigRecord: { apiKey: 4, message: records.configRecord },
  PartitionChangeRecord: { apiKey: 5, message: records.partitionChangeRecord },
  FenceBrokerRecord: { apiKey: 7, message: records.fenceBrokerRecord },
  UnfenceBrokerRecord: { apiKey: 8, message: records.unfenceBrokerRecord },
  RemoveTopicRecord: { apiKey: 9, message: records.removeTopicRecord },
  DelegationTokenRecord: { apiKey: 10, message: records.delegationTokenRecord },
  UserScramCredentialRecord: { apiKey: 11, message: records.userScramCredentialRecord },
  FeatureLevelRecord: { apiKey: 12, message: records.featureLevelRecord },
  ClientQuotaRecord: { apiKey: 14, message: records.clientQuotaRecord },
  ProducerIdsRecord: { apiKey: 15, message: records.producerIdsRecord },
  BrokerRegistrationChangeRecord: { apiKey: 17, message: records.brokerRegistrationChangeRecord },
  AccessControlEntryRecord: { apiKey: 18, message: records.accessControlEntryRecord },
  RemoveAccessControlEntryRecord: { apiKey: 19, message: records.removeAccessControlEntryRecord },
  NoOpRecord: { apiKey: 20, message: records.noOpRecord },
  ZkMigrationStateRecord: { apiKey: 21, message: records.zkMigrationStateRecord },
  RemoveUserScramCredentialRecord: { apiKey: 22, message: records.removeUserScramCredentialRecord },
  BeginTransactionRecord: { apiKey: 23, message: records.beginTransactionRecord },
  EndTransactionRecord: { apiKey: 24, message: records.endTransactionRecord },
  AbortTransactionRecord: { apiKey: 25, message: records.abortTransactionRecord },
  RemoveDelegationTokenRecord: { apiKey: 26, message: records.removeDelegationTokenRecord },
  RegisterControllerRecord: { apiKey: 27, message: records.registerControllerRecord },
  ClearElrRecord: { apiKey: 28, message: records.clearElrRecord },
  UnregisterControllerRecord: { apiKey: 29, message: records.unregisterControllerRecord },
} as const;

type RecordTypeName = keyof typeof recordTypes;

type Messages = { [T in RecordTypeName]: (typeof recordTypes)[T]["message"] };

/** A metadata record as read from the log, with every field. */
export type MetadataRecord = {
  [T in RecordTypeName]: { readonly type: T; readonly data: Decoded<Messages[T]> };
}[RecordTypeName];

/** A metadata record of one of these types. */
export type RecordOf<Type extends RecordTypeName> = Extract<MetadataRecord, { readonly type: Type }>;

/** A metadata record to write: fields with a default may be left out. */
export type MetadataRecordDraft = {
  [T in RecordTypeName]: { readonly type: T; readonly data: Encodable<Messages[T]> };
}[RecordTypeName];

const byApiKey = new Map<number, { readonly name: RecordTypeName; readonly message: Message }>();
for (const [name, { apiKey, message }] of Object.entries(recordTypes)) {
  byApiKey.set(apiKey, { name: name as RecordTypeName, message });
}

/** The record's value bytes, in the version that clusters at `metadataVersion` understand. */
export function encodeMetadataRecord(
  record: MetadataRecordDraft,
  metadataVersion: number,
): Uint8Array<ArrayBuffer> {
  const { apiKey, message } = recordTypes[record.type];
  const version = recordVersion(record, metadataVersion);
  return encodeFramed({ message: message as Message, apiKey, version }, record.data);
}

/** Decodes a record value. Throws {@link DecodeError}: metadata records that cannot be read must not be skipped. */
export function decodeMetadataRecord(value: Uint8Array | null): MetadataRecord {
  if (value === null) throw new DecodeError("cannot read metadata record: its value is null");
  const reader = new ByteReader(value);
  const { apiKey, version } = readFrame(reader);
  const type = byApiKey.get(apiKey);
  if (type === undefined) throw new DecodeError(`cannot read metadata record: unknown type ${apiKey}`);
  if (!inRange(version, type.message.versions)) {
    throw new DecodeError(
      `cannot read ${type.name}: unsupported version ${version}; expected 0-${type.message.versions.max}`,
    );
  }
  const data = codecOf(type.message, version).decode(reader);
  if (reader.remaining > 0) {
    throw new DecodeError(`cannot read ${type.name}: ${reader.remaining} unexpected trailing bytes`);
  }
  if (type.name === "UserScramCredentialRecord") copyBytes(data);
  return { type: type.name, data } as MetadataRecord;
}

/**
 * Replaces the byte fields of `data` with copies. The original fields are views of a buffer that will be reused, but
 * the image keeps the values.
 */
function copyBytes(data: Record<string, unknown>): void {
  for (const [name, value] of Object.entries(data)) {
    if (value instanceof Uint8Array) data[name] = value.slice();
  }
}

/** Returns the record as it will look after it is written to the log and decoded again. */
export function normalizeMetadataRecord(draft: MetadataRecordDraft, metadataVersion: number): MetadataRecord {
  const record = decodeMetadataRecord(encodeMetadataRecord(draft, metadataVersion));
  assert(record.type === draft.type, "a metadata record decodes as what it was encoded from");
  return record;
}

/**
 * Returns the version in which to write `record`: normally the newest that `metadataVersion` allows. Types that are not
 * listed in this function have only version 0.
 */
function recordVersion(record: MetadataRecordDraft, metadataVersion: number): number {
  switch (record.type) {
    case "RegisterBrokerRecord":
      if (metadataVersion >= MetadataVersion.V4_3_IV0) return 4;
      if (metadataVersion >= MetadataVersion.V3_7_IV2) return 3;
      return metadataVersion >= MetadataVersion.V3_4_IV0 ? 2 : 1;
    case "PartitionRecord":
    case "PartitionChangeRecord":
      if (metadataVersion >= MetadataVersion.V4_0_IV1) return 2;
      return metadataVersion >= MetadataVersion.V3_7_IV2 ? 1 : 0;
    case "BrokerRegistrationChangeRecord":
      // Uses the lowest version that can hold the record's content, because higher versions need a higher feature
      // level.
      if ((record.data.cordonedLogDirs ?? null) !== null) return 3;
      if (record.data.logDirs !== undefined && record.data.logDirs.length > 0) return 2;
      return (record.data.inControlledShutdown ?? 0) !== 0 ? 1 : 0;
    default:
      return 0;
  }
}
