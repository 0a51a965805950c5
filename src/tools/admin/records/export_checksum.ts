/**
 * The fields `keyChecksum` and `valueChecksum`. An export has them where it shows the same data in two forms, so that
 * an import knows which form was edited. The format is `BYTES` or `BYTES-JSON`: the CRC-32C of the stored bytes and of
 * the decoded JSON, in hexadecimal. Bytes that name a schema but were not decoded have `BYTES-none`. A key or value with a type
 * header has a checksum too, because an edit must drop that header.
 */

import { decodeUtf8, encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import type { RecordPart } from "../../../common/schemas/wire_format.ts";
import { normalizedJson } from "./same_json.ts";

/** Larger JSON gets no checksum, because parsing it would block the broker's thread. */
const MAX_JSON_BYTES = 65_536;

const UNDECODED = "-none";

const checksumOf = (bytes: Uint8Array) => crc32c(bytes).toString(16);

/** Returns null for JSON that is nested too deeply. */
function jsonChecksumOf(json: string): string | null {
  try {
    return checksumOf(encodeUtf8(normalizedJson(json)));
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Returns the field for stored bytes, and for the JSON that they were decoded to. */
export function checksumField(part: RecordPart, bytes: Uint8Array, json?: Uint8Array | null): object {
  const ofJson = json && json.length <= MAX_JSON_BYTES && jsonChecksumOf(decodeUtf8(json, 0, json.length));
  return { [`${part}Checksum`]: ofJson ? `${checksumOf(bytes)}-${ofJson}` : checksumOf(bytes) };
}

/** Returns the field for stored bytes that name a schema, but were not decoded. */
export function undecodedChecksumField(part: RecordPart, bytes: Uint8Array): object {
  return { [`${part}Checksum`]: checksumOf(bytes) + UNDECODED };
}

export const isUndecoded = (checksum: string | undefined) => checksum?.endsWith(UNDECODED) === true;

export function hasEditedBytes(checksum: string, bytes: Uint8Array | null): boolean {
  return bytes === null || checksum.split("-", 1)[0] !== checksumOf(bytes);
}

export const coversJson = (checksum: string | undefined) =>
  checksum?.includes("-") === true && !isUndecoded(checksum);

/** Returns false if the checksum does not cover the JSON. */
export function hasEditedJson(checksum: string | undefined, json: string): boolean {
  return coversJson(checksum) && checksum!.split("-", 2)[1] !== jsonChecksumOf(json);
}
