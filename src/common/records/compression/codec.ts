/** One pair of functions, compress and decompress, for all compression types of record batches (KIP-110 for zstd). */

import { assert } from "../../core/assert.ts";
import { bomb, DecompressError, Output } from "./output.ts";
import { lz4Compress, lz4Decompress, lz4Framing, lz4Steps } from "./lz/lz4_frame.ts";
import { snappyCompress, snappyDecompress, snappyFraming, snappySteps } from "./lz/snappy.ts";
import { zstdCompress, zstdDecompress, zstdFraming } from "./zstd.ts";
import { gzipCompress, gzipDecompress, gzipFraming } from "./gzip.ts";
import { finish } from "../../core/work/steps.ts";

export { DecompressError };

/** Kafka's names of the compression types. The array index is the type's id in a batch's attributes. */
export const compressionNames = ["none", "gzip", "snappy", "lz4", "zstd"] as const;
export type CompressionName = (typeof compressionNames)[number];

/** Returns the numeric id that the attributes field of a record batch uses for a compression type. */
export function compressionId(name: CompressionName): number {
  return compressionNames.indexOf(name);
}

/** The name of a compression type; undefined for ids that do not exist. */
export function compressionName(id: number): CompressionName | undefined {
  return compressionNames[id];
}

/**
 * The minimum, maximum and default compression levels (KIP-390), for configs such as `compression.gzip.level`.
 * - gzip: the default lets zlib choose the level.
 * - LZ4: the level is validated but has no effect. Sluice always uses fast compression, like Kafka's default level.
 */
export const compressionLevels = {
  gzip: { min: 1, max: 9, default: -1 },
  lz4: { min: 1, max: 17, default: 9 },
  zstd: { min: -131072, max: 22, default: 3 },
} as const;

/**
 * Decompresses `bytes`. Returns a view of `bytes` for the codec "none", and a new buffer for other codecs. Throws
 * {@link DecompressError} if the input is malformed or the output exceeds `maxOutputBytes`. The limit is enforced
 * during decompression, not afterwards.
 */
export function decompress(codec: CompressionName, bytes: Uint8Array, maxOutputBytes: number): Uint8Array {
  switch (codec) {
    case "none":
      if (bytes.length > maxOutputBytes) throw bomb(codec, maxOutputBytes);
      return bytes;
    case "gzip":
      return gzipDecompress(bytes, maxOutputBytes);
    case "zstd":
      return zstdDecompress(bytes, maxOutputBytes);
    case "snappy":
      return snappyDecompress(bytes, maxOutputBytes);
    case "lz4":
      return lz4Decompress(bytes, maxOutputBytes);
  }
}

/** Whether `error` means that the decompressed output exceeded its size limit. */
export function isTooLarge(error: unknown): boolean {
  return error instanceof DecompressError && error.reason === "bomb";
}

/**
 * The maximum uncompressed size that is compressed or decompressed in one iteration of the event loop. This takes a few
 * milliseconds.
 */
export const AT_ONCE_BYTES = 4 * 1024 * 1024;

/** For each slow codec: up to which level it compresses how many KiB of JSON in about 5 ms. */
const AT_ONCE_KIB = {
  gzip: [[3, 512], [6, 128], [9, 64]],
  zstd: [[4, 512], [9, 128], [12, 32], [15, 8], [22, 4]],
} as const;
const ZLIB_DEFAULT_LEVEL = 6;

/** The largest input that {@link compress} may be given on a thread that serves clients. */
export function compressAtOnceBytes(codec: CompressionName, level: number | undefined): number {
  if (codec !== "gzip" && codec !== "zstd") return AT_ONCE_BYTES;
  const checked = checkedLevel(codec, level);
  const used = codec === "gzip" && checked < 0 ? ZLIB_DEFAULT_LEVEL : checked;
  return AT_ONCE_KIB[codec].find(([upTo]) => used <= upTo)![1] * 1024;
}

