/** Shared code for LZ4 and Zstandard frames: both begin with a magic, and some frames must be skipped. */

import { corrupt } from "./errors.ts";
import { uint32At } from "./little_endian.ts";

/** Sixteen magics, 0x184d2a50 to 0x184d2a5f, begin a frame that readers skip. */
const SKIPPABLE_MAGIC = 0x184d2a5;

/**
 * Throws DecompressError unless `length` bytes are available at `at`. `what` names the part of the format that these
 * bytes hold.
 */
export function need(codec: string, bytes: Uint8Array, at: number, length: number, what: string): void {
  if (length > bytes.length - at) throw corrupt(codec, `${what} is truncated`);
}

/**
 * The position of the first frame with `magic` at or after `from`; the end of `bytes` when only skippable frames
 * follow. Throws DecompressError for anything else.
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
