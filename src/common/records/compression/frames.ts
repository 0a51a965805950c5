/**
 * Shared code for reading LZ4 and Zstandard frames. In both formats, a frame begins with a magic number, and some
 * frames are skippable.
 */

import { corrupt } from "./output.ts";
import { uint32At } from "./little_endian.ts";

/**
 * The upper 28 bits of the magic number of a skippable frame (0x184d2a50 to 0x184d2a5f). Readers ignore such frames.
 */
const SKIPPABLE_MAGIC = 0x184d2a5;

/**
 * Throws DecompressError unless `length` bytes are available at `at`. `what` names the part of the format that these
 * bytes hold.
 */
export function need(codec: string, bytes: Uint8Array, at: number, length: number, what: string): void {
  if (length > bytes.length - at) throw corrupt(codec, `${what} is truncated`);
}

/**
 * Returns the position of the next frame that starts with `magic`, searching from `from`. Returns the end of `bytes` if
 * only skippable frames follow. Throws DecompressError for a truncated frame or an unknown magic number.
 */
export function findFrame(codec: string, bytes: Uint8Array, from: number, magic: number): number {
  let at = from;
  do {
    need(codec, bytes, at, 8, "a frame");
    const found = uint32At(bytes, at);
    if (found === magic) break;
    if (found >>> 4 !== SKIPPABLE_MAGIC) {
      throw corrupt(codec, `invalid frame magic 0x${found.toString(16)}`);
    }
    const length = uint32At(bytes, at + 4);
    need(codec, bytes, at + 8, length, "a skippable frame");
    at += 8 + length;
  } while (at < bytes.length);
  return at;
}

/** What the headers of a compressed payload tell, without decompressing it. */
export interface Framing {
  /** An estimate of the decompressed size. It only decides where the payload is decompressed. */
  readonly expectedBytes: number;
  /** False if Java or librdkafka consumers cannot read this variant of the format. */
  readonly isPortable: boolean;
}
