/**
 * The disk as one process sees it. Its changes stay when the process ends, its pending operations do not. A subclass
 * decides how long operations take and which ones fail: `SimDisk` by the seed, `CrashDisk` as a unit test says.
 */

import {
  type DirectoryEntry,
  type DirectoryLock,
  type Disk,
  DiskError,
  type DiskFile,
  type DiskSpace,
  type OpenOptions,
} from "../../../src/common/platform/disk.ts";
import { WritesInTurn } from "../../../src/common/platform/adapters/disk/fs_disk.ts";
import type { Life } from "../life.ts";
import { changeNames, Directory, type Entry } from "./directory.ts";
import type { DiskAction, DiskFaults } from "./disk_faults.ts";
import { FileContent } from "./file_content.ts";
import type { Medium, Place } from "./medium.ts";
import { SimFile } from "./sim_file.ts";

/** The machine and the process that a disk belongs to. */
export interface DiskWorld {
  readonly medium: Medium;
  readonly faults: DiskFaults;
  readonly life: Life;
  /** Whether the process makes its own system calls. */
  readonly makesCalls: boolean;
  readonly wallMs: () => number;
}

function parentPath(path: string): string {
  const at = path.lastIndexOf("/");
  return at <= 0 ? "/" : path.slice(0, at);
}

export abstract class MediumDisk implements Disk {
  readonly world: DiskWorld;
  /** The files that the logs of this process have open. */
  readonly openFiles = new Map<SimFile, FileContent>();
  /** True for a disk that renames whatever is open, as on Linux. Otherwise it refuses what Windows refuses. */
  renamesOpenFiles = false;
  readonly #medium: Medium;
  /** Two concurrent writes would share `path.tmp`. */
  readonly #atomicWrites = new WritesInTurn();

  constructor(world: DiskWorld) {
    this.world = world;
    this.#medium = world.medium;
  }

  /**
   * Begins an operation, which may fail or crash the machine. `halfWay` is the part of the operation that is done if
   * the process is killed at this point.
   */
  abstract begin(action: DiskAction, verb: string, path: string, halfWay?: () => void): void;

  /** Resolves when the disk has done an operation; never in a process that has ended. */
  abstract wait(action: "read" | "sync", path: string): Promise<void>;

  onResized(content: FileContent, sizeBefore: number): void {
    content.modifiedMs = this.world.wallMs();
    this.#medium.usedBytes += content.size - sizeBefore;
  }

  /** Between two power cuts a machine keeps what was written. */
  get bootId(): string | undefined {
    return `${this.#medium.machine}-boot-${this.#medium.powerCuts}`;
  }

  /** Resolves when the disk has taken so many bytes, with the milliseconds that it needed. */
  transfer(_bytes: number): Promise<number> {
    return Promise.resolve(0);
  }

  open(path: string, options: OpenOptions = {}): DiskFile {
    const { parent, name, entry } = this.#medium.find("open", path);
    if (entry instanceof FileContent) {
      if (options.exclusive === true) throw new DiskError("exists", path, `open ${path}: it exists`);
      return new SimFile(this, path, entry, options.onClosed);
    }
    if (entry !== undefined) throw new DiskError("io", path, `open ${path}: it is a directory`);
    if (options.create !== true && options.exclusive !== true) throw notFound("open", path);
    this.begin("names", "open", path);
    const content = new FileContent();
    content.modifiedMs = this.world.wallMs();
    changeNames([parent, name, content]);
    return new SimFile(this, path, content, options.onClosed);
  }

  readFile(path: string): Uint8Array<ArrayBuffer> {
    this.begin("read", "read", path);
    return this.#fileAt("read", path).view().slice();
  }

  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void> {
    const content = bytes.slice();
    return this.#atomicWrites.run(path, () => this.#replaceFile(path, content));
  }

