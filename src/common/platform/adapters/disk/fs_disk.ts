/**
 * The disk over node:fs, which Deno, Bun and Node share. Each runtime supplies its directory lock, and optionally a
 * page cache check and a drive cache flush. Methods whose names end in `Aside` run off the main thread, except for
 * `reserveDescriptors`, which reserves spare file descriptors.
 */

import * as fs from "node:fs";
import { dirname, join, resolve as resolvePath } from "node:path";
import process from "node:process";
import {
  type DirectoryEntry,
  type DirectoryLock,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskSpace,
  type OpenOptions,
} from "../../disk.ts";
import { childProcess } from "../builtins.ts";
import { loadLibc } from "../libc.ts";
import { diskError, onDisk } from "./disk_errors.ts";
import { opened, settled, writtenTo } from "./fs_calls.ts";
import { FsMount } from "./fs_mount.ts";
import { type FileTools, type FlushDrive, FsFile, type IsCached } from "./fs_file.ts";
import { RangeWriter } from "./range_writer.ts";
import { rename, renameSync } from "./rename.ts";
import { SharedFlush } from "./shared_flush.ts";
import { type SpareFiles, spareFiles } from "./spare_files.ts";
import { LimitedRuns } from "../../../core/work/limited_runs.ts";

/** Runs the writes that replace the same file one after the other. */
export class WritesInTurn {
  /** For each path, a promise that resolves when the latest write has succeeded or failed. */
  readonly #last = new Map<string, Promise<void>>();

