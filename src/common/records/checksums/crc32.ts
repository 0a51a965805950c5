/**
 * CRC32 as in gzip: the checksum of old-format messages (magic 0 and 1), and the key hash of librdkafka's partitioner.
 */

const POLYNOMIAL = 0xedb88320;

const table = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ POLYNOMIAL : crc >>> 1;
  return crc;
});

/** Extends the CRC32 `crc` with `bytes` from `from` to `to`; the result is unsigned. */
export function extendCrc32(crc: number, bytes: Uint8Array, from: number, to: number): number {
  let rest = ~crc;
  for (let at = from; at < to; at++) rest = (rest >>> 8) ^ table[(rest ^ bytes[at]!) & 255]!;
  return ~rest >>> 0;
}
