/** How the chunks of a segment are encoded: compressed with zstd, encrypted, or both. Compression comes first. */

import { DecodeError } from "../../../common/core/errors.ts";
import type { Loop } from "../../../common/core/work/runner.ts";
import { compressInSlices, decompressInSlices } from "../../../common/records/compression/in_slices.ts";
import { DecompressError } from "../../../common/records/compression/codec.ts";
import { type ObjectContent, StoreError } from "../store/object_store.ts";
import { type ChunkIndex, chunkIndexOf, contentBytesOf } from "./chunk_index.ts";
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

export interface ChunkedContentOptions extends ChunkFormat {
  readonly chunkBytes: number;
  readonly loop: Loop;
  readonly randomBytes: (length: number) => Uint8Array;
}

/**
 * The content of a segment's upload, as a series of compressed or encrypted chunks.
 *
 * Remote storage needs the object's size before the upload starts, but a compressed segment is too large to keep in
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