  /** Runs `write` after the earlier writes to `path`, and returns its result. */
  async run(path: string, write: () => Promise<void>): Promise<void> {
    const mine = (this.#last.get(path) ?? Promise.resolve()).then(write);
    const settled = mine.catch(() => {});
    this.#last.set(path, settled);
    try {
      await mine;
    } finally {
      if (this.#last.get(path) === settled) this.#last.delete(path);
    }
  }
}

/**
 * How many small files are written concurrently. A much higher limit would flood the event loop with I/O results, and
 * delay other work by up to 250 ms.
 */
const OPENED_ASIDE = 8;

/**
 * Keeps the process working when it reaches its open-file limit, by closing files that need not stay open. This module
 * also limits how many files background threads may open at the same time.
 */
class ScarceFiles {
  readonly #closers = new Set<() => boolean>();
  readonly #spare: SpareFiles;
  readonly #aside = new LimitedRuns(OPENED_ASIDE);

  constructor(spare: SpareFiles) {
    this.#spare = spare;
  }

  /**
   * Registers `close`, which is called when file descriptors run out. It must close some files and return true, or
   * return false if it has none to close. Returns a function that unregisters `close`.
   */
  add(close: () => boolean): () => void {
    this.#closers.add(close);
    return () => this.#closers.delete(close);
  }

  /** Runs `task`, which opens a file. If the limit of open files is reached, closes other files and retries. */
  open<T>(task: () => T): T {
    while (true) {
      try {
        return task();
      } catch (error) {
        if (!this.#closeSome(error)) throw error;
      }
    }
  }

  /** Like {@link open}, for tasks that run in other threads. Only a limited number of such tasks run at a time. */
  openAside<T>(task: () => Promise<T>): Promise<T> {
    return this.#aside.run(async () => {
      while (true) {
        try {
          return await task();
        } catch (error) {
          if (!this.#closeSome(error)) throw error;
        }
      }
    });
  }

  /**
   * Allows more file tasks to run concurrently. This speeds up shutdown: each task then waits for a sync of the whole
   * file system, and one sync serves all tasks that are waiting.
   */
  raiseLimit(atOnce: number): void {
    this.#aside.raise(atOnce);
  }

  #closeSome(error: unknown): boolean {
    if (!(error instanceof DiskError) || error.code !== "too-many-files") return false;
    return [...this.#closers].some((close) => close()) || this.#spare.closeOne();
  }
}

/** Takes the lock of a directory. Fails with "locked" if the lock is already held. */
export type LockDirectory = (path: string) => DirectoryLock;

/**
 * Returns this process's soft limit of open files, or 0 if unknown. Deno and Bun raise it as far as they can at
 * startup.
 */
export function openFilesLimit(): number {
  if (process.platform === "darwin") return darwinFilesLimit();
  try {
    const limits = fs.readFileSync("/proc/self/limits", "utf8");
    return Number(/^Max open files\s+(\d+)/m.exec(limits)?.[1] ?? 0);
  } catch {
    return 0;
  }
}

/** The soft limit on macOS, capped at 10,240, because some releases allow no more whatever the limit says. */
function darwinFilesLimit(): number {
  const RLIMIT_NOFILE = 8;
  const OPEN_MAX = 10_240;
  const limits = new BigUint64Array(2);
  const calls = loadLibc<{ getrlimit(resource: number, limits: BigUint64Array): number }>({
    getrlimit: { args: ["i32", "ptr"], returns: "i32" },
  });
  return calls?.getrlimit(RLIMIT_NOFILE, limits) === 0 ? Math.min(Number(limits[0]!), OPEN_MAX) : 0;
}

/** Returns Linux's boot id, which changes with each boot. Returns undefined on other systems. */
function bootId(): string | undefined {
  try {
    return fs.readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim() || undefined;
  } catch {
    return undefined;
  }
}

/** Creates a directory. Returns false if the name already exists or the parent is missing. */
function tryMakeDirectory(path: string): boolean {
  try {
    fs.mkdirSync(path);
    return true;
  } catch (error) {
    if (["EEXIST", "ENOENT"].includes((error as NodeJS.ErrnoException).code ?? "")) return false;
    throw error;
  }
}

/**
 * Syncs the whole file systems that hold `paths`. It runs the `sync` command, because no runtime has an API for that.
 */
function syncFileSystems(paths: readonly string[]): Promise<void> {
  return settled((done) => childProcess().execFile("sync", ["-f", ...paths], done));
}

function deviceOf(path: string): number {
  return onDisk("sync directory", path, () => fs.statSync(path).dev);
}

/** The machine's file systems. */
export class FsDisk implements Disk, FileTools {
  #openFilesLimit: number | undefined;
  readonly bootId = bootId();
  readonly mount = new FsMount();
  readonly ranges = new RangeWriter();
  readonly lockDirectory: LockDirectory;
  /** Serializes the atomic writes of each path, because two concurrent writes would share `path.tmp`. */
  readonly #atomicWrites = new WritesInTurn();

  readonly isCached: IsCached | null;
  readonly flushDrive: FlushDrive | null;
  #fileSystemSync: SharedFlush | null = null;
  /**
   * The device ids of the file systems that are synced as a whole, instead of file by file; see {@link syncTogether}.
   * There may be several, because the metadata log may be on its own device.
   */
  #sharedDevices: readonly number[] = [];
  readonly #noSyncDirectories: string[] = [];
  readonly #scarce = new ScarceFiles(spareFiles);

  constructor(
    lockDirectory: LockDirectory,
    isCached: IsCached | null = null,
    flushDrive: FlushDrive | null = null,
  ) {
    this.flushDrive = flushDrive;
    this.lockDirectory = lockDirectory;
    this.isCached = isCached;
  }

  get openFilesLimit(): number {
    return this.#openFilesLimit ??= openFilesLimit();
  }

  /**
   * The minimum size of a write-back, and so the amount of dirty data that each busy file may keep. With a larger size,
   * a thousand partitions would keep so much that the kernel writes it all at once. Without sync_file_range(2), each
   * write-back is a full sync, so it is done far less often.
   */
  get writeBackBytes(): number {
    return this.ranges.isAvailable ? 32 * 1024 : 8 * 1024 * 1024;
  }

  skipSyncsIn(path: string): void {
    this.#noSyncDirectories.push(path);
  }

  mustSync(path: string): boolean {
    return !this.#noSyncDirectories.some((directory) => path.startsWith(directory));
  }

  onScarceFiles(close: () => boolean): () => void {
    return this.#scarce.add(close);
  }

  reserveDescriptors(count: number): number {
    return this.openFilesLimit === 0 ? 0 : spareFiles.fill(count, this.openFilesLimit);
  }

  open(path: string, options: OpenOptions = {}): DiskFile {
    const { O_RDONLY, O_RDWR, O_CREAT, O_EXCL } = fs.constants;
    if (options.readOnly === true) return this.#open(path, O_RDONLY, options);
    const create = options.create === true || options.exclusive === true;
    const flags = O_RDWR | (create ? O_CREAT : 0) | (options.exclusive === true ? O_EXCL : 0);
    return this.#open(path, flags, options);
  }

  #open(path: string, flags: number, { onClosed }: OpenOptions): FsFile {
    return this.#scarce.open(() => new FsFile(path, flags, this, onClosed));
  }

  readFile(path: string): Uint8Array<ArrayBuffer> {
    const { buffer, byteOffset, byteLength } = this.#scarce.open(() =>
      onDisk("read", path, () => fs.readFileSync(path))
    );
    return new Uint8Array(buffer as ArrayBuffer, byteOffset, byteLength);
  }

  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const content = bytes.slice();
    return this.#atomicWrites.run(path, async () => {
      await this.#scarce.openAside(() => this.#replaceFile(path, content));
      await this.syncDirectory(dirname(path));
    });
  }

  /**
   * Writes a temporary file and renames it to `path`.
   *
   * All system calls run off the main thread, because they can block:
   * - Creating or closing a file may wait for the file system's journal.
   * - rename(2) frees the blocks of the old file, which takes up to 25 ms with the mount option `discard`.
   */
  async #replaceFile(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = `${path}.tmp`;
    try {
      await this.#writeDurably(temporary, bytes);
      await rename(temporary, path);
    } catch (error) {
      this.#discard(temporary);
      throw diskError("replace", path, error);
    }
  }

  /** Writes the whole content of a file and syncs it. The file may already exist. */
  async #writeDurably(path: string, bytes: Uint8Array): Promise<void> {
    const descriptor = await opened(path, "w");
    try {
      for (let done = 0; done < bytes.length;) done += await writtenTo(descriptor, bytes, { done });
      if (!this.mustSync(path)) return;
      await this.syncShared();
      await settled((done) => fs.fdatasync(descriptor, done));
      if (this.flushDrive !== null) await this.flushDrive(descriptor);
    } finally {
      await settled((done) => fs.close(descriptor, done));
    }
  }

  #discard(path: string): void {
    try {
      fs.rmSync(path, { force: true });
    } catch {
      // Ignores this error, because the first error is more informative.
    }
  }

  exists(path: string): boolean {
    return fs.existsSync(path);
  }

  existsAside(path: string): Promise<boolean> {
    return new Promise((resolve) => fs.access(path, (error) => resolve(!error)));
  }

  list(path: string): DirectoryEntry[] {
    const entries = this.#scarce.open(() =>
      onDisk("list", path, () => fs.readdirSync(path, { withFileTypes: true }))
    );
    return entries
      .map((entry) => ({ name: entry.name, isDirectory: this.#isDirectory(path, entry) }))
      .sort((a, b) => a.name < b.name ? -1 : a.name > b.name ? 1 : 0);
  }

  /** A link to a directory counts as a directory: operators use links to move partitions between volumes. */
  #isDirectory(parent: string, entry: fs.Dirent): boolean {
    if (!entry.isSymbolicLink()) return entry.isDirectory();
    return fs.statSync(join(parent, entry.name), { throwIfNoEntry: false })?.isDirectory() ?? false;
  }

  fileSize(path: string): number {
    return onDisk("stat", path, () => fs.statSync(path).size);
  }

  hasOtherName(path: string): boolean {
    const found = onDisk("stat", path, () => fs.lstatSync(path));
    return found.nlink > 1 || found.isSymbolicLink();
  }

  modifiedMs(path: string): number {
    return onDisk("stat", path, () => Math.floor(fs.statSync(path).mtimeMs));
  }

  makeDirectory(path: string): void {
    onDisk("make directory", path, () => {
      // Tries a non-recursive mkdir first. The parents nearly always exist, and a recursive mkdir costs several system
      // calls.
      if (tryMakeDirectory(path)) return;
      if (fs.statSync(path, { throwIfNoEntry: false })?.isDirectory() === false) {
        throw new DiskError(
          "not-a-directory",
          path,
          `create directory ${path}: a file with this name exists`,
        );
      }
      fs.mkdirSync(path, { recursive: true });
    });
  }

  absolutePath(path: string): string {
    return resolvePath(path);
  }

  makePrivate(path: string): void {
    onDisk("change the mode of", path, () => {
      const { mode } = fs.statSync(path);
      try {
        if ((mode & 0o007) !== 0) fs.chmodSync(path, mode & 0o7770);
      } catch (error) {
        // A container's volume may belong to another user, or be on a file system without modes.
        const { code = "" } = error as { code?: string };
        if (!["EPERM", "EACCES", "ENOSYS", "ENOTSUP", "EOPNOTSUPP"].includes(code)) throw error;
      }
    });
  }

  rename(from: string, to: string): void {
    onDisk(`rename to ${to}`, from, () => renameSync(from, to));
  }

  remove(path: string): void {
    onDisk("remove", path, () => fs.rmSync(path, { recursive: true, force: true }));
  }

  async removeAside(path: string): Promise<void> {
    try {
      await settled((done) => fs.rm(path, { recursive: true, force: true }, done));
    } catch (error) {
      throw diskError("remove", path, error);
    }
  }

  async syncDirectory(path: string): Promise<void> {
    if (!this.mustSync(path)) return;
    const isShared = this.#fileSystemSync !== null && this.#sharedDevices.includes(deviceOf(path));
    if (isShared && await this.syncShared()) return;
    await this.#scarce.openAside(() => this.#syncDirectory(path));
  }

  async #syncDirectory(path: string): Promise<void> {
    // Skips the sync on Windows, which cannot open directories as files and journals directory changes anyway.
    if (process.platform === "win32") return;
    try {
      const descriptor = await opened(path, "r");
      try {
        await settled((done) => fs.fsync(descriptor, done));
        if (this.flushDrive !== null) await this.flushDrive(descriptor);
      } finally {
        await settled((done) => fs.close(descriptor, done));
      }
    } catch (error) {
      throw diskError("sync directory", path, error);
    }
  }

  async syncTogether(paths: readonly string[], atOnce: number): Promise<boolean> {
    if (process.platform !== "linux" || !paths.some((path) => this.mustSync(path))) return false;
    this.#fileSystemSync = new SharedFlush(() => syncFileSystems(paths));
    if (!await this.syncShared()) return false;
    this.#sharedDevices = paths.map(deviceOf);
    this.#scarce.raiseLimit(atOnce);
    return true;
  }

  async syncShared(): Promise<boolean> {
    if (this.#fileSystemSync === null) return false;
    try {
      await this.#fileSystemSync.flush();
      return true;
    } catch {
      // The caller now syncs each file separately. This succeeds if the `sync` command was missing, or had no file
      // descriptors to start with. If the disk has failed, the separate syncs report that error.
      return false;
    }
  }

  space(path: string): DiskSpace {
    return onDisk("get the free space of", path, () => diskSpace(path));
  }
}

