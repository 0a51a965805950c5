/**
 * The fields `keyChecksum` and `valueChecksum`. An export has them where it shows the same data in two forms, so that
 * an import knows which form was edited. The format is `BYTES` or `BYTES-JSON`: the CRC-32C of the stored bytes and of
 * the decoded JSON, in hexadecimal. Bytes that name a schema but were not decoded have `BYTES-none`. A key or value with a type
 * header has a checksum too, because an edit must drop that header.
 */

import { encodeUtf8 } from "../../../common/core/bytes/utf8.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import { JsonNormalizer } from "./normalized_json.ts";

/** Larger JSON gets no checksum, because parsing it would block the broker's thread. */
const MAX_JSON_BYTES = 65_536;

const UNDECODED = "-none";

/** Saves a buffer for each record. Only bounded JSON may use it, because its buffer never shrinks. */
const shared = new JsonNormalizer();

/** The digits of each byte. `toString` would take longer than computing the checksum. */
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, "0"));

function crcOf(bytes: Uint8Array, length = bytes.length): string {
  const crc = crc32c(bytes, 0, length);
  const digits = HEX[crc >>> 24]! + HEX[(crc >>> 16) & 255] + HEX[(crc >>> 8) & 255] + HEX[crc & 255];
  return crc >>> 28 === 0 ? digits.replace(/^0+(?=.)/, "") : digits;
}

/** Returns null for JSON that is nested too deeply. */
function jsonChecksumOf(json: Uint8Array): string | null {
  try {
    const { buffer, position } = (json.length <= MAX_JSON_BYTES ? shared : new JsonNormalizer()).normalize(
      json,
    );
    return crcOf(buffer, position);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Returns the checksum of stored bytes, and of the JSON that they were decoded to. */
export function checksumOf(bytes: Uint8Array, json?: Uint8Array | null): string {
  const ofJson = json && json.length <= MAX_JSON_BYTES && jsonChecksumOf(json);
  return ofJson ? `${crcOf(bytes)}-${ofJson}` : crcOf(bytes);
}

/** Returns the checksum of stored bytes that name a schema, but were not decoded. */
export const undecodedChecksumOf = (bytes: Uint8Array) => crcOf(bytes) + UNDECODED;

export const isUndecoded = (checksum: string | undefined) => checksum?.endsWith(UNDECODED) === true;

export function hasEditedBytes(checksum: string, bytes: Uint8Array | null): boolean {
  return bytes === null || checksum.split("-", 1)[0] !== crcOf(bytes);
}

export const coversJson = (checksum: string | undefined) =>
  checksum?.includes("-") === true && !isUndecoded(checksum);

/** Returns false if the checksum does not cover the JSON. */
export function hasEditedJson(checksum: string | undefined, json: string): boolean {
  return coversJson(checksum) && checksum!.split("-", 2)[1] !== jsonChecksumOf(encodeUtf8(json));
}
