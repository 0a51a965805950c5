/** A store with a cache: parts of segments and of their indexes are kept on the local disk. */

import type { ReadBuffers } from "../../log/read/read_buffers.ts";
import { INDEXES, LOG } from "../catalogue/object_keys.ts";
import type { ObjectRange, ObjectStore } from "./object_store.ts";
import type { ReadCache } from "./read_cache.ts";
import { StoreLayer } from "./store_layer.ts";

/**
 * The maximum size of one range request. Larger ranges are split into parallel requests, because a bucket limits the
 * throughput of each response.
 */
const MAX_RANGE_BYTES = 2 * 1024 * 1024;

export interface CachedStoreParts {
  readonly store: ObjectStore;
  /** The local disk cache for batches; null if reading from the store is as fast as reading from the cache. */
  readonly batches: ReadCache | null;
  readonly indexes: ReadCache;
  /** The buffer pool for ranges of batches. A buffer is reused after both the cache and the caller have released it. */
  readonly buffers: ReadBuffers;
  /** Called with the number of batch bytes that were read from the store. */
  readonly onRead: (bytes: number) => void;
}

export class CachedStore extends StoreLayer {
  readonly #parts: CachedStoreParts;

  constructor(parts: CachedStoreParts) {
    super(parts.store);
    this.#parts = parts;
  }

  /**
   * Reads an object, and caches ranges of batches and indexes. The cache key is the object key and the range. Batches
   * never change; a repair may replace indexes, so their readers verify checksums.
   */
  override async get(key: string, range?: ObjectRange): Promise<Uint8Array> {
    if (key.endsWith(LOG) && range !== undefined) return await this.#batches(key, range);
    const { store, indexes } = this.#parts;
    if (!key.endsWith(INDEXES) || range === undefined) return await store.get(key, range);
    const name = nameOf(key, range);
    const known = await indexes.get(name);
    if (known !== null) return known;
    const bytes = await store.get(key, range);
    indexes.add(name, bytes);
    return bytes;
  }

  async #batches(key: string, range: ObjectRange): Promise<Uint8Array> {
    const { store, batches, buffers, onRead } = this.#parts;
    // If the read fails, this buffer is deliberately not returned to the pool, because a late response may still write
    // to it.
    const into = buffers.acquire(range.byteLength);
    const name = nameOf(key, range);
    const known = await batches?.get(name, into) ?? null;
    if (known !== null) return known;
    const isLarge = batches !== null && range.byteLength > MAX_RANGE_BYTES;
    const bytes = await (isLarge ? inParts(store, key, range, into) : store.get(key, range, into));
    if (bytes !== into) buffers.release(into);
    onRead(bytes.length);
    if (batches === null) return bytes;
    buffers.share(bytes);
    batches.add(name, bytes, () => buffers.release(bytes));
    return bytes;
  }
}

function nameOf(key: string, { position, byteLength }: ObjectRange): string {
  return `${key} ${position} ${byteLength}`;
}

async function inParts(
  store: ObjectStore,
  key: string,
  { position }: ObjectRange,
  into: Uint8Array,
): Promise<Uint8Array> {
  const parts: Promise<void>[] = [];
  for (let at = 0; at < into.length; at += MAX_RANGE_BYTES) {
    const part = into.subarray(at, at + MAX_RANGE_BYTES);
    const range = { position: position + at, byteLength: part.length };
    parts.push(store.get(key, range, part).then((bytes) => void (bytes === part || part.set(bytes))));
  }
  await Promise.all(parts);
  return into;
}