/** The block size of local file systems, on which both sizes are equal. */
const USUAL_BLOCK_BYTES = 4096;

/** The results of stat(1), by device. */
const blockSizes = new Map<number, number>();

/** Finds `f_frsize` on runtimes that do not report it. Without a `stat` command, only `f_bsize` is known. */
function blockBytes(path: string, bsize: number): number {
  if (process.platform !== "linux" || bsize <= USUAL_BLOCK_BYTES) return bsize;
  const { dev } = fs.statSync(path);
  if (!blockSizes.has(dev)) {
    const { stdout } = childProcess().spawnSync("stat", ["-f", "-c", "%S", "--", path], { encoding: "utf8" });
    blockSizes.set(dev, Number(stdout) || bsize);
  }
  return blockSizes.get(dev)!;
}

type Counts = Pick<fs.StatsFs, "bsize" | "blocks" | "bavail"> & { readonly frsize?: number };

/**
 * Reads the size of a file system. statfs(2) counts blocks in units of `f_frsize`. `f_bsize` is the preferred size of a
 * transfer, which is 256 times as large in a shared folder of Docker Desktop.
 */
export function diskSpace(
  path: string,
  { bsize, frsize, blocks, bavail }: Counts = fs.statfsSync(path),
): DiskSpace {
  // Deno copies `frsize` from `bsize`.
  const unit = frsize && frsize !== bsize ? frsize : blockBytes(path, bsize);
  return { totalBytes: unit * blocks, freeBytes: unit * bavail };
}
