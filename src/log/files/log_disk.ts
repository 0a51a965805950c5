/**
 * A wrapper around the disk for one log. It has two purposes:
 * - It protects a new log that takes the name of a deleted log. A flush, truncation or compaction of the deleted log
 *   may still be running, and the wrapper makes these operations fail.
 * - It lets the log's directory have a temporary name while its normal name is in use. The wrapper then redirects all
 *   paths to the temporary name.
 */

import {
  type DirectoryEntry,
  type DirectoryLock,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskSpace,
  type OpenOptions,
} from "../../platform/disk.ts";

/** A directory whose real name differs from the name that the log uses. */
interface Alias {
  readonly known: string;
  readonly real: string;
}

export class LogDisk implements Disk {
  readonly #disk: Disk;
  #isGone = false;
  #alias: Alias | null = null;
  /** The number of running asynchronous operations. Renaming the directory would invalidate their paths. */
  #pending = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /**
   * Renames the log's directory to `target` when the log is deleted. All later operations fail as if the directory did
   * not exist. Throws DiskError.
   */
  end(known: string, target: string): void {
    this.#isGone = true;
    this.#disk.rename(this.realPath(known), target);
  }

  /** True if no asynchronous operation is running, so that the log's directory can be renamed safely. */
  get isQuiet(): boolean {
    return this.#pending === 0;
  }

  async #run(work: Promise<void>): Promise<void> {
    this.#pending++;
    try {
      await work;
    } finally {
      this.#pending--;
    }
  }

  /**
   * Renames the log's directory to `real` on disk, while the log keeps using the path `known`. Open files stay open.
   * Throws DiskError.
   */
  renameTo(known: string, real: string): void {
    this.#disk.rename(this.realPath(known), real);
    this.keepAt(known, real);
  }

  /** Redirects all paths under `known` to the directory `real`. */
  keepAt(known: string, real: string): void {
    this.#alias = known === real ? null : { known, real };
  }

  /** Translates a path that the log uses into the actual path on disk. */
  realPath(path: string): string {
    const alias = this.#alias;
    if (alias === null || !path.startsWith(alias.known)) return path;
    const rest = path.slice(alias.known.length);
    return rest === "" || rest.startsWith("/") ? alias.real + rest : path;
  }

  /** Returns the actual path on disk. Throws DiskError if the log was deleted. */
  #at(path: string): string {
    if (this.#isGone) throw new DiskError("not-found", path, `cannot access ${path}: the log was deleted`);
    return this.realPath(path);
  }

  open(path: string, options?: OpenOptions): DiskFile {
    return this.#disk.open(this.#at(path), options);
  }
  readFile(path: string): Uint8Array<ArrayBuffer> {
    return this.#disk.readFile(this.#at(path));
  }
  async writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    await this.#run(this.#disk.writeFileAtomic(this.#at(path), bytes));
  }
  exists(path: string): boolean {
    return !this.#isGone && this.#disk.exists(this.realPath(path));
  }
  list(path: string): DirectoryEntry[] {
    return this.#disk.list(this.#at(path));
  }
  fileSize(path: string): number {
    return this.#disk.fileSize(this.#at(path));
  }
  modifiedMs(path: string): number {
    return this.#disk.modifiedMs(this.#at(path));
  }
  makeDirectory(path: string): void {
    this.#disk.makeDirectory(this.#at(path));
  }
  rename(from: string, to: string): void {
    this.#disk.rename(this.#at(from), this.#at(to));
  }
  remove(path: string): void {
    this.#disk.remove(this.#at(path));
  }
  async removeAside(path: string): Promise<void> {
    await this.#run(this.#disk.removeAside(this.#at(path)));
  }
  async syncDirectory(path: string): Promise<void> {
    await this.#run(this.#disk.syncDirectory(this.#at(path)));
  }
  space(path: string): DiskSpace {
    return this.#disk.space(this.#at(path));
  }
  lockDirectory(path: string): DirectoryLock {
    return this.#disk.lockDirectory(this.#at(path));
  }
}
