/**
 * A wrapper around the disk for one log. It has three purposes:
 * - It protects a new log that takes the name of a deleted log. A flush, truncation or compaction of the deleted log
 *   may still be running, and the wrapper makes these operations fail.
 * - It lets the log's directory have a temporary name while its normal name is in use. The wrapper then redirects all
 *   paths to the temporary name.
 * - It knows when no file of the directory is open. Only then does Windows let the directory be renamed.
 */

import {
  type DirectoryEntry,
  type DirectoryLock,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskSpace,
  type OpenOptions,
} from "../../../common/platform/disk.ts";
import { DELETED_SUFFIX } from "./file_names.ts";

/** A directory whose real name differs from the name that the log uses. */
interface Alias {
  readonly known: string;
  readonly real: string;
}

export class LogDisk implements Disk {
  readonly #disk: Disk;
  #isGone = false;
  #alias: Alias | null = null;
  /** The number of open files and of running asynchronous operations. */
  #uses = 0;
  #quiet: PromiseWithResolvers<void> | null = null;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  /**
   * Makes all later operations fail as if the directory did not exist, because the log is deleted. Files that are
   * already open and {@link renameTo} still work.
   */
  end(): void {
    this.#isGone = true;
  }

  /** True if no file is open and no operation is running, so that the log's directory can be renamed. */
  get isQuiet(): boolean {
    return this.#uses === 0;
  }

  /** Resolves when {@link isQuiet} is true. */
  quiet(): Promise<void> {
    return this.isQuiet ? Promise.resolve() : (this.#quiet ??= Promise.withResolvers()).promise;
  }

  readonly #onUseEnded = (): void => {
    if (--this.#uses > 0) return;
    this.#quiet?.resolve();
    this.#quiet = null;
  };

  async #run<T>(work: Promise<T>): Promise<T> {
    this.#uses++;
    try {
      return await work;
    } finally {
      this.#onUseEnded();
    }
  }

  /** Renames the log's directory to `real` on disk, while the log keeps using the path `known`. Throws DiskError. */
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

  open(path: string, options?: Omit<OpenOptions, "onClosed">): DiskFile {
    const file = this.#disk.open(this.#at(path), { ...options, onClosed: this.#onUseEnded });
    this.#uses++;
    return file;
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
  async existsAside(path: string): Promise<boolean> {
    return !this.#isGone && await this.#run(this.#disk.existsAside(this.realPath(path)));
  }
  list(path: string): DirectoryEntry[] {
    return this.#disk.list(this.#at(path));
  }
  fileSize(path: string): number {
    return this.#disk.fileSize(this.#at(path));
  }
  hasOtherName(path: string): boolean {
    return this.#disk.hasOtherName?.(this.#at(path)) ?? false;
  }
  modifiedMs(path: string): number {
    return this.#disk.modifiedMs(this.#at(path));
  }
  makeDirectory(path: string): void {
    this.#disk.makeDirectory(this.#at(path));
  }
  rename(from: string, to: string): void {
    // An earlier deleted segment with this name may still have readers, and Windows replaces no open file.
    if (to.endsWith(DELETED_SUFFIX) && this.exists(to)) this.remove(to);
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
