/**
 * The positions of the chunks of a compressed or encrypted segment, as recorded in a manifest of Aiven's plugin. Every
 * chunk except the last holds the same number of segment bytes. If the chunks are compressed, their stored sizes
 * differ.
 */

import { fromBase64, toBase64 } from "../../../common/core/bytes/base64.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import { zstdCompress, zstdDecompress } from "../../../common/records/compression/zstd.ts";
import type { ManifestFields } from "../catalogue/manifest_fields.ts";

/** The maximum chunk size. It is limited because a whole chunk is held in memory. */
const MAX_CHUNK_BYTES = 64 * 1024 * 1024;
/** The maximum decompressed size of the list of chunk sizes in a manifest, in bytes. */
const MAX_SIZES_BYTES = 4 * 1024 * 1024;
/**
 * The maximum ratio of a chunk's stored size to its original size. It is above 1, because incompressible or encrypted
 * data grows slightly.
 */
const MOST_OVERHEAD = 1.01;
const OVERHEAD_BYTES = 1024;

export interface ChunkIndex {
  /** The number of segment bytes per chunk. The last chunk may have fewer. */
  readonly chunkBytes: number;
  /** The size of the whole segment before compression and encryption, in bytes. */
  readonly totalBytes: number;
  /** The position of each chunk in the object, followed by the end of the object. */
  readonly positions: Float64Array;
}

export function chunkIndexOf(chunkBytes: number, totalBytes: number, sizes: readonly number[]): ChunkIndex {
  const positions = new Float64Array(sizes.length + 1);
  sizes.forEach((size, index) => positions[index + 1] = positions[index]! + size);
  return { chunkBytes, totalBytes, positions };
}

/** Returns the number of original segment bytes in the chunk with index `chunk`. */
export function contentBytesOf({ chunkBytes, totalBytes }: ChunkIndex, chunk: number): number {
  return Math.min(chunkBytes, totalBytes - chunk * chunkBytes);
}

/** Decodes and validates the chunk index of a manifest. Throws DecodeError. */
export function decodeChunkIndex(fields: ManifestFields): ChunkIndex {
  const chunkBytes = fields.number("originalChunkSize");
  const totalBytes = fields.number("originalFileSize");
  if (chunkBytes === 0 || chunkBytes > MAX_CHUNK_BYTES) {
    throw new DecodeError(
      `cannot read manifest: invalid chunk size of ${chunkBytes} bytes, expected 1 to ${MAX_CHUNK_BYTES}`,
    );
  }
  const count = Math.ceil(totalBytes / chunkBytes);
  if (count > MAX_SIZES_BYTES) throw new DecodeError(`cannot read manifest: invalid chunk count ${count}`);
  const isVariable = fields.value("type") === "variable";
  const sizes = isVariable ? decodeSizes(String(fields.value("transformedChunks")), count) : Array.from(
    { length: count },
    (_, chunk) => fields.number(chunk < count - 1 ? "transformedChunkSize" : "finalTransformedChunkSize"),
  );
  const limit = chunkBytes * MOST_OVERHEAD + OVERHEAD_BYTES;
  if (sizes.some((size) => size < 0 || size > limit)) {
    throw new DecodeError("cannot read manifest: the chunk sizes do not match the segment");
  }
  return chunkIndexOf(chunkBytes, totalBytes, sizes);
}

/** Encodes the index for a manifest. Its type is `variable` when the chunks are compressed. */
export function encodeChunkIndex(index: ChunkIndex, isCompressed: boolean): object {
  const sizes = Array.from(index.positions.subarray(1), (end, chunk) => end - index.positions[chunk]!);
  const original = { originalChunkSize: index.chunkBytes, originalFileSize: index.totalBytes };
  if (isCompressed) return { type: "variable", ...original, transformedChunks: encodeSizes(sizes) };
  const last = sizes.at(-1) ?? 0;
  const overhead = last - contentBytesOf(index, sizes.length - 1);
  return {
    type: "fixed",
    ...original,
    transformedChunkSize: index.chunkBytes + overhead,
    finalTransformedChunkSize: last,
  };
}

/**
 * Encodes the chunk sizes for a manifest, then applies zstd and Base64. The fields are:
 * - The number of sizes (int32).
 * - The base (int32): the smallest size, ignoring the last chunk.
 * - The number of bytes in each difference (int8).
 * - For each chunk except the last, the difference between its size and the base.
 * - The size of the last chunk (int32).
 *
 * If there is only one chunk, only the first and the last field are written.
 */
function encodeSizes(sizes: readonly number[]): string {
  const last = sizes.at(-1) ?? 0;
  const others = sizes.slice(0, -1);
  if (others.length === 0) return compressed(int32s(sizes.length, ...sizes));
  const base = others.reduce((least, size) => Math.min(least, size));
  const width = others.reduce((most, size) => Math.max(most, widthOf(size - base)), 1);
  const differences = others.flatMap((size) => [...int32s(size - base).subarray(4 - width)]);
  return compressed([...int32s(sizes.length, base), width, ...differences, ...int32s(last)]);
}

function compressed(bytes: ArrayLike<number>): string {
  return toBase64(zstdCompress(Uint8Array.from(bytes), 3));
}

/** Encodes `values` as big-endian 32-bit integers. */
function int32s(...values: readonly number[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(4 * values.length));
  values.forEach((value, index) => view.setInt32(4 * index, value));
  return new Uint8Array(view.buffer);
}

function widthOf(value: number): number {
  return value <= 0xff ? 1 : value <= 0xffff ? 2 : value <= 0xffffff ? 3 : 4;
}

/** Decodes the chunk sizes of a manifest. Throws DecodeError unless there are exactly `count` sizes. */
function decodeSizes(text: string, count: number): number[] {
  const compressed = fromBase64(text);
  if (compressed === null) throw new DecodeError("cannot read manifest: the chunk sizes are not Base64");
  try {
    const bytes = zstdDecompress(compressed, MAX_SIZES_BYTES);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    if (view.getInt32(0) !== count) {
      throw new DecodeError(`the list of chunk sizes has ${view.getInt32(0)} chunks, expected ${count}`);
    }
    if (count <= 1) return count === 1 ? [view.getInt32(4)] : [];
    const base = view.getInt32(4);
    const width = view.getInt8(8);
    const sizes: number[] = [];
    for (let at = 9; sizes.length < count - 1; at += width) {
      let difference = 0;
      for (let byte = 0; byte < width; byte++) difference = difference * 256 + view.getUint8(at + byte);
      sizes.push(base + difference);
    }
    return [...sizes, view.getInt32(bytes.length - 4)];
  } catch (error) {
    throw new DecodeError(`cannot read manifest: invalid chunk sizes: ${messageOf(error)}`);
  }
}
