/**
 * The fields `keyChecksum` and `valueChecksum`. An export has them where it shows the same data in two forms, so that
 * an import knows which form was edited. The format is `BYTES` or `BYTES-JSON`: the CRC-32C of the stored bytes and of
 * the decoded JSON, in hexadecimal. Bytes that name a schema but were not decoded have `BYTES-none`. A key or value with a type
 * header has a checksum too, because an edit must drop that header.
 */

import { type ByteWriter, encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";
import type { Span } from "../../registry/reading/span.ts";
import { JsonNormalizer } from "./normalized_json.ts";

/** Larger JSON gets no checksum, because parsing it would block the broker's thread. */
const MAX_JSON_BYTES = 65_536;

const UNDECODED = "-none";

/** Saves a buffer for each record. Only bounded JSON may use it, because its buffer never shrinks. */
const shared = new JsonNormalizer();

/** Returns null for JSON that is nested too deeply. */
function jsonCrcOf(json: Uint8Array): number | null {
  try {
    const { buffer, position } = (json.length <= MAX_JSON_BYTES ? shared : new JsonNormalizer()).normalize(
      json,
    );
    return crc32c(buffer, 0, position);
  } catch (error) {
    if (error instanceof RangeError) return null;
    throw error;
  }
}

/** Writes the digits of `crc.toString(16)`, which would take longer than computing the checksum. */
function writeHex(output: ByteWriter, crc: number): void {
  const start = output.reserve(8 - (Math.clz32(crc | 1) >> 2));
  const { buffer } = output;
  for (let at = output.position - 1, rest = crc | 0; at >= start; at--, rest >>>= 4) {
    buffer[at] = (rest & 15) + ((rest & 15) < 10 ? 0x30 : 0x57);
  }
}

/**
 * Writes the checksum of stored bytes, and of the `json` that they were decoded to. `json` is null for bytes that name a
 * schema but were not decoded, and undefined for bytes without a schema.
 */
export function writeChecksum(output: ByteWriter, stored: Span, json: Uint8Array | null | undefined): void {
  writeHex(output, crc32c(stored.bytes, stored.from, stored.to));
  if (json === null) output.writeUtf8(UNDECODED);
  const ofJson = json && json.length <= MAX_JSON_BYTES ? jsonCrcOf(json) : null;
  if (ofJson === null) return;
  output.writeUtf8("-");
  writeHex(output, ofJson);
}

export const isUndecoded = (checksum: string | undefined) => checksum?.endsWith(UNDECODED) === true;

export function hasEditedBytes(checksum: string, bytes: Uint8Array | null): boolean {
  return bytes === null || checksum.split("-", 1)[0] !== crc32c(bytes).toString(16);
}

export const coversJson = (checksum: string | undefined) =>
  checksum?.includes("-") === true && !isUndecoded(checksum);

/** Returns false if the checksum does not cover the JSON. */
export function hasEditedJson(checksum: string | undefined, json: string): boolean {
  return coversJson(checksum) && checksum!.split("-", 2)[1] !== jsonCrcOf(encodeUtf8(json))?.toString(16);
}
