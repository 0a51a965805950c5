/** A store with a cache: parts of segments and of their indexes are kept on the local disk. */

import { messageOf } from "../../../common/core/errors.ts";
import { parentOf } from "../../log/files/paths.ts";
import type { ReadBuffers } from "../../log/read/read_buffers.ts";
import type { Disk, DiskFile } from "../../../common/platform/disk.ts";
import { INDEXES, LOG } from "../catalogue/object_keys.ts";
import type { ObjectRange, ObjectStore } from "./object_store.ts";
import { StoreLayer } from "./store_layer.ts";

/**
 * The maximum size of one range request. Larger ranges are split into parallel requests, because a bucket limits the
 * throughput of each response.
 */
const MAX_RANGE_BYTES = 2 * 1024 * 1024;

interface CachedStoreParts {
  readonly store: ObjectStore;
  /** The local disk cache for batches; null if reading from the object store is as fast as reading from the cache. */
  readonly batches: ReadCache | null;
  readonly indexes: ReadCache;
  /** The buffer pool for ranges of batches. A buffer is reused after both the cache and the caller have released it. */
  readonly buffers: ReadBuffers;
  /** Called with the number of batch bytes that were read from the object store. */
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

/** The maximum fraction of the free space that the cache takes. */
const PART_OF_SPACE = 1 / 4;
/**
 * The maximum total size of the entries that wait to be written to the cache file. Further entries are not cached, so
 * that they cannot fill the memory.
 */
const MAX_WAITING_BYTES = 16 * 1024 * 1024;
const MAX_ENTRIES = 20_000;

interface Entry {
  readonly position: number;
  readonly byteLength: number;
}

interface ReadCacheParts {
  readonly disk: Disk;
  readonly path: string;
  readonly maxBytes: () => number;
  /** Whether each entry goes to the disk before the next is written; false by default. */
  readonly writesBack?: () => boolean;
  /** Called when the disk has failed: nothing is cached from now on. */
  readonly onFailed: (reason: string) => void;
}

/**
 * A cache of the object store on the local disk: one file, used as a ring, so that the oldest entries are evicted
 * first. It begins empty, and is turned off when the disk fails.
 */
export class ReadCache {
  readonly #parts: ReadCacheParts;
  /** The cache entries by name, oldest first. */
  readonly #entries = new Map<string, Entry>();
  #file: DiskFile | null = null;
  /** Where the next entry is written. */
  #end = 0;
  #waitingBytes = 0;
  #isOff = false;
  /** Resolves when all queued writes to the cache file are done. */
  #written: Promise<void>;

  /** Creates an empty cache, and removes the cache file of an earlier process. */
  constructor(parts: ReadCacheParts) {
    this.#parts = parts;
    this.#written = this.#try(() => parts.disk.removeAside(parts.path));
  }

  /**
   * Reads the entry `name`. If the buffer `into` is given, the bytes are written there. Returns null if the entry is
   * not cached.
   */
  async get(name: string, into?: Uint8Array): Promise<Uint8Array | null> {
    const entry = this.#entries.get(name);
    const file = this.#file;
    if (entry === undefined || file === null) return null;
    const bytes = into ?? new Uint8Array(entry.byteLength);
    let got = 0;
    await this.#try(async () => void (got = await file.read(bytes, entry.position)));
    // Checks the entry again, because it may have been overwritten during the read.
    return got === bytes.length && this.#entries.get(name) === entry ? bytes : null;
  }

  /** Queues `bytes` to be written to the cache. The caller must not change them until `onDone` is called. */
  add(name: string, bytes: Uint8Array, onDone = () => {}): void {
    if (this.#isOff || this.#waitingBytes + bytes.length > MAX_WAITING_BYTES) return onDone();
    this.#waitingBytes += bytes.length;
    this.#written = this.#written.then(() => this.#try(() => this.#write(name, bytes))).then(() => {
      this.#waitingBytes -= bytes.length;
      onDone();
    });
  }

  /** Shrinks the file when the free space or the config requires it. */
  fit(): void {
    this.#written = this.#written.then(() => this.#try(async () => void await this.#fit()));
  }

  close(): void {
    this.#isOff = true;
    this.#entries.clear();
    this.#file?.close();
    this.#file = null;
    void this.#parts.disk.removeAside(this.#parts.path).catch(() => {});
  }

  async #write(name: string, bytes: Uint8Array): Promise<void> {
    const { disk, path } = this.#parts;
    const maxBytes = await this.#fit();
    if (this.#isOff || bytes.length > maxBytes) return;
    const position = this.#end + bytes.length > maxBytes ? 0 : this.#end;
    this.#end = position + bytes.length;
    this.#drop((one) => one.position < this.#end && one.position + one.byteLength > position);
    this.#file ??= disk.open(path, { create: true });
    await this.#file.writeAside(bytes, position);
    if (this.#isOff) return;
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size < MAX_ENTRIES) break;
      this.#entries.delete(oldest);
    }
    this.#entries.set(name, { position, byteLength: bytes.length });
    // Unwritten pages would pile up, and then hold up the logs on the same disk.
    if (this.#parts.writesBack?.() === true) await this.#file.writeBack(position, bytes.length);
  }

  /** Truncates the file to its current limit, and returns the limit. */
  async #fit(): Promise<number> {
    const { disk, path, maxBytes } = this.#parts;
    const size = this.#file?.size ?? 0;
    const spaceBytes = disk.space(parentOf(path)).freeBytes + size;
    const limit = Math.floor(Math.min(maxBytes(), spaceBytes * PART_OF_SPACE));
    if (size > limit) {
      this.#drop((one) => one.position + one.byteLength > limit);
      await this.#file?.shrink(limit);
    }
    return limit;
  }

  #drop(isGone: (entry: Entry) => boolean): void {
    for (const [name, entry] of this.#entries) if (isGone(entry)) this.#entries.delete(name);
  }

  /** Runs a disk operation. If it fails, disables the cache instead of rejecting. */
  async #try(task: () => Promise<void>): Promise<void> {
    if (this.#isOff) return;
    try {
      await task();
    } catch (error) {
      if (this.#isOff) return;
      this.close();
      this.#parts.onFailed(messageOf(error));
    }
  }
}
