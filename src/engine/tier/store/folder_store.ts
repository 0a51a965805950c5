/**
 * An object store that keeps objects as files in a folder. It suits a mount that several brokers share, or a single
 * node.
 */

import { type Disk, DiskError } from "../../../common/platform/disk.ts";
import { type Mount, type MountedFile, type MountEntry, mountOf } from "../../../common/platform/mount.ts";
import { join, parentOf } from "../../log/files/paths.ts";
import {
  CorruptObjectError,
  type ListOptions,
  type ObjectContent,
  type ObjectRange,
  type ObjectStore,
  type StoredObject,
  StoreError,
} from "./object_store.ts";
import { acquireBuffer, releaseBuffer } from "./transfers.ts";

/** The number of bytes that are copied per write. */
const PIECE_BYTES = 1024 * 1024;
/**
 * The number of bytes written between two syncs. Frequent syncs have little data to write, so they delay other work
 * only briefly.
 */
const SYNC_BYTES = 32 * PIECE_BYTES;

export class FolderStore implements ObjectStore {
  readonly #mount: Mount;
  readonly #folder: string;
  /** The name suffix of a file that is being written. */
  readonly #unfinished: string;

  /**
   * `writerId` becomes part of the names of temporary files. If several processes may write the same key at the same
   * time, each needs its own `writerId`.
   */
  constructor(disk: Disk, folder: string, { writerId = "" }: { readonly writerId?: string } = {}) {
    this.#unfinished = `.unfinished${writerId}`;
    this.#mount = mountOf(disk);
    this.#folder = folder;
  }

  put(key: string, content: ObjectContent): Promise<void> {
    return this.#try(`store ${key}`, async () => {
      const path = this.#pathOf(key);
      const parent = parentOf(path);
      await this.#makeDirectory(parent);
      const unfinished = path + this.#unfinished;
      try {
        const file = await this.#mount.create(unfinished);
        try {
          await write(file, content);
        } finally {
          await file.close();
        }
        await this.#mount.rename(unfinished, path);
      } catch (error) {
        await this.#mount.remove(unfinished).catch(() => {});
        throw error;
      }
      await this.#mount.syncDirectory(parent);
    });
  }

  /**
   * Creates a directory and its missing parents, and syncs each new entry. Otherwise a crash could lose the file
   * together with its directory.
   */
  async #makeDirectory(path: string): Promise<void> {
    if (await this.#mount.exists(path)) return;
    const parent = parentOf(path);
    await this.#makeDirectory(parent);
    await this.#mount.makeDirectory(path);
    await this.#mount.syncDirectory(parent);
  }

  get(key: string, range?: ObjectRange, into?: Uint8Array): Promise<Uint8Array> {
    return this.#try(`read ${key}`, async () => {
      const path = this.#pathOf(key);
      if (range === undefined) return await this.#mount.readFile(path);
      const { position, byteLength } = range;
      const bytes = into ?? new Uint8Array(byteLength);
      const got = await this.#mount.read(path, bytes, position);
      if (got === byteLength) return bytes;
      throw new CorruptObjectError(key, `got only ${got} of ${byteLength} bytes at position ${position}`);
    });
  }

  list(prefix: string, { after = "" }: ListOptions = {}): Promise<StoredObject[]> {
    return this.#try(`list ${prefix}`, async () => {
      const found: StoredObject[] = [];
      await this.#walk(prefix, found, after);
      return found;
    });
  }

  async #walk(prefix: string, found: StoredObject[], after: string): Promise<void> {
    // Skips an entry if it cannot hold any key that sorts after `after`. The name plus "/" and U+FFFF stands for the
    // highest key that a directory can hold.
    const isWanted = (name: string) => `${prefix}${name}/\uffff` > after;
    for (const entry of await this.#entriesOf(this.#pathOf(prefix.slice(0, -1)), isWanted)) {
      const key = prefix + entry.name;
      if (entry.isDirectory) await this.#walk(`${key}/`, found, after);
      else found.push({ key, sizeBytes: entry.sizeBytes, storedMs: entry.modifiedMs });
    }
  }

  folders(): Promise<string[]> {
    return this.#try("list folders", async () => {
      const entries = await this.#entriesOf(this.#folder);
      return entries.filter(({ isDirectory }) => isDirectory).map(({ name }) => name);
    });
  }

  async #entriesOf(path: string, isWanted?: (name: string) => boolean): Promise<MountEntry[]> {
    return await this.#mount.exists(path) ? await this.#mount.list(path, isWanted) : [];
  }

  async remove(...keys: string[]): Promise<void> {
    for (const key of keys) await this.#try(`remove ${key}`, () => this.#mount.remove(this.#pathOf(key)));
  }

  removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number> {
    return this.#try(`remove ${prefix}`, () => this.#removeFolder(prefix, isOwn));
  }

  async #removeFolder(prefix: string, isOwn: (key: string) => boolean): Promise<number> {
    const path = this.#pathOf(prefix.slice(0, -1));
    let removed = 0;
    for (const { name, isDirectory } of await this.#entriesOf(path)) {
      if (isDirectory) {
        // The only folders below that of a topic are those of its partitions.
        if (/^\d+$/.test(name)) removed += await this.#removeFolder(`${prefix}${name}/`, isOwn);
      } else if (isOwn(prefix + name)) {
        await this.#mount.remove(join(path, name));
        removed++;
      }
    }
    if ((await this.#entriesOf(path)).length === 0) await this.#mount.remove(path);
    return removed;
  }

  #pathOf(key: string): string {
    return join(this.#folder, key);
  }

  async #try<T>(action: string, task: () => Promise<T>): Promise<T> {
    try {
      return await task();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      throw new StoreError(`${action}: ${error.message}`, { isMissing: error.code === "not-found" });
    }
  }
}

async function write(file: MountedFile, content: ObjectContent): Promise<void> {
  const buffer = acquireBuffer(content.byteLength);
  try {
    for (let at = 0; at < content.byteLength; at += PIECE_BYTES) {
      const piece = buffer.subarray(0, Math.min(PIECE_BYTES, content.byteLength - at));
      await content.read(piece, at);
      await file.append(piece);
      if ((at + PIECE_BYTES) % SYNC_BYTES === 0) await file.sync();
    }
  } finally {
    releaseBuffer(buffer);
  }
  await file.sync();
}
