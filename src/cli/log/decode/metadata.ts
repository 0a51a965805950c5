/** Records of `__cluster_metadata` (KIP-631): they have no key, and the value contains its type and version. */

import { ByteReader } from "../../../common/core/bytes/bytes.ts";
import { decodeMetadataRecord } from "../../../common/metadata/record_codec.ts";
import type { Decoded } from "./coordinator_record.ts";

/** Reads a record of the metadata log. Throws DecodeError. */
export function decodeMetadata(_key: Uint8Array | null, value: Uint8Array | null): Decoded {
  const { type, data } = decodeMetadataRecord(value);
  const reader = new ByteReader(value!);
  // Skips the frame version and the record type, which precede the record version.
  reader.readUvarint();
  reader.readUvarint();
  return { type, version: reader.readUvarint(), value: data };
}
