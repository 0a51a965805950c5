/**
 * A store whose segments may be compressed and encrypted, in the format of Aiven's open-source plugin for Kafka. This
 * is hidden from the rest of the broker: byte ranges, sizes and manifests all refer to the original, plain segment.
 *
 * If encryption is enabled, cluster backups are encrypted too. Listings still show the stored sizes.
 */

import { concatenate } from "../../../common/core/bytes/bytes.ts";
import { BoundedMap } from "../../../common/core/collections/bounded_map.ts";
import { DecodeError } from "../../../common/core/errors.ts";
import { lazily } from "../../../common/core/work/lazily.ts";
import { type Loop, runSteps } from "../../../common/core/work/runner.ts";
import type { PlainSteps } from "../../../common/core/work/steps.ts";
import { BatchView, LOG_OVERHEAD_BYTES } from "../../../common/records/batch.ts";
import { BACKUP } from "../backup/backup_keys.ts";
import { INDEXES, LOG, MANIFEST } from "../catalogue/object_keys.ts";
import {
  contentOf,
  CorruptObjectError,
  getIfPresent,
  type ObjectContent,
  type ObjectRange,
  type ObjectStore,
  StoreError,
} from "../store/object_store.ts";
import { StoreLayer } from "../store/store_layer.ts";
import { ChunkedContent, type ChunkFormat, type ChunkIndex, contentBytesOf, decodeChunk } from "./chunks.ts";
import {
  encodedManifest,
  encodingCopyIn,
  plainManifest,
  type SegmentEncoding,
  withEncodingCopy,
} from "./encoded_manifest.ts";
import type { KeyRing } from "./key_ring.ts";
import { openObject, sealObject } from "./sealed_object.ts";
import { KEY_BYTES, NONCE_BYTES, seal, type SegmentCipher, unseal } from "./segment_cipher.ts";

/** The compression and encryption settings for newly stored segments. */
export interface SegmentFormat {
  readonly chunkBytes: number;
  /**
   * When to compress a segment. `unless-batches-are` compresses it only if its first batch is not already compressed.
   */
  readonly compression: "never" | "always" | "unless-batches-are";
  /** The id of the key pair that encrypts the data keys; null disables encryption. */
  readonly keyPairId: string | null;
}

export interface EncodedStoreParts {
  readonly loop: Loop;
  readonly randomBytes: (length: number) => Uint8Array;
  readonly keys: KeyRing;
  readonly format: SegmentFormat;
}

/** The number of recently read chunks that are cached. They help a reader whose next read starts in the same chunk. */
const KEPT_CHUNKS = 4;
const COPY_BYTES = 512 * 1024;

interface KnownSegment extends SegmentEncoding {
  /**
   * Returns the segment's cipher. It is created on first use, because decrypting the data key takes a millisecond.
   * Throws DecodeError.
   */
  readonly cipher: () => SegmentCipher | null;
}

interface Written extends ChunkFormat {
  readonly chunks: ChunkIndex;
  readonly encryption: SegmentEncoding["encryption"];
}

export class EncodedStore extends StoreLayer {
  readonly #parts: EncodedStoreParts;
  /**
   * The encoding of each known compressed or encrypted segment, by object key without its suffix. An entry is added
   * when the segment's manifest is read, which always happens before its other objects are read.
   */
  readonly #encoded = new Map<string, KnownSegment>();
  /** The segments that are being stored. */
  readonly #uploading = new Map<string, Written>();
  readonly #chunks = new BoundedMap<string, Promise<Uint8Array>>(KEPT_CHUNKS);

  constructor(store: ObjectStore, parts: EncodedStoreParts) {
    super(store);
    this.#parts = parts;
  }

  override async get(key: string, range?: ObjectRange, into?: Uint8Array): Promise<Uint8Array> {
    if (key.endsWith(MANIFEST)) return await this.#manifest(key, range);
    try {
      if (key.startsWith(BACKUP)) return await openObject(key, await this.below.get(key), this.#parts);
      const encoding = this.#encoded.get(segmentOf(key));
      if (encoding === undefined) return await this.below.get(key, range, into);
      if (key.endsWith(INDEXES)) return await this.#indexes(key, encoding, range);
      const { position, byteLength } = range ?? { position: 0, byteLength: encoding.chunks.totalBytes };
      return await this.#records(key, encoding, position, into ?? new Uint8Array(byteLength));
    } catch (error) {
      throw unreadable(key, error);
    }
  }

  /**
   * Reads a segment's manifest, and caches the segment's compression and encryption settings. Returns the manifest that
   * the segment would have without compression and encryption. `range` is a byte range of the stored manifest.
   */
  async #manifest(key: string, range?: ObjectRange): Promise<Uint8Array> {
    const { plain, encoding } = plainManifest(await this.below.get(key, range));
    if (encoding === null) return plain;
    const { encryption } = encoding;
    try {
      // Fails early if the key pair for decryption is not configured. Without this check, the broker would treat the
      // segment as missing instead of reporting the real error.
      if (encryption !== null) this.#parts.keys.check(encryption.dataKey);
    } catch (error) {
      throw unreadable(key, error);
    }
    this.#rememberEncoding(segmentOf(key), encoding);
    return plain;
  }