  async #replaceFile(path: string, bytes: Uint8Array): Promise<void> {
    const temporary = `${path}.tmp`;
    try {
      const file = this.open(temporary, { create: true });
      try {
        file.truncate(0);
        file.write(bytes, 0);
        await file.sync();
      } finally {
        file.close();
      }
      this.rename(temporary, path);
    } catch (error) {
      if (this.world.life.alive) this.#discard(temporary);
      if (!(error instanceof DiskError)) throw error;
      throw new DiskError(error.code, path, `replace ${path}: ${error.message}`);
    }
    await this.syncDirectory(parentPath(path));
  }

  #discard(path: string): void {
    try {
      this.remove(path);
    } catch {
      // The error that made it unusable is more informative.
    }
  }

  exists(path: string): boolean {
    return this.#medium.entryAt(path) !== undefined;
  }

  existsAside(path: string): Promise<boolean> {
    return Promise.resolve(this.exists(path));
  }

  list(path: string): DirectoryEntry[] {
    this.begin("read", "list", path);
    return this.#directoryAt("list", path).entries()
      .map(([name, entry]) => ({ name, isDirectory: entry instanceof Directory }));
  }

  fileSize(path: string): number {
    return this.#fileAt("stat", path).size;
  }

  modifiedMs(path: string): number {
    return Math.floor(this.#fileAt("stat", path).modifiedMs);
  }

  makeDirectory(path: string): void {
    this.begin("names", "make directory", path);
    const names = path.split("/").filter((name) => name !== "");
    let parent = this.#medium.root;
    for (const name of names) {
      const entry = parent.get(name);
      if (entry instanceof FileContent) {
        throw new DiskError("not-a-directory", path, `make directory ${path}: a file is in its place`);
      }
      const next = entry ?? new Directory();
      if (entry === undefined) changeNames([parent, name, next]);
      parent = next;
    }
  }

  rename(from: string, to: string): void {
    this.begin("names", `rename to ${to}`, from);
    const source = this.#medium.find(`rename to ${to}`, from);
    if (source.entry === undefined) throw notFound(`rename to ${to}`, from);
    const target = this.#medium.find(`rename to ${to}`, to);
    if (target.entry === source.entry) return;
    const open = this.renamesOpenFiles ? undefined : this.#openFileAmong(source.entry, target.entry);
    if (open !== undefined) {
      throw new DiskError("denied", from, `rename to ${to} ${from}: ${open.path} is open`);
    }
    this.#onUnlinked(target);
    changeNames([source.parent, source.name, null], [target.parent, target.name, source.entry]);
  }

  /** Finds the file for which Windows refuses a rename: one in a directory that moves, or the one that is replaced. */
  #openFileAmong(source: Entry, target: Entry | undefined): SimFile | undefined {
    const files = new Set<Entry>(source instanceof Directory ? source.files("").map(([, file]) => file) : []);
    if (target !== undefined) files.add(target);
    if (files.size > 0) { for (const [file, content] of this.openFiles) if (files.has(content)) return file; }
    return undefined;
  }

  remove(path: string): void {
    this.begin("names", "remove", path);
    if (this.#medium.entryAt(path) === undefined) return;
    const place = this.#medium.find("remove", path);
    // A tree is removed entry by entry, and a crash may happen in between.
    if (place.entry instanceof Directory) {
      for (const [name] of place.entry.entries()) this.remove(`${path}/${name}`);
    }
    this.#onUnlinked(place);
    changeNames([place.parent, place.name, null]);
  }

  async removeAside(path: string): Promise<void> {
    await this.wait("sync", path);
    this.remove(path);
  }

  #onUnlinked({ entry }: Place): void {
    if (entry instanceof FileContent) this.#medium.usedBytes -= entry.size;
  }

  async syncDirectory(path: string): Promise<void> {
    const directory = this.#directoryAt("sync directory", path);
    const upTo = directory.changeCount;
    await this.wait("sync", path);
    this.begin("sync", "sync directory", path);
    directory.sync(upTo);
  }

  space(path: string): DiskSpace {
    if (!this.exists(path)) throw notFound("ask the space of", path);
    return { totalBytes: this.#medium.capacityBytes, freeBytes: this.#medium.freeBytes };
  }

  lockDirectory(path: string): DirectoryLock {
    const directory = this.#directoryAt("lock", path);
    const { life } = this.world;
    const holder = this.#medium.lockHolder(directory);
    if (holder !== undefined) {
      throw new DiskError("locked", path, `cannot lock ${path}: process ${holder.name} is using it`);
    }
    this.open(`${path}/.lock`, { create: true }).close();
    this.#medium.lock(directory, life);
    let released = false;
    return {
      release: () => {
        if (!released) this.#medium.unlock(directory, life);
        released = true;
      },
    };
  }

  #fileAt(action: string, path: string): FileContent {
    const { entry } = this.#medium.find(action, path);
    if (entry instanceof FileContent) return entry;
    throw notFound(action, path);
  }

  #directoryAt(action: string, path: string): Directory {
    const { entry } = this.#medium.find(action, path);
    if (entry instanceof Directory) return entry;
    if (entry === undefined) throw notFound(action, path);
    throw new DiskError("not-a-directory", path, `${action} ${path}: it is a file`);
  }
}

function notFound(action: string, path: string): DiskError {
  return new DiskError("not-found", path, `${action} ${path}: not found`);
}
