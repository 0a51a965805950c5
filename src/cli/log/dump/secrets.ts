/**
 * Hides the secrets in metadata records, so that a dump can be attached to a bug report. Records are recognized by their
 * content, because a segment may have been copied out of its directory, or be dumped without decoding.
 */

import { isSensitiveBrokerConfig } from "../../../common/config/changes/describe.ts";
import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { MetadataVersion } from "../../../common/metadata/features.ts";
import { ConfigResourceType } from "../../../common/metadata/image.ts";
import {
  decodeMetadataRecord,
  encodeMetadataRecord,
  type MetadataRecord,
} from "../../../common/metadata/record_codec.ts";
import type { ConfigRecord } from "../../../common/metadata/records.ts";
import type { KafkaRecord } from "../../../common/records/record.ts";

const HIDDEN = "[hidden]";
/** The first byte of every metadata record. */
const FRAME_VERSION = 1;
/** The state without secrets that Sluice stores as configs of brokers -1 (tiered storage), -2 (mirrors) and -3. */
const PUBLIC_STATE = /^(-1 remote\.storage\.|-2 (mirror|topic|partition|reserved)\/|-3\S* replication\.)/;

/** Returns a record whose secrets are replaced with a placeholder, or else the record itself. */
export function withoutSecrets(record: KafkaRecord): KafkaRecord {
  const { key, value } = record;
  if (key !== null || value?.[0] !== FRAME_VERSION) return record;
  try {
    const hidden = redacted(decodeMetadataRecord(value));
    if (hidden === null) return record;
    // Records with secrets have only one version, so the metadata version makes no difference.
    return { ...record, value: encodeMetadataRecord(hidden, MetadataVersion.V4_3_IV0) };
  } catch (error) {
    if (error instanceof DecodeError) return record;
    throw error;
  }
}

function redacted({ type, data }: MetadataRecord): MetadataRecord | null {
  if (type === "ConfigRecord" && isSecret(data)) return { type, data: { ...data, value: HIDDEN } };
  if (type !== "UserScramCredentialRecord") return null;
  const hidden = encodeUtf8(HIDDEN);
  return { type, data: { ...data, salt: hidden, storedKey: hidden, serverKey: hidden } };
}

function isSecret({ resourceType, resourceName, name, value }: ConfigRecord): boolean {
  return value !== null && resourceType === ConfigResourceType.BROKER && isSensitiveBrokerConfig(name) &&
    !PUBLIC_STATE.test(`${resourceName} ${name}`);
}
