/**
 * The checksum of Sluice's own small text files: a last line that reads like a comment, so that earlier releases skip
 * it. A file without that line is from an earlier release, and is taken as it is.
 */

import { encodeUtf8 } from "../../../common/core/bytes/bytes.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { crc32c } from "../../../common/records/checksums/crc32c.ts";

const LABEL = "#crc32c ";

/** The CRC-32C of a text, as an unsigned number. */
export function checksumOf(text: string): number {
  return crc32c(encodeUtf8(text)) >>> 0;
}

/** Throws {@link DecodeError} unless `saved` is the checksum of `text`. */
export function expectChecksum(text: string, saved: number): void {
  const found = checksumOf(text);
  if (found !== saved) throw new DecodeError(`its checksum is ${found}, expected ${saved}`);
}

/** Encodes lines, each of which ends with a line break, and their checksum. */
export function encodeChecked(lines: string): Uint8Array {
  return encodeUtf8(`${lines}${LABEL}${checksumOf(lines)}\n`);
}

/** Returns the lines before the checksum. Throws {@link DecodeError} if they do not match it. */
export function decodeChecked(bytes: Uint8Array): string {
  const text = new TextDecoder().decode(bytes);
  const at = text.lastIndexOf(LABEL);
  if (at < 0) return text;
  expectChecksum(text.slice(0, at), Number(text.slice(at + LABEL.length)));
  return text.slice(0, at);
}

/** Whether a file has a checksum, and so was written by this release. */
export function isChecked(bytes: Uint8Array): boolean {
  return new TextDecoder().decode(bytes).includes(LABEL);
}

/** Like {@link decodeChecked}, but returns "" for a missing (null) or corrupt file. */
export function checkedOrEmpty(bytes: Uint8Array | null): string {
  try {
    return bytes === null ? "" : decodeChecked(bytes);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return "";
  }
}