  override async openWithoutManifest(key: string): Promise<number | null> {
    const indexes = await getIfPresent(this.below, key + INDEXES);
    try {
      const encoding = indexes && encodingCopyIn(indexes);
      if (encoding !== null) this.#rememberEncoding(key, encoding);
    } catch (error) {
      throw error instanceof DecodeError ? new CorruptObjectError(key + INDEXES, error.message) : error;
    }
    return this.#encoded.get(key)?.chunks.totalBytes ?? null;
  }

  #rememberEncoding(segment: string, encoding: SegmentEncoding): void {
    const { encryption } = encoding;
    const cipher = lazily(() =>
      encryption && { dataKey: this.#parts.keys.unwrap(encryption.dataKey), aad: encryption.aad }
    );
    this.#encoded.set(segment, { ...encoding, cipher });
  }

  async #indexes(key: string, encoding: KnownSegment, range?: ObjectRange): Promise<Uint8Array> {
    if (encoding.encryption === null) return await this.below.get(key, range);
    const end = range === undefined ? Infinity : range.position + range.byteLength;
    const wanted = encoding.indexes.filter(({ plain }) =>
      plain.byteLength > 0 && plain.position >= (range?.position ?? 0) &&
      plain.position + plain.byteLength <= end
    );
    const cipher = encoding.cipher()!;
    const parts = await Promise.all(
      wanted.map(async ({ stored }) =>
        decoded(key, unseal(cipher, await this.below.get(key, stored), this.#parts.loop))
      ),
    );
    return concatenate(parts);
  }

  /** Fills `target` with the segment's bytes from `position` on. */
  async #records(
    key: string,
    encoding: KnownSegment,
    position: number,
    target: Uint8Array,
  ): Promise<Uint8Array> {
    const { chunkBytes, totalBytes } = encoding.chunks;
    const end = position + target.length;
    if (end > totalBytes) {
      throw new StoreError(`cannot read ${key} up to byte ${end}: it has only ${totalBytes} bytes`);
    }
    for (let done = 0; done < target.length;) {
      const chunk = Math.floor((position + done) / chunkBytes);
      const content = await this.#chunk(key, encoding, chunk);
      const start = position + done - chunk * chunkBytes;
      const part = content.subarray(start, start + target.length - done);
      const work = { loop: this.#parts.loop, what: "tier: copy", hasShortTurns: true };
      await runSteps(copied(part, target.subarray(done)), work);
      done += part.length;
    }
    return target;
  }

  /**
   * Returns a decoded chunk. Recent chunks are cached, because a reader's next read often continues in the same chunk.
   */
  async #chunk(key: string, encoding: KnownSegment, chunk: number): Promise<Uint8Array> {
    const name = `${key} ${chunk}`;
    const reading = this.#chunks.use(name, () => this.#readChunk(key, encoding, chunk));
    try {
      return await reading;
    } catch (error) {
      this.#chunks.delete(name);
      throw error;
    }
  }

  async #readChunk(key: string, encoding: KnownSegment, chunk: number): Promise<Uint8Array> {
    const { chunks, isCompressed, cipher } = encoding;
    const position = chunks.positions[chunk]!;
    const end = chunks.positions[chunk + 1]!;
    const stored = await this.below.get(key, { position, byteLength: end - position });
    const options = { loop: this.#parts.loop, contentBytes: contentBytesOf(chunks, chunk) };
    return await decoded(key, decodeChunk(stored, { isCompressed, cipher: cipher() }, options));
  }

  override async put(key: string, content: ObjectContent): Promise<string | void> {
    try {
      return await this.#put(key, content);
    } catch (error) {
      // Forgets the failed upload. A retry uses a new segment id, so this entry would otherwise stay in memory forever.
      this.#uploading.delete(segmentOf(key));
      throw unreadable(key, error);
    }
  }

