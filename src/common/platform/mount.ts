/**
 * Files on a mount that may hang, such as NFS. No operation blocks the event loop. Files on other disks stay usable,
 * even if many operations hang. All failures are {@link DiskError}.
 */

import type { Disk } from "./disk.ts";

/** A directory entry; for a subdirectory only the name is known. */
export type MountEntry =
  | { readonly name: string; readonly isDirectory: true }
  | {
    readonly name: string;
    readonly isDirectory: false;
    readonly sizeBytes: number;
    readonly modifiedMs: number;
  };

/** A new file, which is written from its beginning to its end. */
export interface MountedFile {
  append(bytes: Uint8Array): Promise<void>;
  /** Resolves when everything appended survives a crash. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface Mount {
  exists(path: string): Promise<boolean>;
  /**
   * Lists the entries of a directory. `isWanted` filters them by name. This saves time, because each returned entry
   * costs a separate file system call.
   */
  list(path: string, isWanted?: (name: string) => boolean): Promise<MountEntry[]>;
  readFile(path: string): Promise<Uint8Array>;
  /**
   * Fills `target` with a file's bytes from `position` on. Resolves with the number of bytes read, which is less than
   * requested only at the end of the file.
   */
  read(path: string, target: Uint8Array, position: number): Promise<number>;
  /** Opens an empty file, replacing any file with that name. */
  create(path: string): Promise<MountedFile>;
  makeDirectory(path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Removes a file or a whole directory; nothing happens when absent. */
  remove(path: string): Promise<void>;
  /** Resolves when the creations, renames and removals in a directory are durable. */
  syncDirectory(path: string): Promise<void>;
}

/** Returns the `Mount` interface for `disk`. A disk that cannot hang, such as an in-memory one, is simply wrapped. */
export function mountOf(disk: Disk): Mount {
  return disk.mount ?? new DiskBackedMount(disk);
}

class DiskBackedMount implements Mount {
  readonly #disk: Disk;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  exists(path: string): Promise<boolean> {
    return Promise.resolve(this.#disk.exists(path));
  }

  async list(path: string, isWanted = (_name: string) => true): Promise<MountEntry[]> {
    await Promise.resolve();
    return this.#disk.list(path).filter(({ name }) => isWanted(name)).map(({ name, isDirectory }) => {
      if (isDirectory) return { name, isDirectory };
      const file = `${path}/${name}`;
      return {
        name,
        isDirectory,
        sizeBytes: this.#disk.fileSize(file),
        modifiedMs: this.#disk.modifiedMs(file),
      };
    });
  }

  async readFile(path: string): Promise<Uint8Array> {
    await Promise.resolve();
    return this.#disk.readFile(path);
  }

  async read(path: string, target: Uint8Array, position: number): Promise<number> {
    const file = this.#disk.open(path, { readOnly: true });
    try {
      return await file.read(target, position);
    } finally {
      file.close();
    }
  }

  async create(path: string): Promise<MountedFile> {
    await Promise.resolve();
    const file = this.#disk.open(path, { create: true });
    file.truncate(0);
    return {
      append: (bytes) => file.writeAside(bytes, file.size),
      sync: () => file.sync(),
      close: () => Promise.resolve(file.close()),
    };
  }

  async makeDirectory(path: string): Promise<void> {
    await Promise.resolve();
    this.#disk.makeDirectory(path);
  }

  async rename(from: string, to: string): Promise<void> {
    await Promise.resolve();
    this.#disk.rename(from, to);
  }

  remove(path: string): Promise<void> {
    return this.#disk.removeAside(path);
  }

  syncDirectory(path: string): Promise<void> {
    return this.#disk.syncDirectory(path);
  }
}
