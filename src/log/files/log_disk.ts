/**
 * The disk interface for one log. A deleted log's name can be reused at once, while its flush, truncation or compaction
 * may still be waiting for the disk. This wrapper stops those operations from touching the files of the next log with
 * that name. It also hides a temporary rename of the log's directory, which happens when another log has the same name.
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
  /** Running operations that have already resolved their paths. */
  #pending = 0;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /**
   * Renames the log's directory permanently. From now on all operations fail as if the directory were deleted. Throws
   * DiskError.
   */
  end(known: string, target: string): void {
    this.#isGone = true;
    this.#disk.rename(this.#real(known), target);
  }

  /** Whether the log's directory can be renamed, because no running operation would fail. */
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

  /** Renames the directory that the log knows as `known`. Open files stay open. Throws DiskError. */
  renameTo(known: string, real: string): void {
    this.#disk.rename(this.#real(known), real);
    this.keepAt(known, real);
  }

  /** The directory that the log calls `known` is `real`. */
  keepAt(known: string, real: string): void {
    this.#alias = known === real ? null : { known, real };
  }

  /** The real path on the disk. */
  #real(path: string): string {
    const alias = this.#alias;
    if (alias === null || !path.startsWith(alias.known)) return path;
    const rest = path.slice(alias.known.length);
    return rest === "" || rest.startsWith("/") ? alias.real + rest : path;
  }

  /** Throws DiskError once the log is deleted. */
  #at(path: string): string {
    if (this.#isGone) throw new DiskError("not-found", path, `use ${path}: the log was deleted`);
    return this.#real(path);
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
    return !this.#isGone && this.#disk.exists(this.#real(path));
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