  async #put(key: string, content: ObjectContent): Promise<string | void> {
    const segment = segmentOf(key);
    if (key.endsWith(LOG)) return await this.below.put(key, await this.#encode(segment, content));
    // When the indexes or the manifest of an existing segment are rebuilt, reuses that segment's encoding.
    const known = this.#encoded.get(segment);
    const written = this.#uploading.get(segment) ?? (known && { ...known, cipher: known.cipher() });
    const { keyPairId } = this.#parts.format;
    const isSealed = key.startsWith(BACKUP) && keyPairId !== null;
    if (written === undefined && !isSealed) return await this.below.put(key, content);
    const bytes = new Uint8Array(content.byteLength);
    await content.read(bytes, 0);
    if (written === undefined) {
      const sealed = await sealObject(key, bytes, { ...this.#parts, keyPairId: keyPairId! });
      return await this.below.put(key, contentOf(sealed));
    }
    if (key.endsWith(INDEXES)) {
      const sealed = written.cipher === null
        ? bytes
        : await this.#sealed(written.cipher, bytes, content.parts);
      return await this.below.put(
        key,
        contentOf(bytes.length === 0 ? bytes : withEncodingCopy(sealed, written)),
      );
    }
    const manifest = encodedManifest(bytes, written);
    await this.below.put(key, contentOf(manifest));
    this.#uploading.delete(segment);
    this.#rememberEncoding(segment, plainManifest(manifest).encoding!);
  }

  /** Compresses and encrypts a segment's records as configured, and returns the content to upload. */
  async #encode(segment: string, content: ObjectContent): Promise<ObjectContent> {
    const { format: { compression, keyPairId, chunkBytes }, keys, randomBytes, loop } = this.#parts;
    const isCompressed = compression === "always" ||
      compression === "unless-batches-are" && !await isFirstBatchCompressed(content);
    if (!isCompressed && keyPairId === null) return content;
    const cipher = keyPairId === null
      ? null
      : { dataKey: randomBytes(KEY_BYTES), aad: randomBytes(KEY_BYTES) };
    const format = { isCompressed, cipher };
    const chunked = await ChunkedContent.of(content, { ...format, chunkBytes, randomBytes, loop });
    const encryption = cipher && { dataKey: keys.wrap(keyPairId!, cipher.dataKey), aad: cipher.aad };
    this.#uploading.set(segment, { ...format, encryption, chunks: chunked.index });
    return chunked;
  }

  /** Encrypts each part separately, because the parts are read separately. */
  async #sealed(
    cipher: SegmentCipher,
    bytes: Uint8Array,
    lengths: readonly number[] = [bytes.length],
  ): Promise<Uint8Array> {
    const { loop, randomBytes } = this.#parts;
    const sealed: Uint8Array[] = [];
    let position = 0;
    for (const length of lengths) {
      const part = bytes.subarray(position, position += length);
      if (length > 0) sealed.push(await seal(cipher, randomBytes(NONCE_BYTES), part, loop));
    }
    return concatenate(sealed);
  }

  override async remove(...keys: string[]): Promise<void> {
    for (const key of keys) this.#uploading.delete(segmentOf(key));
    await this.below.remove(...keys);
    for (const key of keys) if (key.endsWith(MANIFEST)) this.#encoded.delete(segmentOf(key));
  }

  override async removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number> {
    const removed = await this.below.removeFolder(prefix, isOwn);
    for (const segment of this.#encoded.keys()) if (segment.startsWith(prefix)) this.#encoded.delete(segment);
    return removed;
  }
}

function* copied(bytes: Uint8Array, target: Uint8Array): PlainSteps<void> {
  for (let at = 0; at < bytes.length; at += COPY_BYTES) {
    target.set(bytes.subarray(at, at + COPY_BYTES), at);
    yield;
  }
}

/** Converts a DecodeError into a StoreError that names the object. Returns other errors unchanged. */
function unreadable(key: string, error: unknown): unknown {
  return error instanceof DecodeError ? new StoreError(`cannot read ${key}: ${error.message}`) : error;
}

/** The data key is known at this point, so bytes that cannot be decoded are corrupt. Readers then use another copy. */
function decoded(key: string, decoding: Promise<Uint8Array>): Promise<Uint8Array> {
  return decoding.catch((error) => {
    throw error instanceof DecodeError ? new CorruptObjectError(key, error.message) : error;
  });
}

/** Removes the suffix from an object key. The result is the same for all objects of one segment. */
function segmentOf(key: string): string {
  return key.slice(0, key.lastIndexOf("."));
}

async function isFirstBatchCompressed(content: ObjectContent): Promise<boolean> {
  if (content.byteLength < LOG_OVERHEAD_BYTES) return false;
  const head = new Uint8Array(Math.min(content.byteLength, 64));
  await content.read(head, 0);
  return new BatchView(head).compressionId !== 0;
}
