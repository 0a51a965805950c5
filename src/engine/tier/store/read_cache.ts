/**
 * A cache of the store on the local disk: one file, used as a ring, so that the oldest entries are evicted first. It
 * begins empty, and is turned off when the disk fails.
 */

import { messageOf } from "../../../common/core/errors.ts";
import { parentOf } from "../../log/files/paths.ts";
import type { Disk, DiskFile } from "../../../common/platform/disk.ts";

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

export interface ReadCacheParts {
  readonly disk: Disk;
  readonly path: string;
  readonly maxBytes: () => number;
  /** Whether each entry goes to the disk before the next is written; false by default. */
  readonly writesBack?: () => boolean;
  /** Called when the disk has failed: nothing is cached from now on. */
  readonly onFailed: (reason: string) => void;
}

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