/** The buffer of borrowed outputs. Writing to new memory costs more than LZ4 and snappy do. */
let scratch: Uint8Array<ArrayBuffer> | undefined;

const FRAMINGS = { gzip: gzipFraming, snappy: snappyFraming, lz4: lz4Framing, zstd: zstdFraming };

/** Whether both Java and librdkafka consumers can read `bytes`, which have been decompressed to `recordsBytes`. */
export function isPortable(codec: CompressionName, bytes: Uint8Array, recordsBytes: number): boolean {
  return codec === "none" || FRAMINGS[codec](bytes, recordsBytes).isPortable;
}

/**
 * Like {@link decompress}, but returns null if the output is too large for one iteration of the event loop. The headers
 * usually tell that before any work is done.
 */
export function decompressAtOnce(
  codec: CompressionName,
  bytes: Uint8Array,
  { maxOutputBytes, atOnceBytes = AT_ONCE_BYTES, isBorrowed = false }: {
    readonly maxOutputBytes: number;
    readonly atOnceBytes?: number;
    /** Whether the caller is done with the output before the next call, so that its buffer may be reused. */
    readonly isBorrowed?: boolean;
  },
): Uint8Array | null {
  if (codec === "none" || maxOutputBytes <= atOnceBytes) return decompress(codec, bytes, maxOutputBytes);
  if (FRAMINGS[codec](bytes, undefined).expectedBytes > atOnceBytes) return null;
  try {
    if (!isBorrowed || codec === "gzip" || codec === "zstd") return decompress(codec, bytes, atOnceBytes);
    const output = new Output(codec, atOnceBytes, scratch ??= new Uint8Array(AT_ONCE_BYTES));
    finish((codec === "lz4" ? lz4Steps : snappySteps)(bytes, output));
    return output.buffer.subarray(0, output.length);
  } catch (error) {
    if (isTooLarge(error)) return null;
    throw error;
  }
}

/**
 * Decompressed output up to this size, in bytes, is left to the garbage collector. Larger output is freed explicitly.
 */
const LEFT_TO_COLLECTOR_BYTES = 1024 * 1024;

/**
 * Frees the buffer of a large `output` that {@link decompress} produced from `source`. The garbage collector would keep
 * those megabytes allocated for too long. The caller must not use `output` or views of it afterwards.
 */
export function discard(output: Uint8Array, source: Uint8Array): void {
  const { buffer } = output;
  if (
    buffer === source.buffer || buffer === scratch?.buffer || buffer.byteLength <= LEFT_TO_COLLECTOR_BYTES
  ) return;
  (buffer as ArrayBuffer).transfer(0);
}

/**
 * Compresses `bytes`. Returns a view of `bytes` for the codec "none", and a new buffer for other codecs. `level`
 * defaults to Kafka's default, and is ignored for "none" and "snappy". A level outside {@link compressionLevels} is a
 * bug, because the configuration is validated earlier.
 */
export function compress(codec: CompressionName, bytes: Uint8Array, level?: number): Uint8Array {
  switch (codec) {
    case "none":
      return bytes;
    case "gzip":
      return gzipCompress(bytes, checkedLevel("gzip", level));
    case "snappy":
      return snappyCompress(bytes);
    case "lz4":
      checkedLevel("lz4", level);
      return lz4Compress(bytes);
    case "zstd":
      return zstdCompress(bytes, checkedLevel("zstd", level));
  }
}

/**
 * Returns `level` after asserting that it is in range. Returns the default from {@link compressionLevels} if `level` is
 * undefined.
 */
export function checkedLevel(codec: keyof typeof compressionLevels, level: number | undefined): number {
  const { min, max, default: byDefault } = compressionLevels[codec];
  if (level === undefined || level === byDefault) return byDefault;
  assert(level >= min && level <= max, `a ${codec} level must be ${min} to ${max}, got ${level}`);
  return level;
}
