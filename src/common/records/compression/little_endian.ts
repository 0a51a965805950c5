/**
 * Reads and writes little-endian integers for the LZ4 and Zstandard formats. The rest of Kafka's protocol is
 * big-endian.
 */

/** Reads the little-endian uint32 at `at`. The caller must check the bounds. */
export function uint32At(bytes: Uint8Array, at: number): number {
  return (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
}

/**
 * Reads the little-endian uint64 at `at`. The result is inexact beyond 2^53-1, which is good enough for comparing it
 * with a limit.
 */
export function uint64At(bytes: Uint8Array, at: number): number {
  return uint32At(bytes, at) + uint32At(bytes, at + 4) * 4294967296;
}

/** Writes the low 32 bits of `value` at `at`. */
export function setUint32At(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value;
  bytes[at + 1] = value >>> 8;
  bytes[at + 2] = value >>> 16;
  bytes[at + 3] = value >>> 24;
}
