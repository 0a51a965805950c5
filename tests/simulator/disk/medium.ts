/** The disk of a machine: its content survives the end of processes, and partly a power cut. */

import { DiskError } from "../../../src/common/platform/disk.ts";
import type { Life } from "../life.ts";
import { changeNames, Directory, type Entry } from "./directory.ts";
import { FileContent, type Luck } from "./file_content.ts";

/** Where a path leads. */
export interface Place {
  readonly parent: Directory;
  readonly name: string;
  readonly entry: Entry | undefined;
}

export class Medium {
  root = new Directory();
  /** The capacity, in bytes. */
  capacityBytes: number;
  /** The bytes of all files that have a name. */
  usedBytes = 0;
  /** The name of the machine, which is part of its boot id. */
  machine = "machine";
  /** How often the machine has lost its power. */
  powerCuts = 0;
  readonly #locks = new Map<Directory, Life>();

  constructor(capacityBytes: number) {
    this.capacityBytes = capacityBytes;
  }

  get freeBytes(): number {
    return Math.max(0, this.capacityBytes - this.usedBytes);
  }

  /** The entry at `path`, if there is one. */
  entryAt(path: string): Entry | undefined {
    let entry: Entry | undefined = this.root;
    for (const name of namesOf(path)) {
      if (!(entry instanceof Directory)) return undefined;
      entry = entry.get(name);
    }
    return entry;
  }

  /** Follows `path`; the last name need not exist. Throws DiskError of `action` when a parent does not. */
  find(action: string, path: string): Place {
    const names = namesOf(path);
    const name = names.at(-1) ?? "";
    if (name === "") return { parent: this.root, name, entry: this.root };
    let parent = this.root;
    for (let index = 0; index < names.length - 1; index++) {
      const each = names[index]!;
      const entry = parent.get(each);
      if (entry === undefined) throw new DiskError("not-found", path, `${action} ${path}: not found`);
      if (entry instanceof FileContent) {
        throw new DiskError("not-a-directory", path, `${action} ${path}: ${each} is not a directory`);
      }
      parent = entry;
    }
    return { parent, name, entry: parent.get(name) };
  }

  /** The process that holds the lock of a directory, if it still runs. */
  lockHolder(directory: Directory): Life | undefined {
    const holder = this.#locks.get(directory);
    return holder?.alive === true ? holder : undefined;
  }

  lock(directory: Directory, holder: Life): void {
    this.#locks.set(directory, holder);
  }

  unlock(directory: Directory, holder: Life): void {
    if (this.#locks.get(directory) === holder) this.#locks.delete(directory);
  }

  /** Truncates a file durably, as an actor other than the node would. */
  cutFile(file: FileContent, size: number): void {
    this.usedBytes -= file.size - size;
    file.truncate(size);
    file.sync(file.changeCount);
  }

  /** Removes a file or a directory durably, as an actor other than the node would. */
  removeEntry(parent: Directory, name: string): void {
    const entry = parent.get(name)!;
    for (const [, file] of entry instanceof Directory ? entry.files("") : [[name, entry] as const]) {
      this.usedBytes -= file.size;
    }
    changeNames([parent, name, null]);
    parent.sync(parent.changeCount);
  }

  /** A new disk is put in the place of this one. */
  wipe(): void {
    this.root = new Directory();
    this.usedBytes = 0;
  }

  /** Everything that was not synced may be gone, or torn. */
  powerCut(prng: Luck, keepsNamesInOrder = true): void {
    this.powerCuts++;
    this.root.powerCut(prng, keepsNamesInOrder);
    this.usedBytes = 0;
    for (const [, file] of this.root.files("")) this.usedBytes += file.size;
  }
}

/** A cache: there are few paths, and they are looked up again and again. */
const knownNames = new Map<string, readonly string[]>();
const MAX_KNOWN = 10_000;

/** The names in a path, without those that stand for the directory itself. */
function namesOf(path: string): readonly string[] {
  let names = knownNames.get(path);
  if (names === undefined) {
    names = path.split("/").filter((name) => name !== "" && name !== ".");
    if (knownNames.size >= MAX_KNOWN) knownNames.clear();
    knownNames.set(path, names);
  }
  return names;
}
