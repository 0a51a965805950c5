/** How the chunks of a segment are encoded: compressed with zstd, encrypted, or both. Compression comes first. */

import { viewOf } from "../../../common/core/bytes/buffers.ts";
import { fromBase64 } from "../../../common/core/bytes/base64.ts";
import { DecodeError, messageOf } from "../../../common/core/errors.ts";
import type { Loop } from "../../../common/core/work/runner.ts";
import { DecompressError } from "../../../common/records/compression/codec.ts";
import { compressInSlices, decompressInSlices } from "../../../common/records/compression/in_slices.ts";
import { zstdCompress, zstdDecompress } from "../../../common/records/compression/zstd.ts";
import type { ManifestFields } from "../catalogue/manifest_fields.ts";
import { type ObjectContent, StoreError } from "../store/object_store.ts";
import { NONCE_BYTES, seal, SEAL_BYTES, type SegmentCipher, unseal } from "./segment_cipher.ts";

export interface ChunkFormat {
  readonly isCompressed: boolean;
  /** Null when the chunks are not encrypted. */
  readonly cipher: SegmentCipher | null;
}

/** Decodes a chunk whose content has the given length. Throws DecodeError. */
export async function decodeChunk(
  stored: Uint8Array,
  { isCompressed, cipher }: ChunkFormat,
  { loop, contentBytes }: { readonly loop: Loop; readonly contentBytes: number },
): Promise<Uint8Array> {
  const opened = cipher === null ? stored : await unseal(cipher, stored, loop);
  const work = { loop, what: "tier: decompress", maxOutputBytes: contentBytes };
  const content = isCompressed ? await decompressInSlices("zstd", opened, work).catch(corrupt) : opened;
  if (content.length === contentBytes) return content;
  throw new DecodeError(`a chunk has ${content.length} bytes, expected ${contentBytes}`);
}

function corrupt(error: unknown): never {
  if (!(error instanceof DecompressError)) throw error;
  throw new DecodeError(`a chunk cannot be decompressed: ${error.message}`);
}

interface ChunkedContentOptions extends ChunkFormat {
  readonly chunkBytes: number;
  readonly loop: Loop;
  readonly randomBytes: (length: number) => Uint8Array;
}

/**
 * The content of a segment's upload, as a series of compressed or encrypted chunks.
 *
 * Tiered storage needs the object's size before the upload starts, but a compressed segment is too large to keep in
 * memory. So the segment is compressed twice: first to measure the size, and then to produce the bytes to upload.
 */
export class ChunkedContent implements ObjectContent {
  readonly index: ChunkIndex;
  readonly #content: ObjectContent;
  readonly #options: ChunkedContentOptions;
  /** The encryption nonce of each chunk. The nonces are kept, so that encrypting a chunk again gives the same bytes. */
  readonly #nonces: Uint8Array;
  #last: { readonly chunk: number; readonly bytes: Uint8Array } | null = null;

  private constructor(
    content: ObjectContent,
    options: ChunkedContentOptions,
    made: Pick<ChunkedContent, "index">,
  ) {
    this.#content = content;
    this.#options = options;
    this.index = made.index;
    this.#nonces = options.randomBytes((made.index.positions.length - 1) * NONCE_BYTES);
  }

  static async of(content: ObjectContent, options: ChunkedContentOptions): Promise<ChunkedContent> {
    const { chunkBytes, isCompressed, cipher } = options;
    const sizes: number[] = [];
    for (let position = 0; position < content.byteLength; position += chunkBytes) {
      const length = Math.min(chunkBytes, content.byteLength - position);
      const packed = isCompressed
        ? (await packedChunk(content, { position, length }, options)).length
        : length;
      sizes.push(packed + (cipher === null ? 0 : SEAL_BYTES));
    }
    return new ChunkedContent(content, options, {
      index: chunkIndexOf(chunkBytes, content.byteLength, sizes),
    });
  }

  get byteLength(): number {
    return this.index.positions.at(-1)!;
  }

  async read(target: Uint8Array, position: number): Promise<void> {
    const { positions } = this.index;
    let chunk = positions.findLastIndex((start) => start <= position);
    for (let filled = 0; filled < target.length; chunk++) {
      const bytes = await this.#chunk(chunk);
      const part = bytes.subarray(position + filled - positions[chunk]!).subarray(0, target.length - filled);
      target.set(part, filled);
      filled += part.length;
    }
  }

  async #chunk(chunk: number): Promise<Uint8Array> {
    if (this.#last?.chunk === chunk) return this.#last.bytes;
    const { cipher, loop } = this.#options;
    const place = { position: chunk * this.index.chunkBytes, length: contentBytesOf(this.index, chunk) };
    const packed = await packedChunk(this.#content, place, this.#options);
    const nonce = this.#nonces.subarray(chunk * NONCE_BYTES, (chunk + 1) * NONCE_BYTES);
    const bytes = cipher === null ? packed : await seal(cipher, nonce, packed, loop);
    const size = this.index.positions[chunk + 1]! - this.index.positions[chunk]!;
    if (bytes.length !== size) {
      throw new StoreError(`a chunk has ${bytes.length} bytes, but had ${size} when it was first encoded`);
    }
    this.#last = { chunk, bytes };
    return bytes;
  }
}

async function packedChunk(
  content: ObjectContent,
  { position, length }: { readonly position: number; readonly length: number },
  { isCompressed, loop }: ChunkedContentOptions,
): Promise<Uint8Array> {
  const bytes = new Uint8Array(length);
  await content.read(bytes, position);
  if (!isCompressed) return bytes;
  return await compressInSlices("zstd", bytes, { loop, what: "tier: compress", level: undefined });
}

// The positions of the chunks of a compressed or encrypted segment, as recorded in a manifest of Aiven's plugin. Every
// chunk except the last holds the same number of segment bytes. If the chunks are compressed, their stored sizes
// differ.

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

function chunkIndexOf(chunkBytes: number, totalBytes: number, sizes: readonly number[]): ChunkIndex {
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
  return zstdCompress(Uint8Array.from(bytes), 3).toBase64();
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
    const view = viewOf(bytes);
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
